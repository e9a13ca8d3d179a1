package vcs

import (
	"os"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

func SwitchCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "switch", Usage: "change the current branch", ArgsUsage: "NAME [START]", Category: "history",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "create", Aliases: []string{"c"}, Usage: "create the branch first"},
			&ucli.BoolFlag{Name: "scratch", Usage: "with -c: make a scratch branch, whose calls can never be merged or published"},
			mergePolicyFlag(),
			&ucli.BoolFlag{Name: "request", Usage: "NAME is the number of a merge request: fetch its branch, and switch to it"},
		},
		Action:   a.Action(runSwitch),
		Everyday: 11, Completes: cmdline.Branch, Copies: cmdline.Follow,
		Rights: func(c *ucli.Context) forward.Rights {
			if c.Bool("request") {
				return places.Connects(c)
			}
			return forward.Rights{}
		},
		Description: `To return to the previous branch, run "aergo switch -".

In a clone, -c moves the changes that wait for a push to the new branch, and sends nothing. A scratch
branch gets a copy of them. To begin without them, name the last real block as START, such as main~0.`,
	}
}

func runSwitch(a *command.Context, c *ucli.Context) error {
	if c.NArg() > 1 && !c.Bool("create") {
		return fault.New(fault.InvalidArgument, "aergo switch -c NAME START", "START works only with -c")
	}
	if c.Bool("scratch") && !c.Bool("create") {
		return fault.New(fault.InvalidArgument, "aergo switch -c --scratch NAME", "--scratch works only with -c: an existing branch cannot become a scratch branch (a branch for experiments)")
	}
	if c.IsSet("merge") && !c.Bool("create") {
		return fault.New(fault.InvalidArgument, "aergo switch -c --merge consistent NAME", "--merge works only with -c")
	}
	if c.Bool("request") {
		return switchToRequest(a, c)
	}
	return switchBranch(a, c, c.Args().Slice(), c.Bool("create"))
}

// switchToRequest makes the branch of a merge request the current one.
func switchToRequest(a *command.Context, c *ucli.Context) error {
	number, err := strconv.ParseInt(c.Args().First(), 10, 64)
	if err != nil || c.Bool("create") {
		return fault.New(fault.InvalidArgument, "To list them: aergo request", "--request takes the number of a merge request, and creates no branch")
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	if err := sending.Refresh(a); err != nil {
		return err
	}

	book, err := mergerequest.Open(r)
	if err != nil {
		return err
	}
	q, err := book.Get(a.Ctx, number)
	if err != nil {
		return err
	}
	return switchBranch(a, c, []string{q.From}, false)
}

// switchBranch makes a branch the current one. args are its name and, if it is to be created, optionally where it starts.
func switchBranch(a *command.Context, c *ucli.Context, args []string, create bool) error {
	r, err := a.Open()
	if err != nil {
		return err
	}
	name, before := args[0], r.Ledger().Current()
	how := "On branch"
	if name == "-" {
		last, err := os.ReadFile(metadir.Path(r.Dir(), "previous"))
		if err != nil {
			return fault.New(fault.InvalidArgument, "aergo branch lists the branches.", "there is no previous branch: %s is the only one used in this folder so far", before)
		}
		name = strings.TrimSpace(string(last))
	}
	start := name
	if create {
		start = strings.Join(args[1:], "")
	}
	if create && start == before+"~0" { // the files stay as they are, and aergo request redo can move their waiting commits
		start = ""
	} else if c.Bool("scratch") && a.HasWaiting(start) { // the waiting commits of a file stay behind, and their copies are not its own
		start = before + "~0"
	}
	if err := guardWorkingCopies(a, start); err != nil {
		return err
	}
	if create {
		plan, err := planBranch(a, c, args)
		if err != nil {
			return err
		}
		if _, err := createBranch(a, r, plan, true); err != nil {
			return err
		}
		how = "On new branch"
	}
	if err := r.Switch(name); err != nil {
		return a.BranchError(r, name, err)
	}
	if name != before { // for switch -
		if err := atomicfile.Replace(metadir.Path(r.Dir(), "previous"), []byte(before+"\n"), 0o644); err != nil {
			return fault.MarkOS(err)
		}
	}
	b, err := r.Ledger().Branch("")
	if err != nil {
		return err
	}
	a.Done("%s %s, block %s (number %d)%s.", how, b.Name, b.Head.Short(), b.Number, branchNote(b))
	return a.Document(jsonview.BranchOf(b))
}

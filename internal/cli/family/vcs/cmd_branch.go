package vcs

import (
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

func BranchCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "branch", Usage: "list, create, rename or delete branches", ArgsUsage: "[NAME [START]] | -d NAME…", Category: "history",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "scratch", Usage: "make a scratch branch: its calls can never be merged or published"},
			mergePolicyFlag(),
			&ucli.StringFlag{Name: "move", Aliases: []string{"m"}, Usage: "rename branch `OLD` to NAME; with one name, rename the current branch to it"},
			&ucli.StringFlag{Name: "delete", Aliases: []string{"d"}, Usage: "delete branch `B`"},
			&ucli.StringFlag{Name: "force-delete", Aliases: []string{"D"}, Usage: "delete branch `B` even if its blocks are on no other branch"},
			&ucli.BoolFlag{Name: "local", Usage: "with -d or -D: delete it in this replica only, and keep it registered"},
			&ucli.BoolFlag{Name: "all", Aliases: []string{"a"}, Usage: "list the heads of remotes too, such as origin/main, and never shorten the list"},
			&ucli.BoolFlag{Name: "merged", Usage: "list only the branches whose work is all in the current one, or in the revision NAME"},
			&ucli.BoolFlag{Name: "no-merged", Usage: "list only the others"},
			&ucli.StringFlag{Name: "register", Usage: "register branch `B` in the directory, so that everybody sees it under this name"},
		},
		Everyday: 10, Requestable: true, Completes: cmdline.Revisions, ValuesAreNames: true,
		Rights: func(c *ucli.Context) forward.Rights { return forward.Rights{LogsIn: c.IsSet("delete")} },
		Description: `Creating a branch copies no data. A branch that is registered (listed in the ledger's record of
rights) has the same name in all replicas. Renaming (-m) or deleting (-d) such a branch affects all
replicas, and requires the admin role on the branch. Other replicas keep their blocks.

-d refuses a branch that is not merged, or whose calls a merge excluded; -D deletes it anyway. Both
print the head, from which you can create the branch again. A branch name may
contain capital letters, but two names cannot differ only in case.`,
		Subcommands: append([]*cmdline.Command{{
			Name: "policy", Usage: "set the kind of merge that a branch uses by default", ArgsUsage: "NAME automatic|consistent", Action: a.Action(branchPolicy),
		}}, branchProtectCommands(a)...),
		Action: a.InRepo(runBranch),
	}
}

func runBranch(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	args := c.Args().Slice()
	edits := slices.ContainsFunc([]string{"delete", "force-delete", "move", "register"}, c.IsSet)
	if c.IsSet("merge") && (len(args) == 0 || edits) {
		return fault.New(fault.InvalidArgument, "aergo branch NAME --merge consistent", "--merge works only while a new branch is made")
	}
	if err := checkBranchFlags(c, edits); err != nil {
		return err
	}
	if !edits {
		if err := nothingToSign(a); err != nil {
			return err
		}
	}
	switch {
	case c.IsSet("delete"), c.IsSet("force-delete"):
		return deleteBranches(a, c, r)
	case c.IsSet("move"):
		old, name := c.String("move"), c.Args().First()
		if name == "" {
			old, name = r.Ledger().Current(), old
		}
		if len(args) > 1 {
			return fault.New(fault.InvalidArgument, "aergo branch -m [OLD] NEW", "unexpected argument %q", args[1])
		}
		return renameBranch(a, r, old, name)
	case c.IsSet("register"):
		return registerBranch(a, r, c.String("register"))
	case c.Bool("merged"), c.Bool("no-merged"):
		return listMerged(a, c, r)
	case len(args) == 0, len(args) == 1 && args[0] == "list": // people type this, and no branch can have this name
		return listAllBranches(a, c, r)
	}
	return newBranch(a, c, r, args)
}

// listAllBranches lists the branches, and with --all the heads of the remotes. JSON has only the branches.
func listAllBranches(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	list, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	var remote []ledger.RemoteHead
	if c.Bool("all") {
		if remote, err = r.Ledger().RemoteHeads(); err != nil {
			return err
		}
	}
	return listBranches(a, c, list, remote)
}

// checkBranchFlags refuses the flags and arguments of aergo branch that would have no effect.
func checkBranchFlags(c *ucli.Context, edits bool) error {
	deletes, lists := c.IsSet("delete") || c.IsSet("force-delete"), !edits && (c.NArg() == 0 || c.NArg() == 1 && c.Args().First() == "list")
	filters := c.Bool("merged") || c.Bool("no-merged")
	switch lists = lists || filters; {
	case filters && (edits || c.NArg() > 1 || c.IsSet("merge") || c.Bool("merged") && c.Bool("no-merged")):
		return fault.New(fault.InvalidArgument, "aergo branch --merged [REV]", "give only one of --merged and --no-merged, and at most a revision")
	case deletes && c.IsSet("move"), c.IsSet("register") && (deletes || c.IsSet("move")):
		return fault.New(fault.InvalidArgument, "Run one command for each.", "give only one of -d, -m and --register")
	case c.IsSet("register") && c.NArg() > 0:
		return fault.New(fault.InvalidArgument, "aergo branch --register NAME", "unexpected argument %q", c.Args().First())
	case c.Bool("local") && !deletes:
		return fault.New(fault.InvalidArgument, "aergo branch -d NAME --local", "--local works only with -d or -D")
	case c.Bool("scratch") && (edits || lists):
		return fault.New(fault.InvalidArgument, "aergo branch NAME --scratch", "--scratch works only while a new branch is made")
	case c.Bool("all") && !lists:
		return fault.New(fault.InvalidArgument, "aergo branch --all", "--all works only for the list of branches")
	}
	return nil
}

func newBranch(a *command.Context, c *ucli.Context, r *repo.Repository, args []string) error {
	if len(args) > 1 && args[0] == "new" { // branch new NAME
		args = args[1:]
	}
	if len(args) > 2 {
		return fault.New(fault.InvalidArgument, "aergo branch NAME [START]", "unexpected argument %q", args[2])
	}
	plan, err := planBranch(a, c, args)
	if err != nil {
		return err
	}
	b, err := createBranch(a, r, plan, false)
	if err != nil {
		return err
	}
	a.Done("Branch %s at block %s%s.", b.Name, b.Head.Short(), branchNote(b))
	a.Next("aergo switch %s", b.Name)
	return a.Document(jsonview.BranchOf(b))
}

func registerBranch(a *command.Context, r *repo.Repository, name string) error {
	change, err := change.Registration(r.Ledger(), name)
	if err != nil {
		return a.BranchError(r, name, err)
	}
	if done, err := rights.Change(a, r, change); done || err != nil {
		return err
	}
	a.Done("Branch %s registered in the directory.", name)
	return branchesJSON(a, r)
}

// listMerged is branch --merged and --no-merged. A branch with excluded calls is not merged.
func listMerged(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	into, err := r.Ledger().Resolve(c.Args().First())
	if err != nil {
		return err
	}
	all, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	var list []ledger.Branch
	for _, b := range all {
		has, excluded, err := r.Ledger().MergedInto(b.ID, into)
		if err != nil {
			return err
		}
		if merged := has && len(excluded) == 0; merged == c.Bool("merged") {
			list = append(list, b)
		}
	}
	return listBranches(a, c, list, nil)
}

func listBranches(a *command.Context, c *ucli.Context, list []ledger.Branch, remote []ledger.RemoteHead) error {
	if a.JSON {
		return a.Emit(append([]jsonview.Branch{}, slicesx.Map(list, jsonview.BranchOf)...))
	}
	var lines [][]string
	below := map[int]string{}
	list, left := render.Truncate(&a.Printer, c.Bool("all"), list, func(b ledger.Branch) bool { return b.Current })
	for _, b := range list {
		mark := " "
		if b.Current {
			mark = "*"
		}
		kind := "unregistered"
		if b.Registered {
			kind = ""
		} else if b.Scratch {
			kind = "scratch"
		}
		if b.Deleted {
			kind = "deleted"
		}
		if b.Protection != nil {
			kind, below[len(lines)] = "", "protected: "+a.Protection(b)
		} else if b.Policy != "" {
			kind = strings.TrimSpace(kind + " merge policy " + b.Policy)
		}
		if b.Price != nil {
			below[len(lines)] = strings.TrimPrefix(below[len(lines)]+"; "+priceText(a, b.Price), "; ")
		}
		lines = append(lines, []string{mark + " " + b.Name, b.Head.Short(), "#" + strconv.FormatUint(b.Number, 10), a.Date(b.Time), a.Who(b.Creator), kind})
	}
	for _, h := range remote {
		lines = append(lines, []string{"  " + human.Clean(h.Name), h.Head.Short(), "#" + strconv.FormatUint(h.Number, 10), a.Date(h.Time), "", "remote"})
	}
	a.ColumnsWithNotes(lines, below)
	a.SayOmitted(left, "aergo branch --all")
	return nil
}

// deleteBranches deletes the branches that -d or -D and the arguments name.
func deleteBranches(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	force := c.IsSet("force-delete")
	if c.IsSet("delete") && force {
		return fault.New(fault.InvalidArgument, "aergo branch -d NAME, or -D NAME", "-d and -D cannot be used together")
	}
	waiting := false
	for _, name := range append([]string{c.String("delete") + c.String("force-delete")}, c.Args().Slice()...) {
		waits, err := deleteBranch(a, r, name, force, c.Bool("local"))
		if err != nil {
			return a.BranchError(r, name, err)
		}
		waiting = waiting || waits
	}
	if waiting {
		return nil
	}
	return branchesJSON(a, r)
}

// deleteBranch deletes a branch in this copy. A registered branch is deleted from the directory
// too, unless the user limits this to the copy. waits is true if the change still waits for
// signatures.
func deleteBranch(a *command.Context, r *repo.Repository, name string, force, local bool) (waits bool, err error) {
	if !force && !local {
		if err := fetchIfRegistered(a, r, name); err != nil {
			return false, err
		}
	}

	was := ""
	b, missing := r.Ledger().Branch(name)
	if missing == nil {
		was = " Its head was " + b.Head.Short() + "."
	}
	var edit dd.Change
	if !local {
		if edit, err = change.Deletion(r.Ledger(), name, force); err != nil {
			return false, err
		}
	}
	if edit == nil {
		if err := nothingToSign(a); err != nil {
			return false, err
		}
		if err := r.DeleteBranch(name, force); err != nil {
			return false, err
		}
		a.Done("Branch %s deleted.%s", name, was)
		return false, sayKeptOnServer(a, r, b)
	}
	if done, err := rights.Change(a, r, edit); done || err != nil {
		return done, err
	}
	if err := r.DeleteBranch(name, force); err != nil && !fault.Is(err, fault.NoSuchBranch) { // the branch may exist only in the directory
		return false, err
	}
	a.Done("Branch %s deleted for everybody. Other replicas keep the blocks that they have.%s", name, was)
	return false, nil
}

// sayKeptOnServer says if a server still has an unregistered branch that was deleted here.
func sayKeptOnServer(a *command.Context, r *repo.Repository, b ledger.Branch) error {
	remote, err := statusOfRemote(a, r, b)
	if err != nil || remote == nil || remote.Branch == "" || b.Registered {
		return err
	}
	if remote.Peers > 0 {
		a.Note("The peers still have the branch. To delete it for all of them: aergo push --delete %s", human.ShellWord(remote.Branch))
		return nil
	}
	if !command.TakesPushes(remote.Address) {
		return nil
	}
	name := human.ShellWord(remote.Name)
	a.Note("%s still has the branch. To delete it there: aergo push %[1]s --delete %s", name, human.ShellWord(remote.Branch))
	return nil
}

// fetchIfRegistered fetches before a branch is deleted for everybody, because others may have added work that is not merged.
func fetchIfRegistered(a *command.Context, r *repo.Repository, name string) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	_, registered, err := state.BranchNamed(name)
	if err != nil || !registered {
		return err
	}
	_, err = sending.FetchFirst(a, r)
	return err
}

// renameBranch renames a branch. The name of a registered branch is changed in the directory.
func renameBranch(a *command.Context, r *repo.Repository, old, name string) error {
	change, err := change.Renaming(r.Ledger(), old, name)
	if err != nil {
		return a.BranchError(r, old, err)
	}
	whose := ""
	if change != nil {
		if done, err := rights.Change(a, r, change); done || err != nil {
			return err
		}
		whose = ", for everybody"
	} else if err := nothingToSign(a); err != nil {
		return err
	} else if err := r.RenameBranch(old, name); err != nil {
		return a.BranchError(r, old, err)
	}
	a.Done("Branch %s is now called %s%s.", old, name, whose)
	return branchesJSON(a, r)
}

func branchPolicy(a *command.Context, c *ucli.Context) error {
	name, policy := c.Args().Get(0), c.Args().Get(1)
	if err := branch.CheckPolicy(policy); err != nil {
		return err
	}
	r, key, err := a.OpenSigning()
	if err != nil {
		return err
	}
	if err := r.SetPolicy(a.Ctx, key, name, policy); err != nil {
		return a.BranchError(r, name, err)
	}
	b, err := a.BranchNamed(r, name)
	if err != nil {
		return err
	}
	a.Done("Branch %s%s.", b.Name, branchNote(b))
	return a.Document(jsonview.BranchOf(b))
}

func branchesJSON(a *command.Context, r *repo.Repository) error {
	if !a.JSON {
		return nil
	}
	branches, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	list := slicesx.Map(branches, jsonview.BranchOf)
	return a.Emit(list)
}

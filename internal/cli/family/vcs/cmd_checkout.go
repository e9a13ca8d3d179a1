package vcs

import (
	"cmp"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/workcopy"
)

func CheckoutCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "checkout", Usage: "write a plain database to a file, or change the branch", ArgsUsage: "NAME [FILE] | BRANCH | --branch=NEW [START]", Category: "work", Action: a.Action(runCheckout),
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "write it as it was at revision `REV`"},
			&ucli.BoolFlag{Name: "force", Usage: "discard the uncommitted changes of the working copy, and write what the application's SQLite computes differently"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "create the branch `NEW`, and make it the current one"},
		},
		Description: `Writes the plain database NAME to FILE, which becomes its working copy if it has none. Without FILE,
it updates the working copy. It overwrites no file that is in use, and no uncommitted changes unless
you add --force. Tracked CSV and TSV files come back as such, by default under their usual name.
If FILE ends with .db, .sqlite or .sqlite3, their tables are written to a SQLite file.

If no plain database has the name, aergo checkout BRANCH is aergo switch BRANCH. aergo checkout -b
NEW is aergo switch -c NEW.`,
	}
}

func runCheckout(a *command.Context, c *ucli.Context) error {
	args := c.Args().Slice()
	switch {
	case c.IsSet("branch") && len(args) > 1:
		return fault.New(fault.InvalidArgument, "aergo checkout -b NEW [START]", "unexpected argument %q", args[1])
	case c.IsSet("branch"):
		return checkoutBranch(a, c, append([]string{c.String("branch")}, args...), true)
	case len(args) == 0:
		return fault.New(fault.InvalidArgument, "aergo checkout NAME [FILE] · aergo checkout BRANCH", "an argument is missing after aergo checkout")
	case c.Args().Get(1) != "":
		return checkoutDatabase(a, c)
	}

	r, err := a.Open()
	if err != nil {
		return err
	}
	name := args[0]
	_, err = r.Ledger().Record(name)
	if fault.IsLocalFailure(err) {
		return err
	}
	isBranch := err == nil || name == "-"

	switch {
	case command.IsPlainDatabase(r, name):
		if isBranch {
			a.Note("%s is a plain database, and also a branch. To change the branch: aergo switch %[1]s", name)
		}
		return checkoutDatabase(a, c)
	case isBranch:
		return checkoutBranch(a, c, args[:1], false)
	}
	return fault.New(fault.InvalidArgument, "aergo branch · aergo checkout -b NEW BLOCK", "there is no branch or plain database %q; to go to a tag or block, begin a branch there", name)
}

// checkoutBranch does what aergo switch does. The working copies follow only here, because a checkout of a database may leave one behind on purpose.
func checkoutBranch(a *command.Context, c *ucli.Context, args []string, create bool) error {
	if c.IsSet("at") || c.Bool("force") {
		return fault.New(fault.InvalidArgument, "aergo checkout BRANCH · aergo checkout -b NEW [START]", "--at and --force apply to a plain database, not to a branch")
	}
	command := SwitchCommand(a)
	command.Action = func(c *ucli.Context) error { return switchBranch(a, c, args, create) }
	return copies.RunWithCopies(a, command, c)
}

func checkoutDatabase(a *command.Context, c *ucli.Context) error {
	name, given := c.Args().Get(0), c.Args().Get(1)
	o := workcopy.CheckoutOptions{At: c.String("at"), Force: c.Bool("force")}
	path := ""
	if given != "" {
		path = workingCopyPath(a, given)
	}
	err := copies.WithWorkingCopies(a, a.Open, func(r *repo.Repository, s *workingcopy.Set) error {
		file, err := s.PathFor(name, path)
		if err != nil {
			return err
		}
		if own := s.Named(name); given == "" && own != nil {
			given = own.Path
		}
		given = cmp.Or(given, filepath.Base(file))
		if !c.Bool("read-only") {
			return nil
		}
		if _, err := a.Output(file); err != nil || s.At(file) != nil {
			return cmp.Or(err, r.Ledger().Store().Writable())
		}
		o.At = cmp.Or(o.At, r.Ledger().Current()) // then the file does not become a working copy
		return nil
	})
	if err != nil {
		return err
	}

	done, err := workcopy.Checkout(a.Ctx, copies.NewSession(a, a.Repo), name, path, o)
	if err != nil {
		return err
	}
	if done.Tracked {
		a.Done("%s has %s, and is its working copy.", human.Clean(given), name)
	} else {
		a.Done("%s has %s. It is no working copy, so aergo commit does not look at it.", human.Clean(given), name)
	}
	return a.Document(copyJSON{name, done.Path, done.Tracked})
}

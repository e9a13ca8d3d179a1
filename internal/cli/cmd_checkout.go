package cli

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

func checkoutCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "checkout", Usage: "write a plain database to a SQLite file", ArgsUsage: "NAME [FILE]", Category: "work", Action: a.action(runCheckout),
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "write it as it was at revision `REV`"},
			&ucli.BoolFlag{Name: "force", Usage: "discard the uncommitted changes of the working copy"},
		},
		Description: `Writes the plain database NAME to FILE, which becomes its working copy if it has none. Without FILE,
it updates the working copy. It overwrites no file that is in use, and no uncommitted changes unless
you add --force. To change the branch, use aergo switch.`,
	}
}

func runCheckout(a *app, c *ucli.Context) error {
	name, given := c.Args().Get(0), c.Args().Get(1)
	if given == "" && !isDatabase(a, name) {
		return fault.New(fault.UnknownCommand, "aergo switch BRANCH · aergo switch -c NEW", "switch changes the branch; checkout writes a plain database to a SQLite file")
	}
	return a.withWorkingCopies(a.open, func(r *repo.Repository, s *workingcopy.Set) error {
		path, own := a.workingCopyPath(given), s.Named(name)
		if given == "" && own == nil {
			return fault.New(fault.InvalidArgument, "aergo checkout "+name+" FILE", "%s has no working copy yet, so it needs a file", name)
		} else if given == "" {
			path, given = own.File(), own.Path
		}
		at := c.String("at")
		if c.Bool("read-only") {
			if _, err := a.output(path); err != nil || s.At(path) != nil {
				return cmp.Or(err, r.Ledger().Store().Writable())
			}
			at = cmp.Or(at, r.Ledger().Current()) // then the file does not become a working copy
		}
		tracked, err := s.Checkout(name, path, at, c.Bool("force"))
		if err != nil {
			return err
		}
		if tracked {
			a.Done("%s has %s, and is its working copy.", human.Clean(given), name)
		} else {
			a.Done("%s has %s. It is no working copy, so aergo commit does not look at it.", human.Clean(given), name)
		}
		return a.document(copyJSON{name, path, tracked})
	})
}

// isDatabase reports whether a word names a plain database, and no branch.
func isDatabase(a *app, word string) bool {
	r, err := a.open()
	if err != nil {
		return false
	}
	_, noBranch := r.Ledger().Record(word)
	return noBranch != nil && isPlainDatabase(r, word)
}

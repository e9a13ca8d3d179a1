package copycmd

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// CheckoutCommand returns aergo checkout.
func (e Env) CheckoutCommand() *ucli.Command {
	return &ucli.Command{
		Name: "checkout", Usage: "write a plain database to a SQLite file", ArgsUsage: "NAME [FILE]", Category: "work", Action: e.checkout,
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "write it as it was at revision `REV`"},
			&ucli.BoolFlag{Name: "force", Usage: "discard the uncommitted changes of the working copy"},
		},
	}
}

func (e Env) checkout(c *ucli.Context) error {
	name, given := c.Args().Get(0), c.Args().Get(1)
	if given == "" && !e.isDatabase(name) {
		return fault.New(fault.UnknownCommand, "aergo switch BRANCH · aergo switch -c NEW", "switch changes the branch; checkout writes a plain database to a SQLite file")
	}
	return e.with(e.Open, func(r *repo.Repository, s *workingcopy.Set) error {
		path, own := e.Path(given), s.Named(name)
		if given == "" && own == nil {
			return fault.New(fault.InvalidArgument, "aergo checkout "+name+" FILE", "%s has no working copy yet, so it needs a file", name)
		} else if given == "" {
			path, given = own.File(), own.Path
		}
		at := c.String("at")
		if c.Bool("read-only") {
			if _, err := e.Output(path); err != nil || s.At(path) != nil {
				return cmp.Or(err, r.Ledger().Store().Writable())
			}
			at = cmp.Or(at, r.Ledger().Current()) // then the file does not become a working copy
		}
		tracked, err := s.Checkout(name, path, at, c.Bool("force"))
		if err != nil {
			return err
		}
		if tracked {
			e.Done("%s has %s, and is its working copy.", human.Clean(given), name)
		} else {
			e.Done("%s has %s. It is no working copy, so aergo commit does not look at it.", human.Clean(given), name)
		}
		return e.Document(copyJSON{name, path, tracked})
	})
}

// isDatabase reports whether a word names a plain database, and no branch.
func (e Env) isDatabase(word string) bool {
	r, err := e.Open()
	if err != nil {
		return false
	}
	_, noBranch := r.Ledger().Record(word)
	return noBranch != nil && IsPlain(r, word)
}

// IsPlain reports whether the current branch has a plain database with a name.
func IsPlain(r *repo.Repository, name string) bool {
	c, _, err := r.Ledger().Contract("", name)
	return err == nil && c.Plain() != nil
}

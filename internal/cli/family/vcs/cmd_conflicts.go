package vcs

import (
	"context"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
)

func ConflictsCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "conflicts", Usage: "list the open conflicts of a merge, pull, rebase or cherry-pick", Category: "history",
		Flags: []ucli.Flag{&ucli.StringFlag{Name: "into", Usage: "for the merge into branch `B`, not the current one"}},
		Action: func(c *ucli.Context) error {
			r, key, err := a.OpenSigning()
			if err != nil {
				return err
			}
			m, err := r.Conflicts(listingContext(a), key, c.String("into"))
			if err != nil {
				return err
			}
			return openState(a, m, a.Merges().Between(m).AllConflictLines)
		},
		ExtraArgument: func(c *ucli.Context) error {
			return fault.New(fault.InvalidArgument, "aergo conflicts · aergo resolve", "unexpected argument %q: conflicts lists all conflicts, and resolve decides them", c.Args().First())
		},
		Description: `A conflict is a cell or row that both sides of a merge changed, a constraint that the merged rows
violate, or a SQL transaction or import that cannot arrive whole. The exit status is 1 while
conflicts remain. In SQL, use conflicts(): docs/reference/history.md`,
	}
}

// listingContext returns the context for a result that openState will print. Only its JSON has verdicts and changed rows.
func listingContext(a *command.Context) context.Context {
	if a.JSON {
		return a.Ctx
	}
	return mergechoice.OnlyList(a.Ctx)
}

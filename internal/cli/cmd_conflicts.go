package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) conflictsCommand() *ucli.Command {
	return &ucli.Command{
		Name: "conflicts", Usage: "list the open conflicts of a merge, pull, rebase or cherry-pick", Category: "history",
		Flags: []ucli.Flag{&ucli.StringFlag{Name: "into", Usage: "for the merge into branch `B`, not the current one"}},
		Action: func(c *ucli.Context) error {
			r, key, err := a.openSigning()
			if err != nil {
				return err
			}
			m, err := r.Conflicts(a.ctx, key, c.String("into"))
			if err != nil {
				return err
			}
			return a.openState(m, a.merges().AllConflictLines)
		},
	}
}

// openState prints an open merge. list prints its conflicts.
func (a *app) openState(m repo.MergeResult, list func([]repo.Conflict)) error {
	if len(m.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		return a.emit(jsonview.MergeOf(m))
	}
	list(m.Conflicts)
	a.merges().SideEffects(m)
	if len(m.Conflicts) == 0 {
		a.Say("All conflicts are resolved.")
		a.Next("%s --continue", mergeview.Command(m))
		return nil
	}
	a.Say("%s in the merge of %s.", human.Plural(len(m.Conflicts), "conflict"), m.Source.Short())
	a.merges().ConflictNext(m)
	return nil
}

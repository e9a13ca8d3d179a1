package vcs

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// confirmSuspects asks about the columns that look like references to the rows which some choices give other keys. It records in the
// choices whether these columns follow.
func confirmSuspects(a *command.Context, r *repo.Repository, m repo.MergeResult, choices []request.Choice) error {
	finder := mergechoice.NewSuspects(r.Ledger(), m.Target, m.Source)
	byContract := map[string][]plainrules.Suspect{}
	for _, row := range m.RowsKeptBy(choices...) {
		suspects, err := finder.Of(row.Contract, row.Table)
		if err != nil {
			return err
		}
		if len(suspects) > 0 {
			byContract[row.Contract] = append(byContract[row.Contract], suspects...)
		}
	}

	for _, contract := range slices.Sorted(maps.Keys(byContract)) {
		follows, err := copies.AcceptsSuspects(a, contract, byContract[contract])
		if err != nil {
			return err
		}
		for i, c := range choices {
			if c.Take != merge.Both || c.Contract != "" && c.Contract != contract {
				continue
			}
			// A choice without a path covers several contracts. Different answers leave it unanswered, and Settle refuses it.
			choices[i].FollowsReferences = c.FollowsReferences || follows
			choices[i].HasNoReferences = c.HasNoReferences || !follows
		}
	}
	return nil
}

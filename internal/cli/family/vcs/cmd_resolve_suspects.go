package vcs

import (
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// confirmSuspects shows the columns that look like references to the rows which some choices give other keys. It records in the choices
// whether these columns follow.
func confirmSuspects(a *command.Context, r *repo.Repository, m repo.MergeResult, choices []request.Choice) error {
	suspects := mergechoice.NewSuspects(r.Ledger(), m.Target, m.Source)
	var shown, unknown []string
	for _, row := range m.RowsKeptBy(choices...) {
		columns, err := suspects.Of(row.Contract, row.Table)
		if err != nil {
			return err
		}
		for _, column := range columns {
			shown = append(shown, row.Contract+"."+column+" → "+row.Table)
		}
		if columns, err = suspects.Of(row.Contract, ""); err != nil {
			return err
		}
		for _, column := range columns {
			unknown = append(unknown, row.Contract+"."+column)
		}
	}
	if len(unknown) > 0 {
		a.Note("Warning: these columns look like references to an unknown table, and keep their values unless a rule names it (aergo rules):\n  %s", copies.DistinctLines(unknown))
	}
	if len(shown) == 0 {
		return nil
	}

	follows, err := copies.AcceptsSuspects(a, shown)
	for i := range choices {
		choices[i].FollowsReferences = follows && choices[i].Take == merge.Both
	}
	return err
}

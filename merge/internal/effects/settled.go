package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A user merges main into the branch and resolves a conflict there. When the branch is later merged into main, the same two edits meet
// again, and the user must not be asked twice. A row with such a choice on the source is called settled. This file removes its conflicts,
// and tells package restate which steps concern it.

// withoutSettled removes the conflicts of a row that somebody has settled on the source. It takes the source's side in them, unless the
// choice has brought back a row that the step deletes, or the row is deleted on both sides now.
func (comp *Comparer) withoutSettled(row tablerow.Row) (tablerow.Row, error) {
	var open []model.Conflict
	for _, c := range row.Conflicts {
		isRevoked, err := comp.Target.RevokesDeletion(row, c)
		if err != nil {
			return row, err
		}
		if isRevoked {
			continue
		}
		settled, err := comp.Target.IsSettled(row, c)
		if err != nil {
			return row, err
		}
		if !settled {
			open = append(open, c)
			continue
		}
		chosen, err := comp.Target.RowOnSource(row)
		if tablerow.IgnoreUnreadable(err) != nil {
			return row, err
		}
		if staysDeleted := row.Ours == nil && chosen == nil; !staysDeleted {
			tablerow.ApplyChoice(&row, c, model.Choice{Take: model.Theirs})
		}
	}
	row.Conflicts = open
	return row, nil
}

// ChangesSettledRow tells whether a step has changed a row on the source for which somebody has chosen there.
func (comp *Comparer) ChangesSettledRow(e *incoming.Step) (bool, error) {
	settled, err := comp.Target.SettledOnSource()
	if err != nil || len(settled) == 0 {
		return false, err
	}
	changes, err := e.Changes()
	return slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool {
		_, ok := settled[string(c.Key)]
		return ok
	}), err
}

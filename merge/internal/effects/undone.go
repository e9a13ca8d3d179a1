package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch sets a price to 5 and then to 6, and main has cherry-picked only the second edit. A merge replays the first edit and skips the second,
// which main has already, so the price would end at 5. This file finds such rows when a step is skipped, so that its change can be made again.

// UndoneRows returns the rows in which earlier steps of this merge have undone a step that the target has picked. Merged has the step's result.
func (comp *Comparer) UndoneRows(s *sqlcontract.Session, e *incoming.Step) ([]tablerow.Row, error) {
	if !e.EditsRows() || e.Args == nil {
		return nil, nil
	}
	_, head, err := comp.Target.States(e.Block)
	if err != nil {
		return nil, err
	}
	hasResult, err := comp.Past.HasRun(e.ID)
	if err == nil && !hasResult {
		hasResult, err = comp.foundNothingToDelete(e, head)
	}
	if err != nil || !hasResult {
		return nil, err
	}

	var rows []tablerow.Row
	err = comp.EachRow(s, e, &Effect{}, false, func(r RowStates) error {
		if r.Base == nil || r.Ours == nil {
			return nil
		}
		row := r.Row()
		atHead, err := comp.Target.RowIn(head, row)
		if err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		row.Merged = comp.redone(e, r, atHead)
		if !tablerow.Same(row.Merged, r.Ours) {
			rows = append(rows, row)
		}
		return nil
	})
	return rows, err
}

// foundNothingToDelete tells whether a cherry-pick has excluded a step only because the target lacked the rows that it deletes. head is the
// state of the target.
func (comp *Comparer) foundNothingToDelete(e *incoming.Step, head *prolly.Map) (bool, error) {
	changes, err := e.Changes()
	if err != nil {
		return false, err
	}
	for _, c := range tablerow.OnlyData(changes) {
		_, exists, err := head.Hash(c.Key)
		if err != nil || exists || len(c.New) > 0 {
			return false, err
		}
	}

	failedOnRows := func(r sqlcontract.Receipt) bool {
		return verdict.IsOmission(r) && !verdict.IsRefusal(r.Code) && r.Code != sqlcontract.CodeMeaningChanged
	}
	return comp.Past.HasPickExcluded(e.ID, failedOnRows)
}

// redone returns the present row after making those changes of a step again that earlier steps have undone, or nil if that deletes it.
// atHead is the row before the merge. A cell that the target has changed since the pick stays, and so does a computed one.
func (comp *Comparer) redone(e *incoming.Step, r RowStates, atHead []any) []any {
	if r.Theirs == nil && atHead == nil && tablerow.Same(r.Base, r.Ours) {
		return nil
	}
	cells := slices.Clone(r.Ours)
	if r.Theirs == nil {
		return cells
	}
	for i := range cells {
		hadResult := atHead == nil || sqlcontract.SameCell(atHead[i], r.Theirs[i])
		if hadResult && sqlcontract.SameCell(r.Base[i], r.Ours[i]) && !r.pair.MayHaveComputed(e, i) {
			cells[i] = r.Theirs[i]
		}
	}
	return cells
}

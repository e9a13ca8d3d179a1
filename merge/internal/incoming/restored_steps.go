package incoming

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A restore names only a block. Older restores name nothing, and neither do older reverts that were signed as row changes. This file finds
// the edits that they undo by their rows.

// mostRestoreParts is the number of earlier restores that can undo one mistake together with the last one, as table by table.
const mostRestoreParts = 8

// mayUndo tells whether a step is a revert or a restore, or has row changes, as those of a clone do.
func (e *Step) mayUndo() bool {
	_, restates := e.Header.Restates()
	hasRows := e.Class == SignedRows || e.Class == Action && e.Header.HasRowChanges() && e.Claims.Undoes()
	return e.Header.IsRevert() || hasRows && !restates
}

// stepsSinceRestored returns the steps after the block that a restore names, as far as shared rows connect them with it. The others are
// outside its tables.
func (w *Work) stepsSinceRestored(restore *Step, earlier []*Step) (undone []*Step, isComplete bool, err error) {
	later, err := w.stepsAfter(restore.Claims.Restores, earlier)
	if err != nil {
		return nil, false, err
	}
	for found := []*Step{restore}; len(found) > 0; {
		if found, err = w.sharingRows(later, found); err != nil {
			return nil, false, err
		}
		isFound := slicesx.Set(found)
		later = slices.DeleteFunc(later, func(e *Step) bool { return isFound[e] })
		undone = append(undone, found...)
	}

	slices.SortFunc(undone, func(a, b *Step) int { return a.Index - b.Index })
	mustRun := func(e *Step) bool { return !e.canBeCancelled() && !e.mayUndo() }
	return undone, len(undone) > 0 && !slices.ContainsFunc(undone, mustRun), nil
}

// stepsAfter returns the steps that a block lacks. It returns none if this replica has no such block.
func (w *Work) stepsAfter(block objectstore.Hash, steps []*Step) (later []*Step, err error) {
	kind, _, err := w.past.Store.Get(block)
	if history.IsUnavailable(err) {
		return nil, nil
	}
	if err != nil || kind != objectstore.KindBlock {
		return nil, err
	}

	for _, e := range steps {
		isBefore, err := w.past.History.IsAncestor(e.Block, block)
		if err != nil {
			return nil, history.Lacking(err)
		}
		if !isBefore {
			later = append(later, e)
		}
	}
	return later, nil
}

// restoredSteps is RevertedSteps for a restore. It returns the earlier steps that have changed its rows since they had the restored values,
// and the restores of the other rows of these steps. Row changes without a claim may be ordinary work, so they count only as the revert of
// statements and imports. For a single row, such as a lock, they must follow these at once.
func (w *Work) restoredSteps(restore *Step, earlier []*Step) (edits []*Step, isComplete bool, err error) {
	if len(restore.Header.TakenBack()) > 0 || restore.Args == nil {
		return nil, false, nil
	}
	changes, err := restore.Changes()
	if err != nil {
		return nil, false, err
	}
	open := restoredRows{}
	for _, c := range tablerow.OnlyData(changes) {
		open[string(c.Key)] = c.New
	}

	mayBeWork := !restore.Header.IsRevert() && !restore.Claims.Undoes()
	mustFollow := len(open) == 1
	var parts []*Step
	for i := len(earlier) - 1; i >= 0 && len(open) > 0; i-- {
		e := earlier[i]
		if changes, err = e.Changes(); err != nil {
			return nil, false, err
		}
		isUndone, err := w.goBack(restore, open, changes)
		if err != nil {
			return nil, false, err
		}
		switch {
		case !isUndone && e.mayUndo() && len(parts) < mostRestoreParts:
			parts = append(parts, e)
		case mayBeWork && (mustFollow && !isUndone || e.Class == SignedRows), isUndone && !e.canBeCancelled():
			return nil, false, nil
		case isUndone:
			edits = append(edits, e)
		}
	}
	if len(edits) == 0 || len(open) > 0 {
		return nil, false, nil
	}

	related, err := w.sharingRows(parts, edits)
	if err != nil || mayBeWork && len(related) < len(parts) {
		return nil, false, err
	}
	edits = append(edits, related...)
	slices.SortFunc(edits, func(a, b *Step) int { return a.Index - b.Index })
	return edits, true, nil
}

// restoredRows has the values that a restore has written, by state key.
type restoredRows map[string][]byte

// goBack removes the rows that had their values before some changes, and tells whether these concern any of the rows.
func (w *Work) goBack(restore *Step, rows restoredRows, changes []sqlcontract.RowChange) (concerns bool, err error) {
	for _, c := range changes {
		value, isOpen := rows[string(c.Key)]
		if !isOpen {
			continue
		}
		concerns = true
		isBack, err := w.past.HasValuesOf(restore.Block, c.Key, value, c.Old)
		if err != nil {
			return false, err
		}
		if isBack {
			delete(rows, string(c.Key))
		}
	}
	return concerns, nil
}

// sharingRows returns those of some steps that change a row of the edits.
func (w *Work) sharingRows(steps, edits []*Step) (sharing []*Step, err error) {
	if len(steps) == 0 {
		return nil, nil
	}
	isEdited := map[string]bool{}
	for _, e := range edits {
		changes, err := e.Changes()
		if err != nil {
			return nil, err
		}
		maps.Copy(isEdited, tablerow.KeysOf(tablerow.OnlyData(changes)))
	}

	for _, e := range steps {
		changes, err := e.Changes()
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return isEdited[string(c.Key)] }) {
			sharing = append(sharing, e)
		}
	}
	return sharing, nil
}

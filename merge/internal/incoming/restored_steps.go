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

// This file helps CancellingGroups where a step does not list the transactions that it undoes. For example, a branch runs a wrong DELETE,
// and then restores the table to an earlier block. A restore claims only that block, see stepsSinceRestored. Restores and reverts of older
// releases may claim nothing, and inferUndoneSteps then finds the undone edits by comparing rows.

// stepsSinceRestored returns the steps that a restore undoes according to its claim. They come after the restored block, and share a row
// with the restore, directly or through one another. isComplete is false if there are none, or if one of them must run in any case, as a
// deploy must.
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
		later = slices.DeleteFunc(later, func(step *Step) bool { return isFound[step] })
		undone = append(undone, found...)
	}

	slices.SortFunc(undone, func(a, b *Step) int { return a.Index - b.Index })
	mustRun := func(step *Step) bool { return !step.canBeCancelled() && !step.mayUndo() }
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

	for _, step := range steps {
		isBefore, err := w.past.History.IsAncestor(step.Block, block)
		if err != nil {
			return nil, history.Lacking(err)
		}
		if !isBefore {
			later = append(later, step)
		}
	}
	return later, nil
}

// mostRestoreParts limits how many earlier steps can be parts of one restore, as when somebody restores one table after the other.
const mostRestoreParts = 8

// inferUndoneSteps finds the steps that a restore undoes without a list of them. It walks backwards until each restored row has been seen
// with its restored value. The steps that changed these rows on the way are the result, together with the earlier restores of their other
// rows. isComplete is false if the walk does not explain all rows.
//
// Row changes that claim to undo nothing may be ordinary work, such as setting a lock and clearing it later. So they can undo only
// statements and imports, and a change of a single row must follow these directly.
func (w *Work) inferUndoneSteps(restore *Step, earlier []*Step) (edits []*Step, isComplete bool, err error) {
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
	isSingleRow := len(open) == 1
	var parts []*Step // they may be earlier parts of the same restore
	for i := len(earlier) - 1; i >= 0 && len(open) > 0; i-- {
		step := earlier[i]
		if changes, err = step.Changes(); err != nil {
			return nil, false, err
		}
		isUndone, err := w.closeRestoredRows(restore, open, changes)
		if err != nil {
			return nil, false, err
		}

		liesBetween := isSingleRow && !isUndone
		looksLikeWork := mayBeWork && (liesBetween || step.Class == SignedRows)
		switch {
		case !isUndone && step.mayUndo() && len(parts) < mostRestoreParts:
			parts = append(parts, step)
		case looksLikeWork, isUndone && !step.changesOnlyRows():
			return nil, false, nil
		case isUndone:
			edits = append(edits, step)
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

// restoredRows has the values that a restore has written, by state key. A row stays in it until a step is found that began with that value.
type restoredRows map[string][]byte

// closeRestoredRows removes the rows that had their restored values before the changes of an earlier step. concerns tells whether that step
// has changed any of the rows.
func (w *Work) closeRestoredRows(restore *Step, rows restoredRows, changes []sqlcontract.RowChange) (concerns bool, err error) {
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
	for _, step := range edits {
		changes, err := step.Changes()
		if err != nil {
			return nil, err
		}
		maps.Copy(isEdited, tablerow.KeysOf(tablerow.OnlyData(changes)))
	}

	for _, step := range steps {
		changes, err := step.Changes()
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return isEdited[string(c.Key)] }) {
			sharing = append(sharing, step)
		}
	}
	return sharing, nil
}

package merge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A restore names nothing, and neither does the revert of a clone. This file finds the edits that they undo by their rows.

// mostRestoreParts is the number of earlier restores that can undo one mistake together with the last one, as table by table.
const mostRestoreParts = 8

// mayUndo tells whether a step is a revert or a restore, or has row changes, as those of a clone do.
func (e *step) mayUndo() bool {
	_, restates := e.header.Restates()
	return e.header.IsRevert() || e.class == signedRows && !restates
}

// restoredSteps is revertedSteps for a restore. It returns the earlier steps that have changed its rows since they had the restored values,
// and the restores of the other rows of these steps. Row changes may be ordinary work, so they count only as the revert of statements and
// imports. For a single row, such as a lock, they must follow these at once.
func (j *judge) restoredSteps(restore *step, earlier []*step) (edits []*step, isComplete bool, err error) {
	changes, err := j.changesOnSource(restore)
	if err != nil {
		return nil, false, err
	}
	open := restoredRows{}
	for _, c := range onlyData(changes) {
		open[string(c.Key)] = c.New
	}

	mayBeWork, mustFollow := !restore.header.IsRevert(), len(open) == 1
	var parts []*step
	for i := len(earlier) - 1; i >= 0 && len(open) > 0; i-- {
		e := earlier[i]
		if changes, err = j.changesOnSource(e); err != nil {
			return nil, false, err
		}
		isUndone, err := j.goBack(restore, open, changes)
		if err != nil {
			return nil, false, err
		}
		switch {
		case !isUndone && e.mayUndo() && len(parts) < mostRestoreParts:
			parts = append(parts, e)
		case mayBeWork && (mustFollow && !isUndone || e.class == signedRows), isUndone && !e.canBeCancelled():
			return nil, false, nil
		case isUndone:
			edits = append(edits, e)
		}
	}
	if len(edits) == 0 || len(open) > 0 {
		return nil, false, nil
	}

	related, err := j.sharingRows(parts, edits)
	if err != nil || mayBeWork && len(related) < len(parts) {
		return nil, false, err
	}
	edits = append(edits, related...)
	slices.SortFunc(edits, func(a, b *step) int { return a.index - b.index })
	return edits, true, nil
}

// restoredRows has the values that a restore has written, by state key.
type restoredRows map[string][]byte

// goBack removes the rows that had their values before some changes, and tells whether these concern any of the rows.
func (j *judge) goBack(restore *step, rows restoredRows, changes []sqlcontract.RowChange) (concerns bool, err error) {
	for _, c := range changes {
		value, isOpen := rows[string(c.Key)]
		if !isOpen {
			continue
		}
		concerns = true
		isBack, err := j.hasValuesOf(restore.Block, c.Key, value, c.Old)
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
func (j *judge) sharingRows(steps, edits []*step) (sharing []*step, err error) {
	if len(steps) == 0 {
		return nil, nil
	}
	isEdited := map[string]bool{}
	for _, e := range edits {
		changes, err := j.changesOnSource(e)
		if err != nil {
			return nil, err
		}
		maps.Copy(isEdited, keysOf(onlyData(changes)))
	}

	for _, e := range steps {
		changes, err := j.changesOnSource(e)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return isEdited[string(c.Key)] }) {
			sharing = append(sharing, e)
		}
	}
	return sharing, nil
}

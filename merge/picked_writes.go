package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
)

// A cherry-pick does not move the merge base. So the source may have seen later values of the target than the base has.

// withPickedWrites takes a row of the merge base for which somebody has chosen on the source. It adds those changes of the target that have
// arrived there. A change that the target has itself merged or picked does not count, because that was a decision of its own.
func (w *ownWork) withPickedWrites(seen []any, row Row) ([]any, error) {
	if w.settled[string(row.Key)].transaction.IsZero() {
		return seen, nil
	}
	writes, err := w.writesBeside(w.source, row.Key)
	if err != nil {
		return nil, err
	}
	isRestated, err := w.restatedOnSource()
	if err != nil {
		return nil, err
	}

	for _, write := range slices.Backward(writes) {
		b, err := w.past.History.Read(write.block)
		if err != nil {
			return nil, err
		}
		hasArrived := write.isKnown || isRestated[write.id]
		if !hasArrived || !b.MergeRecord.IsZero() {
			continue
		}
		before, err := decodeCells(row.Table, write.Old)
		if err != nil {
			return seen, ignoreUnreadable(err)
		}
		after, err := decodeCells(row.Table, write.New)
		if err != nil {
			return seen, ignoreUnreadable(err)
		}
		seen = withChange(seen, before, after)
	}
	return seen, nil
}

// restatedOnSource returns the ids of the target's edits that the source has restated.
func (w *ownWork) restatedOnSource() (_ map[objectstore.Hash]bool, err error) {
	if w.restated == nil {
		_, w.restated, err = w.rowsOfExcluded(Restated)
	}
	return w.restated, err
}

// withChange returns a row with a change in each cell that has its old value.
func withChange(cells, before, after []any) []any {
	if sameRow(cells, before) {
		return after
	}
	if cells == nil || before == nil || after == nil {
		return cells
	}
	changed := slices.Clone(cells)
	for i := range changed {
		if equalCell(cells[i], before[i]) {
			changed[i] = after[i]
		}
	}
	return changed
}

package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A cherry-pick does not move the merge base. So the source may have seen later values of the target than the base has.

// withPickedWrites takes a row of the merge base for which somebody has chosen on the source. It adds those changes of the target that have
// arrived there. A change that the target has itself merged or picked does not count, because that was a decision of its own.
func (w *Side) withPickedWrites(seen []any, row tablerow.Row) ([]any, error) {
	if w.Settled[string(row.Key)].Transaction.IsZero() {
		return seen, nil
	}
	writes, err := w.WritesBeside(w.Source, row.Key)
	if err != nil {
		return nil, err
	}
	isRestated, err := w.restatedOnSource()
	if err != nil {
		return nil, err
	}

	for _, write := range slices.Backward(writes) {
		b, err := w.Past.History.Read(write.Block)
		if err != nil {
			return nil, err
		}
		hasArrived := write.IsKnown || isRestated[write.Id]
		if !hasArrived || !b.MergeRecord.IsZero() {
			continue
		}
		before, err := tablerow.Decode(row.Table, write.Old)
		if err != nil {
			return seen, tablerow.IgnoreUnreadable(err)
		}
		after, err := tablerow.Decode(row.Table, write.New)
		if err != nil {
			return seen, tablerow.IgnoreUnreadable(err)
		}
		seen = withChange(seen, before, after)
	}
	return seen, nil
}

// restatedOnSource returns the ids of the target's edits that the source has restated.
func (w *Side) restatedOnSource() (_ map[objectstore.Hash]bool, err error) {
	if w.restated == nil {
		_, w.restated, err = w.rowsOfExcluded(verdict.Restated)
	}
	return w.restated, err
}

// withChange returns a row with a change in each cell that has its old value.
func withChange(cells, before, after []any) []any {
	if tablerow.Same(cells, before) {
		return after
	}
	if cells == nil || before == nil || after == nil {
		return cells
	}
	changed := slices.Clone(cells)
	for i := range changed {
		if cellmerge.Decide(cellmerge.Cell{Base: before[i], Theirs: after[i], Ours: cells[i]}) == cellmerge.Arrives {
			changed[i] = after[i]
		}
	}
	return changed
}

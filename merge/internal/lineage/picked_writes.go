package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A cherry-pick does not move the merge base. Main changes a price from 4 to 5, the branch picks that change, and somebody resolves a
// conflict there. They have seen the 5, although the merge base still has the 4. This file corrects the row of the merge base for such
// picks, so that SeenAndPresent does not take the 5 for news.

// withPickedWrites takes a row of the merge base, and applies those writes of the target that have reached the source by a cherry-pick or a
// restatement. It does so only for a row that was settled by restating. A write that the target has itself merged or picked does not count,
// because that was a decision of its own.
func (s *Side) withPickedWrites(seen []any, row tablerow.Row) ([]any, error) {
	if s.settled[string(row.Key)].Transaction.IsZero() {
		return seen, nil
	}
	writes, err := s.WritesBeside(s.Source, row.Key)
	if err != nil {
		return nil, err
	}
	isRestated, err := s.restatedOnSource()
	if err != nil {
		return nil, err
	}

	for _, write := range slices.Backward(writes) {
		b, err := s.Past.History.Read(write.Block)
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
func (s *Side) restatedOnSource() (map[objectstore.Hash]bool, error) {
	if s.restated != nil {
		return s.restated, nil
	}
	_, restated, err := s.rowsOfExcluded(verdict.Restated)
	if err != nil {
		return nil, err
	}
	s.restated = restated
	return restated, nil
}

// withChange applies a change to those cells of a row that still have their values from before it.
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

package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A choice can put the row of one side in the place of another row with the same number. In a merge, the history shows that through the
// original edit, see package lineage. No block gets the original of waiting work, so there the choice would look like an update, and later
// edits of the old row would reach the new one. Therefore the old row is deleted in a transaction of its own.

// replacingRequests returns requests that first delete the replaced rows, and then make the merged changes. It returns nil if there is no
// such row, or if the deletion would fail or reach other rows.
func (r *Restater) replacingRequests(e *incoming.Step, rows []tablerow.Row, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	if !r.Terms.IsWaiting || e.Class == incoming.AdHoc && e.SQL().Calls {
		return nil, nil
	}
	deletions, rest, err := splitReplacements(rows, changes)
	if err != nil || len(deletions) == 0 {
		return nil, err
	}
	for _, trial := range [][]sqlcontract.RowChange{changes, deletions} {
		if ok, err := r.canMakeExactly(e, trial); err != nil || !ok {
			return nil, err
		}
	}

	first, err := r.rowRequests(e, deletions)
	if err != nil {
		return nil, err
	}
	second, err := r.rowRequests(e, rest)
	return append(first, second...), err
}

// splitReplacements turns each change that replaces a numbered row into a deletion, and an insertion among the rest.
func splitReplacements(rows []tablerow.Row, changes []sqlcontract.RowChange) (deletions, rest []sqlcontract.RowChange, err error) {
	hasRival := map[string]bool{}
	for _, row := range rows {
		if !slices.ContainsFunc(row.Conflicts, func(c model.Conflict) bool { return c.Kind == model.KindKey }) {
			continue
		}
		_, key, err := tablerow.SplitKey(row.Key)
		if err != nil {
			return nil, nil, err
		}
		hasRival[string(row.Key)] = slices.ContainsFunc(key, tablerow.IsNumber)
	}

	for _, c := range changes {
		if hasRival[string(c.Key)] && len(c.Old) > 0 && len(c.New) > 0 {
			deletions = append(deletions, sqlcontract.RowChange{Key: c.Key, Old: c.Old})
			c.Old = nil
		}
		rest = append(rest, c)
	}
	return deletions, rest, nil
}

// canMakeExactly tells whether one transaction of row changes would make these changes and no others.
func (r *Restater) canMakeExactly(e *incoming.Step, changes []sqlcontract.RowChange) (bool, error) {
	requests, err := r.rowRequests(e, changes)
	if err != nil {
		return false, err
	}
	return r.makeExactly(requests, changes)
}

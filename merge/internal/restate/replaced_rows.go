package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A clone inserts Bob as customer 7, the upstream has inserted Ann as customer 7, and somebody chooses Bob. Written as one change, that looks like
// an update of Ann, and later edits of Ann would reach Bob. In a merge, the original insertion in the history shows that Bob is another row, see
// package lineage. But no block gets the original of waiting work. So there the old row is deleted in a transaction of its own, before the new one
// is inserted.

// replacingRequests returns requests that first delete the replaced rows, and then make the merged changes. It returns nil if there is no
// such row, or if the deletion would fail or reach other rows.
func (r *Restater) replacingRequests(step *incoming.Step, rows []tablerow.Row, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	if !r.Terms.IsWaiting || step.Class == incoming.AdHoc && step.SQL().Calls {
		return nil, nil
	}
	deletions, rest, err := splitReplacements(rows, changes)
	if err != nil || len(deletions) == 0 {
		return nil, err
	}
	for _, trial := range [][]sqlcontract.RowChange{changes, deletions} {
		if ok, err := r.rowChangesMakeExactly(step, trial); err != nil || !ok {
			return nil, err
		}
	}

	first, err := r.rowRequests(step, deletions)
	if err != nil {
		return nil, err
	}
	second, err := r.rowRequests(step, rest)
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

// rowChangesMakeExactly tells whether one transaction of row changes would make these changes and no others.
func (r *Restater) rowChangesMakeExactly(step *incoming.Step, changes []sqlcontract.RowChange) (bool, error) {
	requests, err := r.rowRequests(step, changes)
	if err != nil {
		return false, err
	}
	return r.wouldMakeExactly(requests, changes)
}

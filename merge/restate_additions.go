package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A restated edit may be merged again: a branch goes on to main, and waiting work gets another plan after a lost connection. As a row change,
// n = n - 1 would then be a value that collides with the next sale. So an edit that adds to numbers is restated by statements that add.

// additions has the differences that a step adds to cells, by state key and position among the values.
type additions map[string]map[int]any

// additionsIn returns the cells of a merged change to which a step only adds. rows has those that had conflicts.
func (r *restater) additionsIn(e *step, rows []Row, changes []sqlcontract.RowChange) (additions, error) {
	conflicts := map[string][]Conflict{}
	for _, row := range rows {
		conflicts[string(row.Key)] = row.Conflicts
	}

	found := additions{}
	for _, change := range changes {
		table, old, new, err := decodeChange(r.s, change)
		if err != nil {
			return nil, ignoreUnreadable(err)
		}
		pair, err := r.pairOf(r.s, e, change.Key)
		if err != nil {
			return nil, err
		}
		if old == nil || new == nil || pair == nil || pair.here != table {
			continue
		}

		for i := range new {
			isChosen := slices.ContainsFunc(conflicts[string(change.Key)], func(c Conflict) bool { return c.Column == i || c.Column == WholeRow })
			if isChosen || !r.textOf(e).OnlyAddsTo(pair.nameOnSource(i)) {
				continue
			}
			if d, ok := summandOf(old[i], new[i]); ok {
				found.set(change.Key, i, d)
			}
		}
	}
	return found, nil
}

func (a additions) set(key []byte, i int, difference any) {
	if a[string(key)] == nil {
		a[string(key)] = map[int]any{}
	}
	a[string(key)][i] = difference
}

// summandOf returns new - old. ok is false unless they are different exact numbers, whose difference has their type.
func summandOf(old, new any) (difference any, ok bool) {
	from, isOldExact := sqlvalue.Exact(old)
	to, isNewExact := sqlvalue.Exact(new)
	if !isOldExact || !isNewExact || equalCell(old, new) {
		return nil, false
	}
	d := to.Sub(from)
	if _, isInteger := new.(int64); isInteger {
		return d.Int64()
	}
	return d, true
}

// runMerged is runChanges for the changes of some merged rows. It keeps the additions of the step, if one transaction can make
// exactly these changes.
func (r *restater) runMerged(
	e *step, rows []Row, changes []sqlcontract.RowChange,
) (requests []sqlcontract.Request, made []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	requests, err = r.addingRequests(e, rows, changes)
	if err != nil {
		return nil, nil, failure, err
	}
	if requests == nil {
		if requests, err = r.replacingRequests(e, rows, changes); err != nil {
			return nil, nil, failure, err
		}
	}
	if requests == nil {
		return r.runChanges(e, changes)
	}
	made, failure, err = r.runAll(requests)
	return requests, made, failure, err
}

// addingRequests returns the one request for runMerged, or nil.
func (r *restater) addingRequests(e *step, rows []Row, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	mayAdd := e.class == adHoc && r.textOf(e).ComputesAny() && !r.textOf(e).Calls
	if !mayAdd || len(changes) > valuesInRequest {
		return nil, nil
	}
	added, err := r.additionsIn(e, rows, changes)
	if err != nil || len(added) == 0 {
		return nil, err
	}
	requests, err := r.statementRequests(e, changes, added)
	if err != nil {
		return nil, err
	}
	if ok, err := r.makeExactly(requests, changes); err != nil || !ok {
		return nil, err
	}
	return requests, nil
}

// makeExactly tells whether the requests are a single one, which would make these changes and no others.
func (r *restater) makeExactly(requests []sqlcontract.Request, changes []sqlcontract.RowChange) (bool, error) {
	if len(requests) != 1 {
		return false, nil
	}
	made, failure, err := r.tryUnsigned(requests[0])
	if err != nil {
		return false, err
	}
	return failure.Code == "" && sameChanges(onlyData(made), changes), nil
}

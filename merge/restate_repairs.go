package merge

import (
	"bytes"
	"slices"
)

// Where the rows of both sides break a constraint together, a choice may set a cell in a row that only the target has written. No step
// brings that row, so this file adds the change to the first step that needs it.

// addRepairs adds such rows to the merged change of a step that has failed, or whose cascade reaches them. resolve then sets their values.
func (r *restater) addRepairs(e *step, x *effect) error {
	for _, choice := range r.forced {
		if r.brought[string(choice.Key)] {
			continue
		}
		if i := slices.IndexFunc(x.rows, func(row Row) bool { return bytes.Equal(row.Key, choice.Key) }); i >= 0 {
			if row := x.rows[i]; row.Base == nil && row.Theirs == nil { // it leaves the deleted parent instead
				x.rows[i].Conflicts, x.rows[i].Theirs = nil, row.Ours
			}
			continue
		}
		if !breaksConstraint(x.failure) {
			continue
		}

		rows, err := r.rowToRepair(e, choice.Key)
		if err != nil {
			return err
		}
		x.rows = append(x.rows, rows...)
	}
	return nil
}

// rowToRepair returns the unchanged row of the session under a key, if it is in the contract of a step and no later step writes it.
func (r *restater) rowToRepair(e *step, key []byte) ([]Row, error) {
	pair, err := r.pairOf(r.s, e, key)
	if pair == nil || pair.here == nil || pair.contract != e.contract() {
		return nil, err
	}
	rows, err := r.withPresent([]Row{{Key: key, Contract: pair.contract, Table: pair.here}})
	if err != nil || len(rows) == 0 || rows[0].Ours == nil {
		return nil, err
	}
	later, err := r.laterWriters(e, rows)
	if err != nil || len(later) > 0 {
		return nil, err
	}
	rows[0].Theirs, rows[0].Merged = rows[0].Ours, rows[0].Ours
	return rows, nil
}

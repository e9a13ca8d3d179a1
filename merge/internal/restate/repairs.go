package restate

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
)

// Where the rows of both sides break a constraint together, a choice may set a cell in a row that only the target has written. No step
// brings that row, so this file adds the change to the first step that needs it.

// addRepairs adds such rows to the merged change of a step that has failed, or whose cascade reaches them. resolve then sets their values.
func (r *Restater) addRepairs(e *incoming.Step, x *effects.Effect) error {
	for _, choice := range r.forced {
		if r.brought[string(choice.Key)] {
			continue
		}
		if i := slices.IndexFunc(x.Rows, func(row tablerow.Row) bool { return bytes.Equal(row.Key, choice.Key) }); i >= 0 {
			if row := x.Rows[i]; row.Base == nil && row.Theirs == nil { // it leaves the deleted parent instead
				x.Rows[i].Conflicts, x.Rows[i].Theirs = nil, row.Ours
			}
			continue
		}
		if !verdict.BreaksConstraint(x.Failure) {
			continue
		}

		rows, err := r.rowToRepair(e, choice.Key)
		if err != nil {
			return err
		}
		x.Rows = append(x.Rows, rows...)
	}
	return nil
}

// rowToRepair returns the unchanged row of the session under a key, if it is in the contract of a step and no later step writes it.
func (r *Restater) rowToRepair(e *incoming.Step, key []byte) ([]tablerow.Row, error) {
	pair, err := r.Pairs.Of(r.s, e, key)
	if pair == nil || pair.Here == nil || pair.Contract != e.Contract() {
		return nil, err
	}
	rows, err := r.withPresent([]tablerow.Row{{Key: key, Contract: pair.Contract, Table: pair.Here}})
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

package restate

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
)

// Main and the branch each add a user with the same UNIQUE name. One way out is a choice that forces another name on main's user. No step of the
// branch writes that row, so no step would apply the choice. This file adds the row to the merged change of the first step that needs the repair,
// and resolve then sets the value.

// addRepairs adds the rows with a forced value to the effect of a step that has broken a constraint, or whose cascade reaches them.
func (r *Restater) addRepairs(step *incoming.Step, effect *effects.Effect) error {
	for _, choice := range r.forced {
		if r.brought[string(choice.Key)] {
			continue
		}
		if i := slices.IndexFunc(effect.Rows, func(row tablerow.Row) bool { return bytes.Equal(row.Key, choice.Key) }); i >= 0 {
			// Only a cascade reaches a row that the source never had. With the forced value, it leaves the deleted parent instead.
			if row := effect.Rows[i]; row.Base == nil && row.Theirs == nil {
				effect.Rows[i].Conflicts, effect.Rows[i].Theirs = nil, row.Ours
			}
			continue
		}
		if !verdict.BreaksConstraint(effect.Failure) {
			continue
		}

		rows, err := r.rowToRepair(step, choice.Key)
		if err != nil {
			return err
		}
		effect.Rows = append(effect.Rows, rows...)
	}
	return nil
}

// rowToRepair returns the unchanged row of the session under a key, if it is in the contract of a step and no later step writes it.
func (r *Restater) rowToRepair(step *incoming.Step, key []byte) ([]tablerow.Row, error) {
	pair, err := r.Pairs.Of(r.session, step, key)
	if pair == nil || pair.Here == nil || pair.Contract != step.Contract() {
		return nil, err
	}
	rows, err := r.withSessionValues([]tablerow.Row{{Key: key, Contract: pair.Contract, Table: pair.Here}})
	if err != nil || len(rows) == 0 || rows[0].Ours == nil {
		return nil, err
	}
	later, err := r.laterWriters(step, rows)
	if err != nil || len(later) > 0 {
		return nil, err
	}
	rows[0].Theirs, rows[0].Merged = rows[0].Ours, rows[0].Ours
	return rows, nil
}

package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement may skip the row that it changed on the source, and select another one here. The branch updates the order with min(id), which is
// order 1. Main has deleted order 1, so the replay finds order 2. The statement must not change both. So the choice about the skipped row comes
// first, and the other row matters only if that choice gives the change up.

// takesSkippedRow tells whether somebody has chosen the source's version of a skipped row.
func (r *Restater) takesSkippedRow(step *incoming.Step, effect *effects.Effect, there []sqlcontract.RowChange) bool {
	return slices.ContainsFunc(r.skippedRows(step, effect, there), func(row tablerow.Row) bool {
		return slices.ContainsFunc(r.choices[string(row.Key)], func(c model.Choice) bool { return c.Take == model.Theirs })
	})
}

// deferOtherRows removes the conflicts of the other rows while a skipped row awaits its choice.
func (r *Restater) deferOtherRows(step *incoming.Step, effect *effects.Effect, there []sqlcontract.RowChange) {
	isOpen := func(row tablerow.Row) bool { return len(row.Conflicts) > 0 && r.choices[string(row.Key)] == nil }
	if !slices.ContainsFunc(r.skippedRows(step, effect, there), isOpen) {
		return
	}
	for i, row := range effect.Rows {
		if tablerow.ChangeOf(there, row.Key) == nil {
			effect.Rows[i].Conflicts = nil
		}
	}
}

// skippedRows returns the rows that a statement changed on the source and fails to change here, if it selects others in their place.
func (r *Restater) skippedRows(step *incoming.Step, effect *effects.Effect, there []sqlcontract.RowChange) []tablerow.Row {
	namesOneRow := effect.Overwrites && len(tablerow.OnlyData(there)) == 1 && len(tablerow.OnlyData(effect.Here)) == 1
	swapsRows := effect.SkipsRows && effect.OtherRows
	if !swapsRows || !namesOneRow && !step.SQL().HasSource { // HasSource: it has a subquery or a join
		return nil
	}
	return slices.DeleteFunc(slices.Clone(effect.Troubled), func(row tablerow.Row) bool { return tablerow.ChangeOf(there, row.Key) == nil })
}

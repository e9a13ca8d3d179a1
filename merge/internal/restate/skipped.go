package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement may select another row here in the place of its own, as with min(id), max(id) + 1, or a name that has gone to another row.
// It must not change both. So the choice about its own row comes first, and the other row matters only if that gives the change up.

// skippedRows returns the troubled rows of the source in whose place a statement selects others.
func (r *Restater) skippedRows(e *incoming.Step, x *effects.Effect, there []sqlcontract.RowChange) []tablerow.Row {
	namesOneRow := x.Overwrites && len(tablerow.OnlyData(there)) == 1 && len(tablerow.OnlyData(x.Here)) == 1
	if !x.SkipsRows || !x.OtherRows || !namesOneRow && !e.SQL().HasSource {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(x.Troubled), func(row tablerow.Row) bool { return tablerow.ChangeOf(there, row.Key) == nil })
}

// takesSkippedRow tells whether a choice brings the change of one of these rows.
func (r *Restater) takesSkippedRow(e *incoming.Step, x *effects.Effect, there []sqlcontract.RowChange) bool {
	return slices.ContainsFunc(r.skippedRows(e, x, there), func(row tablerow.Row) bool {
		return slices.ContainsFunc(r.choices[string(row.Key)], func(c model.Choice) bool { return c.Take == model.Theirs })
	})
}

// deferOtherRows removes the conflicts of the other rows while a skipped row awaits its choice.
func (r *Restater) deferOtherRows(e *incoming.Step, x *effects.Effect, there []sqlcontract.RowChange) {
	isOpen := func(row tablerow.Row) bool { return len(row.Conflicts) > 0 && r.choices[string(row.Key)] == nil }
	if !slices.ContainsFunc(r.skippedRows(e, x, there), isOpen) {
		return
	}
	for i, row := range x.Rows {
		if tablerow.ChangeOf(there, row.Key) == nil {
			x.Rows[i].Conflicts = nil
		}
	}
}

package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement may select another row here in the place of its own, as with min(id), max(id) + 1, or a name that has gone to another row.
// It must not change both. So the choice about its own row comes first, and the other row matters only if that gives the change up.

// skippedRows returns the troubled rows of the source in whose place a statement selects others.
func (r *restater) skippedRows(e *step, x *effect, there []sqlcontract.RowChange) []Row {
	namesOneRow := x.overwrites && len(onlyData(there)) == 1 && len(onlyData(x.here)) == 1
	if !x.skipsRows || !x.otherRows || !namesOneRow && !r.textOf(e).HasSource() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(x.troubled), func(row Row) bool { return changeOf(there, row.Key) == nil })
}

// takesSkippedRow tells whether a choice brings the change of one of these rows.
func (r *restater) takesSkippedRow(e *step, x *effect, there []sqlcontract.RowChange) bool {
	return slices.ContainsFunc(r.skippedRows(e, x, there), func(row Row) bool {
		return slices.ContainsFunc(r.choices[string(row.Key)], func(c Choice) bool { return c.Take == Theirs })
	})
}

// deferOtherRows removes the conflicts of the other rows while a skipped row awaits its choice.
func (r *restater) deferOtherRows(e *step, x *effect, there []sqlcontract.RowChange) {
	isOpen := func(row Row) bool { return len(row.Conflicts) > 0 && r.choices[string(row.Key)] == nil }
	if !slices.ContainsFunc(r.skippedRows(e, x, there), isOpen) {
		return
	}
	for i, row := range x.rows {
		if changeOf(there, row.Key) == nil {
			x.rows[i].Conflicts = nil
		}
	}
}

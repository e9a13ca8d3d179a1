package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A choice can take a whole row from the source. That row also has the changes of earlier steps that do not arrive, such as the stock after
// a refused sale. This file takes them out, so that no transaction arrives in part.

// withoutMissed removes the changes of missing steps from the source's versions of a row, before and after a step.
func (r *Restater) withoutMissed(e *incoming.Step, row *tablerow.Row) {
	missed := r.Judge.Missed.Updates[string(row.Key)]
	if len(missed) == 0 || row.Base == nil || row.Theirs == nil {
		return
	}
	hasArrived := r.brought[string(row.Key)] && row.Ours != nil
	before, after := slices.Clone(row.Base), slices.Clone(row.Theirs)
	for _, change := range slices.Backward(missed) {
		i := tablerow.CellOf(row.Table, change.Column)
		switch {
		case i < 0:
			continue
		case hasArrived:
			before[i] = row.Ours[i]
		case sqlcontract.SameCell(before[i], change.New):
			before[i] = change.Old
		}

		if sqlcontract.SameCell(row.Base[i], row.Theirs[i]) {
			after[i] = before[i]
		} else if e.Class == incoming.AdHoc && e.SQL().OnlyAddsTo(change.Column.Name) {
			typ := sqlvalue.Of(row.Table.Columns[row.Table.Values[i]].Type)
			if sum, conflict := tablerow.Shift(typ, before[i], row.Base[i], row.Theirs[i]); conflict == "" {
				after[i] = sum
			}
		}
	}
	row.Base, row.Theirs = before, after
}

package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch sells eight jars of jam, which main refuses, and then changes their price. If somebody chooses the branch's whole row, that row also
// has the stock after the refused sale. This file takes the changes of such missing steps out of the row, so that no transaction arrives in part.

// withoutMissed removes the changes of missing steps from the source's versions of a row, before and after a step.
func (r *Restater) withoutMissed(step *incoming.Step, row *tablerow.Row) {
	missed := r.Judge.MissedUpdates(row.Key)
	if len(missed) == 0 || row.Base == nil || row.Theirs == nil {
		return
	}
	hasArrived := r.brought[string(row.Key)] && row.Ours != nil
	before, after := slices.Clone(row.Base), slices.Clone(row.Theirs)
	for _, change := range slices.Backward(missed) {
		// Undo the missing change in the row before the step.
		i := tablerow.CellOf(row.Table, change.Column)
		switch {
		case i < 0:
			continue
		case hasArrived:
			before[i] = row.Ours[i]
		case sqlcontract.SameCell(before[i], change.New):
			before[i] = change.Old
		}

		// Carry that over to the row after the step, unless the step has set the cell itself.
		if sqlcontract.SameCell(row.Base[i], row.Theirs[i]) {
			after[i] = before[i]
		} else if step.Class == incoming.AdHoc && step.SQL().OnlyAddsTo(change.Column.Name) {
			typ := sqlvalue.Of(row.Table.Columns[row.Table.Values[i]].Type)
			if sum, conflict := tablerow.Shift(typ, before[i], row.Base[i], row.Theirs[i]); conflict == "" {
				after[i] = sum
			}
		}
	}
	row.Base, row.Theirs = before, after
}

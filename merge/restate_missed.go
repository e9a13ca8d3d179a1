package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// A choice can take a whole row from the source. That row also has the changes of earlier steps that do not arrive, such as the stock after
// a refused sale. This file takes them out, so that no transaction arrives in part.

// withoutMissed removes the changes of missing steps from the source's versions of a row, before and after a step.
func (r *restater) withoutMissed(e *step, row *Row) {
	missed := r.missed.updates[string(row.Key)]
	if len(missed) == 0 || row.Base == nil || row.Theirs == nil {
		return
	}
	hasArrived := r.brought[string(row.Key)] && row.Ours != nil
	before, after := slices.Clone(row.Base), slices.Clone(row.Theirs)
	for _, change := range slices.Backward(missed) {
		i := cellOf(row.Table, change.column)
		switch {
		case i < 0:
			continue
		case hasArrived:
			before[i] = row.Ours[i]
		case equalCell(before[i], change.new):
			before[i] = change.old
		}

		if equalCell(row.Base[i], row.Theirs[i]) {
			after[i] = before[i]
		} else if e.class == adHoc && r.textOf(e).OnlyAddsTo(change.column.Name) {
			typ := sqlvalue.Of(row.Table.Columns[row.Table.Values[i]].Type)
			if sum, conflict := shift(typ, before[i], row.Base[i], row.Theirs[i]); conflict == "" {
				after[i] = sum
			}
		}
	}
	row.Base, row.Theirs = before, after
}

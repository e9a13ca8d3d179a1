package merge

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file computes a revert, which must keep the work that was done since. If a sale took the stock from 10 to 7, and it is still 7, the
// revert writes 10. If it is 5 by now, that is a conflict, unless the column has the rule DELTA, which gives 8.

// A Reverted row is a row that a revert restores, or its conflicts.
type Reverted struct {
	Row                        // Base: after the reverted change; Theirs: before it
	Patch sqlcontract.PatchRow // empty where Row has conflicts
}

// RevertRow computes the revert of a change by a three-way merge of each cell: base is the value after the change, theirs the value before
// it, and ours the value in now, the present row. A cell that has not changed since gets its old value. Where delta reports the rule DELTA
// for a value cell, the difference is subtracted, if the result fits the column. Any other cell is a conflict; a row that was inserted or
// deleted is in conflict as a whole.
func RevertRow(contract string, t *sqlcontract.Table, c sqlcontract.RowChange, now []byte, delta func(cell int) (bool, error)) (Reverted, error) {
	l, r := &tablerow.Layout{Contract: contract, Table: t}, Reverted{Row: Row{Key: c.Key, Contract: contract, Table: t}}
	var errs [3]error
	r.Theirs, errs[0] = l.Row(c.Old)
	r.Base, errs[1] = l.Row(c.New)
	if r.Ours = r.Base; !bytes.Equal(now, c.New) {
		r.Ours, errs[2] = l.Row(now)
	}
	err := cmp.Or(errs[:]...)
	if err == nil {
		err = r.compute(l, delta)
	}
	return r, err
}

// compute sets the patch, or the conflicts.
func (r *Reverted) compute(l *tablerow.Layout, delta func(column int) (bool, error)) error {
	r.Patch = sqlcontract.PatchRow{Key: r.Key, Op: sqlcontract.RowUpdate}
	conflict := func(kind Kind, column int) { r.Conflicts = append(r.Conflicts, Conflict{Kind: kind, Column: column}) }
	switch {
	case r.Base == nil || r.Theirs == nil:
		if !tablerow.Same(r.Base, r.Ours) {
			conflict(KindRow, WholeRow)
			break
		}
		r.Patch.Op, r.Merged = sqlcontract.RowInsert, r.Theirs
		row := r.Theirs
		if r.Theirs == nil {
			r.Patch.Op, row = sqlcontract.RowDelete, r.Base
		}
		for i, v := range row {
			if r.Theirs == nil {
				r.set(l, i, v, nil)
			} else {
				r.set(l, i, nil, v)
			}
		}
	case r.Ours == nil:
		conflict(KindRow, WholeRow)
	default:
		r.Merged = slices.Clone(r.Ours)
		for i, was := range r.Base {
			// Even an equal value of the target is a change of its own, which the revert must not take for its result.
			switch cellmerge.Decide(cellmerge.Cell{Base: was, Theirs: r.Theirs[i], Ours: r.Ours[i], IsComputed: true}) {
			case cellmerge.Untouched:
				continue
			case cellmerge.Arrives:
				r.Merged[i] = r.Theirs[i]
				r.set(l, i, r.Ours[i], r.Theirs[i])
				continue
			}
			by, err := delta(i)
			if err != nil {
				return err
			}
			sum, kind := tablerow.Shift(sqlvalue.Of(l.Columns[l.Values[i]].Type), r.Ours[i], was, r.Theirs[i])
			if !by || was == nil {
				kind = KindCell
			}
			if kind != "" {
				conflict(kind, i)
				continue
			}
			r.Merged[i] = sum
			r.set(l, i, r.Ours[i], sum)
		}
	}
	if len(r.Conflicts) > 0 {
		r.Patch, r.Merged = sqlcontract.PatchRow{}, r.Ours
		return nil
	}
	slices.SortFunc(r.Patch.Cells, func(a, b sqlcontract.PatchCell) int { return strings.Compare(a.Column, b.Column) })
	return nil
}

func (r *Reverted) set(l *tablerow.Layout, column int, old, new any) {
	r.Patch.Cells = append(r.Patch.Cells, sqlcontract.PatchCell{Column: l.Columns[l.Values[column]].Name, Old: old, New: new})
}

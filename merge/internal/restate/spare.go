package restate

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch deletes customer 7, and ON DELETE CASCADE deletes the orders and their lines. Main has changed one of these orders, so that order
// stays until somebody chooses, or for good. It then needs its customer, and should keep its lines. This file spares such relatives: it removes
// their deletions from the merged change of the step. Plan.Cascades does the same for a consistent merge.
//
// In the deleted rows of this file, Merged has the cells that the row keeps if it is spared.

// spareRelatives returns the changes of a step without the deletions of the ancestors of a row that stays, and without those that
// only follow from the deletion of such a row.
func (r *Restater) spareRelatives(step *incoming.Step, effect *effects.Effect, changes []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	var kept tablerow.Family
	for _, row := range effect.Rows {
		if survives := row.Ours != nil && row.Theirs == nil && row.Merged != nil; survives {
			kept.Add(row)
		}
	}
	if len(kept.Rows) == 0 {
		return changes, nil
	}
	atDeletion, err := withLastValues(step, changes)
	if err != nil {
		return nil, err
	}
	deleted, err := r.deletedForGood(atDeletion)
	if err != nil {
		return nil, err
	}

	ancestors, deleted := r.keepAncestors(&kept, deleted)
	spared := map[string]*sqlcontract.Table{}
	for _, parent := range ancestors {
		spared[string(parent.Key)] = parent.Table
	}

	children, candidates := tablerow.Split(r.withoutOtherCause(kept.Rows, deleted), kept.CascadesTo)
	for len(children) > 0 {
		kept.Add(children...)
		for _, child := range children {
			spared[string(child.Key)] = child.Table
		}
		children, candidates = tablerow.Split(candidates, kept.CascadesTo)
	}
	if len(spared) == 0 {
		return changes, nil
	}

	r.noteSpared(effect.Rows, slices.Collect(maps.Keys(spared)))
	for i, c := range atDeletion {
		if spared[string(c.Key)] != nil {
			changes[i].New = c.Old
		}
	}
	return tablerow.OnlyChanged(changes), nil
}

// withLastValues returns changes in which each row that a step edits, and that its cascade then deletes, has the edited value as its old
// one. The edit may have given it the parent with which it goes.
func withLastValues(step *incoming.Step, changes []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	written, err := step.Facts()
	if err != nil {
		return nil, err
	}
	return slicesx.Map(changes, func(c sqlcontract.RowChange) sqlcontract.RowChange {
		row := written.Before(c.Key)
		if row != nil && row.IsCascaded() && len(c.New) == 0 && bytes.Equal(row.Old, c.Old) {
			return written.WithLastValue(c)
		}
		return c
	}), nil
}

// keepAncestors adds the parents of the kept rows to them, and their parents in turn, unless somebody has chosen their deletion. It returns these
// ancestors, and the other deleted rows.
func (r *Restater) keepAncestors(kept *tablerow.Family, deleted []tablerow.Row) (ancestors, others []tablerow.Row) {
	chosen, candidates := tablerow.Split(deleted, func(row tablerow.Row) bool { return r.takesSourceRow(row.Key) })
	for parents := kept.Rows; len(parents) > 0; {
		parents, candidates = tablerow.ParentsAmong(candidates, parents)
		ancestors = append(ancestors, parents...)
	}
	kept.Add(ancestors...)
	return ancestors, append(candidates, chosen...)
}

// withoutOtherCause returns the deleted rows that may be spared. A row goes in any case if no cascade explains its deletion, or if it
// has a choice, and it takes its descendants along.
func (r *Restater) withoutOtherCause(kept, deleted []tablerow.Row) []tablerow.Row {
	var all, gone tablerow.Family
	all.Add(kept...)
	all.Add(deleted...)
	hasOtherCause := func(row tablerow.Row) bool { return !all.CascadesTo(row) || r.choices[string(row.Key)] != nil }

	going, candidates := tablerow.Split(deleted, hasOtherCause)
	for len(going) > 0 {
		gone.Add(going...)
		going, candidates = tablerow.Split(candidates, gone.CascadesTo)
	}
	return candidates
}

// noteSpared notes the state keys of spared rows, also in the open conflicts of the rows for whose sake they stay.
func (r *Restater) noteSpared(rows []tablerow.Row, keys []string) {
	for _, key := range keys {
		r.Comparer.Spare(key)
	}
	for _, row := range rows {
		for _, c := range r.open[string(row.Key)] {
			c.spares = append(c.spares, keys)
		}
	}
}

// deletedForGood is deletedBy without the rows that only get another key.
func (r *Restater) deletedForGood(changes []sqlcontract.RowChange) ([]tablerow.Row, error) {
	deleted, err := r.deletedBy(changes)
	if err != nil || len(deleted) == 0 {
		return nil, err
	}
	moved, err := r.insertedBy(changes)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(deleted, func(row tablerow.Row) bool { return moved.Has(row, row.Merged) }), nil
}

// deletedBy returns the rows of the session that some changes delete.
func (r *Restater) deletedBy(changes []sqlcontract.RowChange) (rows []tablerow.Row, err error) {
	for _, c := range changes {
		if len(c.New) > 0 {
			continue
		}
		table, old, _, err := tablerow.DecodeChange(r.session, c)
		if tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		if old == nil {
			continue
		}
		contract, _, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		rows = append(rows, tablerow.Row{Key: c.Key, Contract: contract, Table: table, Merged: old})
	}
	return rows, nil
}

// insertedBy returns the rows that some changes insert, as far as the tables of the session can read them. A deleted row that matches one of them
// has only got another key.
func (r *Restater) insertedBy(changes []sqlcontract.RowChange) (tablerow.MovedChildren, error) {
	moved := tablerow.MovedChildren{}
	for _, c := range tablerow.OnlyData(changes) {
		if len(c.Old) > 0 {
			continue
		}
		contract, _, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		table, _, cells, err := tablerow.DecodeChange(r.session, c)
		if tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		moved.Add(tablerow.Row{Key: c.Key, Contract: contract, Table: table}, cells)
	}
	return moved, nil
}

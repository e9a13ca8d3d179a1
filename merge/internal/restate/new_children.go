package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A step that has not run here may delete a row that has got a child on the target. This file gives such a child the conflict that the
// cascade of a replay would give it.

// contestNewChildren adds the children that the author of a failed step has not seen to its merged change.
func (r *Restater) contestNewChildren(e *incoming.Step, x *effects.Effect) error {
	if x.Here != nil {
		return nil
	}
	gone, err := r.rowsDeletedBy(e, x)
	if err != nil || len(gone.Rows) == 0 {
		return err
	}
	isChanged := map[string]bool{}
	for _, row := range x.Rows {
		isChanged[string(row.Key)] = true
	}

	candidates, err := r.unseenChildren(e)
	if err != nil {
		return err
	}
	candidates = slices.DeleteFunc(candidates, func(row tablerow.Row) bool { return isChanged[string(row.Key)] })
	for {
		var children []tablerow.Row
		if children, candidates = tablerow.Split(candidates, gone.CascadesTo); len(children) == 0 {
			return nil
		}
		gone.Add(children...)
		for _, child := range children {
			x.Rows = append(x.Rows, tablerow.InConflict(child, model.KindRow))
		}
	}
}

// rowsDeletedBy returns the rows that the merged change of a step deletes, also by choice.
func (r *Restater) rowsDeletedBy(e *incoming.Step, x *effects.Effect) (tablerow.Family, error) {
	changes, err := mergedChanges(x)
	if err != nil {
		return tablerow.Family{}, err
	}
	changes = slices.DeleteFunc(changes, func(c sqlcontract.RowChange) bool { return r.Comparer.NewKeyOf(e, c.Key) != nil })
	deleted, err := r.deletedForGood(changes)

	for _, row := range x.Rows {
		choice, _ := r.choiceFor(row.Key, "")
		if row.Ours != nil && row.Theirs == nil && choice.Take == model.Theirs && r.Comparer.NewKeyOf(e, row.KeyThere) == nil {
			row.Merged = row.Ours
			deleted = append(deleted, row)
		}
	}
	return tablerow.Family{Rows: deleted}, err
}

// unseenChildren returns the rows of the session that the target has written, without the knowledge of a step's author, in tables
// with ON DELETE CASCADE.
func (r *Restater) unseenChildren(e *incoming.Step) (children []tablerow.Row, err error) {
	c, err := tablerow.ContractIn(r.s, e.Contract())
	if c == nil {
		return nil, err
	}

	var written []tablerow.Row
	for _, t := range c.Tables {
		if !tablerow.DeletesByCascade(t) {
			continue
		}
		err := r.Target.EachUnseenRow(e.Block, c.Name, t.StoredAs(), func(row tablerow.Row) error {
			written = append(written, tablerow.Row{Key: row.Key, Contract: row.Contract, Table: t})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	present, err := r.withPresent(written)
	if err != nil {
		return nil, err
	}
	for _, row := range present {
		if row.Ours != nil {
			row.Merged = row.Ours
			children = append(children, row)
		}
	}
	return children, nil
}

package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch deletes customer 7, and main adds an order for that customer. A replay would show that ON DELETE CASCADE deletes the new order. But a
// step that is restated from its changes on the source has no replay to show it. This file finds such children, and gives each the conflict that a
// replay would give it.

// addNewChildConflicts adds each child that the step's author has not seen, and whose parent the step deletes, to the effect as a conflict. It does
// nothing if the effect comes from a replay.
func (r *Restater) addNewChildConflicts(step *incoming.Step, effect *effects.Effect) error {
	if effect.Here != nil {
		return nil
	}
	gone, err := r.rowsDeletedBy(step, effect)
	if err != nil || len(gone.Rows) == 0 {
		return err
	}
	isChanged := map[string]bool{}
	for _, row := range effect.Rows {
		isChanged[string(row.Key)] = true
	}

	candidates, err := r.unseenChildren(step)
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
			effect.Rows = append(effect.Rows, tablerow.InConflict(child, model.KindRow))
		}
	}
}

// rowsDeletedBy returns the rows that the merged change of a step deletes, also by choice.
func (r *Restater) rowsDeletedBy(step *incoming.Step, effect *effects.Effect) (tablerow.Family, error) {
	changes, err := mergedChanges(effect)
	if err != nil {
		return tablerow.Family{}, err
	}
	changes = slices.DeleteFunc(changes, func(c sqlcontract.RowChange) bool { return r.Comparer.NewKeyOf(step, c.Key) != nil })
	deleted, err := r.deletedForGood(changes)

	for _, row := range effect.Rows {
		isDeletedByChoice := row.Ours != nil && row.Theirs == nil && r.takesSourceRow(row.Key)
		if isDeletedByChoice && r.Comparer.NewKeyOf(step, row.KeyThere) == nil {
			row.Merged = row.Ours
			deleted = append(deleted, row)
		}
	}
	return tablerow.Family{Rows: deleted}, err
}

// unseenChildren returns the rows of the session that the target has written, without the knowledge of a step's author, in tables
// with ON DELETE CASCADE.
func (r *Restater) unseenChildren(step *incoming.Step) (children []tablerow.Row, err error) {
	c, err := tablerow.ContractIn(r.session, step.Contract())
	if c == nil {
		return nil, err
	}

	var written []tablerow.Row
	for _, t := range c.Tables {
		if !tablerow.DeletesByCascade(t) {
			continue
		}
		err := r.Target.EachUnseenRow(step.Block, c.Name, t.StoredAs(), func(row tablerow.Row) error {
			written = append(written, tablerow.Row{Key: row.Key, Contract: row.Contract, Table: t})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	present, err := r.withSessionValues(written)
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

package restate

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If a choice keeps a row that one side has deleted, its parents stay too, and so do the rows that ON DELETE CASCADE has deleted with it.
// Plan.Cascades does that for a merge by cell, and this file for a restated edit.
// In the rows of this file, Merged has the cells that stay or would stay.

// noteSpared notes the rows that stay because of the conflicts of others.
func (r *Restater) noteSpared(rows []tablerow.Row, keys []string) {
	for _, key := range keys {
		r.Decided.Spared[key] = true
	}
	for _, row := range rows {
		for _, c := range r.open[string(row.Key)] {
			c.spares = append(c.spares, keys)
		}
	}
}

// endSparing forgets the spared rows that a step has inserted again on the source.
func (r *Restater) endSparing(e *incoming.Step) error {
	if len(r.Decided.Spared) == 0 {
		return nil
	}
	changes, err := e.Changes()
	for _, c := range changes {
		if len(c.Old) == 0 {
			delete(r.Decided.Spared, string(c.Key))
		}
	}
	return err
}

// keepAncestors adds the deleted rows that a family needs to it, unless somebody has chosen their deletion. It returns these, and the others.
func (r *Restater) keepAncestors(kept *tablerow.Family, deleted []tablerow.Row) (ancestors, others []tablerow.Row) {
	chosen, candidates := tablerow.Split(deleted, func(row tablerow.Row) bool {
		choice, isChosen := r.choiceFor(row.Key, "")
		return isChosen && choice.Take == model.Theirs
	})
	for parents := kept.Rows; len(parents) > 0; {
		parents, candidates = tablerow.ParentsAmong(candidates, parents)
		ancestors = append(ancestors, parents...)
	}
	kept.Add(ancestors...)
	return ancestors, append(candidates, chosen...)
}

// spareRelatives removes the deletions of the parents of a row that stays from the merged change of a step, and those that only follow from
// the deletion of such a row.
func (r *Restater) spareRelatives(x *effects.Effect, changes []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	var kept tablerow.Family
	for _, row := range x.Rows {
		if row.Ours != nil && row.Theirs == nil && row.Merged != nil {
			kept.Add(row)
		}
	}
	if len(kept.Rows) == 0 {
		return changes, nil
	}
	deleted, err := r.deletedForGood(changes)
	if err != nil {
		return nil, err
	}

	ancestors, deleted := r.keepAncestors(&kept, deleted)
	spared := map[string]*sqlcontract.Table{}
	for _, parent := range ancestors {
		spared[string(parent.Key)] = parent.Table
	}

	// The rows whose deletion has another cause go in any case, and take their children along.
	var all, gone tablerow.Family
	all.Add(kept.Rows...)
	all.Add(deleted...)
	causes, candidates := tablerow.Split(deleted, func(row tablerow.Row) bool { return !all.CascadesTo(row) || r.choices[string(row.Key)] != nil })
	for len(causes) > 0 {
		gone.Add(causes...)
		causes, candidates = tablerow.Split(candidates, gone.CascadesTo)
	}

	for {
		var children []tablerow.Row
		if children, candidates = tablerow.Split(candidates, kept.CascadesTo); len(children) == 0 {
			break
		}
		kept.Add(children...)
		for _, child := range children {
			spared[string(child.Key)] = child.Table
		}
	}
	if len(spared) == 0 {
		return changes, nil
	}
	r.noteSpared(x.Rows, slices.Collect(maps.Keys(spared)))
	return slices.DeleteFunc(changes, func(c sqlcontract.RowChange) bool { return spared[string(c.Key)] != nil }), nil
}

// deletedForGood is deletedBy without the rows that only get another key.
func (r *Restater) deletedForGood(changes []sqlcontract.RowChange) ([]tablerow.Row, error) {
	deleted, err := r.deletedBy(changes)
	if err != nil || len(deleted) == 0 {
		return nil, err
	}
	moved, err := r.movedBy(changes)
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
		table, old, _, err := tablerow.DecodeChange(r.s, c)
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

// returnChildren brings back the rows that the target has deleted together with those that a step has just brought back.
func (r *Restater) returnChildren(e *incoming.Step, x *effects.Effect) error {
	for _, row := range x.Rows {
		if !row.ComesBack() {
			continue
		}
		r.returned.Add(row)
		if err := r.noteDeletedWith(e, row); err != nil {
			return err
		}
	}

	for {
		children, err := r.nextChildren()
		if err != nil || len(children) == 0 {
			return err
		}
		isBack, err := r.insertChildren(e, children)
		if err != nil {
			return err
		}
		if !isBack {
			text := "keeps a deleted row, but the rows that were deleted with it do not fit those of " + r.Terms.Target
			r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: text, Rows: children, IfAccepted: "leave these rows deleted"})
			return nil
		}
		r.returned.Add(children...)
	}
}

// noteDeletedWith adds the rows to r.casualties that the target has deleted in one transaction with a row, and that the source has not deleted.
func (r *Restater) noteDeletedWith(e *incoming.Step, parent tablerow.Row) error {
	if isParent, err := r.mayHaveChildren(parent); err != nil || !isParent {
		return err
	}
	deletion, err := r.deletionOf(e, parent.Key)
	if deletion == nil {
		return err
	}
	if err := r.readCasualties(*deletion); err != nil {
		return err
	}
	return r.referToReturned(parent, deletion.Key)
}

// deletionOf returns the write with which the target has deleted the row that a step knows under a key, or nil.
func (r *Restater) deletionOf(e *incoming.Step, key []byte) (*lineage.Write, error) {
	trail, err := r.Target.TrailOf(e.ID, e.Block, key)
	if err != nil || trail.Key != nil {
		return trail.Deletion, err
	}
	last, err := r.Target.LastWrite(r.Past.Target, key, func(lineage.Write) bool { return true })
	if last == nil || len(last.New) > 0 {
		return nil, err
	}
	return last, nil
}

// referToReturned points the casualties at a parent that comes back under another key than it had when it was deleted.
func (r *Restater) referToReturned(parent tablerow.Row, deletedAs []byte) error {
	if bytes.Equal(parent.Key, deletedAs) {
		return nil
	}
	for i := range r.casualties {
		child := &r.casualties[i]
		references, err := tablerow.ReferencesOf(r.s, *child)
		if err != nil {
			return err
		}
		for _, reference := range references {
			if !bytes.Equal(reference.Parent, deletedAs) {
				continue
			}
			if err := child.ReferTo(reference.Columns, parent.Key); err != nil {
				return err
			}
		}
	}
	return nil
}

// readCasualties is noteDeletedWith for the transaction of a deletion. It reads each transaction once.
func (r *Restater) readCasualties(deletion lineage.Write) (err error) {
	if r.readDeletions[deletion.Id] {
		return err
	}
	r.readDeletions[deletion.Id] = true
	changes, err := r.Blocks.Changes(deletion.Block, deletion.Position)
	if err != nil {
		return err
	}
	block, err := r.Past.History.Read(deletion.Block)
	if err != nil {
		return err
	}
	moved, err := r.movedBy(changes)
	if err != nil {
		return err
	}

	for _, c := range tablerow.OnlyData(changes) {
		if len(c.New) > 0 {
			continue
		}
		row, err := r.casualty(block.State, c)
		if tablerow.IgnoreUnreadable(err) != nil {
			return err
		}
		if err != nil || row.Table == nil || moved.Has(row, row.Merged) {
			continue
		}
		seen, err := r.Target.SeenRow(r.Target.Source, row)
		if err != nil {
			return err
		}
		if isDeletedOnSource := row.Theirs == nil && seen != nil; !isDeletedOnSource {
			r.casualties = append(r.casualties, row)
		}
	}
	return nil
}

// mayHaveChildren tells whether a foreign key with ON DELETE CASCADE refers to the table of a row.
func (r *Restater) mayHaveChildren(row tablerow.Row) (bool, error) {
	c, err := tablerow.ContractIn(r.s, row.Contract)
	if c == nil {
		return false, err
	}
	cascades := func(k sqlcontract.ForeignKey) bool {
		return k.OnDelete == tablerow.CascadeAction && strings.EqualFold(k.Parent, row.Table.Name)
	}
	return slices.ContainsFunc(c.Tables, func(t *sqlcontract.Table) bool { return slices.ContainsFunc(sqlcontract.ForeignKeys(t), cascades) }), nil
}

// casualty returns the row that a change has deleted under the contracts of a state. Theirs is nil if the source or the session has no place for it.
func (r *Restater) casualty(state objectstore.Hash, c sqlcontract.RowChange) (tablerow.Row, error) {
	contract, name, _, err := sqlcontract.RowKey(c.Key)
	if err != nil {
		return tablerow.Row{}, err
	}
	earlier, err := r.Past.TableIn(state, contract, name)
	if earlier == nil {
		return tablerow.Row{}, err
	}
	row := tablerow.Row{Key: c.Key, Contract: contract}
	if row.Table, err = tablerow.TablesOf(r.s)(contract, name); row.Table == nil {
		return tablerow.Row{}, err
	}

	if row.Merged, err = tablerow.CellsIn(row.Table, earlier, c.Old); err != nil {
		return tablerow.Row{}, err
	}
	isConverted, err := r.followMigrations(&row, state, earlier, c.Old)
	if err != nil {
		return tablerow.Row{}, err
	}
	r.unconverted[string(c.Key)] = !isConverted
	row.Theirs, err = r.Target.RowOnSource(row)
	if err != nil || row.Theirs != nil {
		return row, err
	}

	isMoved, err := r.Target.IsMovedOnSource(c.Key)
	if isMoved {
		row.Theirs = row.Merged
	}
	return row, err
}

// nextChildren takes the rows from r.casualties that can come back now. A row with another missing parent waits for a later choice.
func (r *Restater) nextChildren() (children []tablerow.Row, err error) {
	var waiting []tablerow.Row
	for _, row := range r.casualties {
		choice, isChosen := r.choiceFor(row.Key, "")
		if isChosen && choice.Take != model.Theirs {
			continue
		}
		isReady := r.returned.CascadesTo(row)
		if isReady {
			missing, err := tablerow.MissingParents(r.s, row)
			if err != nil {
				return nil, err
			}
			isReady = len(missing) == 0
		}
		if isReady {
			children = append(children, row)
		} else {
			waiting = append(waiting, row)
		}
	}
	r.casualties = waiting
	return children, nil
}

// insertChildren adds the insertion of rows to the last step. isBack is false if they break a constraint or cannot catch up, or if
// another row has one of their keys.
func (r *Restater) insertChildren(e *incoming.Step, children []tablerow.Row) (isBack bool, err error) {
	parents, err := r.withPresent(r.returned.Rows)
	if err != nil {
		return false, err
	}
	if children, err = r.withPresent(children); err != nil {
		return false, err
	}
	children = slices.DeleteFunc(children, func(row tablerow.Row) bool { return row.Ours != nil && r.brought[string(row.Key)] }) // by a choice of its own
	if slices.ContainsFunc(children, func(row tablerow.Row) bool { return row.Ours != nil }) {
		return false, nil
	}
	for i := range children {
		if ok, err := r.catchUp(e, &children[i]); err != nil || !ok {
			return false, err
		}
	}
	if err := r.resetTotals(e, children); err != nil {
		return false, err
	}
	if isBack, err = r.restore(e.Contract(), &effects.Effect{Rows: children}, lineage.SettledBy{Transaction: e.ID}); err != nil || !isBack {
		return false, err
	}
	for _, child := range children {
		r.restatedRows[string(child.Key)] = true
	}

	// The kept rows have counted their children already, except in the cells of resetTotals.
	parents = slicesx.Map(parents, func(row tablerow.Row) tablerow.Row {
		row.Merged = row.Ours
		return row
	})
	if parents, err = r.withPresent(parents); err != nil {
		return false, err
	}
	for _, parent := range parents {
		for i := range min(len(parent.Ours), len(parent.Merged)) {
			if r.countsChildren[countingCell{string(parent.Key), i}] {
				parent.Merged[i] = parent.Ours[i]
			}
		}
	}
	return r.restore(e.Contract(), &effects.Effect{Rows: parents}, lineage.SettledBy{Transaction: e.ID})
}

// withPresent returns rows with the values of the session in Ours.
func (r *Restater) withPresent(rows []tablerow.Row) (present []tablerow.Row, err error) {
	for _, row := range rows {
		stored, err := r.s.Row(row.Key)
		if err != nil {
			return nil, err
		}
		row.Stored = bytes.Clone(stored)
		if row.Ours, err = tablerow.Decode(row.Table, row.Stored); tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		if err == nil {
			present = append(present, row)
		}
	}
	return present, nil
}

// movedBy returns the rows that some changes insert, as far as the tables of the session can read them.
func (r *Restater) movedBy(changes []sqlcontract.RowChange) (tablerow.MovedChildren, error) {
	moved := tablerow.MovedChildren{}
	for _, c := range tablerow.OnlyData(changes) {
		if len(c.Old) > 0 {
			continue
		}
		contract, _, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		table, _, cells, err := tablerow.DecodeChange(r.s, c)
		if tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		moved.Add(tablerow.Row{Key: c.Key, Contract: contract, Table: table}, cells)
	}
	return moved, nil
}

package restate

import (
	"bytes"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// When a deleted customer comes back, its orders must be found before return_children.go can insert them. This file finds the transaction
// of the target that has deleted the customer, and collects the other rows that it has deleted.

// noteReturned notes a row of a step if it has come back. If it is a parent, the other rows that the target has deleted in the same
// transaction are noted as possible children.
func (r *Restater) noteReturned(step *incoming.Step, row tablerow.Row) error {
	if !row.ComesBack() && !isKeptUnderNewKey(row) {
		return nil
	}
	r.returned.Add(row)
	formerKey, err := keyBeforeStep(step, row)
	if err != nil {
		return err
	}
	isMoved := !bytes.Equal(formerKey, row.Key)
	isParent, err := r.mayHaveChildren(row)
	if err != nil || !isParent && !isMoved {
		return err
	}

	deletion, err := r.Target.DeletionOf(step.ID, step.Block, formerKey)
	if deletion == nil {
		return err
	}
	if isMoved { // so it does not come back once more with its own parent
		r.returnedByMove[string(deletion.Key)] = true
	}
	if !isParent {
		return nil
	}
	if err := r.readDeletedRelatives(*deletion); err != nil {
		return err
	}
	return r.referToReturned(row, deletion.Key)
}

// mayHaveChildren tells whether a foreign key with ON DELETE CASCADE refers to the table of a row.
func (r *Restater) mayHaveChildren(row tablerow.Row) (bool, error) {
	c, err := tablerow.ContractIn(r.session, row.Contract)
	if c == nil {
		return false, err
	}
	cascades := func(k sqlcontract.ForeignKey) bool {
		return k.OnDelete == tablerow.CascadeAction && strings.EqualFold(k.Parent, row.Table.Name)
	}
	return slices.ContainsFunc(c.Tables, func(t *sqlcontract.Table) bool { return slices.ContainsFunc(sqlcontract.ForeignKeys(t), cascades) }), nil
}

// readDeletedRelatives adds the rows that the transaction of a deletion has deleted to r.deletedRelatives, unless they have only got another key,
// or the source has deleted them too. It reads each transaction once.
func (r *Restater) readDeletedRelatives(deletion lineage.Write) error {
	if r.readDeletions[deletion.Id] {
		return nil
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
	moved, err := r.insertedBy(changes)
	if err != nil {
		return err
	}
	written, err := r.Facts.Of(facts.Location{Block: deletion.Block, Position: deletion.Position}, deletion.Raw)
	if err != nil {
		return err
	}

	for _, c := range append(tablerow.OnlyData(changes), written.HiddenDeletions()...) {
		if len(c.New) > 0 {
			continue
		}
		row, err := r.deletedRow(block.State, written.WithLastValue(c))
		if tablerow.IgnoreUnreadable(err) != nil {
			return err
		}
		if err != nil || row.Table == nil || moved.Has(row, row.Merged) {
			continue
		}
		if err := r.addDeletedRelative(deletion, row); err != nil {
			return err
		}
	}
	return nil
}

// addDeletedRelative adds a row that the transaction of a deletion has deleted, unless the source has deleted it too. If the target has moved
// the row before, the source knows it by its first key, and a choice under that key decides about it.
func (r *Restater) addDeletedRelative(deletion lineage.Write, row tablerow.Row) (err error) {
	known := row
	if known.Key, err = r.Target.FirstKey(deletion.Id, row.Key); err != nil {
		return err
	}
	if !bytes.Equal(known.Key, row.Key) {
		writers, err := r.Source.WritersOf(known.Key)
		if err != nil {
			return err
		}
		if _, isChosen := r.choiceFor(known.Key, ""); isChosen && len(writers) > 0 {
			return nil
		}
		r.movedAndDeleted[string(row.Key)] = true
		if known.Theirs, err = r.deletedRowOnSource(known); err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
	}

	seen, err := r.Target.SeenRow(r.Target.Source, known)
	if err != nil {
		return err
	}
	if isDeletedOnSource := known.Theirs == nil && seen != nil; !isDeletedOnSource {
		r.deletedRelatives = append(r.deletedRelatives, row)
	}
	return nil
}

// deletedRow returns the row that a change of the target has deleted. state is that of the change's block. Merged has the last values of the row,
// in the present columns, and Theirs is that of deletedRowOnSource. The row is zero if its table is gone.
func (r *Restater) deletedRow(state objectstore.Hash, c sqlcontract.RowChange) (tablerow.Row, error) {
	contract, name, _, err := sqlcontract.RowKey(c.Key)
	if err != nil {
		return tablerow.Row{}, err
	}
	earlier, err := r.Past.TableIn(state, contract, name)
	if earlier == nil {
		return tablerow.Row{}, err
	}
	row := tablerow.Row{Key: c.Key, Contract: contract}
	if row.Table, err = tablerow.TablesOf(r.session)(contract, name); row.Table == nil {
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

	row.Theirs, err = r.deletedRowOnSource(row)
	return row, err
}

// deletedRowOnSource returns the source's version of a row that the target has deleted. It is nil if the source lacks the row, unless that has
// only moved it, or somebody has left out the step that deletes it.
func (r *Restater) deletedRowOnSource(row tablerow.Row) ([]any, error) {
	cells, err := r.Target.RowOnSource(row)
	if err != nil || cells != nil {
		return cells, err
	}
	isMoved, err := r.Target.IsMovedOnSource(row.Key)
	if err != nil {
		return nil, err
	}
	writers, err := r.Source.WritersOf(row.Key)
	if err != nil {
		return nil, err
	}
	if isMoved || len(writers) > 0 && r.isLeftOut(writers[len(writers)-1].Unit) {
		return row.Merged, nil
	}
	return nil, nil
}

// referToReturned points the deleted children at a parent that comes back under another key than it had when it was deleted.
func (r *Restater) referToReturned(parent tablerow.Row, deletedAs []byte) error {
	if bytes.Equal(parent.Key, deletedAs) {
		return nil
	}
	for i := range r.deletedRelatives {
		child := &r.deletedRelatives[i]
		references, err := tablerow.ReferencesOf(r.session, *child)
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

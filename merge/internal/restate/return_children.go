package restate

import (
	"bytes"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main deletes customer 7, and ON DELETE CASCADE deletes the orders. The branch changes the customer's address, and somebody chooses the branch's
// row, so the customer comes back. This file brings the orders back too, after the step has been restated. It finds them in the transaction that
// has deleted the customer, and inserts them one generation at a time.

// returnChildren brings back the rows that the target has deleted together with those that a step has just brought back.
func (r *Restater) returnChildren(step *incoming.Step, effect *effects.Effect) error {
	for _, row := range effect.Rows {
		if err := r.noteReturned(step, row); err != nil {
			return err
		}
	}

	for {
		children, err := r.nextChildren()
		if err != nil || len(children) == 0 {
			return err
		}
		isBack, err := r.insertChildren(step, children)
		if err != nil {
			return err
		}
		if !isBack {
			r.addChildrenMissing(step, effect, children)
			return nil
		}
		r.returned.Add(children...)
	}
}

// addChildrenMissing adds the finding that some children cannot come back. A person can accept that, unless they have accepted the step
// before in order to bring back their parent. That answer was to another question.
func (r *Restater) addChildrenMissing(step *incoming.Step, effect *effects.Effect, children []tablerow.Row) {
	text := "keeps a deleted row, but the rows that were deleted with it do not fit those of " + r.Terms.Target
	f := finding.Finding{Kind: model.Omitted, Text: text, Rows: children}

	hasChoice := func(row tablerow.Row) bool { return r.choices[string(row.Key)] != nil }
	if r.accepts[step.Unit] && !slices.ContainsFunc(effect.Rows, hasChoice) {
		r.addUnacceptable(step, f)
		return
	}
	f.IfAccepted = "leave these rows deleted"
	r.Judge.Add(step, f)
}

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
		row, err := r.deletedRow(block.State, c)
		if tablerow.IgnoreUnreadable(err) != nil {
			return err
		}
		if err != nil || row.Table == nil || moved.Has(row, row.Merged) {
			continue
		}
		firstKey, err := r.Target.FirstKey(deletion.Id, c.Key)
		if err != nil {
			return err
		}
		if !bytes.Equal(firstKey, c.Key) {
			if _, isChosen := r.choiceFor(firstKey, ""); isChosen { // its own choice knows it by that key
				continue
			}
			r.movedAndDeleted[string(c.Key)] = true
		}
		seen, err := r.Target.SeenRow(r.Target.Source, row)
		if err != nil {
			return err
		}
		if isDeletedOnSource := row.Theirs == nil && seen != nil; !isDeletedOnSource {
			r.deletedRelatives = append(r.deletedRelatives, row)
		}
	}
	return nil
}

// deletedRow returns the row that a change of the target has deleted. state is that of the change's block. Merged has the last values of the row,
// in the present columns. Theirs is the row on the source. It is nil if its table is gone, or if the source lacks it, unless somebody
// has left out the step that deletes it there.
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

	row.Theirs, err = r.Target.RowOnSource(row)
	if err != nil || row.Theirs != nil {
		return row, err
	}

	isMoved, err := r.Target.IsMovedOnSource(c.Key)
	if err != nil {
		return row, err
	}
	writers, err := r.Source.WritersOf(c.Key)
	if isMoved || len(writers) > 0 && r.isLeftOut(writers[len(writers)-1].Unit) {
		row.Theirs = row.Merged
	}
	return row, err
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

// nextChildren takes the rows from r.deletedRelatives that can come back now. A row with another missing parent waits for a later choice.
func (r *Restater) nextChildren() (children []tablerow.Row, err error) {
	var waiting []tablerow.Row
	for _, row := range r.deletedRelatives {
		choice, isChosen := r.choiceFor(row.Key, "")
		staysDeleted := isChosen && choice.Take != model.Theirs
		if staysDeleted || r.returnedByMove[string(row.Key)] {
			continue
		}
		isReady := r.returned.CascadesTo(row)
		if isReady {
			missing, err := tablerow.MissingParents(r.session, row)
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

	// undoTriggersOnParents treats the children that the source knows otherwise than the rest, so they come back first.
	known, unknown := tablerow.Split(children, func(row tablerow.Row) bool { return row.Theirs != nil })
	if len(known) > 0 {
		children, waiting = known, append(waiting, unknown...)
	}
	r.deletedRelatives = waiting
	return children, nil
}

// insertChildren inserts deleted rows again, as a part of the last step of the script. isBack is false if they break a constraint, if
// catchUp cannot tell their values, or if another row has one of their keys.
func (r *Restater) insertChildren(step *incoming.Step, children []tablerow.Row) (isBack bool, err error) {
	parents, err := r.withSessionValues(r.returned.Rows)
	if err != nil {
		return false, err
	}
	if children, err = r.withSessionValues(children); err != nil {
		return false, err
	}

	isBackByOwnChoice := func(row tablerow.Row) bool {
		return row.Ours != nil && r.restatedRows[string(row.Key)] && !r.movedAndDeleted[string(row.Key)]
	}
	isKeyTaken := func(row tablerow.Row) bool { return row.Ours != nil }
	children = slices.DeleteFunc(children, isBackByOwnChoice)
	if slices.ContainsFunc(children, isKeyTaken) {
		return false, nil
	}

	areUnknown := len(children) > 0 && children[0].Theirs == nil
	for i := range children {
		if ok, err := r.catchUp(step, &children[i]); err != nil || !ok {
			return false, err
		}
	}
	if err := r.resetTotals(step, children); err != nil {
		return false, err
	}

	isBack, err = r.restore(step.Contract(), &effects.Effect{Rows: children}, lineage.SettledBy{Transaction: step.ID})
	if err != nil || !isBack {
		return false, err
	}
	for _, child := range children {
		r.restatedRows[string(child.Key)] = true
	}
	return r.undoTriggersOnParents(step, parents, areUnknown)
}

// undoTriggersOnParents gives parents the values that they had before their children were inserted, which are in Ours. They have counted
// these children already. Only the cells for which countsChild holds keep what the triggers have written.
func (r *Restater) undoTriggersOnParents(step *incoming.Step, before []tablerow.Row, areUnknown bool) (ok bool, err error) {
	parents := slicesx.Map(before, func(row tablerow.Row) tablerow.Row {
		row.Merged = row.Ours
		return row
	})
	if parents, err = r.withSessionValues(parents); err != nil {
		return false, err
	}

	for _, parent := range parents {
		pair, err := r.Pairs.Of(r.session, step, parent.Key)
		if err != nil {
			return false, err
		}
		for i := range min(len(parent.Ours), len(parent.Merged)) {
			if r.countsChild(pair, parent, i, areUnknown) {
				parent.Merged[i] = parent.Ours[i]
			}
		}
	}
	return r.restore(step.Contract(), &effects.Effect{Rows: parents}, lineage.SettledBy{Transaction: step.ID})
}

// withSessionValues returns rows with their values in the session in Ours and Stored. It leaves out those that cannot be decoded.
func (r *Restater) withSessionValues(rows []tablerow.Row) (present []tablerow.Row, err error) {
	for _, row := range rows {
		stored, err := r.session.Row(row.Key)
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

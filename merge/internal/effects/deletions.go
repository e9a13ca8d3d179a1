package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch deletes customer 7, and main has changed that customer's address. The deletion would lose a value that its author never saw,
// so it is a conflict. It is none if main has only converted all rows, or if the source has copied the row elsewhere first. This file
// decides that, in compareDeletion for CompareStatement, and in mergeDeletion for MergeRows.

// compareDeletion judges a row that the replay deletes. It accepts the deletion that the author has meant, and defers one that may lose
// unseen values to compareDeleted.
func (c *statementComparer) compareDeletion(r RowStates, row tablerow.Row) (err error) {
	c.OtherParent = c.OtherParent || r.isMoved && r.Theirs != nil // the statement has missed it, and a cascade has not
	row.Theirs = nil
	isUnseen := !r.onSource || r.Theirs != nil || r.isMoved
	if !isUnseen && !tablerow.Same(r.Base, r.Ours) {
		if isUnseen, err = c.contestsDeletion(c.step, r); err != nil {
			return err
		}
	}
	if isUnseen {
		c.deleted = append(c.deleted, row)
		return nil
	}
	row.Merged = nil
	c.Rows = append(c.Rows, row)
	return nil
}

// compareDeleted accepts the deletion of each deferred row whose unseen values live on in another row. The other rows are overwritten.
func (c *statementComparer) compareDeleted() error {
	own := c.ownCarrier()
	for _, row := range c.deleted {
		if c.areValuesCopied(row, own) {
			row.Merged = nil
			c.Rows = append(c.Rows, row)
			continue
		}
		if err := c.addLossyDeletion(row); err != nil {
			return err
		}
	}
	return nil
}

// ownCarrier returns the rows into which the statement itself may have moved the values of a row that it deletes.
func (c *statementComparer) ownCarrier() *carrier {
	rows := c.Differing
	if len(c.deleted) > 0 && !c.sql.CopiesValues() { // a new count can equal a deleted one by chance
		rows = slices.DeleteFunc(slices.Clone(rows), func(row tablerow.Row) bool { return row.Ours != nil })
	}
	return &carrier{rows: [][]tablerow.Row{rows}}
}

// areValuesCopied tells whether all unseen values of a deleted row have been copied: by an earlier step, or by this one, as when a key
// changes. own is the result of ownCarrier.
func (c *statementComparer) areValuesCopied(row tablerow.Row, own *carrier) bool {
	unseen := tablerow.UnseenCells(row)
	if len(unseen) == 0 {
		return c.IsCarried(row, model.WholeRow)
	}

	namesCopiedColumns := c.sql.HasSource && c.newKeys[c.step][string(row.KeyThere)] == nil // a change of the key copies all of them
	for _, i := range unseen {
		mayCopy := !namesCopiedColumns || c.sql.Reads(row.Table.Columns[row.Table.Values[i]].Name)
		isCopied := mayCopy && own.hasValue(row.Ours[i]) || c.IsCarried(row, i) && c.copiesToOtherRows()
		if !isCopied {
			return false
		}
	}
	return true
}

// addLossyDeletion adds a row that the replay would delete, although the author of the statement has not seen all of its values.
func (c *statementComparer) addLossyDeletion(row tablerow.Row) error {
	isShared, err := c.Target.HasArrivedOnSource(c.step.Block, row)
	if err != nil {
		return err
	}
	if isShared && !c.rekeyed[string(row.Key)] { // both sides keep it, so there is nothing to ask
		c.hazards.NeedsReplay = true
		return c.addOverwritten(row, nil)
	}

	if err := c.noteReplacedRow(row); err != nil {
		return err
	}
	return c.addOverwritten(tablerow.InConflict(row, model.KindRow), nil)
}

// mergeDeletion merges the deletion of a row that is different on the target.
func (comp *Comparer) mergeDeletion(e *incoming.Step, r RowStates) (tablerow.Row, error) {
	row := r.Row()
	edited, err := comp.contestsDeletion(e, r)
	if err != nil {
		return row, err
	}
	if edited {
		return tablerow.InConflict(row, model.KindRow), comp.noteReplacedRow(row)
	}
	row.Merged = nil
	return row, nil
}

// contestsDeletion tells whether the target's change of a row is a reason to keep it. A conversion of all rows is none, unless the
// condition of the DELETE may no longer hold, or the source inserts the row again without that conversion.
func (comp *Comparer) contestsDeletion(e *incoming.Step, r RowStates) (bool, error) {
	if e.Class != incoming.AdHoc {
		return comp.hasUnseenEdit(e, r, true)
	}
	if isDeletedHere := r.replayed && r.Result == nil; !isDeletedHere && comp.selectsByChangedCell(e, r) {
		return comp.hasUnseenEdit(e, r, false)
	}
	if e.Unit.Migrates() {
		return comp.hasUnseenEdit(e, r, true)
	}

	later, err := comp.Target.RowOnSource(r.Row())
	if tablerow.IgnoreUnreadable(err) != nil {
		return false, err
	}
	return comp.hasUnseenEdit(e, r, later == nil)
}

// selectsByChangedCell tells whether the condition of a step may use a cell of its row that the target has changed.
func (comp *Comparer) selectsByChangedCell(e *incoming.Step, r RowStates) bool {
	for i := range r.Base {
		name := r.pair.NameOnSource(i)
		isFromOtherColumns := name == "" && r.pair.IsConverted(i)
		if !sqlcontract.SameCell(r.Base[i], r.Ours[i]) && (isFromOtherColumns || e.SQL().SelectsBy(name)) {
			return true
		}
	}
	return false
}

// hasUnseenEdit tells whether a row has work of the target that the author of a step has not seen. Unlike lineage.Side.IsEdited, it also finds work
// that earlier steps have moved or copied into the row, as in a table that the source has rebuilt. With exceptSweeps, a backfill is no such work.
func (comp *Comparer) hasUnseenEdit(e *incoming.Step, r RowStates, exceptSweeps bool) (bool, error) {
	if comp.rekeyed[string(r.Key)] {
		return true, nil
	}
	if copied, isCopy := comp.CopiesIn(r.pair.Contract, r.pair.Here)[string(r.Key)]; isCopy {
		if len(tablerow.UnseenCells(copied)) > 0 { // an earlier step has copied values of the target into it
			return true, nil
		}
		atHead, err := comp.Target.TableAtHead(r.pair.Contract, r.pair.Here.StoredAs())
		if atHead == nil { // the source has made the table, and has filled it with other values here
			return true, err
		}
	}
	return comp.Target.IsEdited(e.Block, exceptSweeps, r.keyThere, r.Key)
}

// noteReplacedRow rules out a merge by cell if the source has given the key of a deleted row to another one.
func (comp *Comparer) noteReplacedRow(row tablerow.Row) error {
	later, err := comp.Target.RowOnSource(row)
	comp.hazards.ReusesKey = comp.hazards.ReusesKey || later != nil
	return tablerow.IgnoreUnreadable(err)
}

// NoteRekeyed is for a statement that deletes a row with values of the target and inserts others, as the change of a key does. It remembers
// the new rows, so that hasUnseenEdit protects those values from later steps. differing is Effect.Differing.
func (comp *Comparer) NoteRekeyed(differing []tablerow.Row) {
	isLeft := func(row tablerow.Row) bool { return row.Ours != nil && row.Merged == nil }
	if !slices.ContainsFunc(differing, isLeft) {
		return
	}
	for _, row := range differing {
		if row.Ours == nil {
			comp.rekeyed[string(row.Key)] = true
		}
	}
}

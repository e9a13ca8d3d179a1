package lineage

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If the source has merged the target, somebody may have resolved conflicts there. A replay knows nothing of these choices. So the plan
// does not ask again, as long as the target has not changed such a cell since, and in the end it gives the cell the source's value.

// SettledRows has the rows for which somebody on the source has chosen, by state key.
type SettledRows map[string]SettledBy

// SettledBy names the edit for which somebody has chosen.
type SettledBy struct {
	Transaction objectstore.Hash // the restated edit; zero for a merge by cell
}

// ByRestating tells whether one of the choices was made for a restated edit.
func (rows SettledRows) ByRestating() bool {
	for _, by := range rows {
		if !by.Transaction.IsZero() {
			return true
		}
	}
	return false
}

// SettledOnSource reads the choices of the merges that the source has and the target lacks. A cherry-pick leaves them behind.
func (w *Side) SettledOnSource() (SettledRows, error) {
	if w.Settled != nil || w.isPick {
		return w.Settled, nil
	}
	byCell, err := w.Past.Settled(w.Source)
	if err != nil {
		return nil, err
	}
	recorded, isRecorded, err := w.recordedChoices()
	if err != nil {
		return nil, err
	}

	// Without a record, any row of such an edit may have had the choice.
	settled, edits, err := w.rowsOfExcluded(func(r sqlcontract.Receipt) bool {
		return verdict.IsRestatedWithChoices(r) && !isRecorded[r.Transaction]
	})
	if err != nil {
		return nil, err
	}
	if err := w.addRowsOfRestatements(settled, edits); err != nil {
		return nil, err
	}
	maps.Copy(settled, recorded)

	leftOut, _, err := w.rowsOfExcluded(verdict.IsLeftOut)
	if err != nil {
		return nil, err
	}
	if err := w.keepLeftOut(settled, leftOut); err != nil {
		return nil, err
	}
	for key := range byCell {
		settled[key] = SettledBy{}
	}
	w.Settled = settled
	if err := w.followMoves(settled); err != nil {
		return nil, err
	}
	return settled, w.followRebuilds(settled)
}

// keepLeftOut removes the rows of the edits that the source has left out, because the target keeps these. A row stays settled if the choice
// was about its very insertion.
func (w *Side) keepLeftOut(settled, leftOut SettledRows) error {
	for key := range leftOut {
		choice, isSettled := settled[key]
		if !isSettled {
			continue
		}
		last, err := w.LastWrite(w.Past.Target, []byte(key), func(write Write) bool { return write.Inserts() || write.Id == leftOut[key].Transaction })
		if err != nil {
			return err
		}
		if last == nil || last.Id != choice.Transaction {
			delete(settled, key)
		}
	}
	return nil
}

// addRowsOfRestatements adds the rows that the source has changed in place of some edits. A statement can have reached more rows
// there than on the target.
func (w *Side) addRowsOfRestatements(settled SettledRows, edits map[objectstore.Hash]bool) error {
	if len(edits) == 0 {
		return nil
	}
	onSource, err := history.NewEntries(w.Past.History, w.Source, w.Past.Target)
	if err != nil {
		return history.Lacking(err)
	}

	for _, c := range onSource {
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return err
		}
		original, restates := h.Restates()
		if !restates || !edits[original.Transaction] {
			continue
		}
		changes, err := w.editedRows(c.Block, c.Position)
		if err != nil {
			return err
		}
		for _, change := range changes {
			settled[string(change.Key)] = SettledBy{original.Transaction}
		}
	}
	return nil
}

// followRebuilds adds the keys that settled rows have in the tables that the source has rebuilt since.
func (w *Side) followRebuilds(settled SettledRows) error {
	source, err := w.Past.History.Read(w.Source)
	if err != nil {
		return err
	}
	for key, by := range maps.Clone(settled) {
		contract, name, _, err := sqlcontract.RowKey([]byte(key))
		if err != nil {
			return err
		}
		table, err := w.TableAtHead(contract, name)
		if err != nil {
			return err
		}
		if table == nil {
			continue
		}
		rebuilt, keyThere, err := w.placeIn(source.State, tablerow.Row{Key: []byte(key), Contract: contract, Table: table})
		if err != nil {
			return err
		}
		if rebuilt != nil {
			settled[string(keyThere)] = by
		}
	}
	return nil
}

// rowsOfExcluded returns the target's edits that merges on the source have excluded with one of some receipts, and their rows.
func (w *Side) rowsOfExcluded(selects func(sqlcontract.Receipt) bool) (found SettledRows, edits map[objectstore.Hash]bool, err error) {
	found, edits = SettledRows{}, map[objectstore.Hash]bool{}
	err = w.Past.EachMerge(w.Source, w.Past.Target, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := w.Past.ExclusionsIn(b, record, selects)
		if err != nil {
			return err
		}
		for _, v := range record.Verdicts {
			if _, isSelected := texts[v.Transaction]; !isSelected {
				continue
			}
			block, position, err := w.Past.Execution(v.Transaction)
			if err != nil {
				return err
			}
			if block.IsZero() { // it is an edit of another branch
				continue
			}
			changes, err := w.editedRows(block, position)
			if err != nil {
				return err
			}
			edits[v.Transaction] = true
			for _, c := range changes {
				found[string(c.Key)] = SettledBy{v.Transaction}
			}
		}
		return nil
	})
	return found, edits, err
}

// IsSettled tells whether somebody on the source has chosen for a conflict, and the target still has the value that they saw.
func (w *Side) IsSettled(row tablerow.Row, c model.Conflict) (bool, error) {
	settled, err := w.SettledOnSource()
	if _, ok := settled[string(row.Key)]; !ok {
		return false, err
	}
	seen, present, err := w.SeenAndPresent(row)
	if err != nil {
		return false, tablerow.IgnoreUnreadable(err)
	}
	if seen == nil && present == nil {
		isDeleted, err := w.HasDeletedAgain(w.Source, row.Key)
		return !isDeleted, err
	}
	if c.Column == model.WholeRow || seen == nil || present == nil {
		return tablerow.Same(seen, present), nil
	}
	mayBeCopy, err := w.MayHaveCopiedEdit(row, c.Column)
	return !mayBeCopy && sqlcontract.SameCell(seen[c.Column], present[c.Column]), err
}

// MayHaveCopiedEdit tells whether a cell is in a column that the target's head lacks, and the target has changed the row since the source
// saw it. The source may then fill the cell from a value that it has not seen.
func (w *Side) MayHaveCopiedEdit(row tablerow.Row, cell int) (bool, error) {
	head, err := w.Past.History.Read(w.Past.Target)
	if err != nil {
		return false, err
	}
	atHead, err := w.formerPlaceIn(head.State, row)
	if atHead.table == nil || err != nil || atHead.cells[cell] >= 0 {
		return false, err
	}
	row.Table, row.Key = atHead.table, atHead.key
	seen, present, err := w.SeenAndPresent(row)
	return !tablerow.Same(seen, present), tablerow.IgnoreUnreadable(err)
}

// RevokesDeletion tells whether a conflict is about the deletion of a row that a choice on the source has brought back.
func (w *Side) RevokesDeletion(row tablerow.Row, c model.Conflict) (bool, error) {
	if c.Kind != model.KindRow || row.Theirs != nil || row.Ours == nil {
		return false, nil
	}
	settled, err := w.SettledOnSource()
	if _, ok := settled[string(row.Key)]; !ok {
		return false, err
	}
	chosen, err := w.RowOnSource(row)
	return chosen != nil, tablerow.IgnoreUnreadable(err)
}

// SeenAndPresent returns a row of the target as the source last saw it and as the head has it, in the columns of row.Table.
func (w *Side) SeenAndPresent(row tablerow.Row) (seen, present []any, err error) {
	base, head, err := w.States(w.Source)
	if err != nil {
		return nil, nil, err
	}
	if seen, err = w.RowIn(base, row); err != nil {
		return nil, nil, err
	}
	if seen, err = w.withPickedWrites(seen, row); err != nil {
		return nil, nil, err
	}
	present, err = w.RowIn(head, row)
	return seen, present, err
}

// RowOnSource returns a row of the source's head in the columns of row.Table, or nil.
func (w *Side) RowOnSource(row tablerow.Row) ([]any, error) { return w.rowAt(w.Source, row) }

// rowAt is RowOnSource for any block.
func (w *Side) rowAt(block objectstore.Hash, row tablerow.Row) ([]any, error) {
	source, err := w.Past.History.Read(block)
	if err != nil {
		return nil, err
	}
	table, key, err := w.placeIn(source.State, row)
	if table == nil {
		return nil, err
	}
	value, _, err := prolly.Load(prolly.Shared(w.Past.Engine), source.State).Get(key)
	if err != nil {
		return nil, tablerow.AsUnreadable(err)
	}

	cells, err := tablerow.CellsIn(row.Table, table, value)
	if err != nil {
		return nil, err
	}
	return cells, w.addMovedCells(cells, row, table, value)
}

// FollowsChoices tells whether restating can keep all choices of the source. It cannot where the target has changed a row again that a merge by
// cell has settled, because the chosen value may be in no transaction.
func (w *Side) FollowsChoices() (bool, error) {
	settled, err := w.SettledOnSource()
	if err != nil || len(settled) == 0 {
		return false, err
	}
	base, head, err := w.States(w.Source)
	if err != nil {
		return false, err
	}
	for key, by := range settled {
		seen, _, err := base.Get([]byte(key))
		if err != nil {
			return false, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
		}
		present, _, err := head.Get([]byte(key))
		if err != nil {
			return false, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
		}
		if by.Transaction.IsZero() && !bytes.Equal(seen, present) {
			return false, nil
		}
	}
	return true, nil
}

// HasDeleted tells whether the target has deleted the very row that the source has in row.Theirs, after the source had picked it. present is
// the row at the target's head.
func (w *Side) HasDeleted(row tablerow.Row, present []any) (bool, error) {
	if present != nil || row.Theirs == nil {
		return false, nil
	}
	writes, err := w.UnseenWrites(w.Source, row.Key)
	if err != nil || len(writes) == 0 {
		return false, err
	}
	deleted, err := tablerow.Decode(row.Table, writes[0].Old)
	return tablerow.Same(deleted, row.Theirs), tablerow.IgnoreUnreadable(err)
}

// followMoves adds the other keys that settled rows have had on both sides. A choice belongs to its row, whatever key that gets.
func (w *Side) followMoves(settled SettledRows) error {
	if len(settled) == 0 {
		return nil
	}
	source := w.otherSide()
	if err := source.readMoves(); err != nil {
		return err
	}
	if err := w.readMoves(); err != nil {
		return err
	}

	keys := slices.Sorted(maps.Keys(settled))
	for i := 0; i < len(keys); i++ { // the new keys join the list
		key := []byte(keys[i])
		for _, other := range slices.Concat(source.moves.Neighbours(key), w.moves.Neighbours(key)) {
			if _, isSettled := settled[string(other)]; !isSettled {
				settled[string(other)] = settled[keys[i]]
				keys = append(keys, string(other))
			}
		}
	}
	return nil
}

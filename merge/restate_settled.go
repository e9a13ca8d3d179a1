package merge

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If the source has merged the target, somebody may have resolved conflicts there. A replay knows nothing of these choices. So the plan
// does not ask again, as long as the target has not changed such a cell since, and in the end it gives the cell the source's value.

// settledRows has the rows for which somebody on the source has chosen, by state key.
type settledRows map[string]settledBy

type settledBy struct {
	transaction objectstore.Hash // the restated edit; zero for a merge by cell
}

// byRestating tells whether one of the choices was made for a restated edit.
func (rows settledRows) byRestating() bool {
	for _, by := range rows {
		if !by.transaction.IsZero() {
			return true
		}
	}
	return false
}

// settledOnSource reads the choices of the merges that the source has and the target lacks. A cherry-pick leaves them behind.
func (w *ownWork) settledOnSource() (settledRows, error) {
	if w.settled != nil || w.isPick {
		return w.settled, nil
	}
	byCell, err := w.past.Settled(w.source)
	if err != nil {
		return nil, err
	}
	recorded, isRecorded, err := w.recordedChoices()
	if err != nil {
		return nil, err
	}

	// Without a record, any row of such an edit may have had the choice.
	settled, edits, err := w.rowsOfExcluded(func(r sqlcontract.Receipt) bool { return isRestatedWithChoices(r) && !isRecorded[r.Transaction] })
	if err != nil {
		return nil, err
	}
	if err := w.addRowsOfRestatements(settled, edits); err != nil {
		return nil, err
	}
	maps.Copy(settled, recorded)

	leftOut, _, err := w.rowsOfExcluded(isLeftOut)
	if err != nil {
		return nil, err
	}
	if err := w.keepLeftOut(settled, leftOut); err != nil {
		return nil, err
	}
	for key := range byCell {
		settled[key] = settledBy{}
	}
	w.settled = settled
	if err := w.followMoves(settled); err != nil {
		return nil, err
	}
	return settled, w.followRebuilds(settled)
}

// followMoves adds the keys to which the source has moved settled rows. A choice belongs to its row, whatever key that gets.
func (w *ownWork) followMoves(settled settledRows) error {
	onSource := newOwnWork(w.past.seenFrom(w.source), w.guard, w.past.Target, false)
	for key, by := range maps.Clone(settled) {
		moved, err := onSource.movedTo([]byte(key))
		if err != nil {
			return err
		}
		if _, isSettled := settled[string(moved)]; moved != nil && !isSettled {
			settled[string(moved)] = by
		}
	}
	return nil
}

// keepLeftOut removes the rows of the edits that the source has left out, because the target keeps these. A row stays settled if the choice
// was about its very insertion.
func (w *ownWork) keepLeftOut(settled, leftOut settledRows) error {
	for key := range leftOut {
		choice, isSettled := settled[key]
		if !isSettled {
			continue
		}
		last, err := w.lastWrite(w.past.Target, []byte(key), func(write rowWrite) bool { return write.inserts() || write.id == leftOut[key].transaction })
		if err != nil {
			return err
		}
		if last == nil || last.id != choice.transaction {
			delete(settled, key)
		}
	}
	return nil
}

// addRowsOfRestatements adds the rows that the source has changed in place of some edits. A statement can have reached more rows
// there than on the target.
func (w *ownWork) addRowsOfRestatements(settled settledRows, edits map[objectstore.Hash]bool) error {
	if len(edits) == 0 {
		return nil
	}
	onSource, err := Candidates(w.past.History, w.source, w.past.Target)
	if err != nil {
		return lacking(err)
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
			settled[string(change.Key)] = settledBy{original.Transaction}
		}
	}
	return nil
}

// followRebuilds adds the keys that settled rows have in the tables that the source has rebuilt since.
func (w *ownWork) followRebuilds(settled settledRows) error {
	source, err := w.past.History.Read(w.source)
	if err != nil {
		return err
	}
	for key, by := range maps.Clone(settled) {
		contract, name, _, err := sqlcontract.RowKey([]byte(key))
		if err != nil {
			return err
		}
		table, err := w.tableAtHead(contract, name)
		if err != nil {
			return err
		}
		if table == nil {
			continue
		}
		rebuilt, keyThere, err := w.placeIn(source.State, Row{Key: []byte(key), Contract: contract, Table: table})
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
func (w *ownWork) rowsOfExcluded(selects func(sqlcontract.Receipt) bool) (found settledRows, edits map[objectstore.Hash]bool, err error) {
	found, edits = settledRows{}, map[objectstore.Hash]bool{}
	err = w.past.eachMerge(w.source, w.past.Target, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := w.past.exclusionsIn(b, record, selects)
		if err != nil {
			return err
		}
		for _, v := range record.Verdicts {
			if _, isSelected := texts[v.Transaction]; !isSelected {
				continue
			}
			block, position, err := w.past.Execution(v.Transaction)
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
				found[string(c.Key)] = settledBy{v.Transaction}
			}
		}
		return nil
	})
	return found, edits, err
}

// isSettled tells whether somebody on the source has chosen for a conflict, and the target still has the value that they saw.
func (w *ownWork) isSettled(row Row, c Conflict) (bool, error) {
	settled, err := w.settledOnSource()
	if _, ok := settled[string(row.Key)]; !ok {
		return false, err
	}
	seen, present, err := w.seenAndPresent(row)
	if err != nil {
		return false, ignoreUnreadable(err)
	}
	if seen == nil && present == nil {
		isDeleted, err := w.hasDeletedAgain(w.source, row.Key)
		return !isDeleted, err
	}
	if c.Column == WholeRow || seen == nil || present == nil {
		return sameRow(seen, present), nil
	}
	mayBeCopy, err := w.mayHaveCopiedEdit(row, c.Column)
	return !mayBeCopy && equalCell(seen[c.Column], present[c.Column]), err
}

// mayHaveCopiedEdit tells whether a cell is in a column that the target's head lacks, and the target has changed the row since the source
// saw it. The source may then fill the cell from a value that it has not seen.
func (w *ownWork) mayHaveCopiedEdit(row Row, cell int) (bool, error) {
	head, err := w.past.History.Read(w.past.Target)
	if err != nil {
		return false, err
	}
	atHead, err := w.formerPlaceIn(head.State, row)
	if atHead.table == nil || err != nil || atHead.cells[cell] >= 0 {
		return false, err
	}
	row.Table, row.Key = atHead.table, atHead.key
	seen, present, err := w.seenAndPresent(row)
	return !sameRow(seen, present), ignoreUnreadable(err)
}

// revokesDeletion tells whether a conflict is about the deletion of a row that a choice on the source has brought back.
func (w *ownWork) revokesDeletion(row Row, c Conflict) (bool, error) {
	if c.Kind != KindRow || row.Theirs != nil || row.Ours == nil {
		return false, nil
	}
	settled, err := w.settledOnSource()
	if _, ok := settled[string(row.Key)]; !ok {
		return false, err
	}
	chosen, err := w.rowOnSource(row)
	return chosen != nil, ignoreUnreadable(err)
}

// hasRevokedDeletion tells whether a step makes such a deletion. Its cascades would take rows along that the choice has kept.
func (j *judge) hasRevokedDeletion(s *sqlcontract.Session, e *step) (hasOne bool, err error) {
	if isSettled, err := j.changesSettledRow(e); err != nil || !isSettled {
		return false, err
	}
	err = j.eachChangeOnSource(s, e, func(c sourceChange) error {
		row := Row{Key: c.key, Contract: c.contract, Table: c.table, Ours: c.old, Theirs: c.new}
		isRevoked, err := j.target.revokesDeletion(row, Conflict{KindRow, WholeRow})
		hasOne = hasOne || isRevoked
		return err
	})
	return hasOne, err
}

// seenAndPresent returns a row of the target as the source last saw it and as the head has it, in the columns of row.Table.
func (w *ownWork) seenAndPresent(row Row) (seen, present []any, err error) {
	base, head, err := w.states(w.source)
	if err != nil {
		return nil, nil, err
	}
	if seen, err = w.rowIn(base, row); err != nil {
		return nil, nil, err
	}
	if seen, err = w.withPickedWrites(seen, row); err != nil {
		return nil, nil, err
	}
	present, err = w.rowIn(head, row)
	return seen, present, err
}

// rowOnSource returns a row of the source's head in the columns of row.Table, or nil.
func (w *ownWork) rowOnSource(row Row) ([]any, error) { return w.rowAt(w.source, row) }

// rowAt is rowOnSource for any block.
func (w *ownWork) rowAt(block objectstore.Hash, row Row) ([]any, error) {
	source, err := w.past.History.Read(block)
	if err != nil {
		return nil, err
	}
	table, key, err := w.placeIn(source.State, row)
	if table == nil {
		return nil, err
	}
	value, _, err := prolly.Load(prolly.Shared(w.past.Engine), source.State).Get(key)
	if err != nil {
		return nil, asUnreadable(err)
	}

	cells, err := cellsIn(row.Table, table, value)
	if err != nil {
		return nil, err
	}
	return cells, w.addMovedCells(cells, row, table, value)
}

// followsChoices tells whether restating can keep all choices of the source. It cannot where the target has changed a row again that a merge by
// cell has settled, because the chosen value may be in no transaction.
func (w *ownWork) followsChoices() (bool, error) {
	settled, err := w.settledOnSource()
	if err != nil || len(settled) == 0 {
		return false, err
	}
	base, head, err := w.states(w.source)
	if err != nil {
		return false, err
	}
	for key, by := range settled {
		seen, _, err := base.Get([]byte(key))
		if err != nil {
			return false, ignoreUnreadable(asUnreadable(err))
		}
		present, _, err := head.Get([]byte(key))
		if err != nil {
			return false, ignoreUnreadable(asUnreadable(err))
		}
		if by.transaction.IsZero() && !bytes.Equal(seen, present) {
			return false, nil
		}
	}
	return true, nil
}

// withoutSettled takes the source's side in the conflicts of a row that somebody has settled there.
func (j *judge) withoutSettled(row Row) (Row, error) {
	var open []Conflict
	for _, c := range row.Conflicts {
		isRevoked, err := j.target.revokesDeletion(row, c)
		if err != nil {
			return row, err
		}
		if isRevoked {
			continue
		}
		settled, err := j.target.isSettled(row, c)
		if err != nil {
			return row, err
		}
		if !settled {
			open = append(open, c)
			continue
		}
		chosen, err := j.target.rowOnSource(row)
		if ignoreUnreadable(err) != nil {
			return row, err
		}
		if staysDeleted := row.Ours == nil && chosen == nil; !staysDeleted {
			applyChoice(&row, c, Choice{Take: Theirs})
		}
	}
	row.Conflicts = open
	return row, nil
}

// changesSettledRow tells whether a step has changed a row on the source for which somebody has chosen there.
func (j *judge) changesSettledRow(e *step) (bool, error) {
	settled, err := j.target.settledOnSource()
	if err != nil || len(settled) == 0 {
		return false, err
	}
	changes, err := j.changesOnSource(e)
	return slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool {
		_, ok := settled[string(c.Key)]
		return ok
	}), err
}

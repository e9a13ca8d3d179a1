package merge

import (
	"bytes"
	"errors"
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
	settled, edits, err := w.rowsOfExcluded(func(r sqlcontract.Receipt) bool { return Restated(r) && r.Said.Text == restatedWithChoicesText })
	if err != nil {
		return nil, err
	}
	if err := w.addRowsOfRestatements(settled, edits); err != nil {
		return nil, err
	}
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
	return settled, w.followRebuilds(settled)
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

	rows := sourceRows{Past: w.past}
	for _, c := range onSource {
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return err
		}
		original, restates := h.Restates()
		if !restates || !edits[original.Transaction] {
			continue
		}
		changes, err := rows.of(c.Block, c.Position)
		if err != nil {
			return err
		}
		for _, change := range onlyData(changes) {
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
	rows := sourceRows{Past: w.past}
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
			changes, err := rows.of(block, position)
			if err != nil {
				return err
			}
			edits[v.Transaction] = true
			for _, c := range onlyData(changes) {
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
	if c.Column == WholeRow || seen == nil || present == nil {
		return sameRow(seen, present), nil
	}
	mayBeCopy, err := w.mayHaveCopiedEdit(row, c.Column)
	return !mayBeCopy && equalCell(seen[c.Column], present[c.Column]), err
}

// mayHaveCopiedEdit tells whether a cell is in a column that the target's head lacks, and the target has changed the row since the source
// saw it. The source may then fill the cell from a value that it has not seen.
func (w *ownWork) mayHaveCopiedEdit(row Row, cell int) (bool, error) {
	atHead, err := w.tableAtHead(row.Contract, row.Table.StoredAs())
	if atHead == nil || cellOf(atHead, row.Table.Columns[row.Table.Values[cell]]) >= 0 {
		return false, err
	}
	row.Table = atHead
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

// seenAndPresent returns a row of the target as the source last saw it and as the head has it, in the columns of row.Table.
func (w *ownWork) seenAndPresent(row Row) (seen, present []any, err error) {
	base, head, err := w.states(w.source)
	if err != nil {
		return nil, nil, err
	}
	if seen, err = w.rowIn(base, row); err != nil {
		return nil, nil, err
	}
	present, err = w.rowIn(head, row)
	return seen, present, err
}

// rowOnSource returns a row of the source's head in the columns of row.Table, or nil.
func (w *ownWork) rowOnSource(row Row) ([]any, error) {
	source, err := w.past.History.Read(w.source)
	if err != nil {
		return nil, err
	}
	return w.rowIn(prolly.Load(prolly.Shared(w.past.Engine), source.State), row)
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

// restoreChoices gives the settled rows the values of the source, after the last step. kept is false if that is impossible.
func (r *restater) restoreChoices() (kept bool, err error) {
	settled, err := r.target.settledOnSource()
	if err != nil || len(settled) == 0 {
		return true, err
	}
	return r.restoreRows(settled)
}

// restoreSource gives rows the values of a source that contains the target, as a merge by cell would. It does not if one side has excluded a
// transaction of the other, because that would bring or undo its change.
func (r *restater) restoreSource(rows []Difference) (restored bool, err error) {
	excludes, err := r.excludesWorkOfTarget(r.terms.Source, isOmission)
	if err != nil || excludes || slices.ContainsFunc(r.script.Outcomes, Outcome.excluded) {
		return false, err
	}
	differing := settledRows{}
	for _, row := range rows {
		declined, err := r.hasDeclinedWrite(row.Key)
		if err != nil {
			return false, err
		}
		if !declined {
			differing[string(row.Key)] = settledBy{}
		}
	}
	return r.restoreRows(differing)
}

// hasDeclinedWrite tells whether the source has changed a row by a transaction that an earlier merge has kept out of the target.
func (r *restater) hasDeclinedWrite(key []byte) (bool, error) {
	var failure error
	write, err := r.target.lastWrite(r.terms.Source, key, func(write rowWrite) bool {
		if r.steps[write.id] != nil || write.header.Kind != sqlcontract.KindCall || failure != nil {
			return false
		}
		var has bool
		has, failure = r.hasRun(write.id)
		return !has
	})
	return write != nil, errors.Join(failure, err)
}

func (r *restater) restoreRows(settled settledRows) (restored bool, err error) {
	byContract := map[string]*effect{}
	for _, key := range slices.Sorted(maps.Keys(settled)) {
		row, err := r.settledRow([]byte(key))
		if err != nil {
			return false, ignoreUnreadable(err)
		}
		if row.Table == nil {
			continue
		}
		if len(row.Conflicts) > 0 {
			row = r.resolveLast(row)
		} else {
			r.keepNewChoices(&row)
		}
		if sameRow(row.Merged, row.Ours) || row.Merged == nil && r.undeleted[key] {
			continue
		}
		if r.missed.rows[key] || len(r.script.Steps) == 0 { // the source's value contains a change that has not arrived
			return false, nil
		}
		if byContract[row.Contract] == nil {
			byContract[row.Contract] = &effect{}
		}
		byContract[row.Contract].rows = append(byContract[row.Contract].rows, row)
	}

	for _, contract := range slices.Sorted(maps.Keys(byContract)) {
		x := byContract[contract]
		if kept, err := r.restore(contract, x, settled[string(x.rows[0].Key)]); err != nil || !kept {
			return false, err
		}
	}
	return true, nil
}

// resolveLast applies the choice for a conflict that appears only after the last step, or notes that conflict.
func (r *restater) resolveLast(row Row) Row {
	last := r.script.Steps[len(r.script.Steps)-1]
	rows := []Row{row}
	r.resolve(r.steps[last.Transaction.ID()], rows)
	return rows[0]
}

// keepNewChoices resets Merged where somebody has chosen again in this merge.
func (r *restater) keepNewChoices(row *Row) {
	for _, choice := range r.choices[string(row.Key)] {
		i := slices.Index(row.Table.Names(row.Table.Values), choice.Column)
		if i < 0 || row.Merged == nil || row.Ours == nil {
			row.Merged = row.Ours
			return
		}
		row.Merged[i] = row.Ours[i]
	}
}

// settledRow returns a row of the session, with the source's value in Merged for each cell that the target has not changed since.
func (r *restater) settledRow(key []byte) (Row, error) {
	contract, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return Row{}, err
	}
	row := Row{Key: key, Contract: contract}
	if row.Table, err = tableOf(r.s)(contract, name); row.Table == nil {
		return row, err
	}
	if row.stored, err = r.s.Row(key); err != nil {
		return row, asUnreadable(err)
	}
	if row.Ours, err = decodeCells(row.Table, row.stored); err != nil {
		return row, err
	}

	if row.Theirs, err = r.target.rowOnSource(row); err != nil {
		return row, err
	}
	seen, present, err := r.target.seenAndPresent(row)
	if err != nil {
		return row, err
	}
	there, err := r.target.tableOnSource(row)
	if err != nil {
		return row, err
	}

	isDeleted, err := r.target.hasDeleted(row, present)
	if err != nil {
		return row, err
	}

	row.Merged = slices.Clone(row.Ours)
	switch {
	case there == nil: // the drop of the table was left out
	case isDeleted:
		row.Merged = nil
	case seen == nil && present != nil && r.keepsOtherRow(row):
		row = inConflict(row, KindKey)
	case sameRow(seen, present) && (row.Ours == nil || row.Theirs == nil):
		row.Merged = row.Theirs
	case present == nil && sameRow(seen, row.Theirs): // the source has chosen the row that the target has deleted since
		row.Merged = nil
	case row.Ours != nil && row.Theirs != nil && (seen == nil) == (present == nil):
		for i, at := range row.Table.Values {
			isOnSource := cellOf(there, row.Table.Columns[at]) >= 0
			mayBeCopy, err := r.target.mayHaveCopiedEdit(row, i)
			if err != nil {
				return row, err
			}
			if isOnSource && (seen == nil || equalCell(seen[i], present[i]) && !mayBeCopy) {
				row.Merged[i] = row.Theirs[i]
			}
		}
	}
	return row, nil
}

// keepsOtherRow tells whether the source has kept a deleted row whose key the target has used again, and no step has had that conflict.
func (r *restater) keepsOtherRow(row Row) bool {
	isOpen := len(r.script.Steps) > 0 && !r.kept[string(row.Key)]
	return isOpen && row.Theirs != nil && row.Ours != nil && !sameRow(row.Theirs, row.Ours)
}

// hasDeleted tells whether the target has deleted the very row that the source has in row.Theirs, after the source had picked it. present is
// the row at the target's head.
func (w *ownWork) hasDeleted(row Row, present []any) (bool, error) {
	if present != nil || row.Theirs == nil {
		return false, nil
	}
	writes, err := w.unseenWrites(w.source, row.Key)
	if err != nil || len(writes) == 0 {
		return false, err
	}
	deleted, err := decodeCells(row.Table, writes[0].Old)
	return sameRow(deleted, row.Theirs), ignoreUnreadable(err)
}

// restore makes the changes of settled rows in one contract, and adds them to the last step of the script.
func (r *restater) restore(contract string, x *effect, by settledBy) (bool, error) {
	changes, err := mergedChanges(x)
	if err != nil {
		return false, err
	}
	last := len(r.script.Steps) - 1
	e := &step{Pick: r.script.Steps[last].Pick, id: by.transaction, class: signedRows, position: unknownPosition}
	e.header.Contract, e.header.Created = contract, r.s.Time()
	requests, made, failure, err := r.runChanges(e, changes)
	if err != nil || failure.Code != "" {
		return false, err
	}
	r.script.Steps[last].Requests = append(r.script.Steps[last].Requests, requests...)
	r.script.Outcomes[last].Changes = slices.Concat(r.script.Outcomes[last].Changes, made)
	return true, nil
}

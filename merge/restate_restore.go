package merge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The source can have values that none of its edits brings, because somebody has chosen them in a merge. This file adds them to a script.

// restoreChoices gives the settled rows the values of the source, after the last step. kept is false if that is impossible.
func (r *restater) restoreChoices() (kept bool, err error) {
	settled, err := r.target.settledOnSource()
	if err != nil || len(settled) == 0 {
		return true, err
	}
	return r.restoreRows(settled)
}

// repeatChoices gives the settled rows the values that a step of an earlier merge has given them on the source. So later steps find what
// their authors saw, and the choices stay even if one of these steps is left out.
func (r *restater) repeatChoices(e *step) error {
	if len(r.script.Steps) == 0 {
		return nil
	}
	settled, err := r.target.settledOnSource()
	if err != nil || len(settled) == 0 {
		return err
	}

	var rows []Row
	err = r.eachRow(r.s, e, &effect{}, false, func(states rowStates) error {
		_, isSettled := settled[string(states.key)]
		if !isSettled || r.kept[string(states.key)] || !r.brought[string(states.key)] {
			return nil
		}
		row, err := r.chosenRow(states)
		if err == nil && !sameRow(row.Merged, row.Ours) {
			rows = append(rows, row)
		}
		return ignoreUnreadable(err)
	})
	if err != nil {
		return err
	}

	repeated, err := r.restoreByContract(rows, settled)
	if err == nil && !repeated {
		r.add(e, Finding{Kind: Omitted, Text: "has values that somebody has chosen, and they do not fit the rows of " + r.terms.Target, Rows: rows})
	}
	return err
}

// chosenRow returns the present row, with the change of a step in each cell that has the step's old value and no new one of the target.
func (r *restater) chosenRow(states rowStates) (Row, error) {
	row := states.row()
	seen, present, err := r.target.seenAndPresent(row)
	if err != nil {
		return row, err
	}
	if sameRow(seen, present) && sameRow(states.a, states.c) {
		row.Merged = states.b
		return row, nil
	}

	if states.a == nil || states.b == nil || states.c == nil || seen == nil || present == nil {
		return row, nil
	}
	for i := range row.Merged {
		if equalCell(states.a[i], states.c[i]) && equalCell(seen[i], present[i]) {
			row.Merged[i] = states.b[i]
		}
	}
	return row, nil
}

// restoreSource gives rows the values of a source that contains the target, as a merge by cell would. That must neither bring nor undo a
// transaction which only one side has accepted.
func (r *restater) restoreSource(rows []Difference) (restored bool, err error) {
	excludes, err := r.excludesWorkOfTarget(r.terms.Source, isOmission)
	if err != nil || excludes || slices.ContainsFunc(r.script.Outcomes, Outcome.excluded) {
		return false, err
	}

	differing, disputesCall := settledRows{}, false
	onSource := r.Past.seenFrom(r.terms.Source)
	for _, row := range rows {
		disputed, err := r.disputedWrite(onSource, row.Key)
		if err != nil {
			return false, err
		}
		if disputed == nil {
			differing[string(row.Key)] = settledBy{}
		} else if !MayBeEdit(disputed.header) {
			disputesCall = true
		}
	}

	if disputesCall { // other calls may have computed from its rows
		if err := r.removeRowsOfCalls(differing); err != nil {
			return false, err
		}
	}
	return r.restoreRows(differing)
}

// removeRowsOfCalls removes the rows that the call of an action has changed last on either side.
func (r *restater) removeRowsOfCalls(rows settledRows) error {
	for key := range rows {
		for _, head := range []objectstore.Hash{r.Target, r.terms.Source} {
			last, err := r.target.lastWrite(head, []byte(key), func(rowWrite) bool { return true })
			if err != nil {
				return err
			}
			if last != nil && !MayBeEdit(last.header) {
				delete(rows, key)
			}
		}
	}
	return nil
}

// restoreRows gives rows the values of the source's head. restored is false if that is impossible for one of them.
func (r *restater) restoreRows(settled settledRows) (restored bool, err error) {
	var rows []Row
	isComplete := true
	for _, key := range slices.Sorted(maps.Keys(settled)) {
		row, err := r.settledRow([]byte(key))
		if err != nil {
			return false, ignoreUnreadable(err)
		}
		if row.Table == nil || r.files[row.Contract] != nil {
			continue
		}
		if len(row.Conflicts) > 0 {
			row = r.resolveLast(row)
		} else {
			r.keepNewChoices(&row)
			r.keepDeclinedOut(&row)
		}

		switch {
		case sameRow(row.Merged, row.Ours), row.Merged == nil && r.undeleted[key]:
		case r.missed.rows[key], len(r.script.Steps) == 0: // the source's value contains a change that has not arrived
			isComplete = false
		default:
			rows = append(rows, row)
		}
	}

	restored, err = r.restoreByContract(rows, settled)
	return restored && isComplete, err
}

// restoreByContract makes the changes of settled rows, in one transaction for each contract.
func (r *restater) restoreByContract(rows []Row, settled settledRows) (restored bool, err error) {
	byContract := map[string][]Row{}
	for _, row := range rows {
		byContract[row.Contract] = append(byContract[row.Contract], row)
	}

	for _, contract := range slices.Sorted(maps.Keys(byContract)) {
		x := &effect{rows: byContract[contract]}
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

// keepDeclinedOut resets Merged where it has the value of an edit that the target has left out before.
func (r *restater) keepDeclinedOut(row *Row) {
	if row.Merged == nil {
		return
	}
	row.Merged = slices.Clone(row.Merged)
	for _, declined := range r.declinedCells[string(row.Key)] {
		i := cellOf(row.Table, declined.column)
		switch {
		case i < 0 || !equalCell(row.Merged[i], declined.new):
		case row.Ours == nil:
			row.Merged[i] = declined.old
		default:
			row.Merged[i] = row.Ours[i]
		}
	}
}

// settledRow returns a row of the session, with the source's value in Merged for each cell that the target has not changed since.
func (r *restater) settledRow(key []byte) (Row, error) {
	contract, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return Row{}, err
	}
	row := Row{Key: key, Contract: contract}
	row.Table, err = tableOf(r.s)(contract, name)
	if err != nil || row.Table == nil {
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

	dropsValues, err := r.replacesWithLoss(row)
	if err != nil {
		return row, err
	}

	row.Merged = slices.Clone(row.Ours)
	switch {
	case there == nil: // the drop of the table was left out
	case isDeleted:
		row.Merged = nil
	case (seen == nil && present != nil || dropsValues) && r.keepsOtherRow(row):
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
			mayBeCopy = mayBeCopy && r.hasComputedIn(row)
			if isOnSource && (seen == nil || equalCell(seen[i], present[i]) && !mayBeCopy) {
				row.Merged[i] = row.Theirs[i]
			}
		}
	}
	return row, nil
}

// replacesWithLoss tells whether the source has chosen another row than the target's, and has columns that the target lacks.
func (r *restater) replacesWithLoss(row Row) (bool, error) {
	there, err := r.target.tableOnSource(row)
	if there == nil || row.Ours == nil || row.Theirs == nil {
		return false, err
	}
	isMissingHere := func(at int) bool { return cellOf(row.Table, there.Columns[at]) < 0 }
	if !slices.ContainsFunc(there.Values, isMissingHere) {
		return false, nil
	}
	return r.target.haveOtherOrigins(r.terms.Source, r.Target, row.Key)
}

// hasComputedIn tells whether a statement or a MIGRATION block of the source may have filled cells of a row from other values.
func (r *restater) hasComputedIn(row Row) bool {
	_, isCopied := r.copiesIn(row.Contract, row.Table)[string(row.Key)]
	return isCopied || r.hasMigrated
}

// keepsOtherRow tells whether the source has kept a deleted row whose key the target has used again, and no step has had that conflict.
func (r *restater) keepsOtherRow(row Row) bool {
	isOpen := len(r.script.Steps) > 0 && !r.kept[string(row.Key)] && !r.rejoined[string(row.Key)]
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
	e := &step{Pick: r.script.Steps[last].Pick, id: by.transaction, class: signedRows, position: unknownPosition, restores: true}
	e.header.Contract, e.header.Created = contract, r.s.Time()
	result, err := r.runChanges(e, x, changes)
	if err != nil || result.failure.Code != "" {
		return false, err
	}
	r.script.Steps[last].Requests = append(r.script.Steps[last].Requests, result.requests...)
	r.script.Outcomes[last].Changes = slices.Concat(r.script.Outcomes[last].Changes, result.made)
	return true, nil
}

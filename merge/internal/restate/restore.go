package restate

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The source can have values that none of its edits brings, because somebody has chosen them in a merge. This file adds them to a script.

// restoreChoices gives the settled rows the values of the source, after the last step. kept is false if that is impossible.
func (r *Restater) restoreChoices() (kept bool, err error) {
	settled, err := r.Target.SettledOnSource()
	if err != nil || len(settled) == 0 {
		return true, err
	}
	return r.restoreRows(settled)
}

// repeatChoices gives the settled rows the values that a step of an earlier merge has given them on the source. So later steps find what
// their authors saw, and the choices stay even if one of these steps is left out.
func (r *Restater) repeatChoices(e *incoming.Step) error {
	if len(r.Script.Steps) == 0 {
		return nil
	}
	settled, err := r.Target.SettledOnSource()
	if err != nil || len(settled) == 0 {
		return err
	}

	var rows []tablerow.Row
	err = r.Comparer.EachRow(r.s, e, &effects.Effect{}, false, func(states effects.RowStates) error {
		_, isSettled := settled[string(states.Key)]
		if !isSettled || r.Decided.Kept[string(states.Key)] || !r.brought[string(states.Key)] {
			return nil
		}
		row, err := r.chosenRow(states)
		if err == nil && !tablerow.Same(row.Merged, row.Ours) {
			rows = append(rows, row)
		}
		return tablerow.IgnoreUnreadable(err)
	})
	if err != nil {
		return err
	}

	repeated, err := r.restoreByContract(rows, settled)
	if err == nil && !repeated {
		r.Judge.Add(e, finding.Finding{Kind: model.Omitted, Text: "has values that somebody has chosen, and they do not fit the rows of " + r.Terms.Target, Rows: rows})
	}
	return err
}

// chosenRow returns the present row, with the change of a step in each cell that has the step's old value and no new one of the target.
func (r *Restater) chosenRow(states effects.RowStates) (tablerow.Row, error) {
	row := states.Row()
	seen, present, err := r.Target.SeenAndPresent(row)
	if err != nil {
		return row, err
	}
	if tablerow.Same(seen, present) && tablerow.Same(states.Base, states.Ours) {
		row.Merged = states.Theirs
		return row, nil
	}

	if states.Base == nil || states.Theirs == nil || states.Ours == nil || seen == nil || present == nil {
		return row, nil
	}
	for i := range row.Merged {
		if sqlcontract.SameCell(states.Base[i], states.Ours[i]) && sqlcontract.SameCell(seen[i], present[i]) {
			row.Merged[i] = states.Theirs[i]
		}
	}
	return row, nil
}

// RestoreSource gives rows the values of a source that contains the target, as a merge by cell would. That must neither bring nor undo a
// transaction which only one side has accepted.
func (r *Restater) RestoreSource(keys [][]byte) (restored bool, err error) {
	excludes, err := r.Past.ExcludesWorkOfTarget(r.Terms.Source, verdict.IsOmission)
	if err != nil || excludes || slices.ContainsFunc(r.Script.Outcomes, model.Outcome.IsExcluded) {
		return false, err
	}

	differing, disputesCall := lineage.SettledRows{}, false
	onSource := r.Past.SeenFrom(r.Terms.Source)
	for _, key := range keys {
		disputed, err := r.Judge.DisputedWrite(onSource, key)
		if err != nil {
			return false, err
		}
		if disputed == nil {
			differing[string(key)] = lineage.SettledBy{}
		} else if !verdict.MayBeEdit(disputed.Header) {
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
func (r *Restater) removeRowsOfCalls(rows lineage.SettledRows) error {
	for key := range rows {
		for _, head := range []objectstore.Hash{r.Past.Target, r.Terms.Source} {
			last, err := r.Target.LastWrite(head, []byte(key), func(lineage.Write) bool { return true })
			if err != nil {
				return err
			}
			if last != nil && !verdict.MayBeEdit(last.Header) {
				delete(rows, key)
			}
		}
	}
	return nil
}

// restoreRows gives rows the values of the source's head. restored is false if that is impossible for one of them.
func (r *Restater) restoreRows(settled lineage.SettledRows) (restored bool, err error) {
	var rows []tablerow.Row
	isComplete := true
	for _, key := range slices.Sorted(maps.Keys(settled)) {
		row, err := r.settledRow([]byte(key))
		if err != nil {
			return false, tablerow.IgnoreUnreadable(err)
		}
		if row.Table == nil || r.Files.Files[row.Contract] != nil {
			continue
		}
		if len(row.Conflicts) > 0 {
			row = r.resolveLast(row)
		} else {
			r.keepNewChoices(&row)
			r.keepDeclinedOut(&row)
		}

		switch {
		case tablerow.Same(row.Merged, row.Ours), row.Merged == nil && r.undeleted[key]:
		case r.Judge.Missed.Rows[key], len(r.Script.Steps) == 0: // the source's value contains a change that has not arrived
			isComplete = false
		default:
			rows = append(rows, row)
		}
	}

	restored, err = r.restoreByContract(rows, settled)
	return restored && isComplete, err
}

// restoreByContract makes the changes of settled rows, in one transaction for each contract.
func (r *Restater) restoreByContract(rows []tablerow.Row, settled lineage.SettledRows) (restored bool, err error) {
	byContract := map[string][]tablerow.Row{}
	for _, row := range rows {
		byContract[row.Contract] = append(byContract[row.Contract], row)
	}

	for _, contract := range slices.Sorted(maps.Keys(byContract)) {
		x := &effects.Effect{Rows: byContract[contract]}
		if kept, err := r.restore(contract, x, settled[string(x.Rows[0].Key)]); err != nil || !kept {
			return false, err
		}
	}
	return true, nil
}

// resolveLast applies the choice for a conflict that appears only after the last step, or notes that conflict.
func (r *Restater) resolveLast(row tablerow.Row) tablerow.Row {
	last := r.Script.Steps[len(r.Script.Steps)-1]
	rows := []tablerow.Row{row}
	r.resolve(r.Source.Steps[last.Transaction.ID()], rows)
	return rows[0]
}

// keepNewChoices resets Merged where somebody has chosen again in this merge.
func (r *Restater) keepNewChoices(row *tablerow.Row) {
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
func (r *Restater) keepDeclinedOut(row *tablerow.Row) {
	if row.Merged == nil {
		return
	}
	row.Merged = slices.Clone(row.Merged)
	for _, declined := range r.declinedCells[string(row.Key)] {
		i := tablerow.CellOf(row.Table, declined.Column)
		switch {
		case i < 0 || !sqlcontract.SameCell(row.Merged[i], declined.New):
		case row.Ours == nil:
			row.Merged[i] = declined.Old
		default:
			row.Merged[i] = row.Ours[i]
		}
	}
}

// settledRow returns a row of the session, with the source's value in Merged for each cell that the target has not changed since.
func (r *Restater) settledRow(key []byte) (tablerow.Row, error) {
	contract, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return tablerow.Row{}, err
	}
	row := tablerow.Row{Key: key, Contract: contract}
	row.Table, err = tablerow.TablesOf(r.s)(contract, name)
	if err != nil || row.Table == nil {
		return row, err
	}
	if row.Stored, err = r.s.Row(key); err != nil {
		return row, tablerow.AsUnreadable(err)
	}
	if row.Ours, err = tablerow.Decode(row.Table, row.Stored); err != nil {
		return row, err
	}

	if row.Theirs, err = r.Target.RowOnSource(row); err != nil {
		return row, err
	}
	seen, present, err := r.Target.SeenAndPresent(row)
	if err != nil {
		return row, err
	}
	there, err := r.Target.TableOnSource(row)
	if err != nil {
		return row, err
	}

	isDeleted, err := r.Target.HasDeleted(row, present)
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
		row = tablerow.InConflict(row, model.KindKey)
	case tablerow.Same(seen, present) && (row.Ours == nil || row.Theirs == nil):
		row.Merged = row.Theirs
	case present == nil && tablerow.Same(seen, row.Theirs): // the source has chosen the row that the target has deleted since
		row.Merged = nil
	case row.Ours != nil && row.Theirs != nil && (seen == nil) == (present == nil):
		for i, at := range row.Table.Values {
			isOnSource := tablerow.CellOf(there, row.Table.Columns[at]) >= 0
			mayBeCopy, err := r.Target.MayHaveCopiedEdit(row, i)
			if err != nil {
				return row, err
			}
			mayBeCopy = mayBeCopy && r.hasComputedIn(row)
			if isOnSource && (seen == nil || sqlcontract.SameCell(seen[i], present[i]) && !mayBeCopy) {
				row.Merged[i] = row.Theirs[i]
			}
		}
	}
	return row, nil
}

// replacesWithLoss tells whether the source has chosen another row than the target's, and has columns that the target lacks.
func (r *Restater) replacesWithLoss(row tablerow.Row) (bool, error) {
	there, err := r.Target.TableOnSource(row)
	if there == nil || row.Ours == nil || row.Theirs == nil {
		return false, err
	}
	isMissingHere := func(at int) bool { return tablerow.CellOf(row.Table, there.Columns[at]) < 0 }
	if !slices.ContainsFunc(there.Values, isMissingHere) {
		return false, nil
	}
	return r.Target.HaveOtherOrigins(r.Terms.Source, r.Past.Target, row.Key)
}

// hasComputedIn tells whether a statement or a MIGRATION block of the source may have filled cells of a row from other values.
func (r *Restater) hasComputedIn(row tablerow.Row) bool {
	_, isCopied := r.Comparer.CopiesIn(row.Contract, row.Table)[string(row.Key)]
	return isCopied || r.Judge.Traits().HasMigrated
}

// keepsOtherRow tells whether the source has kept a deleted row whose key the target has used again, and no step has had that conflict.
func (r *Restater) keepsOtherRow(row tablerow.Row) bool {
	isOpen := len(r.Script.Steps) > 0 && !r.Decided.Kept[string(row.Key)] && !r.rejoined[string(row.Key)]
	return isOpen && row.Theirs != nil && row.Ours != nil && !tablerow.Same(row.Theirs, row.Ours)
}

// restore makes the changes of settled rows in one contract, and adds them to the last step of the script.
func (r *Restater) restore(contract string, x *effects.Effect, by lineage.SettledBy) (bool, error) {
	changes, err := mergedChanges(x)
	if err != nil {
		return false, err
	}
	last := len(r.Script.Steps) - 1
	e := r.Source.RestoringStep(r.Script.Steps[last].Pick, by.Transaction, contract, r.s.Time())
	result, err := r.runChanges(e, x, changes)
	if err != nil || result.failure.Code != "" {
		return false, err
	}
	r.Script.Steps[last].Requests = append(r.Script.Steps[last].Requests, result.requests...)
	r.Script.Outcomes[last].Changes = slices.Concat(r.Script.Outcomes[last].Changes, result.made)
	return true, nil
}

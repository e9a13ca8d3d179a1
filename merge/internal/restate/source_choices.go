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

// The source can have values that none of its edits brings. Say that somebody has merged main into the branch, and has settled a conflict about a
// price with a third value. When the branch is merged into main, replaying its edits would lose that value. This file writes such values as further
// requests of the last step of the script. That happens at three times:
//
//   - repeatChoices runs at a step of the earlier merge, so that later steps find the chosen values.
//   - restoreChoices runs after the last step, for all settled rows.
//   - RestoreSource runs if the source contains the target, and the result still differs from the source.

// repeatChoices gives the settled rows the values that a step of an earlier merge has given them on the source. So later steps find what
// their authors saw, and the choices stay even if one of these steps is left out. The value of an earlier step that is left out does not
// arrive this way.
func (r *Restater) repeatChoices(step *incoming.Step) error {
	if len(r.Script.Steps) == 0 {
		return nil
	}
	settled, err := r.Target.SettledOnSource()
	if err != nil || len(settled) == 0 {
		return err
	}

	var rows []tablerow.Row
	err = r.Comparer.EachRow(r.session, step, &effects.Effect{}, false, func(states effects.RowStates) error {
		_, isSettled := settled[string(states.Key)]
		if !isSettled || r.Comparer.IsKept(states.Key) || !r.brought[string(states.Key)] {
			return nil
		}
		row, err := r.withEarlierChoice(states)
		if err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		keepOut(&row, r.Judge.MissedUpdates(states.Key))
		if !tablerow.Same(row.Merged, row.Ours) {
			rows = append(rows, row)
		}
		return nil
	})
	if err != nil {
		return err
	}

	repeated, err := r.restoreByContract(rows, settled)
	if err == nil && !repeated {
		text := "has values that somebody has chosen, and they do not fit the rows of " + r.Terms.Target
		r.Judge.Add(step, finding.Finding{Kind: model.Omitted, Text: text, Rows: rows})
	}
	return err
}

// withEarlierChoice returns the row as it is here, and in Merged with the change of a step of an earlier merge. A cell takes that change only if it
// has the step's old value, and the target has not changed it since the source saw it.
func (r *Restater) withEarlierChoice(states effects.RowStates) (tablerow.Row, error) {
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

// restoreChoices gives the settled rows the values of the source, after the last step. kept is false if that is impossible.
func (r *Restater) restoreChoices() (kept bool, err error) {
	settled, err := r.Target.SettledOnSource()
	if err != nil || len(settled) == 0 {
		return true, err
	}
	settled = settled.InSession(r.session)

	transactions := r.session.Len()
	kept, err = r.restoreRows(settled)
	if err != nil || !kept || r.session.Len() == transactions {
		return kept, err
	}
	return r.restoreRows(settled) // the triggers of the restored rows may have written those that were right before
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
		if row.Table == nil || r.fileNamed(row.Contract) != nil {
			continue
		}
		if len(row.Conflicts) > 0 {
			if row, err = r.resolveLast(row); err != nil {
				return false, err
			}
		} else {
			r.keepNewChoices(&row)
			keepOut(&row, r.declinedCells[key])
			if err := r.keepOutExcluded(&row); err != nil {
				return false, err
			}
		}

		switch {
		case tablerow.Same(row.Merged, row.Ours), row.Merged == nil && r.declinedDeletions[key]: // nothing to write
		case r.Judge.HasMissedRow(row.Key), len(r.Script.Steps) == 0: // the source's value contains a change that has not arrived
			isComplete = false
		default:
			rows = append(rows, row)
		}
	}

	restored, err = r.restoreByContract(rows, settled)
	return restored && isComplete, err
}

// resolveLast applies the choice for a conflict that appears only after the last step, or notes that conflict.
func (r *Restater) resolveLast(row tablerow.Row) (tablerow.Row, error) {
	last := r.Script.Steps[len(r.Script.Steps)-1]
	rows := []tablerow.Row{row}
	_, err := r.resolve(r.Source.Steps[last.Transaction.ID()], rows)
	if err != nil {
		return row, err
	}
	row = rows[0]
	row.Ours, err = tablerow.Decode(row.Table, row.Stored) // the conflict may have offered the row as the target's head has it
	return row, err
}

// keepNewChoices keeps the values here wherever somebody has chosen in this merge, because the newer choice wins.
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

// keepOut takes the values of changes that are left out, in this merge or in an earlier one, out of Merged.
func keepOut(row *tablerow.Row, leftOut []tablerow.CellChange) {
	if row.Merged == nil {
		return
	}
	row.Merged = slices.Clone(row.Merged)
	for _, declined := range leftOut {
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

// keepOutExcluded keeps the target's value in each cell that differs only by edits which earlier merges have excluded. No conflict was about
// such a cell, so its value on the source is no choice.
func (r *Restater) keepOutExcluded(row *tablerow.Row) error {
	if row.Merged == nil || row.Ours == nil || tablerow.Same(row.Merged, row.Ours) {
		return nil
	}
	excluded, err := r.Target.ExcludedCells(*row)
	if err != nil {
		return err
	}

	undone := slices.Clone(row.Merged)
	for _, change := range excluded {
		i := tablerow.CellOf(row.Table, change.Column)
		if i >= 0 && sqlcontract.SameCell(undone[i], change.New) {
			undone[i] = change.Old
		}
	}
	for i, value := range undone {
		if sqlcontract.SameCell(value, row.Ours[i]) {
			row.Merged[i] = value
		}
	}
	return nil
}

// restoreByContract makes the changes of settled rows, in one transaction for each contract.
func (r *Restater) restoreByContract(rows []tablerow.Row, settled lineage.SettledRows) (restored bool, err error) {
	byContract := map[string][]tablerow.Row{}
	for _, row := range rows {
		byContract[row.Contract] = append(byContract[row.Contract], row)
	}

	for _, contract := range slices.Sorted(maps.Keys(byContract)) {
		effect := &effects.Effect{Rows: byContract[contract]}
		if kept, err := r.restore(contract, effect, settled[string(effect.Rows[0].Key)]); err != nil || !kept {
			return false, err
		}
	}
	return true, nil
}

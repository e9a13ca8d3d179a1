package restate

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

// Main deletes customer 7 and order 12 of that customer. The branch changes order 12, and somebody chooses the branch's row. The order cannot come
// back without its customer, so this file adds the deleted parents to the merged rows of the step. It does the same if the branch has added a new
// order for customer 7, and somebody accepts that step.

// returnParents adds to the merged rows of a step the deleted ancestors of those that come back. Any other row gets back a parent
// that somebody has chosen to keep, because the step that changes this parent may come later. If the step's unit is accepted, all rows
// get their parents back.
func (r *Restater) returnParents(step *incoming.Step, effect *effects.Effect, isAccepted bool) error {
	if !isAccepted && len(r.choices) == 0 && !slices.ContainsFunc(effect.Rows, tablerow.Row.ComesBack) {
		return nil
	}
	isHandled := slicesx.Set(slicesx.Map(effect.Rows, func(row tablerow.Row) string { return string(row.Key) }))

	for i := 0; i < len(effect.Rows); i++ { // the parents join the list
		if effect.Rows[i].Merged == nil {
			continue
		}
		keys, err := tablerow.ParentKeysOf(r.session, effect.Rows[i])
		if err != nil {
			return err
		}
		for _, key := range keys {
			_, isChosen := r.choiceFor(key, "")
			isWanted := isAccepted || isChosen || effect.Rows[i].ComesBack() || isKeptUnderNewKey(effect.Rows[i])
			if isHandled[string(key)] || !isWanted {
				continue
			}
			isHandled[string(key)] = true
			parent, err := r.deletedParent(step, key, isAccepted)
			if tablerow.IgnoreUnreadable(err) != nil {
				return err
			}
			if err == nil && parent.Theirs != nil {
				effect.Rows = append(effect.Rows, parent)
			}
		}
	}
	return nil
}

// findReplacedRelative returns a finding if a choice brings back a row, but the target has given the key of a deleted relative to another
// row. The row would become the child of a stranger, or would come back without a child that the step changes with it.
func (r *Restater) findReplacedRelative(step *incoming.Step, effect *effects.Effect) (f finding.Finding, isFound bool, err error) {
	kept := slices.DeleteFunc(slices.Clone(effect.Rows), func(row tablerow.Row) bool { return row.Ours != nil || !r.takesSourceRow(row.Key) })
	if len(kept) == 0 {
		return f, false, nil
	}
	relatives, err := r.relativesOnSource(step, kept)
	if err != nil {
		return f, false, err
	}

	for _, key := range relatives {
		isReplaced, err := r.Target.IsReplaced(step.ID, step.Block, key)
		if err != nil {
			return f, false, err
		}
		if isReplaced && !r.takesSourceRow(key) {
			text := "keeps a deleted row, but " + r.Terms.Target + " has given the key of its parent or child to another row"
			return finding.Finding{Kind: model.Misplaced, Text: text, Rows: kept}, true, nil
		}
	}
	return f, false, nil
}

// relativesOnSource returns the state keys of the parents of some rows of a step, and those of the rows that its cascades update.
func (r *Restater) relativesOnSource(step *incoming.Step, rows []tablerow.Row) (keys [][]byte, err error) {
	for _, row := range rows {
		parents, err := r.parentsOnSource(step, row)
		if err != nil {
			return nil, err
		}
		keys = append(keys, parents...)
	}

	change, err := step.FactsOfMoves()
	if change == nil {
		return keys, err
	}
	for _, row := range change.Rows {
		if row.From != nil && row.To != nil && row.IsIndirect() {
			keys = append(keys, row.From)
		}
	}
	return keys, nil
}

// takesSourceRow tells whether somebody has chosen the source's version of a whole row.
func (r *Restater) takesSourceRow(key []byte) bool {
	choice, _ := r.choiceFor(key, "")
	return choice.Take == model.Theirs
}

// parentsOnSource returns the state keys of the rows to which a row refers on the source, after a step has changed it.
func (r *Restater) parentsOnSource(step *incoming.Step, row tablerow.Row) ([][]byte, error) {
	changes, err := step.Changes()
	if err != nil {
		return nil, err
	}
	change := tablerow.ChangeOf(changes, row.KeyThere)
	if change == nil || len(change.New) == 0 {
		return nil, nil
	}
	pair, err := r.Pairs.Of(r.session, step, change.Key)
	if pair == nil {
		return nil, err
	}
	cells, err := tablerow.Decode(pair.There, change.New)
	if err != nil {
		return nil, tablerow.IgnoreUnreadable(err)
	}
	return tablerow.ParentKeysOf(r.session, tablerow.Row{Key: change.Key, Contract: pair.Contract, Table: pair.There, Merged: cells})
}

// offerParents says which deleted rows would come back if somebody accepted a step, or returns "".
func (r *Restater) offerParents(step *incoming.Step, effect *effects.Effect) (string, error) {
	trial := &effects.Effect{Rows: slices.Clone(effect.Rows)}
	if err := r.returnParents(step, trial, true); err != nil || len(trial.Rows) == len(effect.Rows) {
		return "", err
	}
	parents := trial.Rows[len(effect.Rows):]
	table, key, err := tablerow.SplitKey(parents[0].Key)
	offer := "bring back the deleted row of " + table + " with the key " + tablerow.KeyText(key)
	if len(parents) > 1 {
		offer += fmt.Sprintf(" and %d more", len(parents)-1)
	}
	return offer, err
}

// deletedParent returns a row that the target has deleted, with the values with which it would come back. If catchUp cannot tell them, an accepted
// step takes the row from the source. Theirs is nil if the row must not come back.
func (r *Restater) deletedParent(step *incoming.Step, key []byte, isAccepted bool) (tablerow.Row, error) {
	choice, isChosen := r.choiceFor(key, "")
	staysDeleted := isChosen && choice.Take != model.Theirs
	awaitsChoice := r.open[string(key)] != nil
	if staysDeleted || awaitsChoice {
		return tablerow.Row{}, nil
	}
	if present, err := r.session.Row(key); err != nil || len(present) > 0 {
		return tablerow.Row{}, tablerow.AsUnreadable(err)
	}
	pair, err := r.Pairs.Of(r.session, step, key)
	if pair == nil || pair.IsRewritten || pair.Migration != nil { // its old values may mean something else now
		return tablerow.Row{}, err
	}

	deletion, err := r.Target.DeletionOf(step.ID, step.Block, key)
	if deletion == nil || !bytes.Equal(deletion.Key, key) {
		return tablerow.Row{}, err
	}
	row, err := r.asDeleted(step, *deletion)
	if err != nil || row.Theirs != nil || !isAccepted {
		return row, err
	}

	return r.parentFromSource(step, pair, key)
}

// parentFromSource returns a row as the source has it at the time of a step, without the changes of steps that have not arrived.
func (r *Restater) parentFromSource(step *incoming.Step, pair *tablepair.Pair, key []byte) (tablerow.Row, error) {
	_, cells, err := r.sourceHavingRow(step, pair, key)
	if cells == nil || pair.Here == nil {
		return tablerow.Row{}, err
	}
	if cells, err = pair.Placed(cells, nil, false); err != nil {
		return tablerow.Row{}, err
	}
	row := tablerow.Row{Key: key, Contract: pair.Contract, Table: pair.Here, Base: cells, Theirs: cells}
	r.withoutMissed(step, &row)
	row.Merged = row.Theirs
	return row, nil
}

// asDeleted returns the row of a deletion with the changes of the source up to a step. Theirs is nil if these are unknown.
func (r *Restater) asDeleted(step *incoming.Step, deletion lineage.Write) (tablerow.Row, error) {
	block, err := r.Past.History.Read(deletion.Block)
	if err != nil {
		return tablerow.Row{}, err
	}
	row, err := r.deletedRow(block.State, deletion.RowChange)
	if err != nil || row.Theirs == nil {
		return tablerow.Row{}, err
	}
	if ok, err := r.catchUp(step, &row); err != nil || !ok {
		return tablerow.Row{}, err
	}
	row.Base = row.Merged
	return row, nil
}

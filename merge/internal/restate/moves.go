package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// To change a key is to move a row: its changes are a deletion under the old key and an insertion under the new one. This file keeps it one row
// while steps are restated. That matters in three places:
//
//   - The branch renames 'jam' to 'plum jam', and main has deleted 'jam'. The conflict is under the new key, but a choice to keep the row must also
//     hold for the earlier steps, which know it as 'jam': chooseUnderEarlierKeys.
//   - Choices must not delete a row under its old key and then lose it, or the target's changes of it, under the new one: joinChosenMoves.
//   - Main has renamed 'jam', so the branch's UPDATE of 'jam' finds no row: followsMoves.

// chooseUnderEarlierKeys repeats each choice that keeps a deleted row for the keys that the row has had on the source before. So it is back when an
// earlier step needs it.
func (r *Restater) chooseUnderEarlierKeys(steps []*incoming.Step) error {
	keepsRow := func(c model.Choice) bool { return c.Column == "" && c.Take == model.Theirs }
	if !slices.ContainsFunc(r.input.Choices, keepsRow) {
		return nil
	}

	for _, step := range slices.Backward(steps) {
		moved, err := r.movesToChosenKeys(step)
		if err != nil {
			return err
		}
		for _, row := range moved {
			exists, err := r.session.HasRow(row.From)
			if err != nil {
				return err
			}
			from := string(row.From)
			if !exists && r.choices[from] == nil && slices.ContainsFunc(r.choices[string(row.To)], keepsRow) {
				r.choices[from] = []model.Choice{{Key: row.From, Take: model.Theirs}}
			}
		}
	}
	return nil
}

// movesToChosenKeys returns the rows that a step moves, unless none of its rows has a choice.
func (r *Restater) movesToChosenKeys(step *incoming.Step) ([]*facts.Row, error) {
	if step.Class != incoming.AdHoc {
		return nil, nil
	}
	changes, err := step.Changes()
	if err != nil || !r.concerns(changes) {
		return nil, err
	}
	change, err := step.Facts()
	return change.Moved(), err
}

// joinChosenMoves treats the two halves of a move alike. If choices delete a row under one key and bring it under another, it takes the
// target's cells along. If another row keeps the new key, it stays under the old one.
func (r *Restater) joinChosenMoves(step *incoming.Step, rows []tablerow.Row) {
	leaving := map[string]*tablerow.Row{} // by the new key on the source
	for i, row := range rows {
		to := r.Comparer.NewKeyOf(step, row.KeyThere)
		if to != nil && row.Base != nil && row.Ours != nil && row.Merged == nil {
			leaving[string(to)] = &rows[i]
		}
	}

	for i := range rows {
		row := &rows[i]
		old, arrives := leaving[string(row.KeyThere)]
		if !arrives || row.Merged == nil {
			continue
		}
		if row.Ours != nil {
			if isRejected := len(row.Conflicts) > 0 && tablerow.Same(row.Merged, row.Ours); isRejected {
				old.Merged = old.Ours
			}
			continue
		}

		row.Merged = slices.Clone(row.Merged)
		for k, cell := range row.Merged {
			if sqlcontract.SameCell(cell, old.Base[k]) {
				row.Merged[k] = old.Ours[k]
			}
		}
		row.Base, row.Ours, row.KeyThere, row.IsRekeyed = old.Base, old.Ours, old.KeyThere, true
	}
}

// followsMoves tells whether a statement that misses moved rows is restated by its changes on the source, under the new keys. That needs no
// choice if it would do the same with these keys: it reaches no other row, and reads no value that the target has changed.
func (r *Restater) followsMoves(step *incoming.Step, replay *effects.Effect) (bool, error) {
	_, reachesOtherRow, err := r.Judge.FindRenamed(r.session, step, replay)
	if err != nil || !replay.MissesMoved && !reachesOtherRow {
		return false, err
	}
	if r.accepts[step.Unit] {
		return true, nil
	}

	text := step.SQL()
	mayReadOtherRows := text.Queries || text.Calls || text.HasSource
	if replay.ReachesUnseen || replay.IsTangled || mayReadOtherRows || step.Unit.Migrates() {
		return false, nil
	}

	merged, err := r.Comparer.MergeRows(r.session, step, nil)
	if err != nil {
		return false, err
	}
	return !merged.ReadsChanged && merged.Unfit == "", nil
}

// isKeptUnderNewKey tells whether a choice keeps a row that a step moves, although the session does not have it under its old key.
func isKeptUnderNewKey(row tablerow.Row) bool {
	isAsked := slices.Contains(row.Conflicts, model.Conflict{Kind: model.KindRow, Column: model.WholeRow})
	return isAsked && row.Base == nil && row.Ours == nil && row.Merged != nil
}

// keyBeforeStep returns the old key of a row for which isKeptUnderNewKey holds, and the present key of any other row.
func keyBeforeStep(step *incoming.Step, row tablerow.Row) ([]byte, error) {
	if !isKeptUnderNewKey(row) {
		return row.Key, nil
	}
	change, err := step.Facts()
	if moved := change.After(row.KeyThere); moved != nil && moved.Moves() {
		return moved.From, err
	}
	return row.Key, err
}

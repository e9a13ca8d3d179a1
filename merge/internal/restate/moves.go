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

// If a step moves a row that the target has deleted or moved, the conflict is under the new key. This file lets the choice mean the row, under all of its keys.

// chooseUnderEarlierKeys repeats each choice that keeps a deleted row for the keys that the row has had on the source before. So it is back when an
// earlier step needs it.
func (r *Restater) chooseUnderEarlierKeys(steps []*incoming.Step) error {
	keepsRow := func(c model.Choice) bool { return c.Column == "" && c.Take == model.Theirs }
	if !slices.ContainsFunc(r.in.Choices, keepsRow) {
		return nil
	}

	for _, e := range slices.Backward(steps) {
		moved, err := r.movesToChosenKeys(e)
		if err != nil {
			return err
		}
		for _, row := range moved {
			exists, err := r.s.HasRow(row.From)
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
func (r *Restater) movesToChosenKeys(e *incoming.Step) ([]*facts.Row, error) {
	if e.Class != incoming.AdHoc {
		return nil, nil
	}
	changes, err := e.Changes()
	if err != nil || !r.concerns(changes) {
		return nil, err
	}
	change, err := e.Facts()
	return change.Moved(), err
}

// joinChosenMoves treats the two halves of a move alike. If choices delete a row under one key and bring it under another, it takes the
// target's cells along. If another row keeps the new key, it stays under the old one.
func (r *Restater) joinChosenMoves(e *incoming.Step, rows []tablerow.Row) {
	leaving := map[string]*tablerow.Row{} // by the new key on the source
	for i, row := range rows {
		to := r.Comparer.NewKeyOf(e, row.KeyThere)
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
func (r *Restater) followsMoves(e *incoming.Step, replay *effects.Effect) (bool, error) {
	_, reachesOtherRow, err := r.Judge.FindRenamed(r.s, e, replay.Here)
	if err != nil || !replay.MissesMoved && !reachesOtherRow {
		return false, err
	}
	if r.accepts[e.Unit] {
		return true, nil
	}

	text := e.SQL()
	if replay.ReachesUnseen || replay.IsTangled || text.Queries || text.Calls || text.HasSource || e.Unit.Migrates() {
		return false, nil
	}

	merged, err := r.Comparer.MergeRows(r.s, e, nil)
	if err != nil {
		return false, err
	}
	return !merged.ReadsChanged && merged.Unfit == "", nil
}

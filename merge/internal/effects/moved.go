package effects

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main changes the key 'jam' to 'plum jam', and the branch sets the price of 'jam' or inserts a sale of it. An edit belongs to its row, so
// both must arrive under the new key. This file translates the keys and the references of a step into those of the session; statesOf calls
// translate for each row. rekeying.go has the opposite case, in which the source changes the key.

// translate gives the source's states of a row the key and the references that they have in the session.
func (comp *Comparer) translate(s *sqlcontract.Session, e *incoming.Step, x *Effect, r *RowStates) error {
	before, err := comp.withParents(s, e, r.Row(), r.Base, false)
	if err != nil {
		return err
	}
	after, err := comp.withParents(s, e, r.Row(), r.Theirs, true)
	if err != nil {
		return err
	}
	r.getsMovedParent = !tablerow.Same(r.Theirs, after.Merged) && !tablerow.Same(before.Merged, after.Merged)
	leavesMovedParent := !tablerow.Same(r.Base, before.Merged) && tablerow.Same(r.Theirs, after.Merged)
	x.ReplacesOther = x.ReplacesOther || leavesMovedParent
	r.Base, r.Theirs = before.Merged, after.Merged

	if placement, isPlaced := comp.placements.ByKey[string(r.Key)]; isPlaced && r.onSource {
		r.Key, r.isPlaced = placement.Key, true
		r.isMoved = placement.Joins && r.Base != nil // the row is the target's too, so its deletion needs a choice
		return nil
	}
	if r.Base == nil {
		r.Key, r.keysCollide, err = comp.destinationOf(s, e, after)
		return err
	}

	key, err := comp.movedKeyOf(s, e, x, *r)
	if err != nil {
		return err
	}
	switch {
	case key != nil:
		r.Key, r.isMoved = key, true
		comp.hazards.NeedsReplay, comp.hazards.ReusesKey = true, true
	case !e.Sweeps(): // a row of the source may have the key of a moved parent in its own
		r.Key = before.Key
	}
	return nil
}

// movedKeyOf returns the key to which the target has moved a row that a step updates or deletes, or nil.
func (comp *Comparer) movedKeyOf(s *sqlcontract.Session, e *incoming.Step, x *Effect, r RowStates) ([]byte, error) {
	trail, err := comp.TrailOf(s, e, r.Key)
	if !trail.IsMoved() {
		return nil, err
	}
	if e.Sweeps() && tablerow.ChangeOf(x.Here, trail.Key) != nil && !facts.OnlyFollows(x.Replay, trail.Key) { // it finds the row by itself
		return nil, nil
	}

	hasMovedToo, err := comp.sourceMakesSameMove(e, r.Key, trail.Key)
	if err != nil || hasMovedToo {
		return nil, err
	}
	return trail.Key, nil
}

// sourceMakesSameMove tells whether the source has moved a row between the same two keys as the target. An import does that by an insertion, and then
// a deletion.
func (comp *Comparer) sourceMakesSameMove(e *incoming.Step, from, to []byte) (bool, error) {
	change, err := e.Facts()
	if err != nil {
		return false, err
	}
	if arrival := change.After(to); arrival != nil && arrival.Moves() {
		return bytes.Equal(arrival.From, from), nil
	}
	return comp.Source.HasInserted(e, to)
}

// destinationOf returns the key of a row that is new under its key on the source. If the step has moved a row there that the target has
// moved too, the columns of the key merge like cells. collides tells that both have changed one column, in which the source then wins.
func (comp *Comparer) destinationOf(s *sqlcontract.Session, e *incoming.Step, arrival tablerow.Row) (key []byte, collides bool, err error) {
	change, err := e.Facts()
	moved := change.After(arrival.KeyThere)
	if moved == nil || !moved.Moves() {
		return arrival.Key, false, err
	}
	trail, err := comp.TrailOf(s, e, moved.From)
	if !trail.IsMoved() {
		return arrival.Key, false, err
	}

	departure := arrival
	departure.Key = moved.From
	departure, err = comp.withParents(s, e, departure, arrival.Merged, false)
	if err != nil {
		return nil, false, err
	}
	return mergeKeys(departure.Key, arrival.Key, trail.Key)
}

// mergeKeys merges two changes of a state key, column by column. In a collision it takes the cell of theirs.
func mergeKeys(base, theirs, ours []byte) (merged []byte, collides bool, err error) {
	var cells [3][]any
	for i, key := range [][]byte{base, theirs, ours} {
		if _, cells[i], err = tablerow.SplitKey(key); err != nil {
			return nil, false, err
		}
	}

	result := slices.Clone(cells[1])
	for i := range result {
		cell := cellmerge.Cell{Base: cells[0][i], Theirs: cells[1][i], Ours: cells[2][i]}
		switch cellmerge.Decide(cell) {
		case cellmerge.Arrives:
		case cellmerge.Collides:
			collides = true
		default:
			result[i] = cell.Ours
		}
	}
	merged, err = tablerow.WithPrimaryKey(theirs, result)
	return merged, collides, err
}

// withParents returns row with some cells of the source as Merged. Where these cells or the key refer to a parent that is placed or
// that the target has moved, it puts in its new key. isAfter tells that the cells are those after the step; they may then refer to a new row that
// the step itself has put under the old key, and such a reference stays.
func (comp *Comparer) withParents(s *sqlcontract.Session, e *incoming.Step, row tablerow.Row, cells []any, isAfter bool) (tablerow.Row, error) {
	row.Merged = cells
	if cells == nil {
		return row, nil
	}
	references, err := comp.placements.ReferencesOf(s, row)
	if err != nil {
		return row, err
	}

	for _, reference := range references {
		placed, err := comp.placements.KeyOf(s, reference.Parent)
		if err != nil {
			return row, err
		}
		if placed != nil {
			if err := row.ReferTo(reference.Columns, placed); err != nil {
				return row, err
			}
			continue
		}

		trail, err := comp.TrailOf(s, e, reference.Parent)
		if err != nil {
			return row, err
		}
		if !trail.IsMoved() {
			continue
		}
		isNewParent, err := e.BringsRow(reference.Parent)
		if err != nil {
			return row, err
		}
		if isAfter && isNewParent {
			continue
		}
		if err := row.ReferTo(reference.Columns, trail.Key); err != nil {
			return row, err
		}
	}
	return row, nil
}

// TrailOf tells where the target has moved the row that a step finds under a key on the source. It also follows the moves that earlier
// steps have made in the session. The trail is zero if these have brought the row back to that key.
func (comp *Comparer) TrailOf(s *sqlcontract.Session, e *incoming.Step, key []byte) (lineage.Trail, error) {
	trail, err := comp.Target.TrailOf(e.ID, e.Block, key)
	if !trail.IsMoved() {
		return trail, err
	}

	for i := comp.sessionMoves.Len(); i < s.Len(); i++ {
		id := s.Transaction(i).ID()
		if id == e.ID { // a replay is compared after it has run
			break
		}
		comp.sessionMoves.Add(id, lineage.MovesIn(facts.FromLog(s.Writes(i))))
	}
	trail.Key = comp.sessionMoves.LastKey(trail.Key)
	if bytes.Equal(trail.Key, key) {
		return lineage.Trail{}, nil
	}
	return trail, nil
}

// leavesKeyOfGoneRow tells whether a step frees a key whose row the target has deleted or moved. Another row may have that key there.
func (comp *Comparer) leavesKeyOfGoneRow(e *incoming.Step, r RowStates) (bool, error) {
	switch {
	case r.Base == nil || r.Theirs != nil:
		return false, nil
	case r.Ours == nil || r.isMoved:
		return true, nil
	case comp.NewKeyOf(e, r.keyThere) == nil || tablerow.Same(r.Base, r.Ours):
		return false, nil
	}
	return comp.isReusedNumber(e, r)
}

// contestMovedRows adds a conflict if a step changes the key of a row that the target has deleted or moved. Without it, the row would seem
// to be a new one, and would arrive unasked. gone has the old keys on the source.
func (comp *Comparer) contestMovedRows(e *incoming.Step, x *Effect, gone [][]byte) (err error) {
	if e.Sweeps() {
		return nil
	}
	isNewKey := map[string]bool{}
	for _, key := range gone {
		isNewKey[string(comp.newKeys[e][string(key)])] = true
	}
	for i, row := range x.Rows {
		if row.Base != nil || row.Ours != nil || !isNewKey[string(row.KeyThere)] {
			continue
		}
		row.Merged = nil
		if x.Rows[i], err = comp.withoutSettled(tablerow.InConflict(row, model.KindRow)); err != nil {
			return err
		}
	}
	return nil
}

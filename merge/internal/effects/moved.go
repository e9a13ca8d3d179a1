package effects

import (
	"bytes"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In the state, the change of a row's key is a deletion and an insertion. Taken separately, they would double the row, or bring it back
// after the other side has deleted it. This file follows the rows that the target has moved.

// followMove gives a row the place to which the target has moved it.
func (comp *Comparer) followMove(s *sqlcontract.Session, e *incoming.Step, x *Effect, r *RowStates, replayed map[string]*sqlcontract.RowChange) error {
	insertsAgain := e.Class == incoming.AdHoc && replayed[string(r.Key)] != nil && !e.SQL().Upserts
	if r.Base == nil || insertsAgain {
		return nil
	}
	isTaken, err := existsBefore(s, r.Key, replayed[string(r.Key)])
	if err != nil {
		return err
	}
	if isTaken { // an update that names such a key has a finding of its own
		isIndirect, err := isIndirectOnSource(e, r.keyThere)
		if err != nil || !isIndirect && r.Theirs != nil || replayed[string(r.Key)] != nil {
			return err
		}
	}
	key, err := comp.placeOnTarget(e, comp.keyBeforeCascades(r.Key), isTaken)
	if key == nil || isTaken && bytes.Equal(key, r.Key) {
		return err
	}
	if e.Sweeps() && tablerow.ChangeOf(x.Here, key) != nil && !facts.OnlyFollows(x.Replay, key) { // it has found the row by itself
		return nil
	}
	if !isTaken {
		if isOtherRow, err := comp.isReusedNumber(e, *r); err != nil || isOtherRow {
			return err
		}
	}
	there, err := e.Changes()
	if err != nil {
		return err
	}
	if tablerow.ChangeOf(there, key) != nil { // both sides have made this change
		return nil
	}
	if isOwn, err := comp.Source.HasInsertedBefore(e, key); err != nil || isOwn { // an import makes it in two steps
		return err
	}
	r.Key, r.isMoved = key, true
	comp.NeedsReplay, comp.ReusesKey = true, true
	return nil
}

// isIndirectOnSource tells whether only triggers and cascades of a step have written the row under a key.
func isIndirectOnSource(e *incoming.Step, key []byte) (bool, error) {
	change, err := e.Facts()
	row := change.Before(key)
	return row != nil && row.IsIndirect(), err
}

// existsBefore tells whether a row exists before its change, which is nil if the row does not change.
func existsBefore(s *sqlcontract.Session, key []byte, change *sqlcontract.RowChange) (bool, error) {
	if change != nil {
		return len(change.Old) > 0, nil
	}
	return s.HasRow(key)
}

// contestMovedRows gives a conflict to the new key of each row that a step moves, if the target has deleted or moved that row. gone has the
// old keys on the source.
func (comp *Comparer) contestMovedRows(e *incoming.Step, x *Effect, gone [][]byte) {
	if e.Sweeps() {
		return
	}
	isNewKey := map[string]bool{}
	for _, key := range gone {
		isNewKey[string(comp.newKeys[e][string(key)])] = true
	}
	for i, row := range x.Rows {
		if row.Base == nil && row.Ours == nil && isNewKey[string(row.KeyThere)] {
			row.Merged = nil
			x.Rows[i] = tablerow.InConflict(row, model.KindRow)
		}
	}
}

// followParents lets the source's states of a row refer to the keys that the target has given to its parents.
func (comp *Comparer) followParents(s *sqlcontract.Session, e *incoming.Step, x *Effect, r *RowStates) error {
	if len(sqlcontract.ForeignKeys(r.pair.Here)) == 0 {
		return nil
	}

	before, after := r.Row(), r.Row()
	before.Merged, after.Merged = r.Base, r.Theirs
	if err := comp.redirectToMoved(s, e, &before); err != nil {
		return err
	}
	if err := comp.redirectToMoved(s, e, &after); err != nil {
		return err
	}
	r.Base, r.Theirs = before.Merged, after.Merged
	if r.Base != nil || bytes.Equal(r.Key, after.Key) {
		return nil
	}

	r.Key = after.Key
	isMovedTwice, err := comp.isMovedByBoth(e, r.keyThere)
	x.IsTangled = x.IsTangled || isMovedTwice
	return err
}

// isMovedByBoth tells whether a step has moved a row to a key, and the target has moved that row too.
func (comp *Comparer) isMovedByBoth(e *incoming.Step, key []byte) (bool, error) {
	change, err := e.Facts()
	row := change.After(key)
	if row == nil || row.From == nil || row.IsIndirect() {
		return false, err
	}
	moved, err := comp.Target.MovedUnseen(e.Block, row.From)
	return moved != nil, err
}

// redirectToMoved changes the references in Key and Merged whose parents the target has moved.
func (comp *Comparer) redirectToMoved(s *sqlcontract.Session, e *incoming.Step, child *tablerow.Row) error {
	if child.Merged == nil {
		return nil
	}
	references, err := tablerow.ReferencesOf(s, *child)
	if err != nil {
		return err
	}

	for _, reference := range references {
		isTaken, err := s.HasRow(reference.Parent)
		if err != nil {
			return err
		}
		moved, err := comp.placeOnTarget(e, reference.Parent, isTaken)
		if err != nil {
			return err
		}
		if moved == nil || bytes.Equal(moved, reference.Parent) {
			continue
		}
		if err := child.ReferTo(reference.Columns, moved); err != nil {
			return err
		}
	}
	return nil
}

// UpsertsMovedRow tells whether a step is an upsert that has updated a row which the target has moved. Its replay would insert a second one.
func (comp *Comparer) UpsertsMovedRow(s *sqlcontract.Session, e *incoming.Step) (bool, error) {
	if e.Class != incoming.AdHoc || !e.SQL().Upserts {
		return false, nil
	}
	x, err := comp.MergeRows(s, e, nil)
	if err != nil {
		return false, err
	}
	return x.MissesMoved, nil
}

// placeOnTarget returns the key to which the target has moved the row that the author of a step knew under a key, or nil. isTaken tells
// that the session has a row under the old key, which may be that very row.
func (comp *Comparer) placeOnTarget(e *incoming.Step, key []byte, isTaken bool) ([]byte, error) {
	if isTaken {
		return comp.Target.FormerHolder(e.Block, key)
	}
	return comp.Target.MovedUnseen(e.Block, key)
}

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

// followMove gives a row that the target lacks under its key the place to which the target has moved it.
func (comp *Comparer) followMove(s *sqlcontract.Session, e *incoming.Step, x *Effect, r *RowStates, replayed map[string]*sqlcontract.RowChange) error {
	insertsAgain := e.Class == incoming.AdHoc && replayed[string(r.Key)] != nil && !e.SQL().Upserts
	if r.Base == nil || insertsAgain {
		return nil
	}
	if exists, err := existsBefore(s, r.Key, replayed[string(r.Key)]); err != nil || exists {
		return err
	}

	key, err := comp.Target.MovedTo(comp.keyBeforeCascades(r.Key))
	if key == nil {
		return err
	}
	if e.Sweeps() && tablerow.ChangeOf(x.Here, key) != nil && !facts.OnlyFollows(x.Replay, key) { // it has found the row by itself
		return nil
	}
	isOtherRow, err := comp.isReusedNumber(e, *r)
	if err != nil || isOtherRow {
		return err
	}
	there, err := e.Changes()
	if err != nil {
		return err
	}
	if tablerow.ChangeOf(there, key) != nil { // both sides have made this change
		return nil
	}
	if isTaken, err := comp.Source.HasInsertedBefore(e, key); err != nil || isTaken { // an import makes it in two steps
		return err
	}
	r.Key, r.isMoved = key, true
	comp.NeedsReplay, comp.ReusesKey = true, true
	return nil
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
func (comp *Comparer) followParents(s *sqlcontract.Session, x *Effect, r *RowStates) error {
	if len(sqlcontract.ForeignKeys(r.pair.Here)) == 0 {
		return nil
	}
	before, after := r.Row(), r.Row()
	before.Merged, after.Merged = r.Base, r.Theirs
	hadMoved, err := comp.redirectToMoved(s, &before)
	if err != nil {
		return err
	}
	hasMoved, err := comp.redirectToMoved(s, &after)
	if err != nil {
		return err
	}

	r.Base, r.Theirs = before.Merged, after.Merged
	if r.Base == nil {
		r.Key = after.Key
	}
	if hasMoved != nil && !bytes.Equal(hadMoved, hasMoved) {
		x.MovedParent = hasMoved
	}
	return nil
}

// redirectToMoved changes the references in Key and Merged whose parents the target has moved. It returns the new key of such a parent, or nil.
func (comp *Comparer) redirectToMoved(s *sqlcontract.Session, child *tablerow.Row) (parent []byte, err error) {
	if child.Merged == nil {
		return nil, nil
	}
	references, err := tablerow.ReferencesOf(s, *child)
	if err != nil {
		return nil, err
	}
	for _, reference := range references {
		exists, err := s.HasRow(reference.Parent)
		if err != nil {
			return nil, err
		}
		if exists {
			continue
		}
		moved, err := comp.Target.MovedTo(reference.Parent)
		if err != nil {
			return nil, err
		}
		if moved == nil || bytes.Equal(moved, reference.Parent) {
			continue
		}
		if err := child.ReferTo(reference.Columns, moved); err != nil {
			return nil, err
		}
		parent = moved
	}
	return parent, nil
}

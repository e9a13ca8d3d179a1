package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In the state, the change of a row's key is a deletion and an insertion. Taken separately, they would double the row, or bring it back
// after the other side has deleted it. This file follows the rows that the target has moved.

// followMove gives a row that the target lacks under its key the place to which the target has moved it.
func (j *judge) followMove(s *sqlcontract.Session, e *step, r *rowStates, replayed map[string]*sqlcontract.RowChange) error {
	insertsAgain := e.class == adHoc && replayed[string(r.key)] != nil && !j.textOf(e).Upserts
	if r.a == nil || insertsAgain || j.sweeps(e) {
		return nil
	}
	if exists, err := existsBefore(s, r.key, replayed[string(r.key)]); err != nil || exists {
		return err
	}

	key, err := j.target.movedTo(r.key)
	if key == nil {
		return err
	}
	isOtherRow, err := j.isReusedNumber(e, *r)
	if err != nil || isOtherRow {
		return err
	}
	there, err := j.changesOnSource(e)
	if err != nil {
		return err
	}
	if changeOf(there, key) != nil { // both sides have made this change
		return nil
	}
	if isTaken, err := j.hasInsertedBefore(e, key); err != nil || isTaken { // an import makes it in two steps
		return err
	}
	r.key, r.isMoved = key, true
	j.needsReplay, j.reusesKey = true, true
	return nil
}

// hasInsertedBefore tells whether the source has a row of its own under a key, from before a step.
func (j *judge) hasInsertedBefore(e *step, key []byte) (bool, error) {
	writers, err := j.writersOf(key)
	if err != nil {
		return false, err
	}
	has := false
	for _, earlier := range writers {
		if earlier.index >= e.index {
			break
		}
		changes, err := j.changesOnSource(earlier)
		if err != nil {
			return false, err
		}
		change := changeOf(changes, key)
		has = len(change.New) > 0 && (has || len(change.Old) == 0)
	}
	return has, nil
}

// changeOf returns the change of a row among some that are in key order, or nil.
func changeOf(changes []sqlcontract.RowChange, key []byte) *sqlcontract.RowChange {
	i, found := slices.BinarySearchFunc(changes, key, func(c sqlcontract.RowChange, key []byte) int { return bytes.Compare(c.Key, key) })
	if !found {
		return nil
	}
	return &changes[i]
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
func (j *judge) contestMovedRows(e *step, x *effect, gone [][]byte) {
	if j.sweeps(e) {
		return
	}
	isNewKey := map[string]bool{}
	for _, key := range gone {
		isNewKey[string(e.newKeys[string(key)])] = true
	}
	for i, row := range x.rows {
		if row.Base == nil && row.Ours == nil && isNewKey[string(row.keyThere)] {
			row.Merged = nil
			x.rows[i] = inConflict(row, KindRow)
		}
	}
}

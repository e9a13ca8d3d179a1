package merge

import (
	"bytes"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In the state, the change of a row's key is a deletion and an insertion. Taken separately, they would double the row, or bring it back
// after the other side has deleted it. This file follows the rows that the target has moved.

// followMove gives a row that the target lacks under its key the place to which the target has moved it.
func (j *judge) followMove(s *sqlcontract.Session, e *step, x *effect, r *rowStates, replayed map[string]*sqlcontract.RowChange) error {
	insertsAgain := e.class == adHoc && replayed[string(r.key)] != nil && !j.textOf(e).Upserts
	if r.a == nil || insertsAgain {
		return nil
	}
	if exists, err := existsBefore(s, r.key, replayed[string(r.key)]); err != nil || exists {
		return err
	}

	key, err := j.target.movedTo(j.keyBeforeCascades(r.key))
	if key == nil {
		return err
	}
	if j.sweeps(e) && changeOf(x.here, key) != nil && !onlyFollows(x.replay, key) { // it has found the row by itself
		return nil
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

// followParents lets the source's states of a row refer to the keys that the target has given to its parents.
func (j *judge) followParents(s *sqlcontract.Session, x *effect, r *rowStates) error {
	if len(sqlcontract.ForeignKeys(r.pair.here)) == 0 {
		return nil
	}
	before, after := r.row(), r.row()
	before.Merged, after.Merged = r.a, r.b
	hadMoved, err := j.redirectToMoved(s, &before)
	if err != nil {
		return err
	}
	hasMoved, err := j.redirectToMoved(s, &after)
	if err != nil {
		return err
	}

	r.a, r.b = before.Merged, after.Merged
	if r.a == nil {
		r.key = after.Key
	}
	if hasMoved != nil && !bytes.Equal(hadMoved, hasMoved) {
		x.movedParent = hasMoved
	}
	return nil
}

// redirectToMoved changes the references in Key and Merged whose parents the target has moved. It returns the new key of such a parent, or nil.
func (j *judge) redirectToMoved(s *sqlcontract.Session, child *Row) (parent []byte, err error) {
	if child.Merged == nil {
		return nil, nil
	}
	references, err := referencesOf(s, *child)
	if err != nil {
		return nil, err
	}
	for _, reference := range references {
		exists, err := s.HasRow(reference.parent)
		if err != nil {
			return nil, err
		}
		if exists {
			continue
		}
		moved, err := j.target.movedTo(reference.parent)
		if err != nil {
			return nil, err
		}
		if moved == nil || bytes.Equal(moved, reference.parent) {
			continue
		}
		if err := child.referTo(reference.columns, moved); err != nil {
			return nil, err
		}
		parent = moved
	}
	return parent, nil
}

// referTo gives some columns in Key and Merged the primary key of another row.
func (r *Row) referTo(columns []string, parent []byte) error {
	_, values, err := tableOfRow(parent)
	if err != nil {
		return err
	}
	_, key, err := tableOfRow(r.Key)
	if err != nil {
		return err
	}
	cells := slices.Concat(key, r.Merged)
	for i, name := range slices.Concat(r.Table.KeyNames(), r.Table.Names(r.Table.Values)) {
		if at := slices.IndexFunc(columns, func(column string) bool { return strings.EqualFold(column, name) }); at >= 0 {
			cells[i] = values[at]
		}
	}

	prefix, err := tablePrefix(r.Contract, r.Table)
	if err != nil {
		return err
	}
	r.Merged = cells[len(key):]
	r.Key, err = wire.AppendKey(prefix, cells[:len(key)]...)
	return err
}

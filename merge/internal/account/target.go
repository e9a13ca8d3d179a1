package account

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
)

// trace follows the row through the target's history. It sets the row's steps and its last key there.
func (r *row) trace() error {
	r.isTraced = true
	pending, err := r.TargetWrites(r.key)
	if err != nil {
		return err
	}

	for len(pending) > 0 {
		t := pending[0]
		pending = pending[1:]
		written, err := writtenBy(t, r.keys[Target])
		if err != nil {
			return err
		}
		isExpected := len(r.target) == 0 && r.keys[Base] == nil
		mayMoveBack := t.Kind == Patch && slices.ContainsFunc(r.target, step.Moves)
		if written == nil || mayMoveBack || written.From == nil && !isExpected { // an insertion may bring the row back, or reuse its key
			r.isUnknown = true
			return nil
		}
		r.target = append(r.target, step{Row: written, By: t})
		if !written.Moves() {
			continue
		}

		if pending, err = r.TargetWrites(written.To); err != nil {
			return err
		}
		move := slices.IndexFunc(pending, func(other *Transaction) bool { return other.ID == t.ID })
		if move < 0 || r.keys[Base] == nil {
			r.isUnknown = true
			return nil
		}
		r.keys[Target], pending = written.To, pending[move+1:]
	}
	return nil
}

// writtenBy returns what a transaction of the target has done to the row under a key, or nil if that is unknown.
func writtenBy(t *Transaction, key []byte) (*facts.Row, error) {
	list, err := t.List()
	if err != nil {
		return nil, err
	}
	program, err := t.Program()
	if err != nil {
		return nil, err
	}

	var change *facts.Change
	if mayMove := t.Kind == Values || program != nil && program.MayMoveRows(); mayMove && len(list) > 1 {
		if change, err = t.Change(); err != nil {
			return nil, err
		}
	}
	if change == nil {
		return rowOf(list[indexOf(list, key)]), nil
	}
	written := cmp.Or(change.Before(key), change.After(key))
	if change.IsInferred || written != nil && written.Moves() && !bytes.Equal(written.From, key) {
		return nil, nil
	}
	return written, nil
}

// targetEdits returns the transactions of the target that have changed a cell directly. The row must be traced.
func (r *row) targetEdits(cell int) (edits []*Transaction, err error) {
	for _, s := range r.target {
		change, err := s.By.Change()
		if err != nil {
			return nil, err
		}
		s.Row = cmp.Or(change.After(s.To), s.Row)
		w, err := r.writeOf(s)
		if err != nil {
			return nil, err
		}
		if w.changes(cell) && w.writersOf(cell)&facts.Direct != 0 {
			edits = append(edits, s.By)
		}
	}
	return edits, nil
}

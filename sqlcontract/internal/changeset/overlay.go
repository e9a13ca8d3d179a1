package changeset

import (
	"bytes"
	"errors"
	"iter"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// An Overlay has the rows that some transactions have changed, with their first and their present values. The zero value is empty.
type Overlay struct {
	rows  []*rowset.Change
	index Index
}

func (o *Overlay) keyAt(i int) []byte { return o.rows[i].Key }

// Rows returns the rows in the order of their first change.
func (o *Overlay) Rows() []*rowset.Change { return o.rows }

// Find returns the row with a key, or nil.
func (o *Overlay) Find(key []byte) *rowset.Change {
	if i := o.index.Find(key, o.keyAt); i >= 0 {
		return o.rows[i]
	}
	return nil
}

// Lay adds a change. It keeps the pointer, and never modifies the change.
func (o *Overlay) Lay(c *rowset.Change) {
	if i := o.index.Find(c.Key, o.keyAt); i >= 0 {
		o.rows[i] = &rowset.Change{Key: c.Key, Old: o.rows[i].Old, New: c.New}
		return
	}
	o.rows = append(o.rows, c)
	o.index.Extend(len(o.rows), o.keyAt)
}

// HasPrefix reports whether the key of a row has a prefix.
func (o *Overlay) HasPrefix(prefix []byte) bool {
	return slices.ContainsFunc(o.rows, func(c *rowset.Change) bool { return bytes.HasPrefix(c.Key, prefix) })
}

// Sorted returns the rows whose keys have a prefix, in key order.
func (o *Overlay) Sorted(prefix []byte) []*rowset.Change {
	rows := slices.DeleteFunc(slices.Clone(o.rows), func(c *rowset.Change) bool { return !bytes.HasPrefix(c.Key, prefix) })
	slices.SortFunc(rows, func(a, b *rowset.Change) int { return bytes.Compare(a.Key, b.Key) })
	return rows
}

// Scan gives the present rows under a prefix in key order: those of base, with the changes.
func (o *Overlay) Scan(base *prolly.Map, prefix []byte, fn func(key, value []byte) error) error {
	changed := o.Sorted(prefix)
	next := func() error {
		r := changed[0]
		if changed = changed[1:]; r.New == nil {
			return nil
		}
		return fn(r.Key, r.New)
	}
	err := base.Scan(prefix, wire.KeyPrefixEnd(prefix), func(key, value []byte) error {
		for len(changed) > 0 && bytes.Compare(changed[0].Key, key) <= 0 {
			same := bytes.Equal(changed[0].Key, key)
			if err := next(); err != nil || same {
				return err
			}
		}
		return fn(key, value)
	})
	for len(changed) > 0 && err == nil {
		err = next()
	}
	return err
}

// Count returns the number of rows that Scan gives.
func (o *Overlay) Count(base *prolly.Map, prefix []byte) (uint64, error) {
	count, err := base.CountRange(prefix, wire.KeyPrefixEnd(prefix))
	if err != nil {
		return 0, err
	}
	for _, r := range o.Sorted(prefix) {
		_, isInBase, err := base.Hash(r.Key)
		if err != nil {
			return 0, err
		}
		if r.New != nil && !isInBase {
			count++
		} else if r.New == nil && isInBase {
			count--
		}
	}
	return count, nil
}

var errManyRows = errors.New("too many rows differ")

// Diff returns the changes under a prefix that lead from the present rows to those of another state. It fails rather than look at more than limit rows.
func (o *Overlay) Diff(base, to *prolly.Map, prefix []byte, limit int) ([]rowset.Change, error) {
	if len(o.rows) > limit {
		return nil, errManyRows
	}
	var rows []rowset.Change
	for _, r := range o.Sorted(prefix) {
		rows = append(rows, rowset.Change{Key: r.Key, Old: r.New, New: r.Old})
	}
	err := prolly.Diff(base, to, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) error {
		if len(rows) == limit {
			return errManyRows
		}
		rows = append(rows, rowset.Change{Key: bytes.Clone(key), Old: bytes.Clone(old), New: bytes.Clone(new)})
		return nil
	})
	return rowset.Net(rows), err
}

// Advance returns a state with the changes.
func (o *Overlay) Advance(state *prolly.Map) (_ *prolly.Map, err error) {
	edits := make([]prolly.Edit, 0, min(len(o.rows), prolly.BulkEdits))
	for rows := range slices.Chunk(o.Sorted(nil), prolly.BulkEdits) {
		edits = edits[:0]
		for _, r := range rows {
			edits = append(edits, prolly.Edit{Key: r.Key, Value: r.New})
		}
		if state, err = state.Advance(edits); err != nil {
			return nil, err
		}
	}
	return state, nil
}

// AdvanceBy returns a state with changes whose keys ascend. It holds only some of them in memory at a time.
func AdvanceBy(state *prolly.Map, changes iter.Seq2[rowset.Change, error]) (*prolly.Map, error) {
	var edits []prolly.Edit
	for c, err := range changes {
		if err != nil {
			return nil, err
		}
		edits = append(edits, prolly.Edit{Key: c.Key, Value: c.New})
		if len(edits) < prolly.BulkEdits {
			continue
		}
		if state, err = state.Advance(edits); err != nil {
			return nil, err
		}
		edits = edits[:0]
	}
	return state.Advance(edits)
}

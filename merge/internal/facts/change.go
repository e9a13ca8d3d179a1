package facts

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Change has the writes of one transaction, and the rows that they concern. The methods accept a nil Change, which has none.
type Change struct {
	Writes []Write // in their order
	Rows   []*Row  // in the order of their first writes

	// IsInferred tells that the writes are a guess from the change list, and that their order is unknown.
	IsInferred bool
	// Untraced has the keys of the rows that an inferred change has moved to unknown keys.
	Untraced [][]byte

	byFrom, byTo map[string]*Row
}

// A Write is a write with the row that it concerns.
type Write struct {
	sqlcontract.RowWrite
	Row *Row
}

// A Row is what a transaction has done to one row. A row that is inserted under the key of a deleted one, as by REPLACE, continues it.
type Row struct {
	From, Old []byte // the state key and the value before; nil for a new row
	To, New   []byte // afterwards; nil for a deleted row
	Writes    []sqlcontract.RowWrite
}

// FromLog returns the change that some writes make.
func FromLog(log []sqlcontract.RowWrite) *Change {
	c := &Change{byFrom: map[string]*Row{}, byTo: map[string]*Row{}}
	deleted := map[string]*Row{}
	for _, w := range log {
		row := c.byTo[string(w.OldKey)]
		if w.OldKey == nil {
			row = deleted[string(w.NewKey)]
		}
		delete(c.byTo, string(w.OldKey))
		delete(deleted, string(w.NewKey))

		row = c.add(row, w)
		if w.NewKey == nil {
			deleted[string(w.OldKey)] = row
		}
	}
	return c
}

// FromList returns the change of a transaction whose writes are all direct, and change no key.
func FromList(list []sqlcontract.RowChange) *Change {
	writes := make([]sqlcontract.RowWrite, len(list))
	for i, change := range list {
		writes[i] = writeOf(change)
	}
	return FromNet(writes)
}

// FromNet returns the change of writes that each concern another row, and have no order.
func FromNet(writes []sqlcontract.RowWrite) *Change {
	c := &Change{byFrom: map[string]*Row{}, byTo: map[string]*Row{}}
	for _, w := range writes {
		c.add(nil, w)
	}
	return c
}

func writeOf(change sqlcontract.RowChange) sqlcontract.RowWrite {
	var w sqlcontract.RowWrite
	if len(change.Old) > 0 {
		w.OldKey, w.Old = change.Key, change.Old
	}
	if len(change.New) > 0 {
		w.NewKey, w.New = change.Key, change.New
	}
	return w
}

// add adds a write of a row, which is nil if it has had none. It returns the row.
func (c *Change) add(row *Row, w sqlcontract.RowWrite) *Row {
	if row == nil {
		row = &Row{From: w.OldKey, Old: w.Old}
		c.Rows = append(c.Rows, row)
	}
	row.To, row.New = w.NewKey, w.New
	row.Writes = append(row.Writes, w)
	c.Writes = append(c.Writes, Write{w, row})

	if row.From != nil {
		c.byFrom[string(row.From)] = row
	}
	if row.To != nil {
		c.byTo[string(row.To)] = row
	}
	return row
}

// Before returns the row that had a key before the transaction, or nil if the transaction has not written one.
func (c *Change) Before(key []byte) *Row {
	if c == nil {
		return nil
	}
	return c.byFrom[string(key)]
}

// After returns the row that has a key after the transaction, or nil if the transaction has not written one.
func (c *Change) After(key []byte) *Row {
	if c == nil {
		return nil
	}
	return c.byTo[string(key)]
}

// Moved returns the rows that end under another key than they began.
func (c *Change) Moved() []*Row {
	if c == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Rows), func(r *Row) bool { return !r.Moves() })
}

// SharesKeys tells whether the transaction gives the old key of a moved row to another row, or takes the new key from one.
func (c *Change) SharesKeys(moved *Row) bool {
	return c.After(moved.From) != nil || c.Before(moved.To) != nil
}

// HiddenDeletions returns the deletions of the rows whose keys the transaction gives to moved ones. The change list has them as updates.
func (c *Change) HiddenDeletions() (deletions []sqlcontract.RowChange) {
	for _, moved := range c.Moved() {
		if predecessor := c.Before(moved.To); predecessor != nil && predecessor.To == nil {
			deletions = append(deletions, sqlcontract.RowChange{Key: predecessor.From, Old: predecessor.Old})
		}
	}
	return deletions
}

// WithLastValue returns a deletion of the change list with the value that its row had in the end. The list has the value before the
// transaction, which may have edited the row first.
func (c *Change) WithLastValue(deletion sqlcontract.RowChange) sqlcontract.RowChange {
	row := c.Before(deletion.Key)
	if row == nil || row.To != nil {
		return deletion
	}
	for _, w := range row.Writes {
		if w.Depth == 0 && bytes.Equal(w.NewKey, deletion.Key) {
			deletion.Old = w.New
		}
	}
	return deletion
}

// HiddenEdits returns the rows that a statement has written, and that end as they began because a cascade or a trigger has written them too.
// The change list lacks them. For example, a row gets another parent, which takes the key of its first one.
func (c *Change) HiddenEdits() []*Row {
	if c == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Rows), func(r *Row) bool {
		isUnchanged := r.From != nil && bytes.Equal(r.From, r.To) && bytes.Equal(r.Old, r.New)
		isFollowed := slices.ContainsFunc(r.Writes, func(w sqlcontract.RowWrite) bool { return w.Depth > 0 })
		return !isUnchanged || !isFollowed || r.IsIndirect()
	})
}

// HasEffectsOfTemporaryRow tells whether triggers may have written rows for the sake of a temporary one. No change of the list then
// shows their cause.
func (c *Change) HasEffectsOfTemporaryRow() bool {
	if c == nil {
		return false
	}
	isLastingEffect := func(w Write) bool { return w.Depth > 0 && w.Row.To != nil }
	return slices.ContainsFunc(c.Rows, (*Row).IsTemporary) && slices.ContainsFunc(c.Writes, isLastingEffect)
}

// Explains tells whether the writes lead to all rows of a change list.
func (c *Change) Explains(list []sqlcontract.RowChange) bool {
	for _, change := range list {
		var result []byte
		if row := c.After(change.Key); row != nil {
			result = row.New
		} else if c.Before(change.Key) == nil {
			return false
		}
		if !bytes.Equal(result, change.New) {
			return false
		}
	}
	return true
}

// Key returns one of the state keys that the row has had.
func (r *Row) Key() []byte {
	if r.From != nil {
		return r.From
	}
	return r.Writes[0].NewKey
}

// Moves tells whether the row ends under another key than it began.
func (r *Row) Moves() bool { return r.From != nil && r.To != nil && !bytes.Equal(r.From, r.To) }

// IsTemporary tells whether the statements of the transaction have inserted the row and deleted it.
func (r *Row) IsTemporary() bool {
	first, last := r.Writes[0], r.Writes[len(r.Writes)-1]
	return r.From == nil && r.To == nil && first.Depth == 0 && last.Depth == 0
}

// IsCascaded tells whether a foreign-key action or a trigger has deleted a row that existed before the transaction.
func (r *Row) IsCascaded() bool {
	return r.From != nil && r.To == nil && r.Writes[len(r.Writes)-1].Depth > 0
}

// IsIndirect tells whether only triggers and foreign-key actions have written the row.
func (r *Row) IsIndirect() bool {
	return !slices.ContainsFunc(r.Writes, func(w sqlcontract.RowWrite) bool { return w.Depth == 0 })
}

// Writers is the set of those who have changed a cell.
type Writers uint8

const (
	Direct   Writers = 1 << iota // a statement of the transaction
	Indirect                     // a trigger or a foreign-key action
)

// Cells returns the writers of each of t.Values. An insertion writes all cells, and a deletion none.
func (r *Row) Cells(t *sqlcontract.Table) ([]Writers, error) {
	cells := make([]Writers, len(t.Values))
	for _, w := range r.Writes {
		if w.NewKey == nil {
			continue
		}
		old, new, err := Decode(t, w)
		if err != nil {
			return nil, err
		}
		writer := Direct
		if w.Depth > 0 {
			writer = Indirect
		}
		for i := range cells {
			if old == nil || !sqlcontract.SameCell(old[i], new[i]) {
				cells[i] |= writer
			}
		}
	}
	return cells, nil
}

// Decode returns the value cells of a row before and after a write. They are nil if the row does not exist then.
func Decode(t *sqlcontract.Table, w sqlcontract.RowWrite) (old, new []any, err error) {
	if w.OldKey != nil {
		if old, err = t.DecodeRow(w.Old); err != nil {
			return nil, nil, err
		}
	}
	if w.NewKey != nil {
		new, err = t.DecodeRow(w.New)
	}
	return old, new, err
}

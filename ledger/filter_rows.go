package ledger

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Restricts reports whether the filter can hide a row or a cell of a contract.
func (f *Filter) Restricts(contract string) bool { return f != nil && f.access.Restricts(contract) }

// visibleRow is what a reader sees of a stored row.
type visibleRow struct {
	table *sqlcontract.Table
	value []byte         // encoded with NULL in the hidden cells; nil if the row does not exist for the reader
	cells map[string]any // the visible cells outside the key, by the stored names of their columns
}

func (f *Filter) row(contract string, t *sqlcontract.Table, key, value []byte) (visibleRow, error) {
	row := visibleRow{table: t}
	if len(value) == 0 || t == nil {
		return row, nil
	}
	if _, erased := wire.ErasedHash(value); erased {
		visible, err := f.access.Row(contract, t, key, nil)
		if visible != nil {
			row.value = wire.Erased(objectstore.Hash{}) // the real hash would confirm a guess
		}
		return row, err
	}
	visible, err := f.access.Row(contract, t, key, value)
	if visible == nil || err != nil {
		return row, err
	}
	cells, err := t.DecodeRow(value)
	if err != nil {
		return row, err
	}
	row.cells = make(map[string]any, len(cells))
	for i, column := range t.Values {
		if visible[column] {
			row.cells[t.Columns[column].StoredAs()] = cells[i]
		} else {
			cells[i] = nil
		}
	}
	row.value, err = t.AppendRow(nil, cells)
	return row, err
}

// differsFrom reports whether a visible cell of r reads differently in another version of the row. A version that lacks a column
// has its default.
func (r visibleRow) differsFrom(other visibleRow) bool {
	return slices.ContainsFunc(r.table.Columns, func(c sqlcontract.Column) bool {
		cell, visible := r.cells[c.StoredAs()]
		there, has := other.cells[c.StoredAs()]
		if !visible {
			return false
		}
		at := placeOf(other.table.Columns, c)
		if !has && at < 0 {
			there = c.StoredDefault()
		}
		if at >= 0 && converts(other.table.Columns[at], c, there, cell) {
			return false
		}
		return !sqlcontract.SameCell(cell, there)
	})
}

// Value returns a value of the state map with NULL in its hidden cells, or nil if the row does not exist for the reader.
func (f *Filter) Value(contract string, t *sqlcontract.Table, key, value []byte) ([]byte, error) {
	if !f.Restricts(contract) {
		return value, nil
	}
	row, err := f.row(contract, t, key, value)
	return row.value, err
}

// Change returns a change as the reader sees it. A row that becomes visible seems inserted, and one that becomes hidden seems
// deleted. ok is false if nothing visible has changed.
func (f *Filter) Change(contract string, c Change) (visible Change, ok bool, err error) {
	if !f.Restricts(contract) {
		return c, true, nil
	}
	old, err1 := f.row(contract, c.Before, c.OldKey, c.Old)
	new, err2 := f.row(contract, c.After, c.NewKey, c.New)
	if err := errors.Join(err1, err2); err != nil {
		return Change{}, false, err
	}
	c.Old, c.New = old.value, new.value
	switch {
	case c.Old == nil && c.New == nil:
		return Change{}, false, nil
	case c.Old == nil:
		c.OldKey = c.NewKey
	case c.New == nil:
		c.NewKey = c.OldKey
	case !old.differsFrom(new) && !new.differsFrom(old):
		return Change{}, false, nil
	}
	return c, true, nil
}

// diffs is Change.Diffs for the reader.
func (f *Filter) diffs(contract string, c Change) ([]RowDiff, error) {
	c, ok, err := f.Change(contract, c)
	if !ok {
		return nil, err
	}
	return c.Diffs(contract)
}

package ledger

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A MIGRATION may change the columns of a table, their order or the key. Then equal bytes can be
// different rows, and different bytes the same row. So rows are compared by the names of their
// columns.

// Change is one row before and after a change. Each side has its own layout.
type Change struct {
	Before, After  *sqlcontract.Table
	OldKey, NewKey []byte // state keys, equal unless a MIGRATION changed the key
	Old, New       []byte // empty if the row does not exist
}

// A side reads the rows of one table, either from a state or from the change set of a transaction.
type side struct {
	each func(fn func(key, value []byte) error) error
	get  func(key []byte) ([]byte, error) // returns nil if the row does not exist
}

// Changed returns the changes that a transaction made to one table, in key order. rows are the
// entries of its change set for this table.
func Changed(before, after *sqlcontract.Table, rows []sqlcontract.RowChange) ([]Change, error) {
	list := make([]Change, 0, len(rows))
	err := eachChanged(before, after, rows, func(c Change) error { list = append(list, c); return nil })
	return list, err
}

func eachChanged(before, after *sqlcontract.Table, rows []sqlcontract.RowChange, fn func(Change) error) error {
	if !relaid(before, after) {
		for _, r := range rows {
			if err := fn(Change{before, after, r.Key, r.Key, r.Old, r.New}); err != nil {
				return err
			}
		}
		return nil
	}
	of := func(value func(sqlcontract.RowChange) []byte) side {
		return side{
			each: func(fn func(key, value []byte) error) error {
				for _, r := range rows {
					if v := value(r); len(v) > 0 {
						if err := fn(r.Key, v); err != nil {
							return err
						}
					}
				}
				return nil
			},
			get: func(key []byte) ([]byte, error) {
				i, ok := slices.BinarySearchFunc(rows, key, func(r sqlcontract.RowChange, key []byte) int { return bytes.Compare(r.Key, key) })
				if !ok {
					return nil, nil
				}
				return value(rows[i]), nil
			},
		}
	}
	return compare(before, after, of(func(r sqlcontract.RowChange) []byte { return r.Old }), of(func(r sqlcontract.RowChange) []byte { return r.New }), fn)
}

// DiffTable returns the rows below a prefix that differ between two states. The cost depends on the
// number of differences. If a MIGRATION changed the layout, the cost depends on the size of the
// table.
func (r *Ledger) DiffTable(from, to objectstore.Hash, before, after *sqlcontract.Table, prefix []byte, fn func(Change) error) error {
	filter, err := r.Filter()
	if err != nil {
		return err
	}
	if filter == nil {
		return r.diffTable(from, to, before, after, prefix, fn)
	}
	return r.diffTable(from, to, before, after, prefix, func(c Change) error {
		contract, _, _, err := sqlcontract.RowKey(c.NewKey)
		if err != nil {
			return err
		}
		c, ok, err := filter.Change(contract, c)
		if !ok {
			return err
		}
		return fn(c)
	})
}

func (r *Ledger) diffTable(from, to objectstore.Hash, before, after *sqlcontract.Table, prefix []byte, fn func(Change) error) error {
	old, new, end := prolly.Load(r.nodes, from), prolly.Load(r.nodes, to), wire.KeyPrefixEnd(prefix)
	if !relaid(before, after) {
		return prolly.Diff(old, new, prefix, end, func(key, was, is []byte) error {
			return fn(Change{before, after, key, key, was, is})
		})
	}
	of := func(m *prolly.Map) side {
		return side{
			each: func(fn func(key, value []byte) error) error {
				none := prolly.Load(r.nodes, prolly.EmptyRoot())
				return prolly.Diff(none, m, prefix, end, func(key, _, value []byte) error { return fn(key, value) })
			},
			get: func(key []byte) ([]byte, error) {
				value, _, err := m.Get(key)
				if errors.Is(err, prolly.ErrErased) {
					hash, _, err := m.Hash(key)
					return wire.Erased(hash), err
				}
				return value, err
			},
		}
	}
	return compare(before, after, of(old), of(new), fn)
}

// relaid tells whether rows of a table have to be compared by the names of columns.
func relaid(before, after *sqlcontract.Table) bool {
	return before != nil && after != nil && before != after && !sqlcontract.SameLayout(before, after)
}

// compare pairs the rows of two layouts by the names and values of their keys, and returns the rows
// that differ: first the deleted rows, then the others in key order.
func compare(before, after *sqlcontract.Table, old, new side, fn func(Change) error) error {
	partner := func(key []byte, from, to *sqlcontract.Table, other side) (there, value []byte, err error) {
		if there, err = Rekey(key, from, to); there != nil && err == nil {
			value, err = other.get(there)
		}
		return there, value, err
	}
	err := old.each(func(key, value []byte) error {
		_, is, err := partner(key, before, after, new)
		if err != nil || len(is) > 0 {
			return err
		}
		return fn(Change{Before: before, After: after, OldKey: key, NewKey: key, Old: value})
	})
	if err != nil {
		return err
	}
	return new.each(func(key, value []byte) error {
		oldKey, was, err := partner(key, after, before, old)
		if err != nil {
			return err
		}
		c := Change{before, after, oldKey, key, was, value}
		if len(was) == 0 {
			c.OldKey = key
		} else if same, err := c.same(); same || err != nil {
			return err
		}
		return fn(c)
	})
}

// Rekey converts the state key of a row from one layout to another. It returns nil if the keys of
// the two layouts have different columns.
func Rekey(key []byte, from, to *sqlcontract.Table) ([]byte, error) {
	have, want := from.StoredNames(from.Key), to.StoredNames(to.Key)
	if slices.Equal(have, want) {
		return key, nil
	}
	tuple, err := wire.DecodeKey(key)
	if err != nil || len(tuple) != 2+len(have) {
		return nil, fmt.Errorf("a state key of table %s cannot be read: %w", from.Name, err)
	}
	next := slices.Clone(tuple)
	for i, name := range want {
		at := slices.Index(have, name)
		if at < 0 || len(have) != len(want) {
			return nil, nil
		}
		next[2+i] = tuple[2+at]
	}
	return wire.AppendKey(nil, next...)
}

// same tells whether the row has the same values on both sides, compared by column name.
func (c Change) same() (bool, error) {
	if !relaid(c.Before, c.After) {
		return bytes.Equal(c.Old, c.New), nil
	}
	if erased(c.Old) || erased(c.New) {
		return false, nil // erased values cannot be compared
	}
	list, err := c.Diffs("")
	return unchanged(list), err
}

func erased(value []byte) bool {
	_, is := wire.ErasedHash(value)
	return is
}

// unchanged reports whether the result of Diffs is a row that has the same values on both sides.
func unchanged(diffs []RowDiff) bool {
	return len(diffs) == 1 && !diffs[0].changesCell()
}

// Diffs makes a change readable. If the keys of the two sides have different columns, it returns
// two entries: the deleted row and the new row.
func (c Change) Diffs(contract string) ([]RowDiff, error) {
	before, after := c.Before, c.After
	switch {
	case len(c.Old) == 0:
		before = after
	case len(c.New) == 0:
		after = before
	}
	read := func(t *sqlcontract.Table, key, value []byte) (d RowDiff, row []any, err error) {
		tuple, err := wire.DecodeKey(key)
		if err != nil || t == nil || len(tuple) != 2+len(t.Key) {
			return d, nil, errors.Join(err, fmt.Errorf("contract %s has no table for a row in the state, key %x", contract, key))
		}
		row, err = Cells(t, tuple[2:], value)
		return RowDiff{Contract: contract, Table: t.Name, Key: tuple[2:], Columns: ColumnsOf(t), Internal: t.Internal, Position: t.Position()}, row, err
	}
	d, new, err := read(after, c.NewKey, c.New)
	if err != nil {
		return nil, err
	}
	if len(c.Old) > 0 && len(new) > len(d.Key) {
		d.FirstCell = after.FirstCell(new[len(d.Key):])
	}
	if before == after {
		d.New = new
		d.Old, err = Cells(before, d.Key, c.Old)
		return []RowDiff{d}, err
	}
	gone, old, err := read(before, c.OldKey, c.Old)
	if err != nil {
		return nil, err
	}
	if there, err := Rekey(c.OldKey, before, after); err != nil {
		return nil, err
	} else if there == nil {
		gone.Old, d.New = old, new
		return []RowDiff{gone, d}, nil
	}
	d.align(before, after, old, new)
	return []RowDiff{d}, nil
}

// align gives both sides the same columns: the columns of after, then the columns that only before
// has. If the version of one side lacks a column, the row has the default of the column there.
func (d *RowDiff) align(before, after *sqlcontract.Table, old, new []any) {
	is := storedColumns(after)
	was := withNamesakes(storedColumns(before), is)
	if after.IsFile {
		was = withNewHeaders(was, is)
	}
	columns := slices.Clone(is)
	for _, c := range was {
		if placeOf(is, c) < 0 {
			columns = append(columns, c)
		}
	}
	spread := func(has []sqlcontract.Column, row []any) []any {
		wide := make([]any, len(columns))
		for i, c := range columns {
			if at := placeOf(has, c); at >= 0 && at < len(row) { // an erased row has only its key
				wide[i] = row[at]
			} else if at < 0 {
				wide[i] = c.StoredDefault()
			}
		}
		return wide
	}
	d.Old, d.New = spread(was, old), spread(is, new)
	d.Columns = slicesx.Map(columns, func(c sqlcontract.Column) string { return c.Name })
	for i, c := range is {
		at := placeOf(was, c)
		if at >= 0 && d.Differs(i) && converts(was[at], c, d.Old[i], d.New[i]) {
			d.converted = append(d.converted, c.Name)
		}
	}
}

// withNamesakes replaces each dropped column by the one that was added under its name, but keeps its type. So the two are compared.
func withNamesakes(was, is []sqlcontract.Column) []sqlcontract.Column {
	return slicesx.Map(was, func(c sqlcontract.Column) sqlcontract.Column {
		at := slices.IndexFunc(is, func(other sqlcontract.Column) bool { return other.Name == c.Name })
		if at < 0 || placeOf(is, c) >= 0 || placeOf(was, is[at]) >= 0 {
			return c
		}
		namesake := is[at]
		namesake.Type = c.Type
		return namesake
	})
}

// withNewHeaders replaces each dropped column of a table file by a new one of the same type in its place. So a renamed header changes no row.
func withNewHeaders(was, is []sqlcontract.Column) []sqlcontract.Column {
	renamed := slices.Clone(was)
	for i := range min(len(was), len(is)) {
		if placeOf(is, was[i]) < 0 && placeOf(was, is[i]) < 0 && was[i].Type == is[i].Type {
			renamed[i] = is[i]
		}
	}
	return renamed
}

// storedColumns returns the columns that ColumnsOf names.
func storedColumns(t *sqlcontract.Table) []sqlcontract.Column {
	return slicesx.Map(slices.Concat(t.Key, t.Values), func(i int) sqlcontract.Column { return t.Columns[i] })
}

// placeOf finds a column among those of another version of its table, where it may have another name. It returns -1 if it is missing.
func placeOf(columns []sqlcontract.Column, c sqlcontract.Column) int {
	return slices.IndexFunc(columns, func(other sqlcontract.Column) bool { return other.StoredAs() == c.StoredAs() })
}

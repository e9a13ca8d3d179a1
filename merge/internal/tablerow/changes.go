package tablerow

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ChangeOf returns the change of a row among some that are in key order, or nil.
func ChangeOf(changes []sqlcontract.RowChange, key []byte) *sqlcontract.RowChange {
	i, found := slices.BinarySearchFunc(changes, key, func(c sqlcontract.RowChange, key []byte) int { return bytes.Compare(c.Key, key) })
	if !found {
		return nil
	}
	return &changes[i]
}

// OnlyData returns the changes of the rows for which IsData holds.
func OnlyData(changes []sqlcontract.RowChange) []sqlcontract.RowChange {
	return slices.DeleteFunc(slices.Clone(changes), func(c sqlcontract.RowChange) bool { return !IsData(c.Key) })
}

// OnlyChanged returns the changes whose new values differ from the old ones.
func OnlyChanged(written []sqlcontract.RowChange) []sqlcontract.RowChange {
	return slices.DeleteFunc(slices.Clone(written), func(c sqlcontract.RowChange) bool { return slices.Equal(c.Old, c.New) })
}

// CountChanged returns the number of rows of data to which some changes give another value.
func CountChanged(written []sqlcontract.RowChange) (n int) {
	for _, c := range written {
		if IsData(c.Key) && !slices.Equal(c.Old, c.New) {
			n++
		}
	}
	return n
}

// WithoutDerived is sqlcontract.WithoutDerived, but makes no needless copy.
func WithoutDerived(rows []sqlcontract.RowChange) []sqlcontract.RowChange {
	if slices.ContainsFunc(rows, sqlcontract.RowChange.Derived) {
		return sqlcontract.WithoutDerived(rows)
	}
	return rows
}

// SameChanges tells whether two lists in key order make the same changes, apart from derived rows.
func SameChanges(a, b []sqlcontract.RowChange) bool {
	return slices.EqualFunc(WithoutDerived(a), WithoutDerived(b), sameChange)
}

func sameChange(a, b sqlcontract.RowChange) bool { return bytes.Equal(a.Key, b.Key) && a.Same(b) }

// KeysOf returns the state keys of some changes.
func KeysOf(changes []sqlcontract.RowChange) map[string]bool {
	keys := make(map[string]bool, len(changes))
	for _, c := range changes {
		keys[string(c.Key)] = true
	}
	return keys
}

// ByContract groups changes by their contracts.
func ByContract(changes []sqlcontract.RowChange) (map[string][]sqlcontract.RowChange, error) {
	groups := map[string][]sqlcontract.RowChange{}
	for _, c := range changes {
		name, _, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		groups[name] = append(groups[name], c)
	}
	return groups, nil
}

// Net returns the rows of contracts that some lists of changes have changed together, in key order.
func Net(lists ...[]sqlcontract.RowChange) []sqlcontract.RowChange {
	rows := map[string]sqlcontract.RowChange{}
	for _, list := range lists {
		for _, c := range list {
			if first, ok := rows[string(c.Key)]; ok {
				c.Old = first.Old
			}
			if IsData(c.Key) {
				rows[string(c.Key)] = c
			}
		}
	}
	list := slices.SortedFunc(maps.Values(rows), func(a, b sqlcontract.RowChange) int { return bytes.Compare(a.Key, b.Key) })
	return slices.DeleteFunc(list, func(c sqlcontract.RowChange) bool { return bytes.Equal(c.Old, c.New) })
}

// A Change is the change of a row, with its cells.
type Change struct {
	Contract string
	Table    *sqlcontract.Table
	Key      []byte
	Primary  []any
	Old, New []any
}

// ReadChange decodes the change of a row of a table.
func ReadChange(table *sqlcontract.Table, change sqlcontract.RowChange) (c Change, err error) {
	c = Change{Table: table, Key: change.Key}
	if c.Contract, _, c.Primary, err = sqlcontract.RowKey(change.Key); err != nil {
		return c, err
	}
	if c.Old, err = Decode(table, change.Old); err != nil {
		return c, err
	}
	c.New, err = Decode(table, change.New)
	return c, err
}

// Sets tells whether the change gives the i-th value column another value.
func (c Change) Sets(i int) bool {
	return c.Old == nil || c.New == nil || !sqlcontract.SameCell(c.Old[i], c.New[i])
}

// UpdatedCells returns the cells that the change sets in a row which stays.
func (c Change) UpdatedCells() (cells []CellChange) {
	for i, at := range c.Table.Values {
		if c.Old != nil && c.New != nil && c.Sets(i) {
			cells = append(cells, CellChange{c.Table.Columns[at], c.Old[i], c.New[i]})
		}
	}
	return cells
}

// A CellChange is the change of one cell.
type CellChange struct {
	Column   sqlcontract.Column
	Old, New any
}

// NetOf returns the rows of contracts that outcomes have changed together, in key order.
func NetOf(outcomes []model.Outcome) []sqlcontract.RowChange {
	return Net(slicesx.Map(outcomes, func(o model.Outcome) []sqlcontract.RowChange { return o.Changes })...)
}

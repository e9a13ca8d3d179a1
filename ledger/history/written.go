package history

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A cell is a value that a change has written.
type cell struct {
	column sqlcontract.Column
	value  any
}

// Values of cells that have none.
type (
	deletedValue struct{} // stands in the key columns of a deleted row
	erasedValue  struct{}
)

// equals reports whether another cell has the same value. The types of their columns may differ.
func (c cell) equals(other cell) bool {
	if c.value == (erasedValue{}) {
		return false
	}
	return sqlcontract.SameCell(c.value, other.value) || sqlvalue.EqualNumbers(c.value, other.value)
}

// writtenCells returns the values that a change has written. For a deletion, and for a row that has no other columns, these are
// the key columns. A change writes nothing by dropping or renaming a column, or by adding one that has its default.
func (t *tableRows) writtenCells(c ledger.Change) ([]cell, error) {
	if len(c.New) == 0 {
		var cells []cell
		for _, place := range c.Before.Key {
			cells = append(cells, cell{c.Before.Columns[place], deletedValue{}})
		}
		return cells, nil
	}
	diffs, err := c.Diffs(t.contract)
	if err != nil {
		return nil, err
	}
	row := diffs[len(diffs)-1] // if the key has other columns, a deletion comes first
	places := slices.Concat(c.After.Key, c.After.Values)

	var cells []cell
	for i := len(c.After.Key); i < len(places); i++ {
		column := c.After.Columns[places[i]]
		switch {
		case column.StoredAs() == t.rowid || !row.Differs(i):
		case i >= len(row.New):
			cells = append(cells, cell{column, erasedValue{}})
		case !isRenamed(c, row, column, row.New[i]):
			cells = append(cells, cell{column, row.New[i]})
		}
	}
	if len(cells) == 0 && row.Old == nil {
		for i, place := range c.After.Key {
			cells = append(cells, cell{c.After.Columns[place], row.Key[i]})
		}
	}
	return cells, nil
}

// isRenamed reports whether a change has added a column with the value of one that it has dropped. That is what a rename does to
// the rows of a plain database.
func isRenamed(c ledger.Change, row ledger.RowDiff, column sqlcontract.Column, value any) bool {
	if row.Old == nil || hasColumn(c.Before, column) {
		return false
	}
	kept := min(len(c.After.Key)+len(c.After.Values), len(row.Old))
	return slices.ContainsFunc(row.Old[kept:], func(dropped any) bool { return sqlcontract.SameCell(dropped, value) })
}

// hasColumn reports whether a version of a table has a column of another version.
func hasColumn(t *sqlcontract.Table, column sqlcontract.Column) bool {
	return slices.ContainsFunc(t.Columns, func(c sqlcontract.Column) bool { return c.StoredAs() == column.StoredAs() })
}

// onlyReshapes reports whether a change gives a row of a plain database other columns, and writes no value. A contract drops, adds
// and renames columns without a change of its rows, unless a MIGRATION writes them anew.
func (t *tableRows) onlyReshapes(c ledger.Change) (bool, error) {
	if !t.plain || c.Before == c.After || len(c.Old) == 0 || len(c.New) == 0 {
		return false, nil
	}
	cells, err := t.writtenCells(c)
	return len(cells) == 0, err
}

package tablerow

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ErrUnreadable tells that a row cannot be compared, because it is erased or does not fit the other layout.
var ErrUnreadable = errors.New("the row cannot be read")

// AsUnreadable turns the error about an erased value or another layout into ErrUnreadable.
func AsUnreadable(err error) error {
	if errors.Is(err, wire.ErrErased) || errors.Is(err, sqlcontract.ErrColumns) {
		return ErrUnreadable
	}
	return err
}

// IgnoreUnreadable returns nil for ErrUnreadable, and any other error as it is.
func IgnoreUnreadable(err error) error {
	if errors.Is(err, ErrUnreadable) {
		return nil
	}
	return err
}

// Decode returns the value cells of a row, or nil if the row does not exist.
func Decode(t *sqlcontract.Table, value []byte) ([]any, error) {
	if len(value) == 0 {
		return nil, nil
	}
	cells, err := t.DecodeRow(value)
	if err != nil {
		return nil, AsUnreadable(err)
	}
	return cells, nil
}

// DecodeChange decodes a change with the table that the session has now, which may be nil.
func DecodeChange(s *sqlcontract.Session, c sqlcontract.RowChange) (table *sqlcontract.Table, old, new []any, err error) {
	contract, name, _, err := sqlcontract.RowKey(c.Key)
	if err != nil {
		return nil, nil, nil, err
	}
	if table, err = TablesOf(s)(contract, name); table == nil {
		return nil, nil, nil, err
	}
	if old, err = Decode(table, c.Old); err != nil {
		return nil, nil, nil, err
	}
	new, err = Decode(table, c.New)
	return table, old, new, err
}

// CellsIn decodes a row of an earlier version of a table, and returns it in the columns of a later one.
func CellsIn(later, earlier *sqlcontract.Table, value []byte) ([]any, error) {
	return ArrangeCells(later, earlier, MatchCells(later, earlier), value)
}

// MatchCells returns the index into earlier.Values for each of later.Values, or -1. Across a rebuild, the names decide.
func MatchCells(later, earlier *sqlcontract.Table) []int {
	matches := make([]int, len(later.Values))
	for i, at := range later.Values {
		matches[i] = CellOf(earlier, later.Columns[at])
		if isRebuilt := later.StoredAs() != earlier.StoredAs(); isRebuilt {
			matches[i] = slices.Index(earlier.Names(earlier.Values), later.Columns[at].Name)
		}
	}
	return matches
}

// ArrangeCells is CellsIn for given matches.
func ArrangeCells(later, earlier *sqlcontract.Table, matches []int, value []byte) ([]any, error) {
	cells, err := Decode(earlier, value)
	if cells == nil {
		return nil, err
	}
	row := make([]any, len(later.Values))
	for i, at := range later.Values {
		column := later.Columns[at]
		row[i] = column.StoredDefault()
		if from := matches[i]; from >= 0 {
			row[i], _ = rowmigration.ConvertCell(cells[from], earlier.Columns[earlier.Values[from]].Type, column.Type)
		}
	}
	return row, nil
}

// WithoutDroppedValues returns changes whose old rows are stored as a version of the contract would write them.
func WithoutDroppedValues(c *sqlcontract.Contract, changes []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	for _, t := range c.Tables {
		if len(t.DroppedSlots()) == 0 {
			continue
		}
		prefix, err := Prefix(c.Name, t)
		if err != nil {
			return nil, err
		}

		changes = slices.Clone(changes)
		for i, change := range changes {
			if !bytes.HasPrefix(change.Key, prefix) {
				continue
			}
			if changes[i].Old, err = Rewritten(t, change.Old); err != nil {
				return nil, err
			}
		}
	}
	return changes, nil
}

// Rewritten returns a stored row as a table would write it. A row that the table cannot read stays as it is.
func Rewritten(t *sqlcontract.Table, value []byte) ([]byte, error) {
	cells, err := Decode(t, value)
	if cells == nil {
		return value, IgnoreUnreadable(err)
	}
	return t.AppendRow(nil, cells)
}

package merge

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The changes of an old block have the columns that their tables had then. If a deploy has since added a column or widened a DECIMAL,
// Revert cannot compare them with the present rows. This file converts them first, and refuses if an old value has no place any more.

const correctByCall = "Correct the rows with a new call."

// Convert returns changes of rows that were made in one state as changes for the tables of another, for [Revert]. It fails with
// AG0724 if a changed value has no place there.
func Convert(e *sqlcontract.Engine, changes []sqlcontract.RowChange, from, to objectstore.Hash) ([]sqlcontract.RowChange, error) {
	changes = slices.Clone(changes)
	tables := map[[2]string]*earlierTable{}
	for i, c := range changes {
		contract, table, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		t, known := tables[[2]string{contract, table}]
		if !known {
			if t, err = newEarlierTable(e, from, to, contract, table); err != nil {
				return nil, err
			}
			tables[[2]string{contract, table}] = t
		}
		if t == nil {
			continue
		}
		if changes[i], err = t.convert(c); err != nil {
			return nil, err
		}
	}
	return changes, nil
}

// An earlierTable converts the changes of a table for a later version of it.
type earlierTable struct {
	contract string
	was      *sqlcontract.Table
	widened  *tablerow.Version // was, with the later types of the numbers that have got other digits
}

// newEarlierTable returns nil if the changes need no conversion.
func newEarlierTable(e *sqlcontract.Engine, from, to objectstore.Hash, contract, table string) (*earlierTable, error) {
	was, err := tablerow.TableIn(e, from, contract, table)
	if err != nil {
		return nil, err
	}
	is, err := tablerow.TableIn(e, to, contract, table)
	if err != nil || was == nil || is == nil || was == is {
		return nil, err
	}
	widened := withDecimalsOf(was, is)
	if !matches(widened, is) {
		return nil, fault.New(fault.RevertSchemaChanged, correctByCall, "table %s.%s has other columns now, so the changes of its rows cannot be reverted", contract, is.Name)
	}
	return &earlierTable{contract: contract, was: was, widened: tablerow.NewVersion(widened, is)}, nil
}

// withDecimalsOf returns a table in which exact numbers have the DECIMAL columns of a later version. An import widens them by itself.
func withDecimalsOf(t, later *sqlcontract.Table) *sqlcontract.Table {
	widened := *t
	widened.Columns = slices.Clone(t.Columns)
	for _, at := range t.Values {
		cell := tablerow.CellOf(later, t.Columns[at])
		if cell < 0 {
			continue
		}
		column := later.Columns[later.Values[cell]]
		was, is := sqlvalue.Of(t.Columns[at].Type), sqlvalue.Of(column.Type)
		isExact := was.Kind == sqlvalue.Integer || was.Kind == sqlvalue.Decimal
		if isExact && is.Kind == sqlvalue.Decimal && was != is {
			widened.Columns[at] = column
		}
	}
	return &widened
}

func (t *earlierTable) convert(c sqlcontract.RowChange) (sqlcontract.RowChange, error) {
	old, err := t.decode(c.Old)
	if err != nil {
		return c, err
	}
	new, err := t.decode(c.New)
	if err != nil {
		return c, err
	}
	if column := t.widened.Lost(new, old); column != "" && new != nil {
		return c, t.noPlaceFor(column)
	}

	if c.Old, err = t.encode(old); err != nil {
		return c, err
	}
	c.New, err = t.encode(new)
	return c, err
}

// decode returns the cells of a row with the widened types, or nil if the row does not exist.
func (t *earlierTable) decode(value []byte) ([]any, error) {
	if len(value) == 0 {
		return nil, nil
	}
	cells, err := t.was.DecodeRow(value)
	if err != nil {
		return nil, fmt.Errorf("contract %s: %w", t.contract, err)
	}
	for i, at := range t.was.Values {
		cell, fits := rowmigration.ConvertCell(cells[i], t.was.Columns[at].Type, t.widened.Columns[at].Type)
		if !fits {
			return nil, t.noPlaceFor(t.was.Columns[at].Name)
		}
		cells[i] = cell
	}
	return cells, nil
}

func (t *earlierTable) encode(cells []any) ([]byte, error) {
	if cells == nil {
		return nil, nil
	}
	return t.widened.Target.AppendRow(nil, t.widened.InTarget(cells))
}

func (t *earlierTable) noPlaceFor(column string) error {
	return fault.New(fault.RevertSchemaChanged, correctByCall, "table %s.%s no longer has a place for the old value of column %s", t.contract, t.widened.Target.Name, column)
}

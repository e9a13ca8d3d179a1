package tablerow

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// StoredColumn identifies a column by the names that no rename changes.
type StoredColumn struct{ Contract, Table, Column string }

// FindStored returns the table and the index of a column in a contract. The table is nil if the contract lacks the column.
func FindStored(c *sqlcontract.Contract, name StoredColumn) (*sqlcontract.Table, int) {
	t := c.TableStoredAs(name.Table)
	if t == nil {
		return nil, 0
	}
	at := slices.IndexFunc(t.Columns, func(c sqlcontract.Column) bool { return c.StoredAs() == name.Column })
	if at < 0 {
		return nil, 0
	}
	return t, at
}

// StoredName returns the stored name of a column, whose present name is given in small letters.
func StoredName(c *sqlcontract.Contract, table, column string) (name StoredColumn, ok bool) {
	t := c.Table(table)
	if t == nil {
		return name, false
	}
	for _, x := range t.Columns {
		if aergosql.Fold(x.Name) == column {
			return StoredColumn{c.Name, t.StoredAs(), x.StoredAs()}, true
		}
	}
	return name, false
}

// CellOf returns the value cell of a table that has a column of another version, or -1.
func CellOf(t *sqlcontract.Table, column sqlcontract.Column) int {
	name := column.StoredAs()
	return slices.IndexFunc(t.Values, func(at int) bool { return t.Columns[at].StoredAs() == name })
}

// ValuesOf returns the value columns of a table, which may be nil.
func ValuesOf(t *sqlcontract.Table) []int {
	if t == nil {
		return nil
	}
	return t.Values
}

// StoredDefaults returns the cells of a row that was stored before any of the table's value columns existed.
func StoredDefaults(t *sqlcontract.Table) []any {
	return slicesx.Map(t.Values, func(at int) any { return t.Columns[at].StoredDefault() })
}

// SameKeyColumn tells whether a column is the i-th of the key here, as it is there, with the same type.
func SameKeyColumn(there, here *sqlcontract.Table, i, column int) bool {
	return len(here.Key) == len(there.Key) && here.Key[i] == column && here.Columns[column].Type == there.Columns[there.Key[i]].Type
}

// ContractIn returns a contract of a session, or nil.
func ContractIn(s *sqlcontract.Session, name string) (*sqlcontract.Contract, error) {
	c, _, _, err := s.Contract(name)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	return c, err
}

// TablesOf returns a lookup of the deployed tables of a session. It gives nil for a table that the session lacks.
func TablesOf(s *sqlcontract.Session) func(contract, table string) (*sqlcontract.Table, error) {
	return func(contract, table string) (*sqlcontract.Table, error) {
		c, _, _, err := s.Contract(contract)
		if fault.Is(err, fault.NotDeployed) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		return c.TableStoredAs(table), nil
	}
}

// TableIn returns a table of a state by its stored name, or nil.
func TableIn(e *sqlcontract.Engine, state objectstore.Hash, contract, table string) (*sqlcontract.Table, error) {
	c, err := e.ContractAt(state, contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return c.TableStoredAs(table), nil
}

// ReplacedColumns returns the columns of a table that imports have added for renamed headers, and for each the one that it replaces. All are
// stored names.
func ReplacedColumns(c *sqlcontract.Contract, t *sqlcontract.Table) map[string]string {
	if !headers.MayReplace(c.Source) {
		return nil
	}
	stored, replaced := headers.Of(c.Source, t.Name), map[string]string{}
	for _, column := range t.Columns {
		if old := stored.Replaced(column.Name); old != "" {
			replaced[column.StoredAs()] = old
		}
	}
	return replaced
}

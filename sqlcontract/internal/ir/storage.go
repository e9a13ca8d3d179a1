package ir

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// StoredAs returns the name under which the state map has the table's rows. It stays when the table is renamed, so it identifies the
// table in all versions of a contract.
func (t *Table) StoredAs() string { return aergosql.Fold(t.Name) }

// StoredAs returns the name that identifies the column in all versions of its table. It stays when the column is renamed.
func (c Column) StoredAs() string { return aergosql.Fold(c.Name) }

// TableStoredAs finds a table by the name in the state keys of its rows, or returns nil.
func (c *Contract) TableStoredAs(name string) *Table {
	return slicesx.Find(c.Tables, func(t *Table) bool { return t.StoredAs() == name })
}

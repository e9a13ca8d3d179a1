package plaindb

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// Emptied reports whether the database has lost all its tables, or all its rows. What SQLite writes for itself does not count.
func (c *Comparison) Emptied() (bool, error) {
	if c.found != nil {
		return c.found.isEmptied, nil
	}
	was, is := c.Old.applicationTables(), c.New.applicationTables()
	if len(is) == 0 {
		return len(was) > 0, nil
	}

	for _, t := range is {
		hasRow, err := c.hasRowIn(t)
		if err != nil || hasRow {
			return false, err
		}
	}
	for _, t := range was {
		hasRow, err := c.Old.Rows.Cursor().Seek(t.Prefix, wire.KeyPrefixEnd(t.Prefix))
		if err != nil || hasRow {
			return hasRow, err
		}
	}
	return false, nil
}

func (c *Comparison) hasRowIn(t *Table) (bool, error) {
	if !c.HasDatabase() {
		return c.stored.Cursor().Seek(t.Prefix, wire.KeyPrefixEnd(t.Prefix))
	}
	row, err := c.conn.Value("SELECT 1" + t.from() + " LIMIT 1")
	return row != nil, err
}

// applicationTables returns the tables that are empty if the application has stored nothing.
func (s *Schema) applicationTables() []*Table {
	return slices.DeleteFunc(slices.Clone(s.Tables), func(t *Table) bool {
		hasRootOrSettings := slices.ContainsFunc(s.Virtual, func(v *Virtual) bool { return t.Name == v.Name+"_config" || t.Name == v.Name+"_node" })
		return t.Internal || t.Name == sequenceTable || hasRootOrSettings
	})
}

package importer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A dump or an export of a table that was made through the SQL port has the names that the port shows, and lacks a hidden key.

// takeStoredNames gives the tables and columns of a dump the names under which a contract stores them, and finds their hidden keys.
func (d *Draft) takeStoredNames(c *sqlcontract.Contract) error {
	schema, err := pgschema.Of(c)
	if err != nil {
		return err
	}
	for _, t := range d.Tables {
		shown := schema.Table(strings.TrimPrefix(t.From, c.Name+"."))
		if shown != nil && !shown.View {
			t.takeStoredNames(shown)
		}
	}
	return nil
}

func (t *Table) takeStoredNames(shown *pgschema.Table) {
	t.Name = cmp.Or(shown.Stored, t.Name)
	for i := range t.Columns {
		c := &t.Columns[i]
		if column := shown.Column(c.From); column != nil {
			c.Name = cmp.Or(column.Stored, c.Name)
		}
	}

	for _, column := range shown.Columns {
		if column.Hidden && !t.hasField(column.Stored) {
			t.hiddenKey = column.Stored
		}
	}
}

// hasField reports whether the file has a column of this name. An export of release 1.1 has the hidden key.
func (t *Table) hasField(name string) bool {
	return slices.ContainsFunc(t.Columns, func(c Column) bool { return c.From == name })
}

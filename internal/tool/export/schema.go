package export

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// isPlain tells whether any SQLite can run the SQL of an object: it names none of the functions and collations of dialect 2.
func isPlain(c *sqlcontract.Contract, o sqlcontract.Object) bool {
	return c.Dialect == 1 || !slices.ContainsFunc(aergosql.Split(o.SQL), func(t aergosql.Token) bool {
		return t.Kind != aergosql.String && strings.HasPrefix(aergosql.NameOf(o.SQL[t.Start:t.End]), "aergo_")
	})
}

// unfit returns the views and triggers that would fail or give other results in the export. They use a function of dialect 2, a
// column that SQLite would compare as a text, or another such view.
func unfit(c *sqlcontract.Contract) map[string]bool {
	found, reason := map[string]bool{}, map[string]bool{}
	for _, t := range c.Tables {
		for _, column := range t.Columns {
			if sqlvalue.Of(column.Type).Kind.Collation() != "" {
				reason[aergosql.Fold(column.Name)] = true
			}
		}
	}
	for more := c.Dialect > 1; more; {
		more = false
		for _, o := range c.Schema {
			if (o.Type == "view" || o.Type == "trigger") && !found[o.Name] && (!isPlain(c, o) || slices.ContainsFunc(aergosql.Split(o.SQL), func(t aergosql.Token) bool {
				return reason[aergosql.NameOf(o.SQL[t.Start:t.End])]
			})) {
				found[o.Name], reason[aergosql.Fold(o.Name)], more = true, true, true
			}
		}
	}
	return found
}

// needsPlainTable tells whether the SQL of a table in the ledger is not fit for an export: it is not plain, or does not say the types.
func needsPlainTable(c *sqlcontract.Contract, o sqlcontract.Object) bool {
	return o.Type == "table" && (!isPlain(c, o) || slices.ContainsFunc(c.Table(o.Name).Columns, func(c sqlcontract.Column) bool {
		return sqlvalue.Of(c.Type).Kind > sqlvalue.Blob
	}))
}

// plainSchema returns the SQL of the objects of a contract that any SQLite can create. If copied is true for a table, the export
// has the values of its generated columns. omitted names the other objects.
func plainSchema(c *sqlcontract.Contract, loose map[*sqlcontract.Table]bool) (objects []sqlcontract.Object, copied map[string]bool, omitted []string) {
	references, units := map[string][]sqlcontract.ABIReference{}, aergosql.UnitsOf(c.Source)
	for _, t := range c.ABI().Tables {
		references[t.Name] = t.References
	}
	copied, left := map[string]bool{}, unfit(c)
	for _, o := range c.Schema {
		switch {
		case o.Type == "index" && loose[c.Table(o.Table)]:
			continue
		case needsPlainTable(c, o), o.Type == "table" && loose[c.Table(o.Name)]:
			t := c.Table(o.Name)
			o.SQL, copied[t.Name] = plainTable(t, references[t.Name], units, loose[t]), true
		case o.Type != "table" && (left[o.Name] || !isPlain(c, o)):
			omitted = append(omitted, o.Type+" "+c.Name+"."+o.Name)
			continue
		}
		objects = append(objects, o)
	}
	return objects, copied, omitted
}

// omitted names the views, indexes and triggers that an SQLite export leaves out, because they compute with types that SQLite lacks.
func omitted(list []*sqlcontract.Contract) (names []string) {
	for _, c := range list {
		_, _, left := plainSchema(c, nil)
		names = append(names, left...)
	}
	return names
}

// simplified names the tables whose definitions have more than plainTable writes.
func simplified(list []*sqlcontract.Contract) (names []string) {
	for _, c := range list {
		for _, o := range c.Schema {
			isLost := func(t aergosql.Token) bool {
				return slices.Contains([]string{"unique", "check", "default", "on", "as"}, aergosql.Fold(o.SQL[t.Start:t.End]))
			}
			if needsPlainTable(c, o) && slices.ContainsFunc(aergosql.Split(o.SQL), isLost) {
				names = append(names, c.Name+"."+o.Name)
			}
		}
	}
	return names
}

// plainTable returns a CREATE TABLE with the columns, keys and references of a table. A generated column is an ordinary one there.
func plainTable(t *sqlcontract.Table, references []sqlcontract.ABIReference, units aergosql.Units, nullable bool) string {
	var parts []string
	for _, column := range t.Columns {
		part := aergosql.Name(column.Name) + " " + plainType(column.Type)
		if column.NotNull && !nullable {
			part += " NOT NULL"
		}
		if scale := units.Scale(t.Name, column.Name); scale > 0 {
			part += " -- " + aergosql.Unit(scale) + "\n "
		}
		parts = append(parts, part)
	}
	parts = append(parts, "PRIMARY KEY ("+aergosql.Names(t.KeyNames()...)+")")
	for _, k := range references {
		parts = append(parts, fmt.Sprintf("FOREIGN KEY (%s) REFERENCES %s (%s)", aergosql.Names(k.Columns...), aergosql.Name(k.Table), aergosql.Names(k.To...)))
	}
	return "CREATE TABLE " + aergosql.Name(t.Name) + " (\n  " + strings.Join(parts, ",\n  ") + "\n)"
}

// plainType returns the declared type under which SQLite leaves the values of a type unchanged. Without the word TEXT, it would
// turn 12.50 into the floating-point number 12.5.
func plainType(name string) string {
	switch sqlvalue.Of(name).Kind {
	case sqlvalue.Decimal, sqlvalue.JSON, sqlvalue.JSONB:
		return "TEXT " + name
	}
	if name == sqlcontract.FileType {
		return "TEXT"
	}
	return name
}

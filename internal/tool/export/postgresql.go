package export

import (
	"bufio"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The script has the form and the first and last lines of what pg_dump writes, so psql and the import both read it, and notice a missing end.
const (
	dumpBegins = "--\n-- PostgreSQL database dump\n--\n\n-- Written by aergo export. Load it with: psql -v ON_ERROR_STOP=1 -f FILE\n\n" +
		"SET client_encoding = 'UTF8';\nSET standard_conforming_strings = on;\nBEGIN;\n"
	dumpEnds = "\nCOMMIT;\n\n--\n-- PostgreSQL database dump complete\n--\n"
)

// dump writes a script for PostgreSQL from the description that the SQL port has of each contract.
//
// Whatever restricts rows comes after the rows, because only reading them shows which tables have erased ones.
type dump struct {
	*exporter
	out     *bufio.Writer // it keeps the first error of a write
	target  *pgschema.Destination
	schemas []*pgschema.Schema
	tables  []*dumpTable
	omitted []string // such as "view shop.sales"
}

// postgreSQL writes tables with all that belongs to them. If they are those of several contracts, each contract is a schema.
func (e *exporter) postgreSQL(out *bufio.Writer, tables []table) error {
	d := &dump{exporter: e, out: out}
	if err := d.describe(tables); err != nil {
		return err
	}

	fmt.Fprint(out, dumpBegins)
	for _, s := range d.schemas {
		d.writeSchema(s)
	}
	for _, t := range d.tables {
		d.writeTable(t)
		if err := d.writeRows(t); err != nil {
			return err
		}
		d.writeConstraints(t)
		d.writeIndexes(t)
	}
	for _, s := range d.schemas {
		if err := d.writeSequences(s); err != nil {
			return err
		}
	}
	for _, t := range d.tables {
		d.writeSequenceDefaults(t)
		d.writeForeignKeys(t)
	}
	if len(d.Only) == 0 {
		d.writeViews()
	}
	fmt.Fprint(out, dumpEnds)

	d.report()
	return nil
}

// describe finds the schemas and tables of the script. The table that stores a sequence is not among them.
func (d *dump) describe(tables []table) error {
	access, err := d.Repo.Ledger().Access()
	if err != nil {
		return err
	}
	for _, c := range d.Contracts {
		own := slices.DeleteFunc(slices.Clone(tables), func(t table) bool { return t.contract != c })
		if len(own) == 0 {
			if len(d.Only) == 0 && len(c.Schema) > 0 {
				d.omitted = append(d.omitted, "contract "+c.Name+", which has no tables")
			}
			continue
		}
		described, err := pgschema.Of(c)
		if err != nil {
			return err
		}
		d.addSchema(*described.SeenBy(access), own)
	}

	d.target = pgschema.NewDestination(d.schemas)
	for _, t := range d.tables {
		if err := d.widenUnfitColumns(t); err != nil {
			return err
		}
		t.usable = t.usableRelation()
		d.target.Add(t.usable)
		t.name = d.target.Name(t.Schema, t.Name)
		t.wording = d.target.Wording(t.usable)
	}
	return nil
}

// addSchema adds a schema with some of its tables. It leaves out the sequences of the others.
func (d *dump) addSchema(s pgschema.Schema, tables []table) {
	for _, stored := range tables {
		described := slicesx.Find(s.Tables, func(t *pgschema.Table) bool { return strings.EqualFold(cmp.Or(t.Stored, t.Name), stored.Name) })
		if described != nil {
			d.tables = append(d.tables, newDumpTable(described, stored))
		}
	}
	s.Sequences = slices.DeleteFunc(slices.Clone(s.Sequences), func(q *pgschema.Sequence) bool {
		return q.Table != "" && d.table(s.Name, q.Table) == nil
	})
	d.schemas = append(d.schemas, &s)
}

// table returns a table of the script, or nil.
func (d *dump) table(schema, name string) *dumpTable {
	return slicesx.Find(d.tables, func(t *dumpTable) bool { return t.Schema == schema && t.Name == name })
}

func (d *dump) statement(format string, args ...any) { fmt.Fprintf(d.out, format+";\n", args...) }

// comment writes the comment on an object, if there is one.
func (d *dump) comment(object, text string) {
	if text != "" {
		d.statement("COMMENT ON %s IS %s", object, pgsql.Literal(text))
	}
}

// omit notes something that the script lacks.
func (d *dump) omit(kind string, names ...string) {
	d.omitted = append(d.omitted, kind+" "+strings.Join(names, "."))
}

// writeSchema writes a schema with its enums.
func (d *dump) writeSchema(s *pgschema.Schema) {
	if d.target.HasSchemas() {
		d.statement("\nCREATE SCHEMA IF NOT EXISTS %s", pgvalue.QuoteIdentifier(s.Name))
	}
	for _, e := range s.Enums {
		labels := slicesx.Map(e.Labels, pgsql.Literal)
		d.statement("\nCREATE TYPE %s AS ENUM (%s)", d.target.Name(s.Name, e.Name), strings.Join(labels, ", "))
	}
}

// writeViews writes each view after those that it reads.
func (d *dump) writeViews() {
	var waiting []*pgschema.Table
	for _, s := range d.schemas {
		for _, t := range s.Tables {
			if t.View {
				waiting = append(waiting, t)
			}
		}
	}

	for before := 0; len(waiting) != before; {
		before = len(waiting)
		waiting = slices.DeleteFunc(waiting, d.writeView)
	}
	for _, v := range waiting {
		d.omit("view", v.Schema, v.Name)
	}
}

// writeView reports whether PostgreSQL takes the view at this place of the script.
func (d *dump) writeView(v *pgschema.Table) bool {
	create, err := d.target.View(v)
	if err != nil {
		return false
	}
	d.statement("\n%s", create)
	d.comment("VIEW "+d.target.Name(v.Schema, v.Name), v.Comments[""])
	return true
}

// report notes all that the script lacks.
func (d *dump) report() {
	if len(d.omitted) > 0 {
		d.noteOmission("Not exported, because PostgreSQL would refuse them, give them another meaning, or lack what they use: %s.", strings.Join(d.omitted, ", "))
	}

	if len(d.erased) > 0 {
		d.noteOmission("Tables with erased rows have NOT NULL only in their primary keys. Checks and foreign keys that such rows may break are NOT VALID.")
	}
	hasProgram := func(s *pgschema.Schema) bool { return hasRulesOrCode(s.Contract) }
	if slices.ContainsFunc(d.schemas, hasProgram) {
		d.note("The SQL has no actions, triggers, functions, invariants or read rules.")
	}
}

func hasRulesOrCode(c *sqlcontract.Contract) bool {
	hasTrigger := slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "trigger" })
	return hasTrigger || len(c.Actions)+len(c.Functions)+len(c.Invariants)+len(c.ReadRules) > 0
}

package export

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgcopy"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

const (
	maxVarchar    = 10 << 20 // PostgreSQL's limit
	integerDigits = 19       // of the largest INTEGER
)

// dumpTable is a table of a script for PostgreSQL.
type dumpTable struct {
	*pgschema.Table
	stored  table
	columns []dumpColumn // without a hidden key

	// usable has the columns that a definition may name. It lacks those with a unit and widened ones, which mean something else in the script.
	usable  *pgsql.Relation
	name    string // as the script writes it
	wording pgschema.Wording
}

// dumpColumn is a column with the type that it has in the script.
type dumpColumn struct {
	pgsql.Column
	position int  // in the stored rows
	scale    int  // of its unit
	widened  bool // it has the type under which it is stored, because a value does not fit the declared one
	computed bool // PostgreSQL generates it, so the script has no values
}

func newDumpTable(described *pgschema.Table, stored table) *dumpTable {
	t := &dumpTable{Table: described, stored: stored}
	for i, column := range described.Columns {
		if column.Hidden {
			continue
		}
		c := dumpColumn{Column: column, position: i, scale: stored.scales[i]}
		switch {
		case c.scale > 0:
			c.Type = pgvalue.Sized{Type: pgvalue.Numeric, Limited: true, Size: integerDigits, Scale: c.scale}
		case c.Type.Type == pgvalue.Varchar && c.Type.Size > maxVarchar:
			c.Type = pgvalue.Text.Plain()
		}
		t.columns = append(t.columns, c)
	}
	return t
}

// column returns a column, or the zero value.
func (t *dumpTable) column(name string) dumpColumn {
	return slicesx.Find(t.columns, func(c dumpColumn) bool { return c.Name == name })
}

func (t *dumpTable) usableRelation() *pgsql.Relation {
	r := t.Relation
	r.Columns = nil
	for _, c := range t.columns {
		if c.scale == 0 && !c.widened {
			r.Columns = append(r.Columns, c.Column)
		}
	}
	return &r
}

// storedType returns the type that holds every value which the ledger allows in a column.
func (t *dumpTable) storedType(c *dumpColumn) pgvalue.Sized {
	declared := t.stored.Columns[c.position].Type
	return pgsql.ColumnOf(sqltype.Column{Type: sqltype.Named(declared), Declared: declared}).Type
}

// widenUnfitColumns reads the columns whose types only the SQL port enforces, such as enums, arrays and smallint. Other writers and erasures may have
// left values there that PostgreSQL would refuse.
func (d *dump) widenUnfitColumns(t *dumpTable) (err error) {
	var narrow []*dumpColumn
	for i := range t.columns {
		if c := &t.columns[i]; c.scale == 0 && c.Type.Type != t.storedType(c).Type {
			narrow = append(narrow, c)
		}
	}
	if len(narrow) == 0 {
		return nil
	}

	names := slicesx.Map(narrow, func(c *dumpColumn) string { return t.stored.Columns[c.position].Name })
	rows, err := d.query(t.stored, names)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	for rows.Next() {
		for i, v := range rows.Values() {
			if c := narrow[i]; !c.widened && !fits(c.Type, v) {
				d.omit("the type "+d.target.TypeName(c.Type)+" of", t.Schema, t.Name, c.Name)
				c.Type, c.widened = t.storedType(c), true
			}
		}
	}
	return rows.Err()
}

// fits reports whether PostgreSQL takes a cell as a value of a type.
func fits(typ pgvalue.Sized, cell any) bool {
	if cell == nil {
		return true
	}
	_, err := typ.Input(sqlvalue.CellText(cell), "")
	return err == nil
}

// writeTable writes the CREATE TABLE, which has no constraints, and the comments.
func (d *dump) writeTable(t *dumpTable) {
	var lines []string
	for i := range t.columns {
		c := &t.columns[i]
		lines = append(lines, "\n    "+pgvalue.QuoteIdentifier(c.Name)+" "+d.target.TypeName(c.Type)+pgschema.CollateClause(c.Collation)+d.filling(t, c))
	}
	d.statement("\nCREATE TABLE %s (%s\n)", t.name, strings.Join(lines, ","))

	d.comment("TABLE "+t.name, t.Comments[""])
	for _, c := range t.columns {
		d.comment("COLUMN "+t.name+"."+pgvalue.QuoteIdentifier(c.Name), t.Comments[c.Name])
	}
}

// filling returns the clause that gives a column its values, or "". It sets c.computed.
func (d *dump) filling(t *dumpTable, c *dumpColumn) string {
	expression := t.Defaults[c.Name]
	switch {
	case expression == "":
		return ""
	case !c.Generated && drawsFromSequence(expression):
		return "" // see writeSequenceDefaults
	case !c.Generated:
		return d.defaultClause(t, c)
	}

	c.computed = c.scale == 0 && !c.widened && t.wording.CanGenerate(expression, &c.Column)
	if !c.computed {
		d.omit("the expression that generates", t.Schema, t.Name, c.Name)
		return ""
	}
	return " GENERATED ALWAYS AS (" + t.wording.Expression(expression, &c.Column) + ") STORED"
}

// defaultClause returns "" for a default that the script cannot have.
func (d *dump) defaultClause(t *dumpTable, c *dumpColumn) string {
	units, isConstant := t.stored.Columns[c.position].Default.(int64)
	if c.scale > 0 && isConstant {
		return " DEFAULT " + sqlvalue.CellText(sqlvalue.Scaled(units, c.scale))
	}

	wording := d.target.Wording(&pgsql.Relation{Schema: t.Schema, Name: t.Name}) // a default sees no columns
	if c.scale > 0 || !wording.IsPortable(t.Defaults[c.Name], &c.Column) {
		d.omit("the default of", t.Schema, t.Name, c.Name)
		return ""
	}
	return " DEFAULT " + wording.Expression(t.Defaults[c.Name], &c.Column)
}

// writeRows writes the COPY of a table.
func (d *dump) writeRows(t *dumpTable) error {
	columns := slices.DeleteFunc(slices.Clone(t.columns), func(c dumpColumn) bool { return c.computed })
	names := slicesx.Map(columns, func(c dumpColumn) string { return pgvalue.QuoteIdentifier(c.Name) })
	list := ""
	if len(names) > 0 {
		list = " (" + strings.Join(names, ", ") + ")"
	}
	d.statement("\nCOPY %s%s FROM stdin", t.name, list)

	format, fields := pgcopy.Text(names), make([][]byte, len(columns))
	err := d.rows(t.stored, func(row []any) (err error) {
		for i, c := range columns {
			if fields[i], err = d.field(t, c, row); err != nil {
				return err
			}
		}
		_, err = d.out.Write(format.Row(fields))
		return err
	})
	if err != nil {
		return err
	}
	fmt.Fprint(d.out, "\\.\n\n")
	return nil
}

// field returns the text of a cell, or nil for NULL.
func (d *dump) field(t *dumpTable, c dumpColumn, row []any) ([]byte, error) {
	if row[c.position] == nil {
		return nil, nil
	}
	text, err := pgsql.Output(d.target, c.Type.Plain(), row[c.position])
	if err != nil {
		return nil, unfitValue(t.stored, row, c.position, "does not fit its type: "+err.Error())
	}
	if strings.ContainsRune(text, 0) {
		return nil, unfitValue(t.stored, row, c.position, "has a NUL character, which PostgreSQL cannot store")
	}
	return append([]byte{}, text...), nil
}

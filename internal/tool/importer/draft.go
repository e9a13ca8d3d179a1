package importer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Draft is the contract drafted from a file.
type Draft struct {
	Contract string
	From     string   // file name
	Tables   []*Table // parents before the tables that refer to them
	Objects  []Object // indexes, views, triggers
	Notes    []Note   // what was changed or left out, and why
}

// Note describes something that the draft changed or left out.
type Note struct {
	What string `json:"what"` // "table t", "t.price", or "" for the file
	Text string `json:"text"`
}

func (n Note) String() string {
	if n.What == "" {
		return n.Text
	}
	return n.What + ": " + n.Text
}

func (d *Draft) note(what, format string, args ...any) {
	d.Notes = append(d.Notes, Note{what, fmt.Sprintf(format, args...)})
}

// Table is one table of the draft.
type Table struct {
	Name    string
	From    string // table name in the file
	Columns []Column
	Key     []string
	KeyNote string   // why this is the key
	Unique  []string // SQL of the constraints
	Foreign []ForeignKey
	Rows    int64

	chosen bool   // the user chose the name
	line   string // what the file calls a row: line or row
	rowid  string // the column of a database that has the number of a row

	// While the rows are read:
	keys      map[uint64]bool // hashes of the keys
	noKey     string          // why the key was dropped
	fixed     bool            // the key has to stay: the user named it, or the table has no rowid
	sureAfter int64           // a column that is unique in this many rows counts as a key
}

// Object is an index, view or trigger of the file.
type Object struct{ Type, Name, SQL string }

// ForeignKey refers to a table of the draft.
type ForeignKey struct {
	SQL    string
	Parent *Table
	Late   bool // part of a circle: deployed after the rows are loaded
}

// index gives the place of a column, or -1.
func (t *Table) index(name string) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return c.Name == name })
}

// place says where a row is in the file.
func (t *Table) place(at int64) string { return fmt.Sprintf("%s %d of %s", t.line, at, short(t.From)) }

func names(columns []Column) []string {
	return slicesx.Map(columns, func(c Column) string { return c.Name })
}

// Source gives the source of the whole contract.
func (d *Draft) Source() string { return d.laidOut(d.write(true, true)) }

// Schema gives the source of the contract without its actions, for people to read.
func (d *Draft) Schema() string { return d.laidOut(d.write(true, false)) }

// loading gives the source for loading rows: without triggers and without foreign keys in a circle. It
// equals Source if the draft has neither.
func (d *Draft) loading() string { return d.laidOut(d.write(false, true)) }

func (d *Draft) laidOut(source string) string {
	if laid, err := aergosql.Format(d.Contract, source); err == nil {
		return laid
	}
	return source
}

func (d *Draft) write(whole, actions bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "-- Drafted from %s. Change it as you like.\nDIALECT 1;\n", short(d.From))
	for _, t := range d.Tables {
		b.WriteString(t.create(whole))
	}
	for i, o := range d.Objects {
		if o.Type == "trigger" && !whole {
			break
		}
		if i == 0 || o.Type != "index" {
			b.WriteString("\n")
		}
		b.WriteString(o.SQL + ";\n")
	}
	for _, t := range d.Tables {
		if actions {
			b.WriteString(t.actions())
		}
	}
	return b.String()
}

// compile compiles the whole draft.
func (d *Draft) compile(ctx context.Context) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if _, err := sqlcontract.Compile(d.Contract, d.write(true, true)); err != nil {
		return fault.New(fault.ImportRefused, "Import some tables only, with --table.", "no contract can be made from %s: %w", d.From, err)
	}
	return nil
}

// addFitting appends the items of more with which the draft still compiles to a list of the draft, and returns the rest. It
// tries many items at once, because compiling is slow.
func addFitting[T any](ctx context.Context, d *Draft, list *[]T, more []T) (rest []T) {
	before := *list
	*list = slices.Concat(before, more)
	if len(more) == 0 || d.compile(ctx) == nil {
		return nil
	}
	*list = before
	if len(more) == 1 {
		return more
	}
	half := len(more) / 2
	rest = addFitting(ctx, d, list, more[:half])
	return append(rest, addFitting(ctx, d, list, more[half:])...)
}

// create gives the CREATE TABLE statement.
func (t *Table) create(circles bool) string {
	var lines []string
	for i := range t.Columns {
		c := &t.Columns[i]
		rule := ""
		switch {
		case len(t.Key) == 1 && t.Key[0] == c.Name:
			rule = " PRIMARY KEY"
		case c.NotNull || slices.Contains(t.Key, c.Name):
			rule = " NOT NULL"
		}
		lines = append(lines, aergosql.Name(c.Name)+" "+c.Type+rule)
	}
	if len(t.Key) > 1 {
		lines = append(lines, "PRIMARY KEY ("+aergosql.Names(t.Key...)+")")
	}
	lines = append(lines, t.Unique...)
	for _, f := range t.Foreign {
		switch {
		case !f.Late:
			lines = append(lines, f.SQL)
		case circles:
			lines = append(lines, f.SQL+" DEFERRABLE INITIALLY DEFERRED")
		}
	}
	for i := range lines {
		if i < len(lines)-1 {
			lines[i] += ","
		}
		if i < len(t.Columns) {
			lines[i] += t.Columns[i].comment()
		}
	}
	rows := aergosql.Plural(int(t.Rows), "row") + " of " + short(t.From) + "."
	if t.KeyNote != "" {
		rows += " The key " + strings.Join(t.Key, ", ") + " " + t.KeyNote + "."
	}
	return "\n-- " + rows + "\nCREATE TABLE " + aergosql.Name(t.Name) + " (\n" + strings.Join(lines, "\n") + "\n);\n"
}

// comment gives the comment beside a column: its name in the file, if the draft changed it, and the
// unit of a scaled column, which a later import reads.
func (c *Column) comment() string {
	comment := ""
	plain := strings.NewReplacer(" ", "_", "-", "_").Replace(strings.ToLower(c.From))
	if c.field != numberOfRow && plain != strings.TrimRight(c.Name, "_") {
		comment = fmt.Sprintf(" -- %q", short(c.From))
	}
	if c.Scale > 0 {
		comment += " -- " + aergosql.Unit(c.Scale)
	}
	return comment
}

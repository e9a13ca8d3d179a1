package deployplan

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An outline has the declarations of a contract in the form of ir.Meaning, so that a rename changes none of them.
type outline struct {
	*ir.Contract
	meanings map[[2]string]string // by kind and name; the text after the name
	tables   map[string]*ir.Table // by identity
	units    aergosql.Units
}

func outlineOf(c *ir.Contract) outline {
	o := outline{Contract: c, meanings: map[[2]string]string{}, tables: map[string]*ir.Table{}, units: aergosql.UnitsOf(c.Source)}
	ed := sqltext.NewEditor(c.Name, c.Source)
	for _, d := range ed.Declarations() {
		if d.Name == "" {
			continue
		}
		meaning := ir.Meaning(c, ed.Tokens[d.At].End, ed.Tokens[d.To-1].End)
		if ed.Has(d.From, "CREATE", "UNIQUE") {
			meaning = "unique " + meaning
		}
		o.meanings[[2]string{d.Kind, d.Name}] = meaning
	}
	for _, t := range c.Tables {
		o.tables[t.StoredAs()] = t
	}
	return o
}

// meaning returns the text of a declaration after its name, or "" if there is no such declaration.
func (o outline) meaning(kind, name string) string {
	return o.meanings[[2]string{kind, aergosql.Fold(name)}]
}

// A tableOutline has the parts of a CREATE TABLE that decide whether stored rows must be read again. Columns are named by their
// identities.
type tableOutline struct {
	constraints []string          // each CHECK, UNIQUE and PRIMARY KEY without its name
	references  []string          // each FOREIGN KEY without its name
	names       []string          // the names of constraints
	derived     map[string]string // the collation of a column, and the type and expression of a generated one
	fields      []string          // the columns after the key in SQLite's records, with the dropped ones
	computed    map[string]bool   // the columns that get a value that is not a constant, if an INSERT leaves them out
}

func (o outline) table(t *ir.Table) tableOutline {
	ed := sqltext.NewEditor("", o.meaning("table", t.Name))
	out, key := tableOutline{derived: map[string]string{}, computed: map[string]bool{}}, t.StoredNames(t.Key)
	for _, d := range sqltext.Definitions(ed.Source, 0, len(ed.Tokens)) {
		if d.Dropped {
			out.fields = append(out.fields, aergosql.NameOf(ed.Val(d.From+2)))
		}
		var column *ir.Column
		name, stored := "", false
		if !d.Constraint {
			name = aergosql.NameOf(ed.Val(d.From))
			column, stored = ir.ColumnStoredAs(t, name), !slices.Contains(key, name)
		}
		for _, c := range sqltext.Clauses(ed.Source, d) {
			text := ed.Between(c.Body, c.To)
			if c.Body > c.From {
				out.names = append(out.names, c.Name(ed.Source))
			}
			switch c.Kind {
			case sqltext.Check:
				out.constraints = append(out.constraints, text)
			case sqltext.Unique, sqltext.PrimaryKey:
				out.constraints = append(out.constraints, name+" "+text)
			case sqltext.ForeignKey:
				if column == nil || column.StoredDefault() != nil {
					out.references = append(out.references, name+" "+text)
				} else {
					out.references = append(out.references, nullReference+name+" "+text)
				}
			case sqltext.Collate:
				out.derived[name] += text
			case sqltext.Generated:
				out.derived[name] += column.Type + " " + text
				stored = stored && strings.HasSuffix(text, " stored")
			}
		}
		if column != nil && !ir.ColumnStorage(column).HasDefault {
			out.computed[name] = ir.FillingOf(column).Computed != "" || ir.FillingOf(column).Identity != nil
		}
		if stored {
			out.fields = append(out.fields, name)
		}
	}
	return out
}

// nullReference begins the FOREIGN KEY of a column that is NULL in the rows that were stored before the column was added.
const nullReference = "null "

// missing returns the texts of a list that another list lacks.
func missing(list, from []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(x string) bool { return slices.Contains(from, x) })
}

package deployplan

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An outline gives the declarations of a contract in the form of ir.Meaning, so that a rename changes none of them.
type outline struct {
	*ir.Contract
	bodies map[[2]string]body   // by kind and name
	tables map[string]*ir.Table // by identity
	units  aergosql.Units
}

// body is the part of a declaration that follows its name.
type body struct {
	start, end int // offsets in the source
	unique     bool
}

func outlineOf(c *ir.Contract) outline {
	o := outline{Contract: c, bodies: make(map[[2]string]body, len(c.Schema)), tables: make(map[string]*ir.Table, len(c.Tables)), units: aergosql.UnitsOf(c.Source)}
	for _, s := range sqltext.Sections(c.Source) {
		if s.Kind != "" {
			o.bodies[[2]string{s.Kind, s.Name}] = body{s.Start + s.NameEnd, s.Start + s.End, s.Unique}
			continue
		}
		ed := sqltext.NewEditor(c.Name, s.Text)
		for _, d := range ed.Declarations() {
			if d.Name != "" {
				o.bodies[[2]string{d.Kind, d.Name}] = body{s.Start + ed.Tokens[d.At].End, s.Start + ed.Tokens[d.To-1].End, ed.Has(d.From, "CREATE", "UNIQUE")}
			}
		}
	}
	for _, t := range c.Tables {
		o.tables[t.StoredAs()] = t
	}
	return o
}

// body returns the zero value if there is no such declaration.
func (o outline) body(kind, name string) body { return o.bodies[[2]string{kind, aergosql.Fold(name)}] }

func (o outline) declares(kind, name string) bool { return o.body(kind, name) != body{} }

// meaning returns the text of a declaration after its name, or "" if there is no such declaration.
func (o outline) meaning(kind, name string) string {
	b := o.body(kind, name)
	meaning := ir.Meaning(o.Contract, b.start, b.end)
	if b.unique {
		return "unique " + meaning
	}
	return meaning
}

// sameMeaning compares the meanings of two declarations. It does not compute them for a declaration that is unchanged.
func sameMeaning(old, new outline, kind, oldName, newName string) bool {
	was, is := old.body(kind, oldName), new.body(kind, newName)
	sameMention := func(a, b ir.Mention) bool {
		sharesColumn := a.Column != nil && a.Column == b.Column
		return a.Start-was.start == b.Start-is.start && (sharesColumn || a.StoredAs() == b.StoredAs())
	}
	sameText := was.unique == is.unique && old.Source[was.start:was.end] == new.Source[is.start:is.end]
	if sameText && slices.EqualFunc(ir.Mentions(old.Contract, was.start, was.end), ir.Mentions(new.Contract, is.start, is.end), sameMention) {
		return true
	}
	return old.meaning(kind, oldName) == new.meaning(kind, newName)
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

package rowkeys

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A table has its keys. The first is the primary key.
type table struct {
	*sqlcontract.Table
	keys []key
}

// A key is a unique key of a table, or a foreign key.
type key struct {
	name    string // of the table that has the unique key, and of its columns in alphabetical order
	columns []int  // in that order; without expressions, so rows that differ only in these have one lock
	inputs  []int  // the columns on which the value depends
	refers  bool   // it is a foreign key
}

// tablesOf returns the tables of a contract by their names in the state.
func tablesOf(c *sqlcontract.Contract) map[string]*table {
	byName, byStoredName := map[string]*table{}, map[string]*table{}
	for _, definition := range c.Tables {
		t := &table{Table: definition}
		t.keys = []key{t.newKey(t.Name, t.KeyNames(), t.KeyNames())}
		byName[aergosql.Fold(t.Name)], byStoredName[t.StoredAs()] = t, t

		for _, foreign := range sqlcontract.ForeignKeys(definition) {
			t.addForeignKey(c, foreign)
		}
	}

	for _, object := range c.Schema {
		t := byName[aergosql.Fold(object.Table)]
		switch {
		case t == nil:
		case object.Type == "table":
			t.addConstraints(sqltext.NewCursor(object.Name, object.SQL))
		case object.Type == "index":
			t.addIndex(sqltext.NewCursor(object.Name, object.Statement()))
		}
	}
	return byStoredName
}

// newKey returns the key whose value has the table's columns own, and stands for the columns named of the table owner.
func (t *table) newKey(owner string, named, own []string) key {
	columnFor := map[string]int{}
	var k key
	var names []string
	for i, name := range named {
		column := t.column(own[i])
		k.inputs = append(k.inputs, t.inputsOf(column)...)
		if !t.Columns[column].Generated {
			names = append(names, aergosql.Fold(name))
			columnFor[aergosql.Fold(name)] = column
		}
	}

	slices.Sort(names)
	for _, name := range names {
		k.columns = append(k.columns, columnFor[name])
	}
	k.name = aergosql.Fold(owner) + "(" + strings.Join(names, ",") + ")"
	return k
}

// column returns the position of a column, or -1.
func (t *table) column(name string) int {
	return slices.IndexFunc(t.Columns, func(c sqlcontract.Column) bool { return aergosql.Fold(c.Name) == aergosql.Fold(name) })
}

// inputsOf returns the stored columns from which a column may be computed.
func (t *table) inputsOf(column int) []int {
	if t.Columns[column].Generated {
		return t.Values
	}
	return []int{column}
}

func (t *table) addForeignKey(c *sqlcontract.Contract, foreign sqlcontract.ForeignKey) {
	referenced := foreign.To
	if parent := c.Table(foreign.Parent); referenced == nil && parent != nil {
		referenced = parent.KeyNames()
	}
	if len(referenced) != len(foreign.From) { // SQLite refuses every write of such a table
		return
	}

	k := t.newKey(foreign.Parent, referenced, foreign.From)
	k.refers = true
	t.keys = append(t.keys, k)
}

// addConstraints adds the UNIQUE constraints of a CREATE TABLE.
func (t *table) addConstraints(text *sqltext.Cursor) {
	for _, d := range sqltext.Definitions(text.Source, 0, text.End) {
		for _, clause := range sqltext.Clauses(text.Source, d) {
			if clause.Kind != sqltext.Unique {
				continue
			}
			if d.Constraint {
				t.addUnique(sqltext.Cursor{Source: text.Source, Next: clause.Body, End: clause.To})
				continue
			}
			column := []string{aergosql.NameOf(text.Val(d.From))}
			t.keys = append(t.keys, t.newKey(t.Name, column, column))
		}
	}
}

// addIndex adds a CREATE INDEX if it is unique.
func (t *table) addIndex(text *sqltext.Cursor) {
	if text.Take("CREATE", "UNIQUE") {
		t.addUnique(*text)
	}
}

// addUnique adds the key whose terms are in the next parentheses. The condition of a partial index may follow.
func (t *table) addUnique(text sqltext.Cursor) {
	text.UpTo("(")
	terms := sqltext.Cursor{Source: text.Source, Next: text.Next + 1, End: sqltext.Closing(text.Source, text.Next)}

	var columns []string
	for _, term := range terms.List() {
		if name, ok := t.columnOfTerm(term); ok {
			columns = append(columns, name)
		}
	}
	k := t.newKey(t.Name, columns, columns)
	for i := text.Next; i < text.End; i++ {
		if column := t.column(aergosql.NameOf(text.Val(i))); column >= 0 {
			k.inputs = append(k.inputs, t.inputsOf(column)...)
		}
	}
	t.keys = append(t.keys, k)
}

// wordsOfTerms may stand beside a column in a term of an index. Equal values of such a term have the same canonical text.
var wordsOfTerms = []string{"(", ")", "ASC", "DESC", "LOWER", "UPPER", "PG_LOWER", "PG_UPPER"}

// columnOfTerm returns the column that a term of an index consists of.
func (t *table) columnOfTerm(term sqltext.Cursor) (name string, ok bool) {
	for !term.AtEnd() {
		switch {
		case name == "" && t.column(aergosql.NameOf(term.Val(term.Next))) >= 0 && !term.Op(term.Next+1, "("):
			name = aergosql.NameOf(term.TakeName())
		case term.Take("COLLATE"):
			term.TakeName()
		case !term.TakeOne(wordsOfTerms...):
			return "", false
		}
	}
	return name, name != ""
}

package adhoc

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An application creates its schema with hundreds of statements in one transaction. Most of them add a table, an index or a constraint, which can break no other
// declaration. So only the table is compiled, with those that it refers to. The deploy, or the next other statement, compiles the whole source.

// manyObjects is the size of a schema from which that saves time.
const manyObjects = 32

// extend applies such a statement to the draft. It reports false for any other, and for one that fails.
func (s *ddl) extend() bool {
	d := &s.draft
	if s.old == nil || s.dialect < 2 || len(s.old.Schema) < manyObjects || s.conditional || s.end < len(s.Tokens) || d.edited == nil {
		return false
	}
	table, before, after := s.addition()
	if after == "" || before != "" && strings.Count(s.old.Source, before) != 1 {
		return false
	}
	edit := func(source string) string {
		if before == "" {
			return strings.TrimRight(source, " \n") + "\n" + after
		}
		return strings.Replace(source, before, after, 1)
	}
	needed := []string{table}
	for i := range s.Tokens {
		if s.Has(i, "REFERENCES") {
			needed = append(needed, aergosql.NameOf(s.Val(i+1)))
		}
	}
	part, err := s.state.Compile(s.contract, edit(excerpt(s.old, needed)))
	if err != nil || part.Table(table) == nil || s.old.Table(table) == nil && s.old.TableStoredAs(part.Table(table).StoredAs()) != nil {
		return false
	}
	d.edited, d.Source, d.extended = withTable(s.old, edit(s.old.Source), part, part.Table(table)), edit(d.Source), true
	return true
}

// addition returns the table that a statement adds or adds to, and the text that it replaces or appends. after is "" if it does anything else.
func (s *ddl) addition() (table, before, after string) {
	o := slicesx.Find(s.old.Schema, func(o ir.Object) bool { return unicode15.EqualFold(o.Name, s.object) })
	switch {
	case s.command == "CREATE" && s.kind == "table" && o.Name == "":
		after, _ = s.created()
		return s.object, "", after
	case s.command == "CREATE" && s.kind == "index" && o.Name == "":
		after, _ = s.created()
		return aergosql.NameOf(s.Val(s.at + 2)), "", after
	case s.command == "ALTER" && s.kind == "table" && o.Type == s.kind && s.Has(s.at+1, "ADD", "CONSTRAINT"):
		a := &alteration{ddl: s, Cursor: s.actions(), text: o.Statement()}
		a.Take("ADD")
		if a.add() == nil { // it refuses a second action
			return s.object, o.Statement(), a.text
		}
	}
	return "", "", ""
}

// excerpt returns a source with some tables of a contract, all that they refer to, and the unique indexes of these.
func excerpt(c *ir.Contract, names []string) string {
	needed := map[string]bool{}
	for i := 0; i < len(names); i++ {
		if t := c.Table(names[i]); t != nil && !needed[t.Name] {
			needed[t.Name] = true
			names = append(names, slicesx.Map(ir.ForeignKeys(t), func(k ir.ForeignKey) string { return k.Parent })...)
		}
	}
	statements := []string{"DIALECT 2"}
	for _, o := range c.Schema {
		if needed[o.Table] && (o.Type == "table" || ir.IsUnique(o)) {
			statements = append(statements, o.Statement()+o.Tail())
		}
	}
	return strings.Join(statements, ";\n") + ";\n"
}

// withTable returns a contract with a table and its indexes from another one. Its offsets and lines are not valid, so it only describes the source.
func withTable(c *ir.Contract, source string, from *ir.Contract, t *ir.Table) *ir.Contract {
	with := *c
	with.Source, with.Code = source, objectstore.Sum(objectstore.KindCode, []byte(source))
	with.Tables, with.Schema = slices.Clone(c.Tables), slices.Clone(c.Schema)
	if i := slices.Index(c.Tables, c.Table(t.Name)); i >= 0 {
		with.Tables[i] = new(*t)
	} else {
		with.Tables = append(with.Tables, new(*t))
	}
	for _, o := range from.Schema {
		if o.Table != t.Name {
			continue
		} else if i, found := slices.BinarySearchFunc(with.Schema, o, ir.CompareObjects); found {
			with.Schema[i] = o
		} else {
			with.Schema = slices.Insert(with.Schema, i, o)
		}
	}
	return &with
}

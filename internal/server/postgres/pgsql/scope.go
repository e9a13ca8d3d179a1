package pgsql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// scope has the names that the expressions of one query can use.
type scope struct {
	outer *scope
	namespace
	with    map[string]*commonTable
	windows map[string]*ast.WindowDef

	clause string // that is being translated; empty for the select list and ORDER BY
	bare   bool   // its own columns need no table's name
	counts counts

	sets     []set // the set-returning functions of the select list
	setTable string
}

// counts has the numbers of the calls in a query so far.
type counts struct{ aggregates, windows, sets int }

// namespace has the tables of a FROM clause or of a part of it.
type namespace struct {
	tables []*rangeVar
	fields []field // in the order of a star
}

// field is a column under the name that it has in some place.
type field struct {
	name string
	*expr
}

// rangeVar is a table under its name in a query.
type rangeVar struct {
	schema, name string
	alias        string // in the translation
	scope        *scope
	fields       []field
	key          []*expr
	optional     bool // an outer join may find no row of it
	scalar       bool // it is a function of one value, for which its name stands
}

// source is an entry of FROM.
type source struct {
	namespace
	sql    string
	joined bool
}

func (n *namespace) add(s source) {
	for _, r := range s.tables {
		if slices.ContainsFunc(n.tables, func(x *rangeVar) bool {
			return x.name == r.name && (x.schema == r.schema || x.schema == "" || r.schema == "")
		}) {
			panic(errorf("42712", "table name %q specified more than once", r.name))
		}
	}
	n.tables, n.fields = slices.Concat(n.tables, s.tables), slices.Concat(n.fields, s.fields)
}

// within reports whether a scope encloses this one.
func (in *scope) within(other *scope) bool {
	return in != nil && (in == other || in.outer.within(other))
}

// during names the clause that is being translated, until the result is called.
func (in *scope) during(clause string) func() {
	before := in.clause
	in.clause = clause
	return func() { in.clause = before }
}

// withoutSets returns a function that refuses the set-returning functions that have come since.
func (in *scope) withoutSets(construct string) func() {
	before := in.counts.sets
	return func() { refuseIf(in.counts.sets > before, "a set-returning function in "+construct) }
}

func (t *translator) condition(n *ast.Node, in *scope, clause string) *expr {
	defer in.during(clause)()
	return t.boolean(t.expr(n, in), clause)
}

// where translates a WHERE clause, which may be nil.
func (t *translator) where(n *ast.Node, in *scope) string {
	if n == nil {
		return ""
	}
	return " WHERE " + t.condition(n, in, "WHERE").sql
}

// maxTables is the number of tables and subqueries in a statement.
const maxTables = 10_000

// alias returns a name that no other table of the statement has.
func (t *translator) alias(wanted string) string {
	folded := aergosql.Fold(wanted)
	if t.aliases[folded]++; len(t.aliases) > maxTables {
		check(errTooComplex)
	} else if n := t.aliases[folded]; n > 1 {
		return t.alias(fmt.Sprint(wanted, "_", n))
	}
	return Quote(wanted)
}

// rangeOf gives a relation its names in a scope. The SQL of the result is only its alias.
func (t *translator) rangeOf(r *Relation, as *ast.Alias, in *scope) source {
	alias := t.alias(cmp.Or(r.Stored, r.Name))
	return t.rangeWith(r, as, in, alias, func(_ int, c *Column) string { return c.read(alias + "." + c.sql()) })
}

func (t *translator) rangeWith(r *Relation, as *ast.Alias, in *scope, alias string, read func(int, *Column) string) source {
	v := &rangeVar{schema: r.Schema, name: r.Name, alias: alias, scope: in}
	for i := range r.Columns {
		c := &r.Columns[i]
		e := t.node(c.Type, read(i, c))
		e.column, e.table = c, v
		e.collation.name, e.origin = c.Collation, r.originOf(c)
		if v.fields = append(v.fields, field{c.Name, e}); slices.Contains(r.Key, c.Name) {
			v.key = append(v.key, e)
		}
	}
	return source{namespace: v.renamed(as), sql: alias}
}

// renamed applies an alias, which may be nil.
func (v *rangeVar) renamed(as *ast.Alias) namespace {
	if as != nil {
		v.schema, v.name = "", as.Aliasname
		names := Names(as.Colnames)
		for i, f := range v.fields {
			if len(names) > 0 && !f.hidden() {
				v.fields[i].name, names = names[0], names[1:]
			}
		}
		if len(names) > 0 {
			panic(errorf("42P10", "table %q has fewer columns than its alias", v.name))
		}
	}
	return namespace{[]*rangeVar{v}, v.fields}
}

func (f field) hidden() bool { return f.column != nil && f.column.Hidden }

func shown(fields []field) []field { return slices.DeleteFunc(slices.Clone(fields), field.hidden) }

// neverNull reports whether the value is known not to be NULL.
func (e *expr) neverNull() bool {
	return e.cell != nil || e.column != nil && e.column.NotNull && !e.table.optional
}

// fieldNamed returns the only field with a name, or nil.
func fieldNamed(fields []field, name string) (found *expr) {
	for _, f := range fields {
		if f.name == name && found != nil {
			panic(errorf("42702", "column reference %q is ambiguous", name))
		} else if f.name == name {
			found = f.expr
		}
	}
	return found
}

// find returns a column of the innermost scope that has it, or nil.
func (in *scope) find(name string) (e *expr) {
	for ; in != nil && e == nil; in = in.outer {
		e = fieldNamed(in.fields, name)
	}
	return e
}

// table returns a table by its name, which may have a schema, or nil.
func (in *scope) table(path []string) (found *rangeVar) {
	refuseIf(len(path) > 2, "a name with a database")
	for name := path[len(path)-1]; in != nil && found == nil; in = in.outer {
		for _, v := range in.tables {
			if matches := v.name == name && (len(path) == 1 || v.schema == path[0]); matches && found != nil {
				panic(errorf("42P09", "table reference %q is ambiguous", name))
			} else if matches {
				found = v
			}
		}
	}
	return found
}

func (in *scope) mustTable(path []string) *rangeVar {
	if v := in.table(path); v != nil {
		return v
	}
	panic(errorf("42P01", "missing FROM-clause entry for table %q", path[len(path)-1]))
}

var systemColumns = []string{"ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"}

func (t *translator) columnRef(n *ast.ColumnRef, in *scope) *expr {
	names := Names(n.Fields)
	path, name := names[:len(names)-1], names[len(names)-1]
	var e *expr
	switch {
	case name == "":
		return t.wholeRow(in.mustTable(path), in)
	case len(path) > 0:
		e = fieldNamed(in.mustTable(path).fields, name)
	default:
		if e = in.find(name); e == nil && in.table(names) != nil {
			return t.wholeRow(in.table(names), in)
		}
	}
	if e == nil {
		refuseIf(slices.Contains(systemColumns, name), "the system column "+name)
		refuseIf(t.stored != "" && in.tables == nil, "a column in "+t.stored)
		panic(errorf("42703", "column %q does not exist", strings.Join(names, ".")))
	}
	return t.use(e, in)
}

// jsonColumns are those of json_each, which would hide a column without a table's name.
var jsonColumns = []string{"key", "value", "type", "atom", "id", "parent", "fullkey", "path", "json", "root"}

// use notes that the statement names a column.
func (t *translator) use(e *expr, in *scope) *expr {
	t.refs = append(t.refs, e)
	if !in.bare || e.column == nil || e.table.scope != in || t.stored == "" && slices.Contains(jsonColumns, aergosql.Fold(e.column.Name)) {
		return e
	}
	short := *e
	short.sql = e.column.read(e.column.sql())
	if strings.HasPrefix(t.stored, "index ") { // ON CONFLICT must find the index by its SQL, whichever release has made it
		return unpadded(&short)
	}
	return &short
}

func (t *translator) wholeRow(v *rangeVar, in *scope) *expr {
	fields := shown(v.fields)
	if len(fields) == 1 && v.scalar {
		return t.use(fields[0].expr, in)
	}
	e := t.row(slicesx.Map(fields, func(f field) string { return f.name }), slicesx.Map(fields, func(f field) *expr { return t.use(f.expr, in) }))
	e.table = v
	return e
}

// star returns the columns of * or table.*. ok is false for any other expression.
func (t *translator) star(n *ast.Node, in *scope) (fields []field, ok bool) {
	path := n.GetColumnRef().GetFields()
	switch {
	case len(path) == 0 || path[len(path)-1].GetAStar() == nil:
		return nil, false
	case len(path) > 1:
		fields = in.mustTable(Names(path[:len(path)-1])).fields
	case len(in.tables) == 0:
		panic(errorf("42601", "SELECT * with no tables specified is not valid"))
	default:
		fields = in.fields
	}
	return slicesx.Map(shown(fields), func(f field) field { return field{f.name, t.use(f.expr, in)} }), true
}

// items translates a list of expressions in which a star stands for several.
func (t *translator) items(list []*ast.Node, in *scope) (values []*expr) {
	for _, n := range list {
		if fields, is := t.star(n, in); is {
			values = append(values, slicesx.Map(fields, func(f field) *expr { return f.expr })...)
		} else {
			values = append(values, t.expr(n, in))
		}
	}
	return values
}

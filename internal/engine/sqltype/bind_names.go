package sqltype

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// relation has the columns of a table or a query.
type relation struct {
	fields  []field
	opaque  bool // it has further columns that are not known
	ordered bool // its rows come in an order that no plan changes
	single  bool // it has at most one row
}

// field is a column of a relation.
type field struct {
	name string
	value
	hidden bool // a star does not include it
	merged bool // USING has merged it with a column to its left
}

// scope has the names that an expression can use.
type scope struct {
	outer   *scope
	with    map[string]*definition
	tables  []*rangeTable
	aliases []field // of the select list, which SQLite lets the other clauses use

	aggregated bool    // an aggregate function reads its rows
	calls      []*expr // the aggregate and window functions whose result depends on the order of the rows
}

// rangeTable is a table under the name that it has in a scope.
type rangeTable struct {
	relation
	schema, name string
	source       *source
	table        *Table // nil unless it is a table or view of the schema
	definition   *query // of a subquery or a table of WITH
	qualified    bool   // its columns are visible only after its name, as those of NEW in a trigger
}

// columnRead is the use of a column.
type columnRead struct {
	table  *rangeTable
	column string
}

// definition is a table of WITH. It is bound at its first use, because it may use a later one.
type definition struct {
	*commonTable
	scope  *scope
	result *relation
}

func fieldsOf(columns []Column) []field {
	fields := make([]field, len(columns))
	for i, c := range columns {
		fields[i] = field{name: c.Name, value: value{typ: c.Type, declared: c.Declared, affinity: true}}
	}
	return fields
}

// find returns the first field with this name.
func (b *binder) find(fields []field, name string) (field, bool) {
	if b.spend(1 + len(fields)) {
		for i := range fields {
			if unicode15.EqualFold(fields[i].name, name) {
				return fields[i], true
			}
		}
	}
	return field{}, false
}

// use records a name that stands for a table or view of the schema, or for one of its columns.
func (b *binder) use(at span, t *Table, column string) {
	if t != nil && !b.describing {
		b.uses = append(b.uses, Use{Start: at.start, End: at.end, Table: t, Column: column})
	}
}

// with returns a scope that has the tables of a WITH.
func (b *binder) with(tables []*commonTable, outer *scope) *scope {
	if tables == nil {
		return outer
	}
	in := &scope{outer: outer, with: map[string]*definition{}}
	for _, t := range tables {
		in.with[t.name] = &definition{commonTable: t, scope: in}
	}
	return in
}

// unused binds the tables of a WITH that nothing has read, because they can have parameters.
func (b *binder) unused(tables []*commonTable, in *scope) {
	for _, t := range tables {
		b.defined(in.with[t.name])
	}
}

// defined returns the columns of a table of WITH or a view. A recursive table sees itself with the columns of its first arm.
func (b *binder) defined(d *definition) *relation {
	if d.result != nil {
		return d.result
	}
	named := func(r *relation) *relation {
		r = b.closed(r)
		for i := range min(len(r.fields), len(d.columns)) {
			r.fields[i].name = unquoted(b.sql[d.columns[i].start:d.columns[i].end])
		}
		return r
	}
	d.result = &relation{opaque: true}
	arms := d.query.arms
	recursive := len(arms) > 1 && slices.ContainsFunc(arms[len(arms)-1].from, func(s *source) bool { return s.name.text == d.name })
	var first []field
	b.scanning++
	d.result = named(b.query(d.query, d.scope, demand{recursive: recursive, each: func(arm int, r *relation) {
		if arm > 0 || !recursive {
			return
		}
		*r = *b.closed(r)
		d.result, first = named(r), slices.Clone(r.fields)
		for i, f := range d.result.fields {
			if f.typ == Null { // the later arms give it values
				d.result.fields[i].typ = Unknown
			}
		}
	}}))
	b.scanning--
	for i := range min(len(first), len(d.result.fields)) {
		if f := d.result.fields[i]; f.typ.Extended() && f.typ != first[i].typ {
			b.refuse(first[i].at, Mismatch, "column "+f.name+" of the recursive table "+d.name+" begins as "+sqlName(first[i].typ)+", but becomes "+sqlName(f.typ),
				"Cast its first value: CAST(… AS "+sqlName(f.typ)+").")
		}
	}
	return d.result
}

// closed returns the columns of a subquery as the outer query sees them. What still has no type is text, as in PostgreSQL.
func (b *binder) closed(r *relation) *relation {
	out := *r
	out.fields = slices.Clone(r.fields)
	for i, f := range out.fields {
		out.fields[i].value = b.settle(f.value, Text)
	}
	return &out
}

// from adds the tables of a FROM clause to a scope.
func (b *binder) from(sources []*source, in *scope) {
	for _, s := range sources {
		left := len(in.tables)
		if s.nested == nil {
			in.tables = append(in.tables, b.source(s, in))
		} else if b.from(s.nested, in); s.alias != "" {
			for _, t := range in.tables[left:] {
				t.name = s.alias
			}
		}
		if s.natural || s.using != nil {
			b.merge(s, in.tables[:left], in.tables[left:])
		}
	}
}

// merge marks the columns of the right side of a join that USING or NATURAL merges with those of the left side.
func (b *binder) merge(s *source, left, right []*rangeTable) {
	for _, t := range right {
		if !b.spend(len(t.fields) * (fieldSteps + len(s.using))) {
			return
		}
		t.fields = slices.Clone(t.fields)
		for j := range t.fields {
			f := &t.fields[j]
			listed := slices.IndexFunc(s.using, func(n name) bool { return n.text == aergosql.Fold(f.name) })
			if listed < 0 && !s.natural {
				continue
			}
			f.merged = f.merged || listed >= 0
			for _, l := range left {
				other, found := b.find(l.fields, f.name)
				if !found || other.hidden {
					continue
				}
				if f.merged = true; listed >= 0 {
					b.use(s.using[listed].span, l.table, other.name)
					b.use(s.using[listed].span, t.table, f.name)
				}
				if other.typ != f.typ && (other.typ.Extended() || f.typ.Extended()) {
					b.refuse(&expr{span: s.span}, Mismatch, "the joined column "+f.name+" is "+sqlName(other.typ)+" on one side and "+sqlName(f.typ)+" on the other", "Join with ON.")
				}
				break
			}
		}
	}
}

// source binds an entry of FROM.
func (b *binder) source(s *source, in *scope) *rangeTable {
	if s.query != nil {
		return &rangeTable{name: s.alias, source: s, definition: s.query, relation: *b.closed(b.query(s.query, in.outer, demand{}))}
	}
	if s.called {
		return b.tableFunction(s, in)
	}
	for at := in; at != nil && s.schema.text == "" && s.revision == "" && b.spend(1); at = at.outer {
		if d := at.with[s.name.text]; d != nil {
			return &rangeTable{name: s.alias, source: s, definition: d.query, relation: *b.defined(d)}
		}
	}
	return b.table(s)
}

// tableFunction binds the call of a table function. Its parameters are hidden columns.
func (b *binder) tableFunction(s *source, in *scope) *rangeTable {
	f := b.Schema.Routine("", s.name.text)
	if f == nil {
		f = tableFunctions[s.name.text]
	}
	t := &rangeTable{name: s.alias, source: s, relation: relation{opaque: f == nil, ordered: true}}
	if f == nil {
		f = &Routine{}
	}
	params := f.Params
	if f.Keyed && len(s.args) > 0 && s.args[0].kind == literalExpr {
		if table := b.lookUp(newParser(s.args[0].text).qualified(), ""); table != nil {
			params = slices.Concat(params[:1], table.Key)
		}
	}
	b.arguments(b.exprs(s.args, in), params)
	if b.spend((len(f.Results) + len(f.Params)) * fieldSteps) {
		t.fields = fieldsOf(slices.Concat(f.Results, f.Params))
	}
	for i := len(f.Results); i < len(t.fields); i++ {
		t.fields[i].hidden = true
	}
	b.mayFail()
	return t
}

// lookUp returns a table or view of the schema, or nil.
func (b *binder) lookUp(s *source, revision string) *Table {
	for i := 0; s.schema.text == "" && s.revision == "" && i < len(b.search) && b.spend(fieldSteps); i++ {
		if t := b.Schema.Table(b.search[i], s.name.text, revision); t != nil {
			return t
		}
	}
	if !b.spend(fieldSteps) {
		return nil
	}
	return b.Schema.Table(s.schema.text, s.name.text, revision)
}

// table binds a table or view of the schema.
func (b *binder) table(s *source) *rangeTable {
	revision := cmp.Or(s.revision, b.revision)
	t := b.lookUp(s, revision)
	if t == nil || !b.spend(len(t.Columns)*fieldSteps) {
		return &rangeTable{schema: s.schema.text, name: s.alias, source: s, relation: relation{opaque: true}}
	}
	b.use(s.name.span, t, "")
	if s.revision == "" && t.Revision == "" && !b.Replayed && !slices.Contains(b.search, t.Schema) {
		b.search = append(b.search, t.Schema)
	}
	if t.View == "" {
		return b.stored(s, t)
	}
	revision = cmp.Or(t.Revision, revision)
	key := [3]string{t.Schema, s.name.text, revision}
	if b.views == nil {
		b.views = map[[3]string]*relation{}
	}
	if b.views[key] == nil {
		b.views[key] = &relation{opaque: true}
		b.views[key] = b.view(t, revision)
	}
	return &rangeTable{relation: *b.views[key], schema: t.Schema, name: s.alias, source: s, table: t}
}

// stored returns a table of the schema that is not a view.
func (b *binder) stored(s *source, t *Table) *rangeTable {
	b.extended = b.extended || t.Dialect > 1
	r := &rangeTable{relation: relation{fields: fieldsOf(t.Columns)}, schema: t.Schema, name: aergosql.Fold(s.alias), source: s, table: t}
	for i := range r.fields {
		r.fields[i].collated = true
	}
	return r
}

// view returns the columns of a view of the schema, which is bound as its contract has bound it.
func (b *binder) view(t *Table, revision string) *relation {
	p := newParser(t.View)
	view := p.view()
	if p.end(); !b.spend(len(p.tokens)) || p.failed || p.parameters() > 0 {
		return &relation{opaque: true}
	}
	inner := &binder{work: b.work, Env: Env{Schema: b.Schema, Replayed: t.Dialect > 1}, sql: t.View, search: []string{t.Schema}, revision: revision, exact: &fractions{}}
	inner.describing = b.describing && t.Dialect < 2
	inner.verbatim = inner.describing
	r := inner.defined(&definition{commonTable: view})
	for i := range r.fields {
		r.fields[i].inexact = nil // they are not in this statement
	}
	return r
}

// column resolves a column in the innermost scope that has it.
func (b *binder) column(e *expr, in *scope) value {
	for ; in != nil && b.spend(1+len(in.tables)); in = in.outer {
		opaque := false
		for _, t := range in.tables {
			if e.table.text != t.name && (e.table.text != "" || t.qualified) || e.schema.text != "" && e.schema.text != t.schema && t.schema != "" {
				continue
			}
			if f, found := b.find(t.fields, e.text); found {
				if e.table.text != "" && !t.source.aliased {
					b.use(e.table.span, t.table, "")
				}
				b.use(e.head, t.table, f.name)
				return b.read(t, f)
			}
			opaque = opaque || t.opaque
		}
		if f, found := b.find(in.aliases, e.text); found && e.table.text == "" && !opaque {
			b.reads, b.inexact = append(b.reads, f.at.reads...), append(b.inexact, f.inexact...)
			b.spend(len(f.at.reads) + len(f.inexact))
			b.collations += min(b.collations, 1) // SQLite puts the expression here, with any collation inside it
			f.collated = false
			return f.value
		}
		if opaque {
			break
		}
	}
	if e.table.text == "" && (e.text == "true" || e.text == "false") {
		return value{typ: Bool}
	}
	return value{}
}

// read returns the value of a table's column, and logs its use.
func (b *binder) read(t *rangeTable, f field) value {
	b.spend(len(f.inexact))
	b.reads, b.inexact = append(b.reads, columnRead{t, f.name}), append(b.inexact, f.inexact...)
	f.column = f.name
	f.collated = f.collated && t.table != nil && t.table.View == "" && !t.qualified
	return f.value
}

package sqltype

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// binder resolves the names of one statement or view, and gives its expressions their types.
type binder struct {
	*work
	schema   Schema
	sql      string
	search   []string // the schemas in which an unqualified table is looked for first
	revision string   // of the tables of a view that is read AS OF a revision
	verbatim bool     // SQLite runs the text as it is, because it defines a view
	params   []parameter
	edits    []edit
	err      *Error // the first one
}

// work is shared by the binders of a statement and of the views that it reads.
type work struct {
	depth, steps int
	exhausted    bool
	views        map[[3]string]*relation // by schema, name and revision
}

// parameter is what is known about a parameter.
type parameter struct {
	typ     Type
	uses    int
	ignored int  // uses where its type cannot change the result
	needed  bool // it is compared with a value of unknown type
}

// relation has the columns of a table or a query.
type relation struct {
	fields []field
	opaque bool // it has further columns that are not known
}

// field is a column of a relation.
type field struct {
	name string
	value
	generated bool
	hidden    bool // a star does not include it
	merged    bool // USING has merged it with a column to its left
}

// scope has the names that an expression can use.
type scope struct {
	outer   *scope
	with    map[string]*definition
	tables  []rangeTable
	aliases []field // of the select list, which SQLite lets the other clauses use
}

// rangeTable is a table under the name that it has in a scope.
type rangeTable struct {
	schema, name string
	relation
}

// definition is a table of WITH. It is bound at its first use, because it may use a later one.
type definition struct {
	*commonTable
	scope  *scope
	result *relation
}

func (b *binder) fail(err *Error) {
	if b.err == nil {
		b.err = err
	}
}

// spend counts steps of work, and tells whether the work may go on.
func (w *work) spend(steps int) bool {
	w.steps += steps
	w.exhausted = w.exhausted || w.steps > maxSteps || w.depth > maxDepth
	return !w.exhausted
}

// enter counts a level of nesting, which the caller ends with leave.
func (w *work) enter() bool {
	w.depth++
	return w.spend(1)
}

func (w *work) leave() { w.depth-- }

// fieldSteps is the cost of copying a column. It bounds the memory that stars can take.
const fieldSteps = 100

// statement binds a statement, and returns its result or nil.
func (b *binder) statement(s *statement) *relation {
	in := b.with(s.with, nil)
	defer b.unused(s.with, in)
	switch {
	case s.target == nil:
		return b.query(s.query, in, nil)
	case s.target.called:
		return b.call(s, in)
	}
	target := b.table(s.target)
	if s.query != nil {
		into := b.columnTypes(target.relation, s.columns)
		b.query(s.query, in, func(_ int, row *relation) {
			for i := range min(len(row.fields), len(into)) {
				row.fields[i].value = b.assign(row.fields[i].value, into[i])
			}
		})
	}
	body := &scope{outer: in, tables: []rangeTable{target}}
	if s.query != nil {
		body.tables = append(body.tables, rangeTable{name: "excluded", relation: target.relation})
	}
	b.from(s.body.from, body)
	b.clauses(&s.body, body)
	for _, set := range s.set {
		into, values := b.columnTypes(target.relation, set.columns), b.expr(set.value, body).members()
		for i := range min(len(values), len(into)) {
			b.assign(values[i], into[i])
		}
	}
	if s.returning == nil {
		return nil
	}
	target.name = s.target.name // RETURNING does not know the alias
	return b.items(s.returning, &scope{outer: in, tables: []rangeTable{target}})
}

// columnTypes returns the types of the named columns, or without names of those that an INSERT fills.
func (b *binder) columnTypes(r relation, names []string) (types []Type) {
	for _, name := range names {
		f, _ := b.find(r.fields, name)
		types = append(types, f.typ)
	}
	for i := 0; names == nil && i < len(r.fields); i++ {
		if !r.fields[i].generated {
			types = append(types, r.fields[i].typ)
		}
	}
	return types
}

// call binds the arguments of an action.
func (b *binder) call(s *statement, in *scope) *relation {
	action := b.schema.Routine(s.target.schema, s.target.name)
	if action == nil {
		return nil
	}
	params := fieldsOf(action.Params)
	for i, arg := range s.target.args {
		param, _ := b.find(params, s.columns[i])
		if s.columns[i] == "" && i < len(params) {
			param = params[i]
		}
		b.assign(b.expr(arg, in), param.typ)
	}
	return &relation{fields: fieldsOf(action.Results)}
}

func fieldsOf(columns []Column) []field {
	fields := make([]field, len(columns))
	for i, c := range columns {
		fields[i] = field{name: c.Name, value: value{typ: c.Type, affinity: true}, generated: c.Generated}
	}
	return fields
}

// find returns the first field with this name.
func (b *binder) find(fields []field, name string) (field, bool) {
	if b.spend(1 + len(fields)) {
		for i := range fields {
			if strings.EqualFold(fields[i].name, name) {
				return fields[i], true
			}
		}
	}
	return field{}, false
}

// with returns a scope that has the tables of a WITH.
func (b *binder) with(tables []*commonTable, outer *scope) *scope {
	in := &scope{outer: outer}
	if tables != nil {
		in.with = map[string]*definition{}
	}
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
			r.fields[i].name = d.columns[i]
		}
		return r
	}
	d.result = &relation{opaque: true}
	recursive := len(d.query.arms) > 1 && slices.ContainsFunc(d.query.arms[len(d.query.arms)-1].from, func(s *source) bool { return s.name == d.name })
	d.result = named(b.query(d.query, d.scope, func(arm int, first *relation) {
		if arm > 0 || !recursive {
			return
		}
		*first = *b.closed(first)
		d.result = named(first)
		for i, f := range d.result.fields {
			if f.typ == null { // the later arms give it values
				d.result.fields[i].typ = Unknown
			}
		}
	}))
	return d.result
}

// closed returns the columns of a subquery as the outer query sees them. What still has no type is text, as in PostgreSQL.
func (b *binder) closed(r *relation) *relation {
	out := &relation{opaque: r.opaque, fields: slices.Clone(r.fields)}
	for i, f := range out.fields {
		out.fields[i].value = b.settle(f.value, Text)
	}
	return out
}

// query binds a query. If each is not nil, it can change the columns of an arm before they are unified with the others.
func (b *binder) query(q *query, outer *scope, each func(arm int, r *relation)) *relation {
	defer b.leave()
	if !b.enter() {
		return &relation{opaque: true}
	}
	with := b.with(q.with, outer)
	defer b.unused(q.with, with)
	var arms []*relation
	for i, a := range q.arms {
		in := &scope{outer: with}
		b.from(a.from, in)
		r := b.items(a.items, in)
		b.clauses(a, in)
		if i == 0 {
			b.keys(q.order, in)
		}
		if each != nil {
			each(i, r)
		}
		arms = append(arms, r)
	}
	for _, e := range q.limits {
		b.settle(b.expr(e, with), Integer) // SQLite refuses a value that it cannot convert exactly
	}
	if len(arms) == 1 {
		return arms[0]
	}
	result := &relation{}
	for _, r := range arms {
		if r.opaque || len(r.fields) != len(arms[0].fields) {
			return &relation{opaque: true}
		}
	}
	for i, f := range arms[0].fields {
		values := make([]value, len(arms))
		for j, r := range arms {
			values[j] = r.fields[i].value
		}
		result.fields = append(result.fields, field{name: f.name, value: b.unify(values)})
	}
	return result
}

// clauses binds the clauses of an arm that give no columns.
func (b *binder) clauses(a *arm, in *scope) {
	for _, e := range a.conditions {
		b.condition(e, in)
	}
	b.keys(a.groups, in)
	for _, w := range a.windows {
		b.window(w, in)
	}
}

// keys binds expressions by which rows are sorted or grouped, and returns the last one.
func (b *binder) keys(list []*expr, in *scope) (last value) {
	for _, e := range list {
		last = b.expr(e, in)
		b.ignore(last)
	}
	return last
}

// items binds a select list, and adds its aliases to the scope.
func (b *binder) items(items []item, in *scope) *relation {
	r := &relation{}
	var aliases []field
	for _, x := range items {
		if x.expr == nil {
			b.star(x.table, in, r)
			continue
		}
		f := field{name: x.alias, value: b.expr(x.expr, in)}
		switch {
		case x.alias != "":
			aliases = append(aliases, f)
		case x.expr.kind == columnExpr:
			f.name = x.expr.text
		default:
			f.name = b.sql[x.expr.start:x.expr.end]
		}
		r.fields = append(r.fields, f)
	}
	in.aliases = aliases
	return r
}

// star adds the columns of one table, or of all tables, to r.
func (b *binder) star(table string, in *scope, r *relation) {
	for _, t := range in.tables {
		if !b.spend(1) || table != "" && t.name != table {
			continue
		}
		r.opaque = r.opaque || t.opaque || len(r.fields) > maxColumns
		if r.opaque || !b.spend(len(t.fields)*fieldSteps) {
			return
		}
		for _, f := range t.fields {
			if !f.hidden && (table != "" || !f.merged) {
				f.at = nil
				r.fields = append(r.fields, field{name: f.name, value: f.value})
			}
		}
	}
}

// from adds the tables of a FROM clause to a scope.
func (b *binder) from(sources []*source, in *scope) {
	for _, s := range sources {
		left := len(in.tables)
		if s.nested == nil {
			in.tables = append(in.tables, b.source(s, in))
		} else if b.from(s.nested, in); s.alias != "" {
			for i := left; i < len(in.tables); i++ {
				in.tables[i].name = s.alias
			}
		}
		if s.natural || s.using != nil {
			b.merge(s, in.tables[:left], in.tables[left:])
		}
	}
}

// merge marks the columns of the right side of a join that USING or NATURAL merges with those of the left side.
func (b *binder) merge(s *source, left, right []rangeTable) {
	for i := range right {
		if !b.spend(len(right[i].fields) * (fieldSteps + len(s.using))) {
			return
		}
		right[i].fields = slices.Clone(right[i].fields)
		for j := range right[i].fields {
			f := &right[i].fields[j]
			f.merged = f.merged || slices.Contains(s.using, aergosql.Fold(f.name)) || s.natural && slices.ContainsFunc(left, func(t rangeTable) bool {
				other, found := b.find(t.fields, f.name)
				return found && !other.hidden
			})
		}
	}
}

// source binds an entry of FROM.
func (b *binder) source(s *source, in *scope) rangeTable {
	if s.query != nil {
		return rangeTable{name: s.alias, relation: *b.closed(b.query(s.query, in.outer, nil))}
	}
	if s.called {
		return b.tableFunction(s, in)
	}
	for at := in; at != nil && s.schema == "" && s.revision == "" && b.spend(1); at = at.outer {
		if d := at.with[s.name]; d != nil {
			return rangeTable{name: s.alias, relation: *b.defined(d)}
		}
	}
	return b.table(s)
}

// tableFunction binds the call of a table function. Its parameters are hidden columns.
func (b *binder) tableFunction(s *source, in *scope) rangeTable {
	f := b.schema.Routine("", s.name)
	if f == nil {
		f = tableFunctions[s.name]
	}
	t := rangeTable{name: s.alias, relation: relation{opaque: f == nil}}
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
	return t
}

// lookUp returns a table or view of the schema, or nil.
func (b *binder) lookUp(s *source, revision string) *Table {
	for i := 0; s.schema == "" && s.revision == "" && i < len(b.search) && b.spend(fieldSteps); i++ {
		if t := b.schema.Table(b.search[i], s.name, revision); t != nil {
			return t
		}
	}
	if !b.spend(fieldSteps) {
		return nil
	}
	return b.schema.Table(s.schema, s.name, revision)
}

// table binds a table or view of the schema.
func (b *binder) table(s *source) rangeTable {
	revision := cmp.Or(s.revision, b.revision)
	t := b.lookUp(s, revision)
	if t == nil || !b.spend(len(t.Columns)*fieldSteps) {
		return rangeTable{s.schema, s.alias, relation{opaque: true}}
	}
	if s.revision == "" && !slices.Contains(b.search, t.Schema) {
		b.search = append(b.search, t.Schema)
	}
	if t.View == "" {
		return rangeTable{t.Schema, s.alias, relation{fields: fieldsOf(t.Columns)}}
	}
	key := [3]string{t.Schema, s.name, revision}
	if b.views[key] == nil {
		b.views[key] = &relation{opaque: true}
		p := newParser(t.View)
		if view := p.view(); b.spend(len(p.tokens)) && !p.failed && p.parameters() == 0 {
			inner := &binder{work: b.work, schema: b.schema, sql: t.View, search: []string{t.Schema}, revision: revision, verbatim: true}
			b.views[key] = inner.defined(&definition{commonTable: view})
		}
	}
	return rangeTable{t.Schema, s.alias, *b.views[key]}
}

// column resolves a column in the innermost scope that has it.
func (b *binder) column(e *expr, in *scope) value {
	for ; in != nil && b.spend(1+len(in.tables)); in = in.outer {
		opaque := false
		for _, t := range in.tables {
			if e.table != "" && e.table != t.name || e.schema != "" && e.schema != t.schema {
				continue
			}
			if f, found := b.find(t.fields, e.text); found {
				return f.value
			}
			opaque = opaque || t.opaque
		}
		if f, found := b.find(in.aliases, e.text); found && e.table == "" && !opaque {
			return f.value
		}
		if opaque {
			break
		}
	}
	if e.table == "" && (e.text == "true" || e.text == "false") {
		return value{typ: Bool}
	}
	return value{}
}

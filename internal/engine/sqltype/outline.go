package sqltype

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Outline has the parts of ad-hoc statements that change before they are signed. Offsets are in bytes.
type Outline struct {
	// Tables are the tables and views that the statements name, but not those of a WITH. A written table comes first.
	Tables []TableName
	// Qualified has the offset of each name of a schema.
	Qualified map[int]bool
	// Values has the offset of each literal that a parameter can replace.
	Values map[int]bool
	// Fixed has the columns that the WHERE requires to equal a literal or a parameter, if the SQL is one UPDATE without a FROM, also in its subqueries.
	Fixed []string
	// IsOneWrite is set if the SQL is one INSERT, UPDATE or DELETE that names no source of rows but Tables.
	IsOneWrite bool
	// InsertsValues is set for one INSERT that reads no table, and fails at a conflict.
	InsertsValues bool
	// WritesAllRows is set for one UPDATE or DELETE without a condition.
	WritesAllRows bool

	// These need a schema:
	Stars   []Star
	Fills   []Fill
	NotNull NotNull // also has the arguments of CALL and EMIT
}

// TableName is a table with its schema, which may be empty. Both are in lower case.
type TableName struct{ Schema, Name string }

// Star is a * or a table.*, with the SQL of the columns that it stands for. They are nil if they are not known. The columns of a
// subquery or a table function remain a star.
type Star struct {
	Start, End int
	Columns    []string
}

// Fill is the place where an INSERT has no list of columns, with the SQL of the columns that it fills.
type Fill struct {
	At      int
	Columns []string
}

// steps are the words of an action that can stand around its SQL.
var steps = []string{";", ",", "REQUIRE", "IF", "THEN", "ELSEIF", "ELSE", "END", "RETURN"}

// OutlineOf parses SQL statements, or statements of an action that need no variables. schema may be nil. After an error, which is
// an [*Error], the outline has what precedes it.
func OutlineOf(sql string, schema Schema) (Outline, error) {
	p := newOutlineParser(sql)
	list, passed := p.steps()
	o := Outline{Qualified: p.outline.qualified, Values: p.outline.values}
	for _, s := range slices.Concat(p.outline.written, p.outline.read) {
		if s.name.text != "" && !s.called && (s.schema.text != "" || !slices.Contains(p.outline.defined, s.name.text)) {
			o.Tables = append(o.Tables, TableName{s.schema.text, s.name.text})
		}
	}
	if p.failed {
		return o, p.failure
	}
	if len(list) == 1 {
		o.describeWrite(list[0], p.outline.read)
	}
	if schema == nil {
		return o, nil
	}
	b := newBinder(p, Env{Schema: schema}, &fractions{})
	for _, s := range list {
		b.statement(s, nil)
	}
	b.noteNotNull(passed...)
	o.NotNull = b.notNull
	if o.Stars, o.Fills = b.stars, b.fills; b.exhausted {
		return o, errTooComplex
	}
	return o, nil
}

func newOutlineParser(sql string) *parser {
	p := newParser(sql)
	p.numbers, p.outline = map[string]int{}, &outline{values: map[int]bool{}, qualified: map[int]bool{}}
	return p
}

// steps reads statements to the end of the input. passed has the arguments of CALL and EMIT.
func (p *parser) steps() (list []*statement, passed []*expr) {
	for p.at < len(p.tokens) {
		switch {
		case p.acceptAny(steps...):
		case p.accept("EMIT"):
			s := &statement{}
			p.call(s)
			passed = append(passed, s.target.args...)
			list = append(list, passing(s))
		case p.seesQuery(), slices.ContainsFunc([]string{"CALL", "INSERT", "REPLACE", "UPDATE", "DELETE"}, func(w string) bool { return p.sees(w) && !p.sees(w, "(") }):
			s := p.statement()
			if s.target != nil && s.target.called {
				passed = append(passed, s.target.args...)
				s = passing(s)
			}
			list = append(list, s)
		default:
			list = append(list, selecting(p.expr()))
		}
	}
	return list, passed
}

// equalities returns the terms column = value that a condition, which may be nil, requires.
func equalities(e *expr) []*expr {
	switch {
	case e == nil || e.kind != operatorExpr:
	case e.text == "AND":
		return append(equalities(e.args[0]), equalities(e.args[1])...)
	case e.text == "=" && e.args[0].kind == columnExpr && slices.Contains([]exprKind{constantExpr, literalExpr, paramExpr}, e.args[1].kind):
		return []*expr{e}
	}
	return nil
}

// selecting returns a query of expressions.
func selecting(list ...*expr) *statement {
	a := &arm{values: true}
	for _, e := range list {
		a.items = append(a.items, &item{expr: e})
	}
	return &statement{query: &query{arms: []*arm{a}}}
}

// outline is what the parser collects for an Outline. Its methods do nothing if it is nil.
type outline struct {
	written, read     []*source
	defined, aliases  []string
	choices           []Choice
	values, qualified map[int]bool
}

// value notes a literal.
func (o *outline) value(at int) {
	if o != nil {
		o.values[at] = true
	}
}

// alias notes an alias, and returns it.
func (o *outline) alias(written string) string {
	if o != nil {
		o.aliases = append(o.aliases, aergosql.Fold(written))
	}
	return written
}

// schema notes the name of a schema, unless it is empty.
func (o *outline) schema(n name) {
	if o != nil && n.text != "" {
		o.qualified[n.start] = true
	}
}

// keep notes that the literals in a part must stay.
func (o *outline) keep(s span) {
	for at := s.start; o != nil && at < s.end; at++ {
		delete(o.values, at)
	}
}

// keepOrdinals notes the terms of an ORDER BY or GROUP BY that are numbers of columns.
func (o *outline) keepOrdinals(terms []*expr) {
	for _, e := range terms {
		for e.kind == operatorExpr && (e.text == "COLLATE" || len(e.args) == 1 && (e.text == "+" || e.text == "-")) {
			e = e.args[0]
		}
		if e.kind == constantExpr && e.typ == Integer {
			o.keep(e.span)
		}
	}
}

// outlineStar records the columns of a star.
func (b *binder) outlineStar(x *item, in *scope) {
	star := Star{Start: x.start, End: x.end}
	defer func() { b.stars = append(b.stars, star) }()
	for _, t := range in.tables {
		prefix := ""
		if len(in.tables) > 1 || t.table == nil && x.table.text != "" {
			prefix = quoted(t.name) + "."
		}
		merged := x.table.text == "" && slices.ContainsFunc(t.fields, func(f field) bool { return f.merged })
		switch {
		case x.table.text != "" && t.name != x.table.text:
		case t.name == "" && len(in.tables) > 1, t.table == nil && merged, t.opaque && t.source.query == nil && !t.source.called, merged && t.source.outer:
			star.Columns = nil
			return
		case t.table == nil:
			star.Columns = append(star.Columns, prefix+"*")
		default:
			for _, f := range t.fields {
				if !merged || !f.merged {
					star.Columns = append(star.Columns, prefix+quoted(f.name))
				}
			}
		}
	}
}

// passing returns the query that stands for a CALL or an EMIT.
func passing(call *statement) *statement {
	s := selecting(call.target.args...)
	s.passes = true
	return s
}

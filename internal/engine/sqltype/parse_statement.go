package sqltype

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// statement reads a query, a write or a call.
func (p *parser) statement() *statement {
	if p.accept("EXPLAIN") {
		p.accept("QUERY", "PLAN")
	}
	start, first := p.offset(), p.at
	s := &statement{with: p.with()}
	switch {
	case p.accept("CALL"):
		p.call(s)
	case p.accept("REPLACE"):
		s.resolvesConflicts, s.replaces = true, true
		p.insert(s)
	case p.accept("INSERT"):
		s.resolvesConflicts, s.replaces = p.sees("OR"), p.sees("OR", "REPLACE")
		p.insert(s)
	case p.accept("UPDATE"):
		s.resolvesConflicts = p.sees("OR")
		s.target = p.target()
		p.assignments(s)
		if p.accept("FROM") {
			s.body.from = p.from(&s.body)
		}
		s.body.where = p.choice(s)
	case p.accept("DELETE", "FROM"):
		s.target = p.target()
		s.body.where = p.choice(s)
	default:
		if s.query = p.query(); p.at > first {
			s.query.start = start
		}
		s.query.with, s.with = append(s.with, s.query.with...), nil
	}
	if s.target != nil && p.accept("RETURNING") {
		s.returning = p.items()
	}
	return s
}

// view reads a CREATE VIEW statement.
func (p *parser) view() *commonTable {
	p.expect("CREATE", "VIEW")
	p.accept("IF", "NOT", "EXISTS")
	t := &commonTable{name: p.qualified().name.text, columns: p.names()}
	p.expect("AS")
	t.query = p.query()
	return t
}

// index reads a CREATE INDEX statement.
func (p *parser) index() *index {
	p.expect("CREATE")
	isUnique := p.accept("UNIQUE")
	p.expect("INDEX")
	p.createdName()
	p.expect("ON")
	x := &index{table: p.qualified(), isUnique: isUnique}
	p.expect("(")
	x.keys = p.ordering()
	p.expect(")")
	x.where = p.condition("WHERE", &arm{})
	return x
}

// trigger reads a CREATE TRIGGER statement.
func (p *parser) trigger() *trigger {
	t := &trigger{}
	if p.isLenient {
		p.expect("CREATE")
		p.acceptAny("TEMP", "TEMPORARY")
		p.expect("TRIGGER")
	} else {
		p.expect("CREATE", "TRIGGER")
	}
	p.createdName()
	if !p.acceptAny("BEFORE", "AFTER") {
		p.accept("INSTEAD", "OF")
	}
	_, t.event = p.peek(0)
	if !p.acceptAny("INSERT", "DELETE") {
		if p.expect("UPDATE"); p.accept("OF") {
			p.list(func() { t.columns = append(t.columns, p.name()) })
		}
	}
	p.expect("ON")
	t.table = p.qualified()
	p.accept("FOR", "EACH", "ROW")
	t.when = p.condition("WHEN", &arm{})
	for p.expect("BEGIN"); !p.failed && !p.accept("END"); p.expect(";") {
		t.body = append(t.body, p.statement())
	}
	return t
}

// createdName reads the name of a new index or trigger.
func (p *parser) createdName() {
	if !p.isLenient {
		p.name()
		return
	}
	p.accept("IF", "NOT", "EXISTS")
	p.qualified()
}

// qualified reads [schema.]name.
func (p *parser) qualified() *source {
	s := &source{name: p.name()}
	start := s.name.start
	if p.accept(".") {
		s.schema, s.name = s.name, p.name()
	}
	p.outline.schema(s.schema)
	s.span, s.alias = p.since(start), s.name.text
	return s
}

// call reads contract.action(x, name => y).
func (p *parser) call(s *statement) {
	s.target = p.qualified()
	s.target.called = true
	if p.expect("("); p.accept(")") {
		return
	}
	p.list(func() {
		var param name
		_, first := p.peek(0)
		_, second := p.peek(1)
		if _, third := p.peek(2); second == "=" && third == ">" {
			param.text = aergosql.NameOf(strings.TrimPrefix(first, ":"))
			p.at += 3
		}
		s.columns, s.target.args = append(s.columns, param), append(s.target.args, p.expr())
	})
	p.expect(")")
}

// target reads the table that a statement writes, and the words around it.
func (p *parser) target() *source {
	if p.accept("OR") {
		p.name()
	}
	p.accept("INTO")
	s := p.qualified()
	p.noted(s.name)
	if p.outline != nil {
		p.outline.written = append(p.outline.written, s)
	}
	if s.aliased = p.accept("AS"); s.aliased {
		s.alias = p.noted(p.name()).text
	}
	p.indexed(s)
	return s
}

func (p *parser) indexed(s *source) {
	if s.indexed = p.accept("INDEXED", "BY"); s.indexed {
		p.name()
	}
	p.accept("NOT", "INDEXED")
}

func (p *parser) insert(s *statement) {
	s.insert, s.target = true, p.target()
	s.columnsAt = p.since(0).end
	s.columns = p.names()
	if start := p.offset(); p.accept("OVERRIDING", "SYSTEM", "VALUE") {
		s.overriding = p.since(start)
	}
	if start := p.offset(); p.accept("DEFAULT", "VALUES") {
		s.defaults = p.since(start)
	} else {
		s.query = p.query()
	}
	for p.accept("ON", "CONFLICT") {
		s.resolvesConflicts, s.upserts = true, true
		if start := p.offset(); p.accept("(") {
			s.conflicts = append(s.conflicts, p.ordering()...)
			p.expect(")")
			if p.accept("WHERE") {
				s.conflicts = append(s.conflicts, p.expr())
			}
			p.outline.keep(p.since(start)) // it must match the index
		}
		if p.expect("DO"); !p.accept("NOTHING") {
			p.expect("UPDATE")
			p.assignments(s)
			p.choice(s)
		}
	}
}

func (p *parser) assignments(s *statement) {
	p.expect("SET")
	p.list(func() {
		columns := p.names()
		if columns == nil {
			columns = []name{p.noted(p.name())}
		}
		if !p.acceptAny("=", "==") {
			p.fail()
		}
		s.set = append(s.set, assignment{columns, p.expr()})
	})
}

// condition reads a condition if its keyword comes next, and adds it to an arm.
func (p *parser) condition(keyword string, a *arm) *expr {
	if !p.accept(keyword) {
		return nil
	}
	e := p.expr()
	a.conditions = append(a.conditions, e)
	return e
}

package sqltype

import (
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

func (p *parser) with() (tables []*commonTable) {
	if !p.accept("WITH") {
		return nil
	}
	p.accept("RECURSIVE")
	p.list(func() {
		t := &commonTable{name: p.noted(p.name()).text, columns: p.names()}
		if p.outline != nil {
			p.outline.defined = append(p.outline.defined, t.name)
		}
		p.expect("AS")
		p.accept("NOT")
		p.accept("MATERIALIZED")
		p.expect("(")
		t.query = p.query()
		p.expect(")")
		tables = append(tables, t)
	})
	return tables
}

func (p *parser) seesQuery() bool { return p.sees("SELECT") || p.sees("VALUES") || p.sees("WITH") }

func (p *parser) query() *query {
	q := &query{}
	defer p.leave()
	if !p.enter() {
		return q
	}
	start := p.offset()
	q.with = p.with()
	for more := true; more; {
		if p.accept("VALUES") {
			p.list(func() { q.arms = append(q.arms, p.row()) })
		} else {
			q.arms = append(q.arms, p.arm())
		}
		if more = p.accept("UNION", "ALL"); !more && p.acceptAny("UNION", "INTERSECT", "EXCEPT") {
			more, q.distinct = true, true
		}
	}
	if p.accept("ORDER", "BY") {
		q.order = p.ordering()
		p.outline.keepOrdinals(q.order)
	}
	q.orderEnd = p.since(start).end
	if p.accept("LIMIT") {
		if q.limits = []*expr{p.expr()}; p.acceptAny("OFFSET", ",") {
			q.limits = append(q.limits, p.expr())
		}
	}
	q.span = p.since(start)
	return q
}

// row reads one row of VALUES.
func (p *parser) row() *arm {
	row := &arm{values: true}
	p.expect("(")
	p.list(func() {
		row.items = append(row.items, &item{expr: p.expr(), alias: "column" + strconv.Itoa(len(row.items)+1)})
	})
	p.expect(")")
	return row
}

func (p *parser) arm() *arm {
	start := p.offset()
	p.expect("SELECT")
	a := &arm{distinct: p.accept("DISTINCT")}
	p.accept("ALL")
	a.items = p.items()
	if p.accept("FROM") {
		a.from = p.from(a)
	}
	a.where = p.condition("WHERE", a)
	if p.accept("GROUP", "BY") {
		a.groups = p.exprs()
		p.outline.keepOrdinals(a.groups)
	}
	a.having = p.condition("HAVING", &arm{})
	if p.accept("WINDOW") {
		p.list(func() {
			p.name()
			p.expect("AS")
			a.windows = append(a.windows, p.window())
		})
	}
	a.span = p.since(start)
	return a
}

func (p *parser) items() (items []*item) {
	p.list(func() {
		x, start := &item{}, p.offset()
		_, second := p.peek(1)
		_, third := p.peek(2)
		switch {
		case p.accept("*"):
		case second == "." && third == "*":
			x.table = p.noted(p.name())
			p.expect(".", "*")
		default:
			x.expr = p.expr()
		}
		if x.span = p.since(start); x.expr != nil {
			x.alias = p.alias()
		}
		items = append(items, x)
	})
	return items
}

// ordering reads the terms of ORDER BY.
func (p *parser) ordering() (terms []*expr) {
	p.list(func() {
		terms = append(terms, p.expr())
		if p.acceptAny("ASC", "DESC"); p.accept("NULLS") {
			p.name()
		}
	})
	return terms
}

// from reads tables and their joins. It adds the conditions of the joins to a.
func (p *parser) from(a *arm) (sources []*source) {
	defer p.leave()
	if !p.enter() {
		return nil
	}
	for join := (source{}); ; {
		start := p.offset()
		s := p.source(a)
		s.entry, sources = p.since(start), append(sources, s)
		s.natural, s.cross, s.keepsLeft, s.keepsRight = join.natural, join.cross, join.keepsLeft, join.keepsRight
		s.outer = s.keepsLeft || s.keepsRight
		if p.accept("USING") {
			s.using = p.names()
		} else if !p.sees("ON", "CONFLICT") {
			s.on = p.condition("ON", a)
		}
		s.joinEnd = p.since(start).end

		join = source{}
		for more := true; more; more = p.acceptAny(joinWords...) {
			join.natural = join.natural || p.sees("NATURAL")
			join.cross = join.cross || p.sees("CROSS")
			join.keepsLeft = join.keepsLeft || p.sees("LEFT") || p.sees("FULL")
			join.keepsRight = join.keepsRight || p.sees("RIGHT") || p.sees("FULL")
		}
		if !p.acceptAny(",", "JOIN") {
			return sources
		}
	}
}

func (p *parser) source(a *arm) *source {
	s, start := &source{}, p.offset()
	if p.accept("(") {
		if p.seesQuery() {
			s.query = p.query()
		} else {
			s.nested = p.from(a)
		}
		p.expect(")")
		s.span = p.since(start)
	} else {
		s = p.table()
	}
	if alias := p.alias(); alias != "" {
		s.alias, s.aliased = aergosql.Fold(alias), true
	}
	p.indexed(s)
	return s
}

// table reads a table, a table AS OF a revision, or the call of a table function.
func (p *parser) table() *source {
	s := p.qualified()
	if p.outline != nil {
		p.outline.read = append(p.outline.read, s)
	}
	if kind, _ := p.peek(2); kind == aergosql.String && p.accept("AS", "OF") {
		s.revision = p.written()
	} else if s.called = p.accept("("); s.called && !p.accept(")") {
		s.args = p.exprs()
		p.expect(")")
	}
	if !s.called {
		p.noted(s.name)
	}
	return s
}

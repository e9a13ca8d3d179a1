package sqltype

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// parser reads SQLite's grammar (https://sqlite.org/lang.html) by recursive descent. After a failure it is at the end of
// the input, so all loops end, and the tree must not be used.
type parser struct {
	sql     string
	tokens  []aergosql.Token
	at      int
	depth   int
	failed  bool
	tooDeep bool
}

func newParser(sql string) *parser { return &parser{sql: sql, tokens: aergosql.Split(sql)} }

func (p *parser) fail() { p.failed, p.at = true, len(p.tokens) }

// enter counts a level of nesting, which the caller ends with leave. It returns false after a failure.
func (p *parser) enter() bool {
	if p.depth++; p.depth > maxDepth {
		p.tooDeep = true
		p.fail()
	}
	return !p.failed
}

func (p *parser) leave() { p.depth-- }

// peek returns the kind and text of the token that is n tokens ahead.
func (p *parser) peek(n int) (aergosql.Kind, string) {
	if p.at+n >= len(p.tokens) {
		return aergosql.Bad, ""
	}
	t := p.tokens[p.at+n]
	return t.Kind, p.sql[t.Start:t.End]
}

// sees tells whether these keywords or operators come next.
func (p *parser) sees(words ...string) bool {
	for i, word := range words {
		if _, text := p.peek(i); len(text) != len(word) || !strings.EqualFold(text, word) {
			return false
		}
	}
	return true
}

// accept consumes these keywords or operators if they come next.
func (p *parser) accept(words ...string) bool {
	if !p.sees(words...) {
		return false
	}
	p.at += len(words)
	return true
}

// acceptAny consumes one of these keywords if it comes next.
func (p *parser) acceptAny(words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return p.accept(word) })
}

func (p *parser) expect(words ...string) {
	if !p.accept(words...) {
		p.fail()
	}
}

// list calls entry for each entry of a list with commas.
func (p *parser) list(entry func()) {
	for entry(); p.accept(","); {
		entry()
	}
}

// unquoted returns what a name or a quoted literal stands for.
func unquoted(token string) string {
	switch quote := token[:1]; quote {
	case "[":
		return token[1 : len(token)-1]
	case "'", `"`, "`":
		return strings.ReplaceAll(token[1:len(token)-1], quote+quote, quote)
	}
	return token
}

// seesName tells whether the token that is n tokens ahead can be a name.
func (p *parser) seesName(n int) bool {
	kind, text := p.peek(n)
	return kind == aergosql.Quoted || kind == aergosql.String || kind == aergosql.Word && !aergosql.ReservedWord(text)
}

// written reads a name, and keeps its case.
func (p *parser) written() string {
	kind, text := p.peek(0)
	if kind != aergosql.Word && kind != aergosql.Quoted && kind != aergosql.String {
		p.fail()
		return ""
	}
	p.at++
	return unquoted(text)
}

func (p *parser) name() string { return aergosql.Fold(p.written()) }

// names reads a list of names in parentheses, if one comes next.
func (p *parser) names() (names []string) {
	if p.accept("(") {
		p.list(func() { names = append(names, p.name()) })
		p.expect(")")
	}
	return names
}

// joinWords can precede JOIN. SQLite does not reserve them, but they are no alias without AS.
var joinWords = []string{"NATURAL", "LEFT", "RIGHT", "FULL", "INNER", "CROSS", "OUTER"}

// alias reads an alias as it is written, if one comes next.
func (p *parser) alias() string {
	if p.accept("AS") {
		return p.written()
	}
	_, second := p.peek(2)
	if !p.seesName(0) || p.sees("INDEXED") || p.sees("WINDOW") && strings.EqualFold(second, "AS") ||
		slices.ContainsFunc(joinWords, func(word string) bool { return p.sees(word) }) {
		return ""
	}
	return p.written()
}

// paramNumber returns the number of the parameter ?N, or 0 for any other token.
func paramNumber(token string) int {
	digits, is := strings.CutPrefix(token, "?")
	if !is {
		return 0
	}
	if n, err := strconv.Atoi(digits); err == nil && n <= maxParams {
		return n
	}
	return 0
}

// parameters returns the highest number of a parameter.
func (p *parser) parameters() (n int) {
	for _, t := range p.tokens {
		n = max(n, paramNumber(p.sql[t.Start:t.End]))
	}
	return n
}

// qualifiers returns the names that precede a dot, in order. The ledger looks for an unqualified table in these schemas first.
func (p *parser) qualifiers() (names []string) {
	seen := map[string]bool{}
	for i := 1; i < len(p.tokens); i++ {
		if t, before := p.tokens[i], p.tokens[i-1]; p.sql[t.Start:t.End] == "." {
			if name := aergosql.NameOf(p.sql[before.Start:before.End]); name != "" && !seen[name] {
				names, seen[name] = append(names, name), true
			}
		}
	}
	return names
}

// statement reads the whole input.
func (p *parser) statement() *statement {
	s := &statement{with: p.with()}
	switch {
	case p.accept("CALL"):
		p.call(s)
	case p.acceptAny("INSERT", "REPLACE"):
		p.insert(s)
	case p.accept("UPDATE"):
		s.target = p.target()
		p.assignments(s)
		if p.accept("FROM") {
			s.body.from = p.from(&s.body)
		}
		p.condition("WHERE", &s.body)
	case p.accept("DELETE", "FROM"):
		s.target = p.target()
		p.condition("WHERE", &s.body)
	default:
		s.query = p.query()
	}
	if s.target != nil && p.accept("RETURNING") {
		s.returning = p.items()
	}
	for p.accept(";") {
	}
	if p.at < len(p.tokens) {
		p.fail()
	}
	return s
}

// view reads a CREATE VIEW statement.
func (p *parser) view() *commonTable {
	p.expect("CREATE", "VIEW")
	p.accept("IF", "NOT", "EXISTS")
	t := &commonTable{name: p.qualified().name, columns: p.names()}
	p.expect("AS")
	t.query = p.query()
	if p.accept(";"); p.at < len(p.tokens) {
		p.fail()
	}
	return t
}

// qualified reads [schema.]name.
func (p *parser) qualified() *source {
	s := &source{name: p.name()}
	if p.accept(".") {
		s.schema, s.name = s.name, p.name()
	}
	s.alias = s.name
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
		name := ""
		_, first := p.peek(0)
		_, second := p.peek(1)
		if _, third := p.peek(2); second == "=" && third == ">" {
			name = aergosql.NameOf(strings.TrimPrefix(first, ":"))
			p.at += 3
		}
		s.columns, s.target.args = append(s.columns, name), append(s.target.args, p.expr())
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
	if p.accept("AS") {
		s.alias = p.name()
	}
	p.indexed()
	return s
}

func (p *parser) indexed() {
	if p.accept("INDEXED", "BY") {
		p.name()
	}
	p.accept("NOT", "INDEXED")
}

func (p *parser) insert(s *statement) {
	s.target = p.target()
	s.columns = p.names()
	if !p.accept("DEFAULT", "VALUES") {
		s.query = p.query()
	}
	for p.accept("ON", "CONFLICT") {
		if p.accept("(") {
			s.body.groups = append(s.body.groups, p.ordering()...)
			p.expect(")")
			p.condition("WHERE", &s.body)
		}
		if p.expect("DO"); !p.accept("NOTHING") {
			p.expect("UPDATE")
			p.assignments(s)
			p.condition("WHERE", &s.body)
		}
	}
}

func (p *parser) assignments(s *statement) {
	p.expect("SET")
	p.list(func() {
		columns := p.names()
		if columns == nil {
			columns = []string{p.name()}
		}
		if !p.acceptAny("=", "==") {
			p.fail()
		}
		s.set = append(s.set, assignment{columns, p.expr()})
	})
}

// condition reads a condition if its keyword comes next.
func (p *parser) condition(keyword string, a *arm) {
	if p.accept(keyword) {
		a.conditions = append(a.conditions, p.expr())
	}
}

func (p *parser) with() (tables []*commonTable) {
	if !p.accept("WITH") {
		return nil
	}
	p.accept("RECURSIVE")
	p.list(func() {
		t := &commonTable{name: p.name(), columns: p.names()}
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
	q.with = p.with()
	for more := true; more; more = p.accept("UNION", "ALL") || p.acceptAny("UNION", "INTERSECT", "EXCEPT") {
		if !p.accept("VALUES") {
			q.arms = append(q.arms, p.arm())
			continue
		}
		p.list(func() {
			row := &arm{}
			p.expect("(")
			p.list(func() {
				row.items = append(row.items, item{expr: p.expr(), alias: "column" + strconv.Itoa(len(row.items)+1)})
			})
			p.expect(")")
			q.arms = append(q.arms, row)
		})
	}
	if p.accept("ORDER", "BY") {
		q.order = p.ordering()
	}
	if p.accept("LIMIT") {
		if q.limits = []*expr{p.expr()}; p.acceptAny("OFFSET", ",") {
			q.limits = append(q.limits, p.expr())
		}
	}
	return q
}

func (p *parser) arm() *arm {
	p.expect("SELECT")
	p.acceptAny("DISTINCT", "ALL")
	a := &arm{items: p.items()}
	if p.accept("FROM") {
		a.from = p.from(a)
	}
	p.condition("WHERE", a)
	if p.accept("GROUP", "BY") {
		a.groups = p.exprs()
	}
	p.condition("HAVING", a)
	if p.accept("WINDOW") {
		p.list(func() {
			p.name()
			p.expect("AS")
			a.windows = append(a.windows, p.window())
		})
	}
	return a
}

func (p *parser) items() (items []item) {
	p.list(func() {
		_, second := p.peek(1)
		_, third := p.peek(2)
		switch {
		case p.accept("*"):
			items = append(items, item{})
		case second == "." && third == "*":
			items = append(items, item{table: p.name()})
			p.expect(".", "*")
		default:
			items = append(items, item{expr: p.expr(), alias: p.alias()})
		}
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
	for natural := false; ; {
		s := p.source(a)
		s.natural, sources = natural, append(sources, s)
		if p.accept("USING") {
			s.using = p.names()
		} else if !p.sees("ON", "CONFLICT") {
			p.condition("ON", a)
		}
		for natural = p.sees("NATURAL"); p.acceptAny(joinWords...); {
			natural = natural || p.sees("NATURAL")
		}
		if !p.acceptAny(",", "JOIN") {
			return sources
		}
	}
}

func (p *parser) source(a *arm) *source {
	s := &source{}
	if p.accept("(") {
		if p.seesQuery() {
			s.query = p.query()
		} else {
			s.nested = p.from(a)
		}
		p.expect(")")
	} else {
		s = p.table()
	}
	if alias := p.alias(); alias != "" {
		s.alias = aergosql.Fold(alias)
	}
	p.indexed()
	return s
}

// table reads a table, a table AS OF a revision, or the call of a table function.
func (p *parser) table() *source {
	s := p.qualified()
	if kind, _ := p.peek(2); kind == aergosql.String && p.accept("AS", "OF") {
		s.revision = p.written()
	} else if s.called = p.accept("("); s.called && !p.accept(")") {
		s.args = p.exprs()
		p.expect(")")
	}
	return s
}

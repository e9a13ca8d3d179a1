package sqltype

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Levels of precedence that the parser refers to.
const (
	notLevel      = 3
	equalityLevel = 4
	unaryLevel    = 11
)

// levels has the precedence of the operators that follow an operand, as in SQLite's parse.y.
var levels = map[string]int{
	"OR": 1, "AND": 2,
	"=": 4, "==": 4, "<>": 4, "!=": 4, "IS": 4, "IN": 4, "BETWEEN": 4, "ISNULL": 4, "NOTNULL": 4, "NOT": 4, "LIKE": 4, "GLOB": 4, "REGEXP": 4, "MATCH": 4,
	"<": 5, "<=": 5, ">": 5, ">=": 5,
	"&": 6, "|": 6, "<<": 6, ">>": 6,
	"+": 7, "-": 7,
	"*": 8, "/": 8, "%": 8,
	"||": 9, "->": 9, "->>": 9,
	"COLLATE": 10,
}

func (p *parser) expr() *expr { return p.above(0) }

func (p *parser) exprs() (list []*expr) {
	p.list(func() { list = append(list, p.expr()) })
	return list
}

// above reads an expression whose operators bind more tightly than a level.
func (p *parser) above(level int) *expr {
	defer p.leave()
	if !p.enter() || p.at == len(p.tokens) {
		p.fail()
		return &expr{}
	}
	start := p.tokens[p.at].Start
	e := p.operand()
	for {
		if e.end == 0 { // an expression in parentheses keeps the span without them
			e.start, e.end = start, p.tokens[p.at-1].End
		}
		_, text := p.peek(0)
		op := strings.ToUpper(text)
		if levels[op] <= level {
			return e
		}
		p.at++
		e = p.operator(op, e)
	}
}

// operator reads what follows an operator.
func (p *parser) operator(op string, left *expr) *expr {
	if op == "NOT" {
		op = strings.ToUpper(p.written())
	}
	e := &expr{kind: operatorExpr, text: op, args: []*expr{left}}
	switch op {
	case "ISNULL", "NOTNULL", "NULL":
		e.text = "ISNULL"
	case "COLLATE":
		p.name()
	case "IS":
		p.accept("NOT")
		p.accept("DISTINCT", "FROM")
		e.args = append(e.args, p.above(equalityLevel))
	case "BETWEEN":
		e.args = append(e.args, p.above(notLevel))
		p.expect("AND")
		e.args = append(e.args, p.above(equalityLevel))
	case "LIKE", "GLOB", "REGEXP", "MATCH":
		if e.text, e.args = "LIKE", append(e.args, p.above(equalityLevel)); p.accept("ESCAPE") {
			e.args = append(e.args, p.above(equalityLevel))
		}
	case "IN":
		p.in(e)
	default:
		if levels[op] == 0 {
			p.fail()
		}
		e.args = append(e.args, p.above(levels[op]))
	}
	return e
}

// in reads the right side of IN: a list, a query or a table.
func (p *parser) in(e *expr) {
	if !p.accept("(") {
		e.kind, e.query = inQueryExpr, &query{arms: []*arm{{items: []item{{}}, from: []*source{p.table()}}}}
		return
	}
	if p.seesQuery() {
		e.kind, e.query = inQueryExpr, p.query()
	} else if !p.sees(")") {
		e.args = append(e.args, p.exprs()...)
	}
	p.expect(")")
}

func (p *parser) operand() *expr {
	kind, text := p.peek(0)
	_, next := p.peek(1)
	switch {
	case kind == aergosql.Integer, kind == aergosql.Float, kind == aergosql.Blob, p.sees("NULL"):
		p.at++
		return &expr{kind: constantExpr, typ: constantType(kind, text)}
	case kind == aergosql.String && next != ".":
		return &expr{kind: literalExpr, text: p.written()}
	case kind == aergosql.Variable:
		if p.at++; paramNumber(text) > 0 {
			return &expr{kind: paramExpr, number: paramNumber(text)}
		}
		return &expr{kind: callExpr, text: aergosql.Fold(text)}
	case p.accept("-", "9223372036854775808"): // the least integer, whose digits alone are a Real
		return &expr{kind: constantExpr, typ: Integer}
	case p.acceptAny("-", "+", "~"):
		return &expr{kind: operatorExpr, text: text, args: []*expr{p.above(unaryLevel)}}
	case p.accept("NOT"):
		return &expr{kind: operatorExpr, text: "NOT", args: []*expr{p.above(notLevel)}}
	case p.accept("EXISTS", "("):
		e := &expr{kind: existsExpr, query: p.query()}
		p.expect(")")
		return e
	case p.accept("CAST", "("):
		return p.cast()
	case p.accept("CASE"):
		return p.cases()
	case p.accept("("):
		return p.parenthesized()
	case !p.seesName(0):
		p.fail()
		return &expr{}
	case next == "(":
		return p.function()
	}
	e := &expr{kind: columnExpr, text: p.name()}
	for i := 0; i < 2 && p.accept("."); i++ {
		e.schema, e.table, e.text = e.table, e.text, p.name()
	}
	return e
}

func constantType(kind aergosql.Kind, text string) Type {
	switch kind {
	case aergosql.Integer:
		if _, err := aergosql.ParseInteger(text); err != nil {
			return Real // as SQLite reads an integer that is too large
		}
		return Integer
	case aergosql.Float:
		return Real
	case aergosql.Blob:
		return Blob
	}
	return null
}

func (p *parser) parenthesized() *expr {
	e := &expr{kind: rowExpr}
	if p.seesQuery() {
		e.kind, e.query = queryExpr, p.query()
	} else if e.args = p.exprs(); len(e.args) == 1 {
		e = e.args[0]
	}
	p.expect(")")
	return e
}

func (p *parser) cast() *expr {
	e := &expr{kind: castExpr, args: []*expr{p.expr()}}
	p.expect("AS")
	for e.typ = Named(p.name()); p.seesName(0); e.typ = Unknown {
		p.name()
	}
	if p.accept("(") {
		p.exprs()
		p.expect(")")
	}
	p.expect(")")
	return e
}

func (p *parser) cases() *expr {
	e := &expr{kind: caseExpr}
	if !p.sees("WHEN") {
		e.subject = p.expr()
	}
	for p.accept("WHEN") {
		e.args = append(e.args, p.expr())
		p.expect("THEN")
		e.args = append(e.args, p.expr())
	}
	if p.accept("ELSE") {
		e.args = append(e.args, p.expr())
	}
	p.expect("END")
	return e
}

func (p *parser) function() *expr {
	e := &expr{kind: callExpr, text: p.name()}
	p.expect("(")
	p.acceptAny("DISTINCT", "ALL")
	if !p.accept("*") && !p.sees(")") {
		e.args = p.exprs()
	}
	if p.accept("ORDER", "BY") {
		e.window = &window{keys: p.ordering()}
	}
	p.expect(")")
	if p.accept("FILTER", "(", "WHERE") {
		e.filter = p.expr()
		p.expect(")")
	}
	if p.sees("OVER", "(") {
		p.at++
		e.window = p.window()
	} else if p.sees("OVER") && p.seesName(1) {
		p.at += 2
	}
	return e
}

var frames = []string{"ROWS", "GROUPS", "RANGE"}

// window reads a window definition in parentheses.
func (p *parser) window() *window {
	w := &window{}
	p.expect("(")
	if p.seesName(0) && !p.sees("PARTITION") && !slices.ContainsFunc(frames, func(word string) bool { return p.sees(word) }) {
		p.name()
	}
	if p.accept("PARTITION", "BY") {
		w.keys = p.exprs()
	}
	if p.accept("ORDER", "BY") {
		w.keys = append(w.keys, p.ordering()...)
	}
	if w.ranged = p.sees("RANGE"); p.acceptAny(frames...) {
		p.accept("BETWEEN")
		for more := true; more; more = p.accept("AND") {
			if !p.acceptAny("UNBOUNDED", "CURRENT") {
				w.bounds = append(w.bounds, p.expr())
			}
			p.name() // PRECEDING, FOLLOWING or ROW
		}
		if p.accept("EXCLUDE") {
			p.acceptAny("NO", "CURRENT")
			p.name()
		}
	}
	p.expect(")")
	return w
}

package sqltype

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Levels of precedence that the parser refers to.
const (
	notLevel      = 3
	equalityLevel = 4
	zoneLevel     = 10
	unaryLevel    = 11
)

// levels has the precedence of the operators that follow an operand, as in SQLite's parse.y. AT TIME ZONE and :: are PostgreSQL's.
var levels = map[string]int{
	"OR": 1, "AND": 2,
	"=": 4, "==": 4, "<>": 4, "!=": 4, "IS": 4, "IN": 4, "BETWEEN": 4, "ISNULL": 4, "NOTNULL": 4, "NOT": 4, "LIKE": 4, "GLOB": 4, "REGEXP": 4, "MATCH": 4,
	"<": 5, "<=": 5, ">": 5, ">=": 5,
	"&": 6, "|": 6, "<<": 6, ">>": 6,
	"+": 7, "-": 7,
	"*": 8, "/": 8, "%": 8,
	"||": 9, "->": 9, "->>": 9,
	"COLLATE": 10, "AT": zoneLevel,
	"::": 12,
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
			e.span = p.since(start)
		}
		_, text := p.peek(0)
		op := unicode15.ToUpper(text)
		if levels[op] <= level || op == "AT" && !p.sees("AT", "TIME", "ZONE") {
			return e
		}
		e = p.operator(op, e)
	}
}

// operator reads an operator and what follows it.
func (p *parser) operator(op string, left *expr) *expr {
	start := p.offset()
	if p.at++; op == "NOT" {
		op = unicode15.ToUpper(p.written())
	}
	e := &expr{kind: operatorExpr, text: op, head: p.since(start), args: []*expr{left}}
	switch op {
	case "::":
		e.kind, e.to = castExpr, p.knownType()
		e.syntax = []span{p.since(start)}
	case "AT":
		p.expect("TIME", "ZONE")
		e.head = p.since(start)
		e.args = append(e.args, p.above(zoneLevel))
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
		e.kind, e.query = inQueryExpr, &query{arms: []*arm{{items: []*item{{}}, from: []*source{p.table()}}}}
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
	start := p.offset()
	kind, text := p.peek(0)
	nextKind, next := p.peek(1)
	switch {
	case kind == aergosql.Integer, kind == aergosql.Float, kind == aergosql.Blob, p.sees("NULL"):
		if p.at++; kind != aergosql.Word {
			p.outline.value(start)
		}
		return &expr{kind: constantExpr, text: text, typ: constantType(kind, text)}
	case kind == aergosql.String && next != ".":
		p.outline.value(start)
		return &expr{kind: literalExpr, text: p.written()}
	case kind == aergosql.Variable:
		return p.variable(text)
	case p.accept("-", "9223372036854775808"): // the least integer, whose digits alone are a Real
		return &expr{kind: constantExpr, text: text + next, typ: Integer}
	case text == "-" && (nextKind == aergosql.Integer || nextKind == aergosql.Float):
		p.outline.value(p.tokens[p.at+1].Start)
		p.at += 2
		return &expr{kind: constantExpr, text: text + next, typ: constantType(nextKind, next)}
	case p.acceptAny("-", "+", "~"):
		return &expr{kind: operatorExpr, text: text, head: p.since(start), args: []*expr{p.above(unaryLevel)}}
	case p.accept("NOT"):
		return &expr{kind: operatorExpr, text: "NOT", args: []*expr{p.above(notLevel)}}
	case p.accept("EXISTS", "("):
		e := &expr{kind: existsExpr, query: p.query()}
		p.expect(")")
		return e
	case p.sees("CAST", "("):
		return p.cast()
	case p.accept("CASE"):
		return p.cases()
	case p.accept("("):
		return p.parenthesized()
	case p.accept("DEFAULT"):
		return &expr{kind: defaultExpr}
	case p.acceptAny("CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP"):
		return &expr{kind: clockExpr, text: aergosql.Fold(text)}
	case !p.seesName(0):
		p.fail()
		return &expr{}
	}
	if e := p.typedLiteral(); e != nil {
		return e
	}
	if next == "(" {
		return p.function()
	}
	e, column := &expr{kind: columnExpr}, p.name()
	for i := 0; i < 2 && p.accept("."); i++ {
		e.schema, e.table, column = e.table, column, p.name()
	}
	p.outline.schema(e.schema)
	p.noted(e.table)
	p.noted(column)
	e.text, e.head = column.text, column.span
	return e
}

// variable reads a parameter, or a value of the system such as @time.
func (p *parser) variable(text string) *expr {
	p.at++
	e := &expr{kind: paramExpr, text: text, number: paramNumber(text)}
	switch {
	case e.number > 0:
	case p.numbers == nil:
		return &expr{kind: callExpr, text: aergosql.Fold(text)}
	case text == "?":
		e.number = p.highest + 1
	default:
		e.number = cmp.Or(p.numbers[text], p.highest+1)
		p.numbers[text] = e.number
	}
	p.highest = max(p.highest, e.number)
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
	return Null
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
	called := p.name()
	e := &expr{kind: callExpr, text: called.text, head: called.span, open: p.offset()}
	p.expect("(")
	e.distinct = p.accept("DISTINCT")
	p.accept("ALL")
	switch _, second := p.peek(1); {
	case e.text == "extract" && unicode15.EqualFold(second, "FROM"):
		field := p.name()
		from := p.name()
		e.syntax = []span{from.span}
		e.args = []*expr{{kind: literalExpr, span: field.span, text: field.text}, p.expr()}
	case !p.accept("*") && !p.sees(")"):
		e.args = p.exprs()
	}
	if p.accept("ORDER", "BY") {
		e.order = p.ordering()
	}
	e.close = p.offset()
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
		e.window = &window{named: true}
	}
	return e
}

var frames = []string{"ROWS", "GROUPS", "RANGE"}

// window reads a window definition in parentheses.
func (p *parser) window() *window {
	w := &window{}
	p.expect("(")
	start := p.since(0).end
	if w.named = p.seesName(0) && !p.sees("PARTITION") && !slices.ContainsFunc(frames, func(word string) bool { return p.sees(word) }); w.named {
		p.name()
	}
	if p.accept("PARTITION", "BY") {
		w.keys = p.exprs()
	}
	if w.sorted = p.accept("ORDER", "BY"); w.sorted {
		w.keys = append(w.keys, p.ordering()...)
	}
	w.keysEnd = p.since(start).end
	if w.ranged, w.countedRows = p.sees("RANGE"), p.sees("ROWS"); p.acceptAny(frames...) {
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
	w.span = p.since(start)
	p.expect(")")
	return w
}

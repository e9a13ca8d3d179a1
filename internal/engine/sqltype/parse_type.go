package sqltype

import (
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// typeAdvice lists the types.
const typeAdvice = "The types are INTEGER, DECIMAL(p,s), REAL, TEXT, VARCHAR(n), BLOB, BOOLEAN, DATE, TIME, TIMESTAMP, TIMESTAMPTZ, INTERVAL, UUID, JSON and JSONB."

// ReadType reads the type that begins at token i of a source, and returns the index of the token after it. The error is an [*Error].
func ReadType(s *aergosql.Source, i int) (t sqlvalue.Type, next int, err error) {
	p := &parser{sql: s.Text, tokens: s.Tokens, at: i}
	if t = p.knownType(); p.failed {
		return t, i, p.failure
	}
	return t, p.at, nil
}

// knownType reads a type, and fails if there is none of that name.
func (p *parser) knownType() sqlvalue.Type {
	start := p.offset()
	t := p.typeName()
	if t.Kind == sqlvalue.Any {
		p.refuse(start, UnknownType, "there is no type "+p.sql[start:p.since(start).end], typeAdvice)
	}
	return t
}

// typeName reads a type. The kind is Any for an unknown name.
func (p *parser) typeName() sqlvalue.Type {
	start := p.offset()
	words := unicode15.ToUpper(p.written())
	if words == "DOUBLE" && p.accept("PRECISION") || words == "CHARACTER" && p.accept("VARYING") {
		words = unicode15.ToUpper(strings.Join(strings.Fields(p.sql[start:p.since(start).end]), " "))
	}
	var numbers []int
	if p.accept("(") {
		p.list(func() {
			_, text := p.peek(0)
			n, err := strconv.Atoi(text)
			if numbers = append(numbers, n); err != nil {
				p.fail()
				return
			}
			p.at++
		})
		p.expect(")")
	}
	for _, zone := range []string{"WITH", "WITHOUT"} {
		if p.accept(zone, "TIME", "ZONE") {
			words += " " + zone + " TIME ZONE"
		}
	}
	t, err := sqlvalue.Declare(words, numbers...)
	if err != nil && !p.isLenient { // SQLite ignores the numbers
		p.refuse(start, UnknownType, err.Error(), "")
	}
	return t
}

// cast reads CAST(x AS type).
func (p *parser) cast() *expr {
	keyword := p.name()
	p.expect("(")
	e := &expr{kind: castExpr, standard: true, args: []*expr{p.expr()}}
	start := p.offset()
	p.expect("AS")
	for e.to = p.typeName(); p.seesName(0); e.to = (sqlvalue.Type{}) { // SQLite takes any words, such as UNSIGNED BIG INT
		p.typeName()
	}
	e.syntax = []span{keyword.span, p.since(start)}
	p.expect(")")
	return e
}

// intervalUnits can follow the literal of an interval, as in INTERVAL '3' DAY.
var intervalUnits = []string{"YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND"}

// typedLiteral reads a type that a quoted literal or a parameter follows, as in DATE '2026-01-31'. It returns nil if something
// else comes next.
func (p *parser) typedLiteral() *expr {
	kind, word := p.peek(0)
	nextKind, _ := p.peek(1)
	if kind != aergosql.Word || nextKind == aergosql.Op && !p.sees(word, "(") {
		return nil
	}
	// In released SQL, text 'x' is the column text with the alias x.
	if t := Named(word); !t.Extended() {
		return nil
	}
	trial, start := *p, p.offset()
	to := trial.typeName()
	kind, text := trial.peek(0)
	if trial.failed || to.Kind == sqlvalue.Any || kind != aergosql.String && kind != aergosql.Variable {
		return nil
	}
	*p = trial
	e := &expr{kind: castExpr, to: to, syntax: []span{p.since(start)}}
	var literal *expr
	if start = p.offset(); kind == aergosql.Variable {
		literal = p.variable(text)
	} else {
		p.outline.value(start)
		literal = &expr{kind: literalExpr, text: p.written()}
	}
	literal.span, e.args = p.since(start), []*expr{literal}
	if start = p.offset(); to.Kind == sqlvalue.Interval && kind == aergosql.String && p.acceptAny(intervalUnits...) {
		if _, err := strconv.Atoi(strings.TrimSpace(literal.text)); err != nil {
			p.refuse(start, Syntax, "only a whole number can precede this unit", "Write the unit inside the quotes: INTERVAL '1.5 hours'.")
		}
		unit := p.since(start)
		p.outline.keep(literal.span)
		literal.text += " " + p.sql[unit.start:unit.end]
		e.syntax = append(e.syntax, unit)
	}
	return e
}

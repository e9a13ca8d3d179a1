package contracttest

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// argument is a value of a call or an event. name may be empty.
type argument struct {
	off   int
	name  string
	value any
}

// rows are the expected rows of a query or call.
type rows struct {
	off  int
	list [][]any
}

// value parses a literal, or texts joined by ||, as needed for JSON with an account:
// '{"to": "' || @bob || '"}'.
func (p *parser) value() (any, error) {
	off := p.off()
	v, err := p.literal()
	for err == nil && p.Take("||") {
		left, ok := v.(string)
		if v, err = p.literal(); err != nil {
			break
		}
		right, too := v.(string)
		if !ok || !too {
			return nil, p.fail(off, "", "|| joins texts and accounts")
		}
		v = left + right
	}
	return v, err
}

// literal parses a literal, or @persona, which gives the persona's account. A number with a point is
// a decimal, also if it is meant for a REAL.
func (p *parser) literal() (any, error) {
	negative := p.Take("-")
	if p.AtEnd() {
		return nil, p.wrong("a value")
	}
	t, text := p.Tokens[p.Next], p.Val(p.Next)
	if negative && t.Kind != aergosql.Integer && t.Kind != aergosql.Float {
		return nil, p.wrong("a number")
	}
	p.Next++
	switch t.Kind {
	case aergosql.Integer:
		if negative && text == "9223372036854775808" {
			return int64(-1 << 63), nil
		}
		n, err := aergosql.ParseInteger(text)
		if err != nil {
			return nil, p.fail(t.Start, "", err.Error())
		}
		if negative {
			n = -n
		}
		return n, nil
	case aergosql.Float:
		if negative {
			text = "-" + text
		}
		x, err := decimal.Parse(strings.ReplaceAll(text, "_", ""))
		if err != nil {
			return nil, p.fail(t.Start, "", "this is not a number")
		}
		return x, nil
	case aergosql.String:
		return unquote(text), nil
	case aergosql.Blob:
		b, err := hex.DecodeString(text[2 : len(text)-1])
		if err != nil {
			return nil, p.fail(t.Start, "", "write a blob as x'00ff'")
		}
		return b, nil
	case aergosql.Word:
		switch strings.ToUpper(text) {
		case "NULL":
			return nil, nil
		case "TRUE":
			return true, nil
		case "FALSE":
			return false, nil
		case "LEDGER":
			link, err := p.name("the name of a link")
			return ledgerOf(link).String(), err
		}
		if typ := sqlvalue.Of(strings.ToUpper(text)); typ.Kind > sqlvalue.Blob && p.SeesKind(aergosql.String) { // DATE '2026-03-01'
			p.Next++
			v, err := sqlcontract.Param{Type: typ.String()}.Value(unquote(p.Val(p.Next - 1)))
			if err != nil {
				return nil, p.fail(t.Start, "", "this is not a value of the type "+typ.String())
			}
			return v, nil
		}
	case aergosql.Variable:
		if text[0] == '@' {
			name, err := p.actor(text[1:], t.Start)
			if err != nil {
				return nil, err
			}
			return string(accountOf(name)), nil
		}
	}
	p.Next--
	return nil, p.wrong("a value: 5, 'text', x'00ff', NULL, or @bob for that persona's account")
}

func unquote(text string) string {
	return strings.ReplaceAll(text[1:len(text)-1], "''", "'")
}

// rows parses (v, v), (v, v), …; a single () means no rows.
func (p *parser) rows() ([][]any, error) {
	list := [][]any{}
	for {
		if !p.Take("(") {
			return nil, p.wrong("a row in parentheses: (5, 'tea')")
		}
		if len(list) == 0 && p.Take(")") {
			return list, nil
		}
		var row []any
		for {
			v, err := p.value()
			if err != nil {
				return nil, err
			}
			row = append(row, v)
			if p.Take(")") {
				break
			}
			if !p.Take(",") {
				return nil, p.wrong("a comma or )")
			}
		}
		if len(list) > 0 && len(row) != len(list[0]) {
			return nil, p.fail(p.Tokens[p.Next-1].Start, "", "this row and the first row have different numbers of values")
		}
		list = append(list, row)
		if !p.Take(",") {
			return list, nil
		}
	}
}

// expect parses the rest of a statement after EXPECT, with the semicolon.
func (p *parser) expect(s step, reader string) (step, error) {
	switch {
	case reader != owner && p.Sees("EVENT"):
		return s, p.wrong("a query; EXPECT EVENT takes no AS")
	case p.Take("EVENT"):
		e := expectEvent{contract: p.contract}
		var err error
		if e.name, err = p.name("the name of an event"); err != nil {
			return s, err
		}
		if p.Take("(") {
			if e.fields, err = p.args(); err != nil {
				return s, err
			}
		}
		for _, f := range e.fields {
			if f.name == "" {
				return s, p.fail(f.off, "", "write a field of an event as name => value")
			}
		}
		s.do = e
		return s, p.end()
	case p.Take("EMPTY"):
		q, _, err := p.query(false)
		s.do = expectRows{as: reader, query: q, want: rows{off: s.off}}
		return s, err
	}
	q, equals, err := p.query(true)
	if err != nil {
		return s, err
	}
	end := p.Next // after the semicolon
	p.Next = equals + 1
	e := expectRows{as: reader, query: q, want: rows{off: p.off()}}
	if p.Sees("(") {
		e.want.list, err = p.rows()
	} else {
		var v any
		v, err = p.value()
		e.want.list, e.one = [][]any{{v}}, true
	}
	if err == nil && p.Next != end-1 {
		err = p.wrong("; after the expected value")
	}
	p.Next = end
	s.do = e
	return s, err
}

// query parses a SELECT with its semicolon. With comparison, it stops at the last = outside
// parentheses and gives the index of that token.
func (p *parser) query(comparison bool) (query, int, error) {
	first := p.Next
	if !p.Sees("SELECT") && !p.Sees("WITH") && !p.Sees("VALUES") {
		return query{}, 0, p.wrong("SELECT … = value, EMPTY SELECT …, or EVENT name(…)")
	}
	for !p.AtEnd() && !p.Sees(";") {
		p.Next++
	}
	last := p.Next
	if err := p.end(); err != nil {
		return query{}, 0, err
	}
	equals := -1
	if comparison {
		equals = lastEquals(sqltext.Cursor{Source: p.Source, Next: first, End: last})
		if equals < 0 {
			return query{}, 0, p.fail(p.Tokens[first].Start, "EXPECT SELECT … = 5; or = (1, 'a'), (2, 'b'); or EXPECT EMPTY SELECT …;", "this query has no expected value")
		}
		last = equals
	}
	q := query{off: p.Tokens[first].Start}
	var b strings.Builder
	at := q.off
	numbers := map[string]int{}
	for _, t := range p.Tokens[first:last] {
		text := p.text[t.Start:t.End]
		if t.Kind != aergosql.Variable || text[0] != '@' {
			continue
		}
		name, err := p.actor(text[1:], t.Start)
		if err != nil {
			return query{}, 0, err
		}
		if numbers[name] == 0 {
			q.args = append(q.args, string(accountOf(name)))
			numbers[name] = len(q.args)
		}
		number := "?" + strconv.Itoa(numbers[name])
		b.WriteString(p.text[at:t.Start] + number + strings.Repeat(" ", max(0, len(text)-len(number))))
		at = t.End
	}
	b.WriteString(p.text[at:p.Tokens[last-1].End])
	q.sql = b.String()
	return q, equals, nil
}

// lastEquals returns the index of the last = outside parentheses, or -1.
func lastEquals(c sqltext.Cursor) int {
	last := -1
	for ; !c.AtEnd(); c.Skip() {
		if c.Sees("=") {
			last = c.Next
		}
	}
	return last
}

// off returns the offset of the next token.
func (p *parser) off() int { return p.Offset(p.Next) }

// name parses a name and folds it to lower case, as AERGOSQL does.
func (p *parser) name(what string) (string, error) {
	word := p.TakeKind(aergosql.Word)
	if word == "" {
		return "", p.wrong(what)
	}
	return strings.ToLower(word), nil
}

func (p *parser) string(what string) (string, error) {
	quoted := p.TakeKind(aergosql.String)
	if quoted == "" {
		return "", p.wrong(what)
	}
	return unquote(quoted), nil
}

func (p *parser) end() error {
	if p.Take(";") {
		return nil
	}
	return p.wrong("a semicolon")
}

// wrong returns an error that says what is expected at the present token.
func (p *parser) wrong(expected string) error {
	found := "the end of the file"
	if !p.AtEnd() {
		found = p.Val(p.Next)
		if p.Tokens[p.Next].Kind == aergosql.Bad && strings.ContainsAny(found[:1], "'\"`[") {
			found = "a quote is not closed"
		} else if r := []rune(found); len(r) > 30 {
			found = string(r[:30]) + "…"
		}
	}
	return p.fail(p.off(), "The language of tests: docs/reference/testing.md", "expected "+expected+", found "+found)
}

func (p *parser) fail(off int, next, what string) error {
	return aergosql.ErrorAt(p.script.name, p.text, off, codeText, next, what)
}

// failAt is the reason for a failed test. off is the place in the file.
func (s *script) failAt(off int, what string, cause error) error {
	e := fault.Of(aergosql.ErrorAt(s.name, s.text, off, codeFailed, "", what))
	e.Err = cause
	return e
}

package contracttest

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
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
	for err == nil && p.op("||") {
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
	negative := p.op("-")
	if p.at == len(p.toks) {
		return nil, p.wrong("a value")
	}
	t, text := p.toks[p.at], p.textOf(p.at)
	if negative && t.Kind != aergosql.Integer && t.Kind != aergosql.Float {
		return nil, p.wrong("a number")
	}
	p.at++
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
		if typ := sqlvalue.Of(strings.ToUpper(text)); typ.Kind > sqlvalue.Blob && p.at < len(p.toks) && p.toks[p.at].Kind == aergosql.String { // DATE '2026-03-01'
			p.at++
			v, err := sqlcontract.Param{Type: typ.String()}.Value(unquote(p.textOf(p.at - 1)))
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
	p.at--
	return nil, p.wrong("a value: 5, 'text', x'00ff', NULL, or @bob for that persona's account")
}

func unquote(text string) string {
	return strings.ReplaceAll(text[1:len(text)-1], "''", "'")
}

// rows parses (v, v), (v, v), …; a single () means no rows.
func (p *parser) rows() ([][]any, error) {
	list := [][]any{}
	for {
		if !p.op("(") {
			return nil, p.wrong("a row in parentheses: (5, 'tea')")
		}
		if len(list) == 0 && p.op(")") {
			return list, nil
		}
		var row []any
		for {
			v, err := p.value()
			if err != nil {
				return nil, err
			}
			row = append(row, v)
			if p.op(")") {
				break
			}
			if !p.op(",") {
				return nil, p.wrong("a comma or )")
			}
		}
		if len(list) > 0 && len(row) != len(list[0]) {
			return nil, p.fail(p.toks[p.at-1].Start, "", "this row and the first row have different numbers of values")
		}
		list = append(list, row)
		if !p.op(",") {
			return list, nil
		}
	}
}

// expect parses the rest of a statement after EXPECT, with the semicolon.
func (p *parser) expect(s step, reader string) (step, error) {
	switch {
	case reader != owner && p.peekWord("EVENT"):
		return s, p.wrong("a query; EXPECT EVENT takes no AS")
	case p.word("EVENT"):
		e := expectEvent{contract: p.contract}
		var err error
		if e.name, err = p.name("the name of an event"); err != nil {
			return s, err
		}
		if p.op("(") {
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
	case p.word("EMPTY"):
		q, _, err := p.query(false)
		s.do = expectRows{as: reader, query: q, want: rows{off: s.off}}
		return s, err
	}
	q, equals, err := p.query(true)
	if err != nil {
		return s, err
	}
	end := p.at // after the semicolon
	p.at = equals + 1
	e := expectRows{as: reader, query: q, want: rows{off: p.off()}}
	if p.textOf(p.at) == "(" {
		e.want.list, err = p.rows()
	} else {
		var v any
		v, err = p.value()
		e.want.list, e.one = [][]any{{v}}, true
	}
	if err == nil && p.at != end-1 {
		err = p.wrong("; after the expected value")
	}
	p.at = end
	s.do = e
	return s, err
}

// query parses a SELECT with its semicolon. With comparison, it stops at the last = outside
// parentheses and gives the index of that token.
func (p *parser) query(comparison bool) (query, int, error) {
	first := p.at
	if !p.peekWord("SELECT") && !p.peekWord("WITH") && !p.peekWord("VALUES") {
		return query{}, 0, p.wrong("SELECT … = value, EMPTY SELECT …, or EVENT name(…)")
	}
	depth, equals := 0, -1
	for ; p.at < len(p.toks); p.at++ {
		switch p.textOf(p.at) {
		case "(":
			depth++
		case ")":
			depth--
		case "=":
			if depth == 0 {
				equals = p.at
			}
		}
		if p.textOf(p.at) == ";" {
			break
		}
	}
	last := p.at
	if err := p.end(); err != nil {
		return query{}, 0, err
	}
	if comparison {
		if equals < 0 {
			return query{}, 0, p.fail(p.toks[first].Start, "EXPECT SELECT … = 5; or = (1, 'a'), (2, 'b'); or EXPECT EMPTY SELECT …;", "this query has no expected value")
		}
		last = equals
	}
	q := query{off: p.toks[first].Start}
	var b strings.Builder
	at := q.off
	numbers := map[string]int{}
	for _, t := range p.toks[first:last] {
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
	b.WriteString(p.text[at:p.toks[last-1].End])
	q.sql = b.String()
	return q, equals, nil
}

// Helpers for single tokens.

func (p *parser) off() int {
	if p.at < len(p.toks) {
		return p.toks[p.at].Start
	}
	return len(p.text)
}

func (p *parser) textOf(i int) string {
	if i >= len(p.toks) {
		return ""
	}
	return p.text[p.toks[i].Start:p.toks[i].End]
}

func (p *parser) peekWord(word string) bool {
	return p.at < len(p.toks) && p.toks[p.at].Kind == aergosql.Word && strings.EqualFold(p.textOf(p.at), word)
}

func (p *parser) word(word string) bool {
	if p.peekWord(word) {
		p.at++
		return true
	}
	return false
}

func (p *parser) op(op string) bool {
	if p.at < len(p.toks) && p.toks[p.at].Kind == aergosql.Op && p.textOf(p.at) == op {
		p.at++
		return true
	}
	return false
}

// name parses a name and folds it to lower case, as AERGOSQL does.
func (p *parser) name(what string) (string, error) {
	if p.at < len(p.toks) && p.toks[p.at].Kind == aergosql.Word {
		p.at++
		return strings.ToLower(p.textOf(p.at - 1)), nil
	}
	return "", p.wrong(what)
}

func (p *parser) string(what string) (string, error) {
	if p.at < len(p.toks) && p.toks[p.at].Kind == aergosql.String {
		p.at++
		return unquote(p.textOf(p.at - 1)), nil
	}
	return "", p.wrong(what)
}

func (p *parser) end() error {
	if p.op(";") {
		return nil
	}
	return p.wrong("a semicolon")
}

// wrong returns an error that says what is expected at the present token.
func (p *parser) wrong(expected string) error {
	found := "the end of the file"
	if p.at < len(p.toks) {
		found = p.textOf(p.at)
		if p.toks[p.at].Kind == aergosql.Bad && strings.ContainsAny(found[:1], "'\"`[") {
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

package adhoc

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// CallStatement is a parsed statement CALL contract.action(name => expression, …), which a shell or a tool for SQL
// sends.
type CallStatement struct {
	Contract, Action string

	Text   string
	Names  []string // of the arguments; "" for an argument by position
	Select string   // a query that computes the expressions, each at its old offset in Text

	spans [][2]int // of the expressions in Select
}

// SelectFor is Select for an action. It casts the arguments for decimals, dates and times, so that a number keeps all its digits and a
// time.Time its meaning.
func (c *CallStatement) SelectFor(a *ir.Action) string {
	sql := c.Select
	for i, s := range slices.Backward(c.spans) {
		for k, p := range a.Params {
			kind := sqlvalue.Of(p.Type).Kind
			if (p.Name == c.Names[i] || c.Names[i] == "" && k == i) && kind >= sqlvalue.Decimal && kind <= sqlvalue.Interval {
				sql = sql[:s[0]] + " CAST(" + sql[s[0]:s[1]] + " AS " + kind.String() + ")" + sql[s[1]:]
			}
		}
	}
	return sql
}

// ParseCall parses a CALL. It returns nil for any other statement.
func ParseCall(text string) (*CallStatement, error) {
	toks := aergosql.Split(text)
	word := func(i int) string {
		if i < len(toks) {
			return text[toks[i].Start:toks[i].End]
		}
		return ""
	}
	if !strings.EqualFold(word(0), "call") {
		return nil, nil
	}
	c := &CallStatement{Text: text}
	wrong := func(what string) (*CallStatement, error) {
		return nil, fault.New(fault.InvalidArgument, "CALL shop.sell(sku => 'tea', n => 2);", "%s", what)
	}
	last := len(toks)
	for last > 0 && word(last-1) == ";" {
		last--
	}
	if last < 6 || word(2) != "." || word(4) != "(" || word(last-1) != ")" {
		return wrong("CALL needs contract.action and arguments in parentheses")
	}
	c.Contract, c.Action = strings.ToLower(word(1)), strings.ToLower(word(3))
	// Make the SELECT from the statement by replacing everything except the expressions and their
	// commas with blanks. So the offsets in errors stay correct.
	sql := blanked(text[:toks[5].Start])
	copy(sql[toks[0].Start:], "SELECT")
	at, depth := 5, 0
	for i := 5; i < last; i++ {
		switch word(i) {
		case "(":
			depth++
			continue
		case ")":
			depth--
		}
		end := i == last-1
		if depth < 0 && !end {
			return wrong("there is text after the closing parenthesis")
		}
		if !end && (depth > 0 || word(i) != ",") {
			continue
		}
		if i == at && end && len(c.Names) == 0 {
			break // no arguments
		}
		name, from := "", at
		if at+2 < i && word(at+1) == "=" && word(at+2) == ">" && toks[at+1].End == toks[at+2].Start {
			name, from = strings.ToLower(strings.TrimPrefix(word(at), ":")), at+3
		}
		if from >= i {
			return wrong("an argument is missing")
		}
		c.Names = append(c.Names, name)
		c.spans = append(c.spans, [2]int{toks[from].Start, toks[i-1].End})
		stop := toks[i].Start
		sql = append(sql, blanked(text[toks[at].Start:toks[from].Start])...)
		sql = append(sql, text[toks[from].Start:stop]...)
		if at = i + 1; !end {
			sql = append(sql, text[stop:toks[at].Start]...)
		}
	}
	if depth != -1 {
		return wrong("a closing parenthesis is missing")
	}
	c.Select = string(sql)
	return c, nil
}

// blanked replaces each byte of s with a blank, and keeps line ends.
func blanked(s string) []byte {
	b := []byte(s)
	for i, c := range b {
		if c != '\n' {
			b[i] = ' '
		}
	}
	return b
}

package adhoc

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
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

	expressions [][]aergosql.Token
}

// SelectFor is Select for an action. It casts the arguments for decimals, dates and times, so that a number keeps all its digits and a
// time.Time its meaning.
func (c *CallStatement) SelectFor(a *ir.Action) string {
	sql := c.Select
	for i, e := range slices.Backward(c.expressions) {
		if kind, ok := c.cast(a, i); ok {
			from, to := e[0].Start, e[len(e)-1].End
			sql = sql[:from] + " CAST(" + sql[from:to] + " AS " + kind.String() + ")" + sql[to:]
		}
	}
	return sql
}

// cast returns the kind to which argument i is cast, if it is.
func (c *CallStatement) cast(a *ir.Action, i int) (kind sqlvalue.Kind, ok bool) {
	p, found := c.parameterOf(a, i)
	if !found {
		return kind, false
	}
	kind = sqlvalue.Of(p.Type).Kind
	return kind, kind >= sqlvalue.Decimal && kind <= sqlvalue.Interval
}

// parameterOf returns the parameter that gets argument i.
func (c *CallStatement) parameterOf(a *ir.Action, i int) (_ ir.Param, found bool) {
	for k, p := range a.Params {
		if p.Name == c.Names[i] || c.Names[i] == "" && k == i {
			return p, true
		}
	}
	return ir.Param{}, false
}

// Constants returns the row of SelectFor without running it, if each argument is an integer, a text or NULL. Each may be a literal or the next of params.
func (c *CallStatement) Constants(a *ir.Action, params []any) (row []any, ok bool) {
	row, used := make([]any, len(c.expressions)), 0
	for i, e := range c.expressions {
		if _, isCast := c.cast(a, i); isCast {
			return nil, false
		}
		if word := c.word(e[0]); len(e) == 1 && used < len(params) && isParameter(word, used+1) {
			row[i] = params[used]
			used++
		} else if row[i], ok = c.literal(e); !ok {
			return nil, false
		}
		switch v := row[i].(type) {
		case nil, int64:
		case int:
			row[i] = int64(v)
		case string:
			if !utf8.ValidString(v) || strings.IndexByte(v, 0) >= 0 {
				return nil, false
			}
		default:
			return nil, false
		}
	}
	return row, used == len(params)
}

func isParameter(word string, number int) bool {
	return word == "?" || (word[0] == '?' || word[0] == '$') && word[1:] == strconv.Itoa(number)
}

// literal returns the value of an expression that is a text, NULL or an integer in decimal digits, perhaps in parentheses.
func (c *CallStatement) literal(e []aergosql.Token) (v any, ok bool) {
	if len(e) > 2 && c.word(e[0]) == "(" && c.word(e[len(e)-1]) == ")" {
		e = e[1 : len(e)-1]
	}
	last := e[len(e)-1]
	text := c.Text[e[0].Start:last.End]
	switch {
	case last.Kind == aergosql.Integer:
		n, err := strconv.ParseInt(text, 10, 64)
		return n, err == nil
	case last.Kind == aergosql.String && len(e) == 1:
		return sqltext.Literal(text, last.Kind, false)
	}
	return nil, unicode15.EqualFold(text, "NULL")
}

func (c *CallStatement) word(t aergosql.Token) string { return c.Text[t.Start:t.End] }

// ParseCall parses a CALL. It returns nil for any other statement.
func ParseCall(text string) (*CallStatement, error) {
	if text != "" {
		if kind, n := aergosql.Next(text); kind == aergosql.Word && !unicode15.EqualFold(text[:n], "CALL") {
			return nil, nil // without reading the rest
		}
	}
	tokens := sqltext.NewCursor("", text)
	if !tokens.Take("CALL") {
		return nil, nil
	}
	for tokens.Op(tokens.End-1, ";") {
		tokens.End--
	}

	const firstArgument = 5 // after CALL contract . action (
	namesAction := tokens.Op(2, ".") && tokens.Op(4, "(")
	if !namesAction || !tokens.Op(tokens.End-1, ")") {
		return nil, malformedCall("CALL needs contract.action and arguments in parentheses")
	}
	c := &CallStatement{Contract: unicode15.ToLower(tokens.Val(1)), Action: unicode15.ToLower(tokens.Val(3)), Text: text}

	tokens.Next = firstArgument
	if err := c.readArguments(tokens); err != nil {
		return nil, err
	}
	return c, nil
}

func malformedCall(what string) error {
	return fault.New(fault.InvalidArgument, "CALL shop.sell(sku => 'tea', n => 2);", "%s", what)
}

// readArguments reads the arguments up to the closing parenthesis, which is the last token of the cursor. It makes the SELECT from the
// statement by replacing everything except the expressions and their commas with blanks. So the offsets in errors stay correct.
func (c *CallStatement) readArguments(tokens *sqltext.Cursor) error {
	sql := blanked(c.Text[:tokens.Offset(tokens.Next)])
	copy(sql[tokens.Offset(0):], "SELECT")

	closing := tokens.End - 1
	for more := tokens.Next < closing; more; {
		start := tokens.Next
		tokens.UpTo(",")
		end := tokens.Next
		if tokens.AtEnd() {
			return malformedCall("a closing parenthesis is missing")
		}
		more = tokens.Take(",")
		if !more && end < closing {
			return malformedCall("there is text after the closing parenthesis")
		}

		name, expression := "", start
		if start+2 < end && sqltext.IsArrow(tokens.Source, start+1) {
			name = unicode15.ToLower(strings.TrimPrefix(tokens.Val(start), ":"))
			expression = start + 3
		}
		if expression == end {
			return malformedCall("an argument is missing")
		}

		c.Names = append(c.Names, name)
		c.expressions = append(c.expressions, tokens.Tokens[expression:end])
		sql = append(sql, blanked(c.Text[tokens.Offset(start):tokens.Offset(expression)])...)
		sql = append(sql, c.Text[tokens.Offset(expression):tokens.Offset(tokens.Next)]...)
	}
	c.Select = string(sql)
	return nil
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

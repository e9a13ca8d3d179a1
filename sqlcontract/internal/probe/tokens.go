package probe

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// tokens has the tokens of a piece of SQL, without blanks.
type tokens struct {
	sql  string
	list []aergosql.Token
	i    int
}

func tokensOf(sql string) *tokens {
	return &tokens{sql: sql, list: aergosql.Split(sql)}
}

func (t *tokens) val(i int) string {
	if i < 0 || i >= len(t.list) {
		return ""
	}
	return t.sql[t.list[i].Start:t.list[i].End]
}

// is tells whether a token is a word or an operator.
func (t *tokens) is(i int, what string) bool {
	return i < len(t.list) && (t.list[i].Kind == aergosql.Word || t.list[i].Kind == aergosql.Op) && strings.EqualFold(t.val(i), what)
}

func (t *tokens) take(words ...string) bool {
	for k, w := range words {
		if !t.is(t.i+k, w) {
			return false
		}
	}
	t.i += len(words)
	return true
}

func (t *tokens) name() string {
	if t.i >= len(t.list) || t.list[t.i].Kind != aergosql.Word && t.list[t.i].Kind != aergosql.Quoted {
		return ""
	}
	t.i++
	return aergosql.NameOf(t.val(t.i - 1))
}

// upTo takes the tokens up to one of the given words outside of parentheses, or up to the closing
// parenthesis or the end. It returns their text.
func (t *tokens) upTo(words ...string) string {
	from, depth := t.i, 0
	for ; t.i < len(t.list); t.i++ {
		switch {
		case t.is(t.i, "("):
			depth++
		case t.is(t.i, ")"):
			if depth == 0 {
				return t.text(from, t.i)
			}
			depth--
		case depth == 0:
			for _, w := range words {
				if t.is(t.i, w) {
					return t.text(from, t.i)
				}
			}
		}
	}
	return t.text(from, t.i)
}

func (t *tokens) text(from, to int) string {
	if from >= to {
		return ""
	}
	return t.sql[t.list[from].Start:t.list[to-1].End]
}

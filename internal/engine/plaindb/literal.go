package plaindb

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
)

var quotedText = lazyregexp.New(`^('([^']|'')*'|"[^"]*")$`)

// constant returns the cell of a DEFAULT that is a literal, and otherwise nil. Rows leave it out, so ADD COLUMN changes none of them.
func constant(a affinity.Type, sql string) any {
	switch {
	case unicode15.EqualFold(sql, "true"):
		return a.Parse("1")
	case unicode15.EqualFold(sql, "false"):
		return a.Parse("0")
	case affinity.IsNumber(sql):
		return a.Parse(sql)
	case !quotedText().MatchString(sql):
		return nil
	case a == affinity.Blob:
		return affinity.ToCell(unquote(sql))
	}
	return a.Parse(unquote(sql))
}

// unquote returns the name or text of a token.
func unquote(token string) string {
	if len(token) < 2 || !strings.Contains("\"'`[", token[:1]) {
		return token
	}
	end := token[len(token)-1:]
	return strings.ReplaceAll(token[1:len(token)-1], end+end, end)
}

func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

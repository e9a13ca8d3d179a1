package activity

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// maxText is how many bytes of a client's text are kept, as PostgreSQL's track_activity_query_size.
const maxText = 1024

// Shorten bounds a client's text, and does not keep a long one in memory.
func Shorten(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + "…"
}

// token matches the parts of SQL that are no punctuation. Its group has those without a value: names and parameters.
var token = lazyregexp.New(`(?s)` +
	`/\*(?:[^*/]|\*[^*/])*\*/|--[^\n]*|` + // a plain comment
	`(?:/\*|\$(?:[\pL_][\pL\w]*)?\$|\[[^\]]*['"]|[eE]?'[^']*\\).*|` + // the dialects disagree where these end, so all the rest goes
	`[eExX]?(?:'[^'\\]*(?:'|$))+|\.?\d[\w.]*|` + // a literal
	`("[^"]*"|` + "`[^`]*`" + `|[$?]\d+|[\pL_][\pL\w$]*)`)

// Redact returns the beginning of a statement with a question mark for each literal and comment. The statement may be in PostgreSQL's or
// SQLite's dialect, and need not be valid.
func Redact(sql string) string {
	var out strings.Builder
	sql, done := Shorten(sql), 0
	for _, m := range token().FindAllStringSubmatchIndex(sql, -1) {
		if isName := m[2] >= 0; !isName {
			out.WriteString(sql[done:m[0]] + "?")
			done = m[1]
		}
	}
	return strings.Join(strings.Fields(out.String()+sql[done:]), " ")
}

package aergosql

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Name returns a name for use in SQL, quoted only if necessary. No other function decides about quoting. Some words are quoted
// although SQLite accepts them as names: in an expression, cast and current_date have a special meaning, and so have end and
// rollback in a contract.
func Name(name string) string {
	plain, ok := PlainName(name)
	quotes := !ok || plain != name || ReservedWord(name)
	switch name {
	case "cast", "current_date", "current_time", "current_timestamp", "end", "if", "raise", "rollback", "with":
		quotes = true
	}
	if quotes {
		return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	return name
}

// Names writes a list of names in SQL, with commas.
func Names(names ...string) string {
	return strings.Join(slicesx.Map(names, Name), ", ")
}

// NameOf gives the name that a token of a contract stands for: without quotes, in small letters.
func NameOf(token string) string { return Fold(strings.Trim(token, "\"`[]")) }

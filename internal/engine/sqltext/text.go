package sqltext

import (
	"encoding/hex"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Canonical gives SQL without comments and blanks, with words in lower case. Equal results mean
// equal statements.
func Canonical(sql string) string { return strings.Join(Significant(sql), " ") }

// Significant returns the tokens of SQL without comments and blanks, with words in lower case.
func Significant(sql string) []string {
	var words []string
	for _, t := range aergosql.Lex(sql) {
		x := sql[t.Start:t.End]
		switch t.Kind {
		case aergosql.Space:
			continue
		case aergosql.Word, aergosql.Variable, aergosql.Integer:
			x = aergosql.Fold(x)
		}
		words = append(words, x)
	}
	return words
}

// InSchema adds the schema's name to the name after CREATE TABLE or CREATE VIEW.
func InSchema(sql, schema string) string {
	words := 0
	for _, t := range aergosql.Split(sql) {
		switch word := unicode15.ToUpper(sql[t.Start:t.End]); {
		case words < 2, t.Kind == aergosql.Word && (word == "IF" || word == "NOT" || word == "EXISTS"):
			words++ // skip IF NOT EXISTS
		default:
			return sql[:t.Start] + aergosql.Name(schema) + "." + sql[t.Start:]
		}
	}
	return sql
}

// Literal gives the value of a token that is a constant.
func Literal(x string, k aergosql.Kind, minus bool) (v any, ok bool) {
	switch k {
	case aergosql.Integer:
		n, err := aergosql.ParseInteger(x)
		if minus {
			n = -n
		}
		return n, err == nil
	case aergosql.String:
		return strings.ReplaceAll(x[1:len(x)-1], "''", "'"), true
	case aergosql.Blob:
		b, err := hex.DecodeString(x[2 : len(x)-1])
		return b, err == nil
	case aergosql.Word:
		switch unicode15.ToUpper(x) {
		case "NULL":
			return nil, true
		case "TRUE":
			return int64(1), true
		case "FALSE":
			return int64(0), true
		}
	}
	return nil, false
}

// ForbiddenStatement says why a contract may not use a statement of SQLite.
func ForbiddenStatement(word string) (why, next string) {
	switch word {
	case "ATTACH", "DETACH":
		return "a contract can use only its own tables", "put tables that belong together into one contract"
	case "PRAGMA":
		return "the settings of SQLite are fixed, and equal on all machines", "leave it out"
	case "BEGIN", "COMMIT", "END", "SAVEPOINT", "RELEASE", "ROLLBACK":
		return "an action is a transaction already", "to undo the action use a REQUIRE that fails"
	case "ALTER", "DROP":
		return "a new version of the contract changes the schema", "change the CREATE statement; a MIGRATION reads the old table as old.NAME and fills the new one with INSERT"
	case "VACUUM", "ANALYZE", "REINDEX":
		return "each machine maintains its own files", "leave it out"
	case "EXPLAIN":
		return "it shows the query plan of SQLite", "use it with aergo query"
	}
	return "", ""
}

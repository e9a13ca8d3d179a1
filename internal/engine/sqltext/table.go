package sqltext

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// foreignTypes maps column types of other databases to types of AERGOSQL, with advice for the author.
var foreignTypes = []struct {
	words      []string
	here, next string
}{
	{[]string{"INT", "BIGINT", "SMALLINT", "TINYINT", "MEDIUMINT", "INT2", "INT4", "INT8"}, "INTEGER", "write INTEGER"},
	{[]string{"SERIAL", "BIGSERIAL"}, "INTEGER", "write INTEGER, and pass the number as an argument: two branches would generate the same numbers"},
	{[]string{"BOOL", "BOOLEAN", "BIT"}, "INTEGER", "write INTEGER; true is 1 and false is 0"},
	{[]string{"DECIMAL", "NUMERIC", "NUMBER", "MONEY"}, "INTEGER", "write INTEGER and store the smallest unit: 12.50 is 1250 cents"},
	{[]string{"REAL", "FLOAT", "DOUBLE"}, "INTEGER", "write INTEGER and store the smallest unit: 12.50 is 1250 cents. Machines may round fractions differently"},
	{[]string{"DATE", "DATETIME", "TIMESTAMP", "TIMESTAMPTZ", "TIME"}, "TEXT", "write TEXT, as in '2026-11-01', or INTEGER for milliseconds since 1970, as @time gives them"},
	{[]string{"VARCHAR", "CHAR", "CHARACTER", "NVARCHAR", "NCHAR", "STRING", "CLOB", "LONGTEXT", "MEDIUMTEXT", "TINYTEXT"}, "TEXT", "write TEXT; to limit the length: CHECK (length(name) <= 20)"},
	{[]string{"ENUM"}, "TEXT", "write TEXT; to limit the values: CHECK (state IN ('open', 'paid'))"},
	{[]string{"JSON", "JSONB"}, "TEXT", "write TEXT; to refuse what is not JSON: CHECK (json_valid(data))"},
	{[]string{"UUID", "XML", "INET"}, "TEXT", "write TEXT"},
	{[]string{"BYTEA", "BINARY", "VARBINARY", "LONGBLOB"}, "BLOB", "write BLOB"},
}

// ReplacementType gives the type that replaces another database's type, and advice. Both are "" for an
// unknown word. word must be in upper case.
func ReplacementType(word string) (here, next string) {
	for _, t := range foreignTypes {
		if slices.Contains(t.words, word) {
			if kind := sqlvalue.Of(word).Kind; kind >= sqlvalue.Boolean || strings.HasSuffix(word, "SERIAL") {
				return t.here, "DIALECT 2 has this type; in dialect 1 " + t.next
			}
			return t.here, t.next
		}
	}
	return "", ""
}

// isType tells whether a word, in upper case, is a column type here or in other databases.
func isType(word string) bool {
	here, _ := ReplacementType(word)
	return here != "" || word == "INTEGER" || word == "TEXT" || word == "BLOB" || word == "FILE"
}

// Definition is a column or a constraint of a CREATE TABLE: the tokens [from, to).
type Definition struct {
	From, To   int
	Constraint bool // it is not a column
	Dropped    bool // DROPPED COLUMN name; Constraint is set, too
}

// Definitions gives the columns and constraints of a CREATE TABLE between two tokens.
func Definitions(s *aergosql.Source, from, to int) []Definition {
	var list []Definition
	depth, at := 0, 0
	for i := from; i < to; i++ {
		switch {
		case s.Op(i, "("):
			if depth++; depth == 1 {
				at = i + 1
			}
		case s.Op(i, ")"), s.Op(i, ",") && depth == 1:
			if s.Op(i, ")") {
				depth--
			}
			if depth > 1 || depth == 1 && s.Op(i, ")") {
				continue
			}
			if at < i {
				d := Definition{From: at, To: i}
				switch s.Upper(at) {
				case "PRIMARY", "UNIQUE", "CHECK", "FOREIGN":
					d.Constraint = !isType(s.Upper(at + 1)) // in "check TEXT", check is an unquoted column name
				case "CONSTRAINT":
					d.Constraint = true
				case "DROPPED":
					d.Dropped = s.Has(at+1, "COLUMN")
					d.Constraint = d.Dropped
				}
				list = append(list, d)
			}
			if at = i + 1; depth == 0 {
				return list
			}
		}
	}
	return list
}

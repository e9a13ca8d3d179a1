package aergosql

import "github.com/aergo-git/aergo-git/internal/base/unicode15"

// keywords capitalizes keywords: SQLite's reserved words, which cannot be names, and
// AERGOSQL's own words where the grammar expects them. Other words, such as DESC or the type
// in a CAST, stay as they are.
func (f *formatter) keywords() {
	var p *lexeme // the token before
	head := ""    // the first words of the statement
	returns := false
	for i := range f.list {
		x := &f.list[i]
		if x.comment {
			continue
		}
		if x.start {
			head, returns = x.upper, false
		} else if p != nil && p.start && x.kind == Word {
			head += " " + x.upper
		}
		if x.kind == Word && f.keyword(i, p, head, returns) {
			x.word, x.text = true, x.upper
		}
		if x.upper == "RETURNS" {
			returns = true
		}
		p = x
	}
}

func (f *formatter) keyword(i int, p *lexeme, head string, returns bool) bool {
	x := &f.list[i]
	n := f.next(i)
	switch {
	case p != nil && p.text == ".", n >= 0 && f.arrow(n): // a name: :row.from, from => @caller
		return false
	case p != nil && (p.upper == "EMIT" || p.upper == "CALL" || p.upper == "ACTION" || p.upper == "FUNCTION" && head == "CREATE FUNCTION" || p.upper == "INVARIANT"):
		return false
	case returns && x.paren == 1 && (p.text == "(" || p.text == ","): // a name in RETURNS (…)
		return false
	case x.start:
		return statementWord(x.upper)
	case head == "CREATE FUNCTION" && x.paren == 0: // only keywords appear here
		return true
	case x.opens || x.shuts || ReservedWord(x.upper):
		return true
	case p.start && p.upper == "END" && (x.upper == "IF" || x.upper == "FOR"):
		return true
	}
	switch x.upper {
	case "KEY":
		return p.upper == "PRIMARY" || p.upper == "FOREIGN"
	case "ACTION", "VIEW", "TRIGGER":
		return p.start && p.upper == "CREATE"
	case "RULE":
		return p.start && (p.upper == "MERGE" || p.upper == "READ")
	case "INTEGER", "TEXT", "BLOB", "FILE":
		return p.kind == Variable || x.table && x.paren == 1 && named(*p) || returns && x.paren == 1
	case "BOOLEAN", "REAL", "DECIMAL", "NUMERIC", "DATE", "TIME", "TIMESTAMP", "TIMESTAMPTZ", "INTERVAL", "UUID", "JSON", "JSONB", "VARCHAR": // also usual names
		declares, beforeName := x.table || head == "CREATE ACTION" || head == "CREATE FUNCTION", f.previous(f.before(i))
		return declares && x.paren == 1 && (named(*p) && !p.word || p.kind == Variable) && (beforeName == "(" || beforeName == ",")
	case "PUBLIC", "OWNER", "PRIVATE", "ROLE", "READONLY", "CONSTRUCTOR", "RETURNS":
		return x.paren == 0 && (head == "CREATE ACTION" || head == "READ RULE" && p.upper == "FOR")
	case "LEDGER":
		return p.start && p.upper == "USE" && n >= 0 && f.list[n].kind == Word && f.list[n].upper != "AS"
	case "NO", "ROW", "OF":
		if head == "CREATE ACTION" && x.paren == 1 && (p.kind == Variable || p.word) {
			return true
		}
	case "EACH":
		return p.upper == "FOR"
	case "FOR":
		return f.list[x.first].upper == "INVARIANT" || head == "READ RULE" && x.paren == 0 && !p.word
	case "APPEND", "ONLY":
		return head == "CREATE TABLE" && x.paren == 0
	}
	return head == "OWNER MAY" && p.upper != "GRANT"
}

// statementWord tells whether a statement may begin with the word.
func statementWord(w string) bool {
	switch w {
	case "DIALECT", "CREATE", "MERGE", "READ", "INVARIANT", "USE", "MIGRATION", "OWNER", "TEST", "SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "WITH", "VALUES",
		"REQUIRE", "LET", "IF", "FOR", "CALL", "EMIT", "EVM", "LANGUAGE", "RETURN", "END", "ELSE", "ELSEIF":
		return true
	}
	return false
}

// ReservedWord tells whether SQLite refuses the word, in any case, as a name without quotes
// (https://sqlite.org/lang_keywords.html; parse.y lists the keywords that may be names).
func ReservedWord(w string) bool {
	switch unicode15.ToUpper(w) {
	case "ADD", "ALL", "ALTER", "AND", "AS", "AUTOINCREMENT", "BETWEEN", "CASE", "CHECK", "COLLATE", "COMMIT", "CONSTRAINT", "CREATE", "DEFAULT",
		"DEFERRABLE", "DELETE", "DISTINCT", "DROP", "ELSE", "ESCAPE", "EXCEPT", "EXISTS", "FOREIGN", "FROM", "GROUP", "HAVING", "IN", "INDEX",
		"INSERT", "INTERSECT", "INTO", "IS", "ISNULL", "JOIN", "LIMIT", "NOT", "NOTHING", "NOTNULL", "NULL", "ON", "OR", "ORDER", "PRIMARY",
		"REFERENCES", "RETURNING", "SELECT", "SET", "TABLE", "THEN", "TO", "TRANSACTION", "UNION", "UNIQUE", "UPDATE", "USING", "VALUES", "WHEN",
		"WHERE":
		return true
	}
	return false
}

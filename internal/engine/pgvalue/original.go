package pgvalue

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// maxNesting is SQLite's limit for the depth of an expression.
const maxNesting = 1000

// Original turns the calls in an expression, which come from the SQL of Scalars and casts, back into the SQL of PostgreSQL.
func Original(sql string) string {
	r := restorer{sql: sql, tokens: aergosql.Split(sql)}
	return strings.Join(r.list(0), ", ") + sql[r.at:]
}

// restorer reads an expression of dialect 2.
type restorer struct {
	sql    string
	tokens []aergosql.Token // the unread ones
	at     int              // the end of the last read one
	last   string           // the word that list has read last
}

func (r *restorer) peek() string {
	if len(r.tokens) == 0 {
		return ""
	}
	return r.sql[r.tokens[0].Start:r.tokens[0].End]
}

// take returns the next token, and the blanks before it.
func (r *restorer) take() (space, token string) {
	if token = r.peek(); token != "" {
		space, r.at, r.tokens = r.sql[r.at:r.tokens[0].Start], r.tokens[0].End, r.tokens[1:]
	}
	return space, token
}

// castNames has the types of dialect 2 that PostgreSQL calls otherwise.
var castNames = map[string]string{"INTEGER": Int8.SQL, "REAL": Float8.SQL, "BLOB": Bytea.SQL, "DECIMAL": Numeric.SQL, "VARCHAR": Varchar.SQL}

// synonyms has the operators and functions of SQLite that PostgreSQL calls otherwise.
var synonyms = map[string]string{"==": "=", "like": "ILIKE", "ifnull()": "coalesce", "instr()": "strpos", "unicode()": "ascii"}

// globPart matches what is special in a pattern of GLOB or of SIMILAR TO.
var globPart = lazyregexp.New(`\[\^?\]?[^]]*\]|[*?%_|+(){}\\]`)

func similarPart(part string) string {
	if part[0] == '[' {
		return strings.ReplaceAll(part, `\`, `\\`)
	}
	return cmp.Or(map[string]string{"*": "%", "?": "_"}[part], `\`+part)
}

// afterTable has what can follow an entry of FROM without an alias.
var afterTable = append(strings.Fields(") , where group order limit union except intersect join left inner cross on using"), "")

// choice writes SQLite's iif, and its min and max of two values, which unlike LEAST and GREATEST give NULL for a NULL.
func choice(name string, args []string) string {
	const maxRepeated = 500
	switch list := strings.Join(args, ", "); {
	case name == "iif" && len(args) == 3:
		return "CASE WHEN " + args[0] + " THEN " + args[1] + " ELSE " + args[2] + " END"
	case name != "iif" && len(args) == 2 && len(list) < maxRepeated:
		return "CASE WHEN (" + list + ") IS NOT NULL THEN " + map[string]string{"min": "LEAST", "max": "GREATEST"}[name] + "(" + list + ") END"
	default:
		return name + "(" + list + ")"
	}
}

// list restores expressions with commas between them, up to a closing parenthesis.
func (r *restorer) list(depth int) (items []string) {
	var item strings.Builder
	for r.peek() != "" && r.peek() != ")" && depth < maxNesting {
		before := r.last
		space, token := r.take()
		if r.last = lower(token); before == "distinct" { // its FROM has no table
			r.last = ""
		}
		switch {
		case token == ",":
			items = append(items, strings.TrimSpace(item.String()))
			item.Reset()
			continue
		case token == "(":
			isTable := lower(r.peek()) == "select" && (before == "from" || before == "join")
			if token += strings.Join(r.arguments(depth), ", ") + ")"; isTable && slices.Contains(afterTable, lower(r.peek())) {
				token += fmt.Sprint(" AS query_", r.at) // PostgreSQL 15 needs a name
			}
		case r.peek() == "(" && slices.Contains([]string{"iif", "min", "max"}, lower(token)):
			r.take()
			token = choice(lower(token), r.arguments(depth))
		case strings.HasPrefix(lower(token), "x'"):
			token = `'\x` + token[2:] + "::bytea"
		case lower(token) == "glob" && strings.HasPrefix(r.peek(), "'"):
			_, pattern := r.take()
			token = "SIMILAR TO " + globPart().ReplaceAllStringFunc(pattern, similarPart)
		case synonyms[lower(token)] != "":
			token = synonyms[lower(token)]
		case r.peek() == "(" && synonyms[lower(token)+"()"] != "":
			token = synonyms[lower(token)+"()"]
		case r.peek() == ")" && castNames[unicode15.ToUpper(token)] != "" && before == "as":
			token = castNames[unicode15.ToUpper(token)]
		case token == "::":
			_, name := r.take()
			token += cmp.Or(castNames[name], lower(name))
		case r.peek() == "(" && (IsRoutine(token) || token == ZoneFunction || token == "extract"):
			r.take()
			token = r.call(token, r.arguments(depth))
		}
		item.WriteString(space + token)
	}
	if item.Len() > 0 {
		items = append(items, strings.TrimSpace(item.String()))
	}
	return items
}

func (r *restorer) arguments(depth int) []string {
	defer r.take()
	return r.list(depth + 1)
}

func (r *restorer) call(name string, args []string) string {
	routine := RoutineFor(name, len(args))
	switch {
	case name == "extract":
		return "EXTRACT(" + strings.Join(args, " FROM ") + ")"
	case routine == nil:
		return strings.TrimPrefix(name, prefix) + "(" + strings.Join(args, ", ") + ")"
	case routine.overload.Result.IsPolymorphic() && r.peek() == "::": // this cast only tells the binder the kind
		r.take()
		r.take()
	}
	switch name {
	case "pg_cast", "pg_assign":
		if types, _ := parseSignature(strings.Trim(args[0], "'")); len(types) == 2 {
			return "(" + args[1] + ")::" + types[1].qualified()
		}
	case "pg_order": // an imported column has an enum or an array as TEXT, which PostgreSQL would sort as a text
		if types, _ := parseSignature(strings.Trim(args[0], "'")); len(types) == 1 {
			return "(" + args[1] + ")::" + types[0].qualified()
		}
	case "pg_varchar": // PostgreSQL does not show the cast of an assignment
		return args[0]
	case "pg_int2", "pg_int4", "pg_int8", "pg_float4":
		if isArithmetic(args[0]) {
			return "(" + args[0] + ")"
		}
		return "(" + args[0] + ")::" + routine.overload.Result.SQL
	}
	return routine.overload.syntax(args[routine.first():])
}

// qualified is String with the schema of an enum.
func (t Sized) qualified() string {
	if t.Schema == "" {
		return t.String()
	}
	return QuoteIdentifier(t.Schema) + "." + t.String()
}

// isArithmetic reports whether an expression has an infix operator outside parentheses.
func isArithmetic(sql string) bool {
	depth := 0
	for i, t := range aergosql.Split(sql) {
		switch sql[t.Start:t.End] {
		case "(":
			depth++
		case ")":
			depth--
		case "+", "-", "*", "/":
			if depth == 0 && i > 0 {
				return true
			}
		}
	}
	return false
}

// syntax returns a call as PostgreSQL writes it.
func (f *Func) syntax(args []string) string {
	switch list := strings.Join(args, ", "); {
	case f.Name == "ARRAY":
		return "ARRAY[" + list + "]"
	case f.Name == "[]", f.Name == "[:]":
		return "(" + args[0] + ")[" + strings.Join(args[1:], ":") + "]"
	case f.Name == "= ANY":
		return "(" + args[0] + " = ANY (" + args[1] + "))"
	case f.Name == "ORDER":
		return list
	case constructs[f.Name] != "":
		return f.Name + "(" + list + ")"
	case isAlphanumeric(rune(f.Name[0])):
		return QuoteIdentifier(f.Name) + "(" + list + ")"
	case len(args) == 1:
		return "(" + f.Name + " " + list + ")"
	}
	return "(" + args[0] + " " + f.Name + " " + args[1] + ")"
}

package pgsql

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// Parsed is one statement.
type Parsed struct {
	*ast.Node
	Text string

	revisions map[int32]string      // after AS OF, by the offset of the table's name
	spend     func(bytes int) error // see ParseFor; may be nil
}

// Parse reads the statements of a script. Besides PostgreSQL's grammar it takes AS OF 'revision' after a table.
func Parse(script string) ([]Parsed, error) {
	return ParseFor(script, func(int) error { return nil })
}

// parserMemory is what the parser allocates for each byte of a script, since it expects a token in every fourth one.
const parserMemory = 14

// ParseFor is Parse for a client. spend is told of the memory that parsing and translating need, and its error stops them.
func ParseFor(script string, spend func(bytes int) error) ([]Parsed, error) {
	if !utf8.ValidString(script) || strings.Contains(script, "\x00") {
		return nil, pgvalue.Errorf("22021", `invalid byte sequence for encoding "UTF8"`)
	}
	likelyTokens := aergosql.CountTokens(script) // SQLite's count, so that a script that is too large is not scanned in vain
	if err := spend(MostTokens(script)*membudget.PerScannedToken + likelyTokens*membudget.PerParsedToken + len(script)*parserMemory); err != nil {
		return nil, err
	}
	scanned, err := oliphant.Scan(script)
	if err != nil {
		return nil, syntaxError(script, err)
	} else if err := checkTokens(script, scanned.Tokens); err != nil {
		return nil, err
	}
	if err := spend(max(0, len(scanned.Tokens)-likelyTokens) * membudget.PerParsedToken); err != nil {
		return nil, err
	}
	standard, revisions := cutRevisions(script, scanned.Tokens)
	tree, err := parseTree(standard, scanned.Tokens)
	if err != nil && hasChainedTests(scanned.Tokens) {
		return nil, pgvalue.Unsupported("IS after another IS without parentheses")
	} else if err != nil {
		return nil, syntaxError(script, err)
	}
	list, offsets := make([]Parsed, len(tree.Stmts)), slices.Sorted(maps.Keys(revisions))
	for i, s := range tree.Stmts {
		end := s.StmtLocation + cmp.Or(s.StmtLen, int32(len(script))-s.StmtLocation)
		list[i] = Parsed{s.Stmt, script[s.StmtLocation:end], map[int32]string{}, spend}
		for ; len(offsets) > 0 && offsets[0] < end; offsets = offsets[1:] {
			if list[i].revisions[offsets[0]] = revisions[offsets[0]]; !list[i].HasData() && s.Stmt.GetDeclareCursorStmt() == nil && s.Stmt.GetCopyStmt().GetQuery() == nil {
				return nil, errMisplacedAsOf
			}
		}
	}
	return list, nil
}

// MostTokens counts words and signs. It also counts those in quotes, because only the scanner knows where they end.
func MostTokens(script string) (n int) {
	inWord := false
	for _, b := range []byte(script) {
		isLetter := b >= utf8.RuneSelf || unicode.IsLetter(rune(b)) || unicode.IsDigit(rune(b))
		if b > ' ' && !(inWord && isLetter) {
			n++
		}
		inWord = isLetter
	}
	return n
}

// Part returns a statement inside this one, such as the query of a cursor.
func (p Parsed) Part(n *ast.Node) Parsed {
	p.Node = n
	return p
}

// hasChainedTests finds a form such as x IS NULL IS TRUE, which PostgreSQL takes, and the parser does not. The parser's error does not tell,
// because in a subquery it names an earlier token.
func hasChainedTests(scanned []*ast.ScanToken) bool {
	tokens := slices.DeleteFunc(slices.Clone(scanned), isComment)
	isOneOf := func(i int, kinds ...ast.Token) bool {
		return i < len(tokens) && slices.Contains(kinds, tokens[i].Token)
	}
	for i, token := range tokens {
		if token.Token != ast.Token_IS {
			continue
		}
		value := i + 1
		if isOneOf(value, ast.Token_NOT) {
			value++
		}
		if isOneOf(value, ast.Token_NULL_P, ast.Token_TRUE_P, ast.Token_FALSE_P, ast.Token_UNKNOWN) && isOneOf(value+1, ast.Token_IS) {
			return true
		}
	}
	return false
}

// escapeString matches the start of a string in which a backslash has a meaning.
var escapeString = lazyregexp.New(`(?i)\bE'`)

func syntaxError(sql string, err error) error {
	for words, state := range map[string]string{"frame ": "42P20", "precision for type float": "22023", "invalid byte sequence": "22021", "not yet implemented": "0A000"} {
		if text := err.Error(); strings.Contains(text, words) && !strings.Contains(text, "at or near") {
			return pgvalue.Errorf(state, "%v", err)
		}
	}
	if err.Error() == "invalid Unicode escape" && escapeString().MatchString(sql) {
		return pgvalue.Errorf("22025", "%v", err)
	}
	return pgvalue.Errorf("42601", "%v", err)
}

// Limits of a statement. The parser is recursive, and has none of its own.
const (
	maxNesting = 100
	maxChain   = 1000 // operators and joins in a row
)

var (
	errTooComplex    = pgvalue.Errorf("54001", "the statement is too deeply nested or too large")
	errMisplacedAsOf = pgvalue.Errorf("42601", "AS OF can only follow the name of a table that a query reads")
)

// checkTokens applies the limits, and refuses the forms of numbers that PostgreSQL 15 lacks.
func checkTokens(script string, tokens []*ast.ScanToken) error {
	type level struct{ operators, clauses int }
	levels := []level{{}}
	for _, t := range tokens {
		top := &levels[len(levels)-1]
		switch t.Token {
		case '(', '[', ast.Token_CASE:
			levels = append(levels, level{})
		case ')', ']', ast.Token_END_P:
			levels = levels[:max(1, len(levels)-1)]
		case ';':
			top.operators = 0
			levels[0] = level{}
		case ',', ast.Token_AND, ast.Token_OR, ast.Token_WHEN:
			top.operators = 0
		case '+', '-', ast.Token_Op, ast.Token_NOT, ast.Token_OPERATOR:
			top.operators++
		case ast.Token_JOIN:
			top.clauses++
		case ast.Token_ATOMIC: // the body of a function, whose statements nest without parentheses
			if strings.HasSuffix(strings.ToUpper(strings.TrimSpace(script[max(0, t.Start-40):t.Start])), "BEGIN") {
				return pgvalue.Unsupported("BEGIN ATOMIC")
			}
		case ast.Token_ICONST, ast.Token_FCONST:
			if text := script[t.Start:t.End]; strings.ContainsAny(text, "_xXoObB") {
				return pgvalue.Errorf("42601", "trailing junk after numeric literal at or near %.40q", text)
			}
		}
		if len(levels) > maxNesting || top.operators+top.clauses > maxChain {
			return errTooComplex
		}
	}
	return nil
}

// cutRevisions replaces each AS OF 'revision' by blanks.
func cutRevisions(script string, tokens []*ast.ScanToken) (string, map[int32]string) {
	var text []byte
	revisions := map[int32]string{}
	for i := 1; i+2 < len(tokens); i++ {
		name, last := tokens[i-1], tokens[i+2]
		if tokens[i].Token != ast.Token_AS || tokens[i+1].Token != ast.Token_OF || last.Token != ast.Token_SCONST || script[last.Start] != '\'' {
			continue
		} else if i > 2 && tokens[i-2].Token == '.' {
			name = tokens[i-3]
		}
		if revisions[name.Start] = strings.ReplaceAll(script[last.Start+1:last.End-1], "''", "'"); text == nil {
			text = []byte(script)
		}
		copy(text[tokens[i].Start:], strings.Repeat(" ", int(last.End-tokens[i].Start)))
	}
	return cmp.Or(string(text), script), revisions
}

// keywords has the words that need quotes in PostgreSQL or in some place of SQLite, besides those that SQLite reserves.
var keywords = slicesx.Set(strings.Fields(`analyse analyze any array asc asymmetric authorization binary both cast collation column concurrently cross
	current_catalog current_date current_role current_schema current_time current_timestamp current_user desc do end false fetch filter for freeze full glob grant
	if ilike indexed initially inner lateral leading left like localtime localtimestamp match natural offset only outer over overlaps placing raise recursive regexp right rollback
	session_user similar some symmetric system_user tablesample trailing true user variadic verbose window with`))

func isKeyword(name string) bool { return keywords[name] }

// Names returns the texts of a list of names.
func Names(list []*ast.Node) []string {
	return slicesx.Map(list, func(n *ast.Node) string { return n.GetString_().GetSval() })
}

// Qualified splits the name of an object.
func Qualified(list []*ast.Node) (schema, name string) {
	names := Names(list)
	return strings.Join(names[:len(names)-1], "."), names[len(names)-1]
}

var wordStart = lazyregexp.New(`([a-z])([A-Z])`)

// Feature names the kind of a node for a refusal, such as GROUPING SET.
func Feature(n *ast.Node) string {
	_, kind, _ := strings.Cut(fmt.Sprintf("%T", n.GetNode()), "Node_")
	kind = strings.TrimSuffix(strings.TrimSuffix(strings.TrimPrefix(kind, "Range"), "Stmt"), "Expr")
	if define := n.GetDefineStmt(); define != nil {
		return "CREATE " + strings.TrimPrefix(define.Kind.String(), "OBJECT_")
	}
	return cmp.Or(featureNames[kind], strings.ToUpper(wordStart().ReplaceAllString(kind, "$1 $2")))
}

// featureNames has the kinds of nodes whose names are not those of SQL.
var featureNames = map[string]string{"CreateTrig": "CREATE TRIGGER", "Createdb": "CREATE DATABASE", "Dropdb": "DROP DATABASE", "GroupingSet": "ROLLUP, CUBE or GROUPING SETS"}

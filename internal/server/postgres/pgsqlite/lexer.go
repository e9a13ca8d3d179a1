package pgsqlite

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// kind is the class of a word of SQL.
type kind byte

const (
	blank    kind = iota
	name          // an identifier or a keyword
	quoted        // "x"
	text          // 'x'
	number        // 1.5e3, the bytes x'00ff', or the parameter $1
	mark          // an operator
	unclosed      // a text, a quoted name or a comment without its end, or a text with an unknown escape
)

// word is a word as PostgreSQL reads it.
type word struct {
	kind kind
	text string
	gap  bool // blanks or a comment come before it
}

type wordList []word

func (x word) is(upper string) bool { return x.kind == name && strings.EqualFold(x.text, upper) }

// name gives what an identifier names.
func (x word) name() string {
	if x.kind == quoted {
		return strings.ReplaceAll(x.text[1:len(x.text)-1], `""`, `"`)
	}
	return strings.ToLower(x.text)
}

var marks = []string{"!~~*", "!~~", "!~*", "~~*", "->>", "::", "!~", "~~", "~*", "||", "<>", "!=", "<=", ">=", "->", "=>", ":="}

// words cuts a statement. Blanks and comments are left out.
func words(sql string) (list wordList) {
	gap := false
	for at := 0; at < len(sql); {
		k, n := next(sql[at:])
		x := sql[at : at+n]
		at += n
		if k == blank {
			gap = true
			continue
		}
		if k == text && (x[0] == 'E' || x[0] == 'e') {
			k, x = unescaped(x)
		}
		list, gap = append(list, word{k, x, gap}), false
	}
	return list
}

var (
	escape  = lazyregexp.New(`(?s)\\(x..|[0-7]..|u.{4}|U.{8}|.)`)
	numeral = lazyregexp.New(`^(0[xX]\w*|[\d_.]+([eE][-+]\d)?[\w.]*)`) // with all letters that follow, so that 1x is an error and no alias
)

// unescaped writes E'…' as a plain text.
func unescaped(x string) (kind, string) {
	known := true
	plain := escape().ReplaceAllStringFunc(x[1:], func(e string) string {
		v, err := strconv.Unquote(`"` + e + `"`)
		if err != nil || e == `\a` { // \' is ', and \a is no bell
			v, known = e[1:], known && !strings.Contains("xuU01234567", e[1:2])
		}
		return strings.ReplaceAll(v, "'", "''")
	})
	if !known {
		return unclosed, x
	}
	return text, plain
}

func next(s string) (kind, int) {
	c := s[0]
	until := func(from int, in func(byte) bool) int {
		for from < len(s) && in(s[from]) {
			from++
		}
		return from
	}
	closed := func(k kind, from int, backslash bool) (kind, int) { // the end of a text that began before from
		q := s[from-1]
		for ; from < len(s); from++ {
			if backslash && s[from] == '\\' {
				from++
			} else if s[from] == q {
				if from+1 == len(s) || s[from+1] != q {
					return k, from + 1
				}
				from++
			}
		}
		return unclosed, len(s)
	}
	digit := func(c byte) bool { return c >= '0' && c <= '9' }
	letter := func(c byte) bool { return c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= 0x80 }
	switch {
	case strings.IndexByte(" \t\r\n\f\v", c) >= 0:
		return blank, until(1, func(c byte) bool { return strings.IndexByte(" \t\r\n\f\v", c) >= 0 })
	case strings.HasPrefix(s, "--"):
		return blank, until(2, func(c byte) bool { return c != '\n' })
	case strings.HasPrefix(s, "/*"):
		for i, depth := 2, 1; i+1 < len(s); i++ { // comments nest
			if step := map[string]int{"/*": 1, "*/": -1}[s[i:i+2]]; step != 0 {
				if i, depth = i+1, depth+step; depth == 0 {
					return blank, i + 1
				}
			}
		}
		return unclosed, len(s)
	case (c == 'E' || c == 'e') && len(s) > 1 && s[1] == '\'':
		return closed(text, 2, true)
	case (c == 'X' || c == 'x') && len(s) > 1 && s[1] == '\'':
		return closed(number, 2, false)
	case c == '\'':
		return closed(text, 1, false)
	case c == '"':
		return closed(quoted, 1, false)
	case letter(c):
		return name, until(1, func(c byte) bool { return letter(c) || digit(c) || c == '$' })
	case digit(c):
		return number, len(numeral().FindString(s))
	case c == '$' && len(s) > 1 && digit(s[1]):
		return number, until(1, digit)
	}
	for _, m := range marks {
		if strings.HasPrefix(s, m) {
			return mark, len(m)
		}
	}
	return mark, 1
}

func (w wordList) String() string {
	var b strings.Builder
	for i, x := range w {
		if i > 0 && (x.gap || x.kind != mark && w[i-1].kind != mark) {
			b.WriteByte(' ')
		}
		b.WriteString(x.text)
	}
	return b.String()
}

func (w wordList) upper(i int) string {
	if i < 0 || i >= len(w) || w[i].kind != name {
		return ""
	}
	return strings.ToUpper(w[i].text)
}

// has tells whether these words follow one another.
func (w wordList) has(upper ...string) bool {
	for i := range w {
		n := 0
		for n < len(upper) && w.upper(i+n) == upper[n] {
			n++
		}
		if n == len(upper) {
			return true
		}
	}
	return false
}

func (w wordList) op(i int, text string) bool {
	return i >= 0 && i < len(w) && w[i].kind == mark && w[i].text == text
}

// split cuts a message into its statements.
func split(sql string) (list []string) {
	var splitter aergosql.Splitter
	var one wordList
	for _, x := range words(sql) {
		if !splitter.Ends(x.text) {
			one = append(one, x)
		} else if len(one) > 0 {
			list, one = append(list, one.String()), nil
		}
	}
	if len(one) > 0 {
		list = append(list, one.String())
	}
	return list
}

// verb gives the word that tells what a statement does, see aergosql.Verb.
func (w wordList) verb() string {
	return aergosql.Verb(func(i int) string {
		if i >= len(w) {
			return ""
		}
		return w[i].text
	})
}

// maxRewriting is how many words may be moved to rewrite a statement. Each replacement moves all words after it.
const maxRewriting = 20_000_000

// check fails if a parenthesis or quote is not closed, or if rewriting would take too long. All that follows relies on it.
func (w wordList) check() error {
	var open []byte
	changes := 0
	for i, x := range w {
		if x.text == "::" || x.is("CAST") || x.is("COLLATE") || x.is("FETCH") || x.is("CURRENT_DATE") || x.is("CURRENT_TIMESTAMP") || x.is("LIKE") || x.is("ILIKE") || likes[x.text] != "" {
			changes++
		}
		switch {
		case x.kind == unclosed:
			return pgclient.NewError("42601", "a quote or comment is not closed, or has an unknown escape: "+strings.ToValidUTF8(x.text[:min(len(x.text), 40)], ""), "")
		case x.kind == text && i > 0 && w[i-1].kind == text: // SQLite would take the second one for an alias
			return pgclient.NewError("42601", "two texts follow each other", "Join them with ||.")
		case x.kind != mark:
		case x.text == "(" || x.text == "[":
			open = append(open, x.text[0])
		case x.text == ")" || x.text == "]":
			if len(open) == 0 || open[len(open)-1] != map[string]byte{")": '(', "]": '['}[x.text] {
				return pgclient.NewError("42601", "the statement has a "+x.text+" too many", "")
			}
			open = open[:len(open)-1]
		}
	}
	if changes*len(w) > maxRewriting {
		return pgclient.NewError("54001", "the statement is too long for so many casts and patterns", "Split it.")
	}
	if len(open) > 0 {
		return pgclient.NewError("42601", "a "+string(open[len(open)-1])+" is not closed", "")
	}
	return nil
}

// close gives the index of the parenthesis that closes the one at i, or len(w).
func (w wordList) close(i int) int {
	for depth := 0; i < len(w); i++ {
		if w.op(i, "(") || w.op(i, "[") {
			depth++
		} else if w.op(i, ")") || w.op(i, "]") {
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return i
}

// keyword has the words that an operand follows. Before a parenthesis they are not the name of a function.
var keyword = map[string]bool{
	"IN": true, "AND": true, "OR": true, "NOT": true, "SELECT": true, "WHEN": true, "THEN": true, "ELSE": true, "WHERE": true, "ON": true, "VALUES": true, "BY": true, "LIKE": true, "HAVING": true, "SET": true,
	"ALL": true, "BETWEEN": true, "CASE": true, "DISTINCT": true, "FROM": true, "IS": true, "LIMIT": true, "OFFSET": true, "RETURNING": true,
}

// names tells whether the word at i names a function or a column. LIKE, ILIKE and GLOB do so unless they follow an operand.
func (w wordList) names(i int) bool {
	if !w[i].is("LIKE") && !w[i].is("ILIKE") && !w[i].is("GLOB") {
		return !keyword[w.upper(i)]
	}
	before := i - 1
	if w.upper(before) == "NOT" {
		before--
	}
	return before < 0 || w[before].kind == mark && !w.op(before, ")") || w[before].is("AS") || keyword[w.upper(before)] && w.op(i+1, "(")
}

// replaced gives the words with those from i to j replaced.
func (w wordList) replaced(i, j int, with ...word) wordList {
	j = min(j, len(w))
	return slices.Concat(w[:i], with, w[j:])
}

// likes are PostgreSQL's operators for LIKE, which postgres_fdw writes.
var likes = map[string]string{"~~": "LIKE", "!~~": "NOT LIKE", "~~*": "LIKE", "!~~*": "NOT LIKE"}

// forLedger translates a statement to the ledger's dialect. It fails if SQLite would give the statement another meaning.
func (w wordList) forLedger() (string, error) {
	w = slices.Clone(w).withoutArrayCasts()
	for i := 0; i < len(w); i++ {
		switch {
		case w.op(i, "::"):
			w = w.ledgerType(i)
		case w.upper(i) == "AS" && w.op(i+2, ")") && systemTypes[w.upper(i+1)] != "": // in a CAST
			w[i+1].text = systemTypes[w.upper(i+1)]
		case w.upper(i) == "CURRENT_TIMESTAMP":
			w = w.replaced(i, i+1, words(" now()")...)
		case w.upper(i) == "CURRENT_DATE":
			w = w.replaced(i, i+1, words(" date(now())")...)
		case w[i].kind == number && w[i].text[0] == '$':
			w[i].text = "?" + w[i].text[1:]
		case w.upper(i) == "ANY" && w.op(i-1, "=") && w.op(i+1, "(") && w.close(i+1) == i+3 && strings.HasPrefix(w[i+2].text, "'{") && strings.HasSuffix(w[i+2].text, "}'"): // x = ANY ('{a,b}')
			w[i-1], w[i], w[i+2].text = word{name, "IN", true}, word{blank, "", true}, members(w[i+2].text)
		case w.op(i, "~~"), w.op(i, "!~~"): // postgres_fdw's LIKE; it must be case-sensitive, as nothing rechecks it
			if i+1 == len(w) || w[i+1].kind != text {
				return "", pgclient.NewError("0A000", "~~ needs a text as its pattern", "")
			}
			w[i], w[i+1] = word{name, map[bool]string{true: "GLOB", false: "NOT GLOB"}[w[i].text == "~~"], true}, word{text, globs.Replace(w[i+1].text), true}
		case (w[i].is("LIKE") || w[i].is("ILIKE")) && !w.names(i), likes[w[i].text] != "":
			w[i] = word{name, cmp.Or(likes[w[i].text], "LIKE"), true}
			if end := w.pattern(i + 1); w.upper(end) != "ESCAPE" { // SQLite has no escape character unless it is named
				w = w.replaced(end, end, word{name, "ESCAPE", true}, word{text, `'\'`, true})
			}
		case w.upper(i) == "COLLATE" && i+1 < len(w) && w[i+1].kind == quoted: // COLLATE "C"
			if !slices.Contains([]string{"C", "POSIX", "default", "ucs_basic"}, w[i+1].name()) {
				return "", pgclient.NewError("42704", "a ledger has no collation "+w[i+1].text, "Texts are ordered by their bytes, as with COLLATE \"C\".")
			}
			w = w.replaced(i, i+2)
			i--
		case w.upper(i) == "FETCH" && (w.upper(i+1) == "FIRST" || w.upper(i+1) == "NEXT") && i+2 < len(w): // FETCH FIRST 5 ROWS ONLY
			count, end := wordList{{number, "1", true}}, i+2
			if w.op(end, "(") {
				count, end = w[end:w.close(end)+1], w.close(end)+1
			} else if w[end].kind == number {
				count, end = w[end:end+1], end+1
			}
			if w.upper(end) != "ROW" && w.upper(end) != "ROWS" || w.upper(end+1) != "ONLY" {
				return "", pgclient.NewError("0A000", "FETCH FIRST needs a number and ROWS ONLY", "Write LIMIT 5.")
			}
			w = w.replaced(i, end+2, append(wordList{{name, "LIMIT", true}}, count...)...)
		}
	}
	return w.String(), nil
}

// pattern returns the end of the pattern of a LIKE that begins at i: operands that are joined by ||.
func (w wordList) pattern(i int) int {
	for ; ; i += 2 {
		for open := 0; i < len(w) && (open > 0 || w[i].is("CASE")); i++ {
			if w[i].is("CASE") {
				open++
			} else if w[i].is("END") {
				if open--; open == 0 {
					break
				}
			}
		}
		if w.op(i+1, "(") && !w.op(i, "(") { // a function
			i++
		}
		if w.op(i, "(") {
			i = w.close(i)
		}
		if !w.op(i+1, ".") && !w.op(i+1, "||") && !w.op(i+1, "::") {
			return min(i+1, len(w))
		}
	}
}

var (
	member   = lazyregexp.New(`(?s)"(?:[^"\\]|\\.)*"|[^",\s](?:[^",]*[^",\s])?`)
	unquoted = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `"`, "")
)

// members writes the array '{a,"b c",NULL}' as a list of quoted literals for IN, which take the type of the left side.
func members(array string) string {
	list := member().FindAllString(array[2:len(array)-2], -1)
	for i, x := range list {
		if !strings.EqualFold(x, "NULL") {
			list[i] = "'" + unquoted.Replace(x) + "'"
		}
	}
	return strings.Join(list, ", ")
}

// globs writes a pattern of LIKE as one of GLOB.
var globs = strings.NewReplacer(`\%`, "%", `\_`, "_", `\\`, `\`, "%", "*", "_", "?", "*", "[*]", "?", "[?]", "[", "[[]")

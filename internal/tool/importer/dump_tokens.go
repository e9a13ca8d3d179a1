package importer

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// token is a piece of the SQL in a dump.
type token struct {
	quote  byte // ' for a text, " for a name in quotes, 0 for a word or a sign
	text   string
	spaced bool // a blank or a comment comes before it
}

func (t token) is(word string) bool { return t.quote == 0 && strings.EqualFold(t.text, word) }

// tokens is the rest of a statement, or of a part of it.
type tokens []token

// take removes the words from the beginning, if they are all there.
func (ts *tokens) take(words string) bool {
	rest := *ts
	for w := range strings.FieldsSeq(words) {
		if len(rest) == 0 || !rest[0].is(w) {
			return false
		}
		rest = rest[1:]
	}
	*ts = rest
	return true
}

// has tells whether the words appear anywhere outside of parentheses.
func (ts tokens) has(words string) bool {
	for len(ts) > 0 {
		if ts.take(words) {
			return true
		}
		if ts.list() == nil && len(ts) > 0 {
			ts = ts[1:]
		}
	}
	return false
}

// name removes a name, with its schema unless that is public.
func (ts *tokens) name() (name string) {
	ts.take("public .")
	for len(*ts) > 0 {
		name, *ts = name+(*ts)[0].text, (*ts)[1:]
		if !ts.take(".") {
			break
		}
		name += "."
	}
	return name
}

// list removes a list in parentheses, and returns its items. It returns nil if no list begins here.
func (ts *tokens) list() (items []tokens) {
	if !ts.take("(") {
		return nil
	}
	all, from, depth := *ts, 0, 0
	*ts = nil
	for i, t := range all {
		switch {
		case t.is("("):
			depth++
		case t.is(")") && depth > 0:
			depth--
		case t.is(")"):
			*ts = all[i+1:]
			return append(items, all[from:i])
		case t.is(",") && depth == 0:
			items, from = append(items, all[from:i]), i+1
		}
	}
	return nil
}

// names removes a list in parentheses. It returns nil unless each item is one name.
func (ts *tokens) names() (names []string) {
	for _, item := range ts.list() {
		if len(item) != 1 {
			return nil
		}
		names = append(names, item[0].text)
	}
	return names
}

// sql writes a statement of PostgreSQL for its parser. What is nested too deeply for that becomes a parameter, which no definition can have. So
// the rest of the statement is still read.
func (ts tokens) sql() string {
	var b strings.Builder
	depth := 0
	for _, t := range ts {
		if t.is(")") {
			depth--
		}
		if depth < maxDumpNesting {
			b.WriteString(t.sql())
		}
		if t.is("(") {
			depth++
		}
		if t.is("(") && depth == maxDumpNesting {
			b.WriteString("$1")
		}
	}
	return b.String()
}

func (t token) sql() string {
	if t.is("system_user") { // the parser reserves it, but PostgreSQL before version 16 writes it as a name
		t.quote = '"'
	}
	text := t.text
	if quote := string(t.quote); t.quote != 0 {
		text = quote + strings.ReplaceAll(text, quote, quote+quote) + quote
	}
	if t.spaced {
		return " " + text
	}
	return text
}

// lexer reads a dump. After its first error it reads nothing more.
type lexer struct {
	in      *bufio.Reader
	file    string
	dolt    bool   // MySQL's quotes and escapes, not PostgreSQL's
	escapes bool   // a backslash begins an escape in every text, as in old dumps of PostgreSQL
	table   string // whose rows are being read, or ""
	longest int    // bytes of a text
	line    int
	offset  int64 // counts the bytes that were read
	ended   bool  // pg_dump's last comment was read
	text    []byte
	err     error
}

func (l *lexer) fail(next, format string, args ...any) {
	place := fmt.Sprintf("line %d of %s", l.line, l.file)
	if l.table != "" {
		place += ": a row of " + short(l.table)
	}
	l.err = cmp.Or(l.err, error(fault.New(fault.ImportRefused, next, "%s: %s", place, fmt.Sprintf(format, args...))))
}

// peek tells whether the next bytes are s.
func (l *lexer) peek(s string) bool {
	b, _ := l.in.Peek(len(s)) // read reports an error
	return string(b) == s
}

// atEnd tells whether a whole dump has been read. An editor may have removed its last line end.
func (l *lexer) atEnd() bool {
	_, err := l.in.Peek(1)
	return l.ended && err == io.EOF
}

// read gives a byte that must be there.
func (l *lexer) read() byte {
	b, err := l.in.ReadByte()
	l.offset++
	switch {
	case err == io.EOF:
		l.fail("Copy the file again, or make a new dump; nothing was written.", "the end of the dump is missing")
	case err != nil:
		l.fail("", "%v", err)
	case b == '\n':
		l.line++
	}
	return b
}

// add appends a byte to the current text. A text is cut at l.longest bytes.
func (l *lexer) add(b byte) {
	if len(l.text) < l.longest {
		l.text = append(l.text, b)
	}
}

// unescape reads what follows a backslash. Each escape in pairs comes before its meaning.
func (l *lexer) unescape(pairs string) byte {
	b := l.read()
	if i := strings.IndexByte(pairs, b); i >= 0 && i%2 == 0 {
		return pairs[i+1]
	}
	return b
}

// addEscaped reads what follows a backslash in a text of PostgreSQL, and adds it to the current text.
func (l *lexer) addEscaped() {
	ahead, _ := l.in.Peek(len("U0001F600")) // read reports an error
	if len(ahead) == 0 || !strings.Contains("01234567xuU", string(ahead[0])) {
		l.add(l.unescape("b\bf\fn\nr\rt\t"))
		return
	}

	value, isRune, rest, err := strconv.UnquoteChar(`\`+string(ahead), 0)
	if err != nil {
		l.fail(notPlain, "the escape %q cannot be read", `\`+string(ahead))
		return
	}
	for range len(ahead) - len(rest) {
		l.read()
	}
	if !isRune {
		l.add(byte(value))
		return
	}
	for _, b := range []byte(string(value)) {
		l.add(b)
	}
}

// skipComment reads a comment from its /* on. PostgreSQL nests them.
func (l *lexer) skipComment() {
	for depth := 0; l.err == nil; {
		switch {
		case l.peek("/*") && (depth == 0 || !l.dolt):
			depth++
			l.read()
		case l.peek("*/"):
			depth--
			l.read()
		}
		l.read()
		if depth == 0 {
			return
		}
	}
}

// more skips blanks, comments and the commands of psql, and tells whether a token follows.
func (l *lexer) more() bool {
	for l.err == nil {
		b, err := l.in.Peek(1)
		switch {
		case err == io.EOF:
			return false
		case err != nil, bytes.ContainsAny(b, " \t\r\n"):
			l.read()
		case l.peek("/*"):
			l.skipComment()
		case l.peek("--"), l.peek(`\`):
			l.ended = l.ended || l.peek("-- PostgreSQL database dump complete")
			for !l.atEnd() && l.read() != '\n' && l.err == nil {
			}
		default:
			return true
		}
	}
	return false
}

func inWord(b byte) bool {
	return b >= 0x80 || b == '_' || b >= '0' && b <= '9' || b|0x20 >= 'a' && b|0x20 <= 'z'
}

// next reads a token that must be there.
func (l *lexer) next() token {
	before := l.offset
	l.more()
	spaced := l.offset > before

	t := l.token()
	t.spaced = spaced
	return t
}

// peekDollarTag tells whether the rest of a quote such as $$, $_$ or $body$ follows a dollar sign.
func (l *lexer) peekDollarTag() bool {
	ahead, _ := l.in.Peek(64) // read reports an error
	return dollarTag().Match(ahead)
}

var dollarTag = lazyregexp.New(`^([\pL_][\pL\w]*)?\$`)

// token reads the token that begins at the next byte.
func (l *lexer) token() token {
	first := l.read()
	escapes := l.escapes
	if first|0x20 == 'e' && !l.dolt && l.peek("'") {
		first, escapes = l.read(), true
	}

	l.text = l.text[:0]
	switch {
	case first == '\'' || first == '"' || first == '`' && l.dolt:
		for b := l.read(); l.err == nil && (b != first || l.peek(string(first))); b = l.read() {
			if b == first {
				l.read()
			} else if b == '\\' && l.dolt && first != '`' {
				b = l.unescape("0\x00b\bn\nr\rt\tZ\x1a")
			} else if b == '\\' && escapes && first == '\'' {
				l.addEscaped()
				continue
			}
			l.add(b)
		}
		if first != '\'' {
			first = '"'
		}
		return token{quote: first, text: string(l.text)}
	case first == '$' && !l.dolt && l.peekDollarTag():
		tag := ""
		for !strings.HasSuffix(tag, "$") && len(tag) < 64 {
			tag += string(l.read())
		}
		for b := l.read(); (b != '$' || !l.peek(tag)) && l.err == nil; b = l.read() {
			l.add(b)
		}
		for range tag {
			l.read()
		}
		return token{quote: '\'', text: string(l.text)}
	}
	l.add(first)
	for b, _ := l.in.Peek(1); inWord(first) && len(b) > 0 && (inWord(b[0]) || b[0] == '$'); b, _ = l.in.Peek(1) {
		l.add(l.read())
	}
	return token{text: string(l.text)}
}

// statement reads up to a semicolon, or up to the first row of an INSERT.
func (l *lexer) statement() (ts tokens) {
	for depth, size, atomic := 0, 0, false; l.err == nil; {
		t := l.next()
		if t.quote == 0 && !l.dolt {
			t.text = aergosql.Fold(t.text) // as PostgreSQL's parser does
		}
		n := len(ts)
		switch {
		case t.is("("):
			depth++
		case t.is(")"):
			depth--
		case n > 0 && t.is("ATOMIC") && ts[n-1].is("BEGIN"): // a function, whose statements end with semicolons, too
			atomic = true
		case n > 0 && t.is("END") && (ts[n-1].is(";") || ts[n-1].is("ATOMIC")):
			atomic = false
		case t.is(";") && depth <= 0 && !atomic, n > 0 && t.is("VALUES") && ts[0].is("INSERT"):
			return ts
		}
		if size += len(t.text) + 32; size > 4*l.longest {
			l.fail("", "the statement is too long")
		}
		if ts = append(ts, t); l.dolt && n == 1 && program(ts) {
			return ts
		}
	}
	return nil
}

// program tells whether a statement of Dolt begins a view, trigger, procedure or event.
func program(ts tokens) bool {
	return ts.take("DELIMITER") || ts.take("CREATE") && !ts.take("TABLE") && !ts.take("DATABASE")
}

// copyRow reads a line of COPY. It returns nil after the last one.
func (l *lexer) copyRow() (row []cell) {
	if l.peek("\\.\n") || l.peek("\\.\r\n") {
		l.read()
		l.read()
		return nil
	}
	for b := byte('\t'); b == '\t' && l.err == nil && len(row) <= maxDumpColumns; {
		isNull := l.peek(`\N`)
		l.text = l.text[:0]
		for b = l.read(); b != '\t' && b != '\n' && l.err == nil; b = l.read() {
			if b == '\\' {
				l.add(l.unescape("b\bf\fn\nr\rt\tv\v"))
			} else if b != '\r' { // Windows ends lines so; a CR in a value is escaped
				l.add(b)
			}
		}
		if row = append(row, cell{}); !isNull {
			row[len(row)-1] = cell{text, string(l.text)}
		}
	}
	return row
}

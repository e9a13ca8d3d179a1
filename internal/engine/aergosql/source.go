package aergosql

import (
	"fmt"
	"sort"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// Error codes of texts that are refused by their words alone.
const (
	CodeSyntax = fault.ContractSyntax   // not valid SQL
	CodeFence  = fault.NotDeterministic // results could differ between machines
	CodeSchema = fault.InvalidSchema    // a name that is not allowed
	CodeLimit  = fault.ContractTooLarge // too long
)

// Source is a text with its tokens, without blanks and comments. Functions take a token by
// its index in Tokens. Offsets count bytes in Text.
type Source struct {
	Name   string // contract name for messages
	Text   string
	Tokens []Token

	Dialect int // whose rules the tokens have passed; 0 if they are not checked

	lines []int // offset of each line's first byte
}

// NewSource lexes text and refuses tokens that are not allowed anywhere in a contract of the dialect that the text names.
func NewSource(name, text string) (*Source, error) { return NewSourceIn(DialectOf(text), name, text) }

// DialectOf returns 2 for a text that begins with DIALECT 2, and 1 for any other.
func DialectOf(text string) int {
	for _, word := range []string{"DIALECT", "2"} {
		k, n := Space, 0
		for k == Space && n < len(text) {
			text = text[n:]
			k, n = Next(text)
		}
		if !unicode15.EqualFold(text[:n], word) {
			return 1
		}
		text = text[n:]
	}
	return 2
}

// NewSourceIn is NewSource for a given dialect.
func NewSourceIn(dialect int, name, text string) (*Source, error) {
	return NewPartialSource(dialect, name, text, [][2]int{{0, len(text)}})
}

// NewPartialSource is NewSourceIn that reads only some ranges of the text. They are in order, and each has whole statements.
func NewPartialSource(dialect int, name, text string, ranges [][2]int) (*Source, error) {
	s := PlainText(name, text)
	s.Dialect = dialect
	if most := SourceLimit(dialect); len(text) > most {
		return nil, fault.New(CodeLimit, "split the contract in two", "contract %s has %d bytes of source, but only %d are allowed", name, len(text), most)
	}

	for _, r := range ranges {
		if err := s.checkCharacters(r[0], r[1]); err != nil {
			return nil, err
		}
		if err := s.addTokens(r[0], r[1]); err != nil {
			return nil, err
		}
	}
	if err := s.checkFence(); err != nil {
		return nil, err
	}
	return s, nil
}

// checkCharacters refuses the characters between two offsets that are not allowed anywhere.
func (s *Source) checkCharacters(start, end int) error {
	text := s.Text[start:end]
	if i := strings.IndexByte(text, 0); i >= 0 {
		return s.Fail(CodeSyntax, start+i, "", "the source has a NUL byte")
	}
	if !utf8.ValidString(text) {
		i := 0
		for i < len(text) {
			r, n := utf8.DecodeRuneInString(text[i:])
			if r == utf8.RuneError && n == 1 {
				break
			}
			i += n
		}
		return s.Fail(CodeSyntax, start+i, "save the file as UTF-8", "the source is not valid UTF-8 here")
	}
	for i, r := range text {
		if hides(r) && !(r == '\r' && strings.HasPrefix(text[i:], "\r\n")) {
			return s.Fail(CodeSyntax, start+i, fmt.Sprintf("in a text write char(%d)", r), "%U can hide a part of the source from its readers", r)
		}
	}
	return nil
}

// addTokens checks and adds the tokens between two offsets.
func (s *Source) addTokens(start, end int) error {
	for _, t := range LexDialect(s.Text[start:end], s.Dialect) {
		t.Start += start
		t.End += start
		if err := s.checkToken(t); err != nil {
			return err
		}
		if t.Kind != Space {
			s.Tokens = append(s.Tokens, t)
		}
	}
	return nil
}

// hides tells whether a character can make the displayed source differ from the compiled source: control characters, line ends
// that SQLite does not recognize, and changes of the text direction.
func hides(r rune) bool {
	return unicode.IsControl(r) && r != '\t' && r != '\n' || r >= '\u2028' && r <= '\u202e' || r >= '\u2066' && r <= '\u2069'
}

// PlainText returns a Source without tokens. It does not check the text; use it to show the place
// of an error.
func PlainText(name, text string) *Source {
	return &Source{Name: name, Text: text, lines: lineStarts(text)}
}

// lineStarts gives the offset of the first byte of each line.
func lineStarts(text string) []int {
	lines := make([]int, 1, 1+strings.Count(text, "\n"))
	for at := 0; len(lines) < cap(lines); {
		at += strings.IndexByte(text[at:], '\n') + 1
		lines = append(lines, at)
	}
	return lines
}

// checkToken refuses tokens that are not allowed anywhere.
func (s *Source) checkToken(t Token) error {
	x := s.Text[t.Start:t.End]
	switch t.Kind {
	case Bad:
		return s.Fail(CodeSyntax, t.Start, "", "%s", badToken(x))
	case Space:
		if strings.HasPrefix(x, "\ufeff") {
			return s.Fail(CodeSyntax, t.Start, "save the file as UTF-8 without a byte order mark", "the file begins with a byte order mark")
		}
	case Word, Variable:
		for i := 0; i < len(x); i++ {
			if x[i] >= 0x80 || x[i] == '$' && t.Kind == Word {
				return s.Fail(CodeSchema, t.Start, "use letters a-z, digits and _", "the name %s can have only letters a-z, digits and _", x)
			}
		}
		if t.Kind == Variable {
			return s.checkVariable(t, x)
		}
	case Quoted:
		if _, ok := PlainName(x[1 : len(x)-1]); !ok {
			return s.Fail(CodeSchema, t.Start, "use letters a-z, digits and _; write a text in single quotes: 'x'", "the quoted name %s can have only letters a-z, digits and _", x)
		}
	case Float:
		if s.Dialect == 1 {
			return s.Fail(CodeFence, t.Start, "count in the smallest unit, or use DIALECT 2, where such a number is exact", "the number %s is a REAL, which contracts cannot use, because machines may round it differently", x)
		}
	case Integer:
		if _, err := ParseInteger(x); err != nil && s.Dialect == 1 {
			return s.Fail(CodeFence, t.Start, "the range is -9223372036854775807 to 9223372036854775807", "%s is too large for an INTEGER", x)
		}
	}
	return nil
}

func badToken(x string) string {
	switch {
	case x[0] == '\'' || x[0] == '"' || x[0] == '`' || x[0] == '[':
		return "a quote is not closed"
	case strings.HasPrefix(x, "$$"):
		return "a script is not closed by $$"
	case strings.HasPrefix(x, "/*"):
		return "a comment is not closed"
	case strings.HasPrefix(x, "x'") || strings.HasPrefix(x, "X'"):
		return "a blob needs an even number of hex digits: x'00ff'"
	case isDigit(x[0]):
		return "a number with letters in it: " + x
	}
	return "unknown character " + strconv.Quote(x)
}

// checkVariable refuses the forms of parameters that AERGOSQL does not have.
func (s *Source) checkVariable(t Token, x string) error {
	switch {
	case x[0] == '?' || x[0] == '$' || x[0] == '#':
		return s.Fail(CodeSyntax, t.Start, "name it, as in :sku", "a parameter needs a name, not %s", x)
	case strings.Contains(x, "("):
		return s.Fail(CodeSyntax, t.Start, "put a blank before the parenthesis", "SQLite would read %s as one parameter", x)
	case strings.Contains(x, ":") && x[1:] != strings.ReplaceAll(x[1:], ":", ""):
		return s.Fail(CodeSyntax, t.Start, "", "%s has one colon too many", x)
	case strings.Contains(x, "$"):
		return s.Fail(CodeSyntax, t.Start, "write a column of a FOR row as :row.column", "the name %s has a $", x)
	}
	return nil
}

// PlainName folds a name to lower case; ok tells whether it is one of
// [a-z_][a-z0-9_]{0,62} then.
func PlainName(x string) (name string, ok bool) {
	x = Fold(x)
	if x == "" || len(x) > MaxName || isDigit(x[0]) {
		return x, false
	}
	for i := 0; i < len(x); i++ {
		if c := x[i]; !(isDigit(c) || c >= 'a' && c <= 'z' || c == '_') {
			return x, false
		}
	}
	return x, true
}

// Fold lowers A-Z and nothing else, as SQLite compares names.
func Fold(x string) string {
	if isLowerASCII(x) {
		return x
	}
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, x)
}

func isLowerASCII(x string) bool {
	for i := range len(x) {
		if c := x[i]; c >= 'A' && c <= 'Z' || c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// Val returns the text of token i, or "" after the last one.
func (s *Source) Val(i int) string {
	if i < 0 || i >= len(s.Tokens) {
		return ""
	}
	return s.Text[s.Tokens[i].Start:s.Tokens[i].End]
}

// Upper returns token i in upper case, or "" if it is not a word or follows a dot: in :r.end, end is not a keyword.
func (s *Source) Upper(i int) string {
	if i < 0 || i >= len(s.Tokens) || s.Tokens[i].Kind != Word || s.Op(i-1, ".") {
		return ""
	}
	return unicode15.ToUpper(s.Val(i))
}

// Has tells whether the tokens from i on are these words, which are in upper case.
func (s *Source) Has(i int, words ...string) bool {
	for k, w := range words {
		if s.Upper(i+k) != w {
			return false
		}
	}
	return true
}

// Op tells whether token i is the operator x.
func (s *Source) Op(i int, x string) bool {
	return i >= 0 && i < len(s.Tokens) && s.Tokens[i].Kind == Op && s.Val(i) == x
}

// At returns the line and column of a byte offset, both from 1. Columns count characters.
func (s *Source) At(off int) (line, col int) {
	off = min(off, len(s.Text))
	line = sort.SearchInts(s.lines, off+1)
	return line, utf8.RuneCountInString(s.Text[s.lines[line-1]:off]) + 1
}

// Line is the line of a token, from 1.
func (s *Source) Line(tok int) int { return sort.SearchInts(s.lines, s.Tokens[tok].Start+1) }

// LineStart returns the offset of the first byte of a line, from 1. The line must exist.
func (s *Source) LineStart(line int) int { return s.lines[line-1] }

// Offset returns the offset of token i, or the end of the text after the last one.
func (s *Source) Offset(i int) int {
	if i < len(s.Tokens) {
		return s.Tokens[i].Start
	}
	return len(s.Text)
}

// A Place is in the chain of each error of Fail. It has the byte offset of the error, and the text
// without line and excerpt.
type Place struct {
	Off  int
	What string
	error
}

// Unwrap gives the cause.
func (p *Place) Unwrap() error { return p.error }

// Fail returns the error for the place off: file, line, column, the message, and the line with a
// caret under the place.
func (s *Source) Fail(code string, off int, next, what string, args ...any) *fault.Error {
	line, col := s.At(off)
	e := fault.New(code, next, what, args...)
	e.Err = &Place{off, e.What, e.Err}
	e.What = fmt.Sprintf("%s:%d:%d: %s\n%s", s.Name, line, col, e.What, s.Excerpt(off))
	return e
}

// Excerpt returns the line of off with a caret under the place, cut to the width of a screen.
func (s *Source) Excerpt(off int) string {
	const width = 60 // runes kept on either side of the place
	off = min(off, len(s.Text))
	start := strings.LastIndexByte(s.Text[:off], '\n') + 1
	end := len(s.Text)
	if i := strings.IndexByte(s.Text[off:], '\n'); i >= 0 {
		end = off + i
	}
	left, right := []rune(s.Text[start:off]), []rune(s.Text[off:end])
	if len(left) > width {
		left = append([]rune("…"), left[len(left)-width:]...)
	}
	if len(right) > width {
		right = append(right[:width:width], '…')
	}
	pad := make([]rune, len(left))
	for i, r := range left {
		pad[i] = ' '
		if r == '\t' {
			pad[i] = '\t'
		}
	}
	line, _ := s.At(off)
	gutter := strconv.Itoa(line)
	return fmt.Sprintf(" %s | %s\n %s | %s^", gutter, clean(left)+clean(right), strings.Repeat(" ", len(gutter)), string(pad))
}

// clean replaces control characters by a dot, because the text goes to a terminal.
func clean(rs []rune) string {
	return strings.Map(func(r rune) rune {
		if r != '\t' && (r < ' ' || r >= 0x7f && r < 0xa0) {
			return '·'
		}
		return r
	}, string(rs))
}

// DidYouMean returns " (did you mean x?)" for the most similar name, or "".
func DidYouMean(x string, names []string) string {
	best, dist := "", len(x)/3+2
	for _, n := range names {
		if d := distance(x, n); d < dist && d < min(len(x), len(n)) {
			best, dist = n, d
		}
	}
	if best == "" || best == x {
		return ""
	}
	return ", did you mean " + best + "?"
}

// distance returns the Levenshtein distance of two short names.
func distance(a, b string) int {
	if len(a) > MaxName+1 || len(b) > MaxName+1 {
		return MaxName
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		diag := row[0]
		row[0] = i
		for j := 1; j <= len(b); j++ {
			d := diag
			if a[i-1] != b[j-1] {
				d = 1 + min(diag, row[j], row[j-1])
			}
			diag, row[j] = row[j], d
		}
	}
	return row[len(b)]
}

// Plural is "1 column" or "2 columns".
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

package aergosql

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// Kind is the class of a token. The classes follow SQLite's own tokenizer (tokenize.c,
// sqlite3GetToken), because SQLite prepares pieces of SQL that we cut by our tokens.
type Kind uint8

const (
	Space    Kind = iota // blanks and comments
	Word                 // identifier or keyword: [A-Za-z_][A-Za-z0-9_$]*
	Quoted               // "x" or `x` or [x]: a name, never a keyword
	String               // 'x'
	Blob                 // x'00ff'
	Integer              // 12, 1_000, 0x1f
	Float                // 1.5, .5, 1e3
	Variable             // :x @x $x #x ?1
	Op                   // operators and punctuation, longest match
	Bad                  // invalid, also for SQLite
	Script               // $$x$$ after SCRIPT AS. SQLite has no such token, but refuses every $ after AS
)

// Token is one token. The tokens of Lex, blanks and comments included, concatenate to the
// source.
type Token struct {
	Kind       Kind
	Start, End int
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
func isDigit(c byte) bool { return c >= '0' && c <= '9' }
func isHex(c byte) bool {
	return isDigit(c) || c >= 'a' && c <= 'f' || c >= 'A' && c <= 'F'
}

// isWord tells whether c continues an identifier. As in SQLite, bytes from 0x80 on do;
// NewSource then refuses names outside ASCII.
func isWord(c byte) bool {
	return isDigit(c) || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' || c == '$' || c >= 0x80
}

// Lex cuts src into tokens. It never fails: an invalid token has the kind Bad and the length
// that SQLite would skip. Unlike SQLite, Lex knows the operator ::, which the binder removes.
func Lex(src string) []Token { return LexDialect(src, 2) }

// LexDialect is Lex for a given dialect. Dialect 1 has exactly SQLite's tokens.
func LexDialect(src string, dialect int) []Token {
	return slices.AppendSeq(make([]Token, 0, capacityFor(src)), scan(src, dialect > 1))
}

// capacityFor estimates the number of tokens of a text. It counts those of a long one, which may have one token or millions.
func capacityFor(src string) (tokens int) {
	const long = 16 << 10
	if len(src) < long {
		return len(src)/4 + 1
	}
	for range Scan(src) {
		tokens++
	}
	return tokens
}

// CountTokens returns the length of the result of Split, without allocating it.
func CountTokens(src string) (tokens int) {
	for t := range Scan(src) {
		if t.Kind != Space {
			tokens++
		}
	}
	return tokens
}

// Scan yields the tokens of Lex, for a caller that keeps few of them.
func Scan(src string) iter.Seq[Token] { return scan(src, true) }

func scan(src string, casts bool) iter.Seq[Token] {
	return func(yield func(Token) bool) {
		var before, last string // tokens, without blanks
		for at := 0; at < len(src); {
			k, n := Next(src[at:])
			if casts && (k == Variable || k == Bad) {
				k, n = beforeCast(src[at:], k, n)
			}
			if k == Variable && strings.HasPrefix(src[at:], "$$") && unicode15.EqualFold(before, "SCRIPT") && unicode15.EqualFold(last, "AS") {
				k, n = script(src[at:])
			}
			if k != Space {
				before, last = last, src[at:at+n]
			}
			if !yield(Token{k, at, at + n}) {
				return
			}
			at += n
		}
	}
}

// beforeCast corrects the first token of s if it is the operator ::, or a parameter that the operator follows.
func beforeCast(s string, k Kind, n int) (Kind, int) {
	if strings.HasPrefix(s, "::") {
		return Op, 2
	}
	name := 1
	for name < n && isWord(s[name]) {
		name++
	}
	if strings.IndexByte(":@$#", s[0]) >= 0 && name > 1 && strings.HasPrefix(s[name:], "::") {
		return Variable, name
	}
	return k, n
}

// Next gives the kind and length of the first token of s, which must not be empty.
func Next(s string) (Kind, int) {
	c := s[0]
	switch {
	case isSpace(c) && c != '\v': // as in SQLite, \v continues a run of blanks but does not begin one
		n := 1
		for n < len(s) && isSpace(s[n]) {
			n++
		}
		return Space, n
	case c == ',' || c == '(' || c == ')':
		return Op, 1
	case strings.HasPrefix(s, "\xef\xbb\xbf"):
		return Space, 3 // SQLite skips a byte order mark anywhere
	case strings.HasPrefix(s, "--"):
		if i := strings.IndexByte(s, '\n'); i >= 0 {
			return Space, i
		}
		return Space, len(s)
	case strings.HasPrefix(s, "/*") && len(s) > 2:
		if i := strings.Index(s[2:], "*/"); i >= 0 {
			return Space, i + 4
		}
		return Bad, len(s)
	case c == '\'':
		return quoted(s, String)
	case c == '"' || c == '`':
		return quoted(s, Quoted)
	case c == '[':
		if i := strings.IndexByte(s, ']'); i >= 0 {
			return Quoted, i + 1
		}
		return Bad, len(s)
	case isDigit(c) || c == '.' && len(s) > 1 && isDigit(s[1]):
		return number(s)
	case c == '?':
		n := 1
		for n < len(s) && isDigit(s[n]) {
			n++
		}
		return Variable, n
	case c == ':' || c == '@' || c == '#' || c == '$':
		return variable(s)
	case (c == 'x' || c == 'X') && len(s) > 1 && s[1] == '\'':
		return blob(s)
	case isWord(c):
		n := 1
		for n < len(s) && isWord(s[n]) {
			n++
		}
		return Word, n
	}
	for _, op := range []string{"->>", "->", "==", "<=", "<>", "<<", ">=", ">>", "!=", "||"} {
		if strings.HasPrefix(s, op) {
			return Op, len(op)
		}
	}
	if strings.IndexByte("+-*/%=<>&|~;.", c) >= 0 {
		return Op, 1
	}
	return Bad, 1
}

// quoted reads a token in quotes, where a doubled quote stands for itself.
func quoted(s string, k Kind) (Kind, int) {
	q := s[0]
	for i := 1; i < len(s); i++ {
		if s[i] != q {
			continue
		}
		if i+1 < len(s) && s[i+1] == q {
			i++
			continue
		}
		return k, i + 1
	}
	return Bad, len(s)
}

// script reads from $$ to the next $$.
func script(s string) (Kind, int) {
	if i := strings.Index(s[2:], "$$"); i >= 0 {
		return Script, i + 4
	}
	return Bad, len(s)
}

func number(s string) (Kind, int) {
	k, n := Integer, 0
	digits := func(in func(byte) bool) {
		for n < len(s) && (in(s[n]) || s[n] == '_') {
			n++
		}
	}
	if len(s) > 2 && s[0] == '0' && (s[1] == 'x' || s[1] == 'X') && isHex(s[2]) {
		n = 2
		digits(isHex)
	} else {
		digits(isDigit)
		if n < len(s) && s[n] == '.' {
			k = Float
			n++
			digits(isDigit)
		}
		if n < len(s) && (s[n] == 'e' || s[n] == 'E') {
			sign := n + 1
			if sign < len(s) && (s[sign] == '+' || s[sign] == '-') {
				sign++
			}
			if sign < len(s) && isDigit(s[sign]) {
				k = Float
				n = sign
				digits(isDigit)
			}
		}
	}
	if n < len(s) && isWord(s[n]) { // 12abc
		for n < len(s) && isWord(s[n]) {
			n++
		}
		return Bad, n
	}
	return k, n
}

// variable reads :name, @name, $name or #name. SQLite goes on over "::" and
// over a "(…)" without blanks (the form of a Tcl array), so :a(b) is one token
// there and here; the parser refuses both forms.
func variable(s string) (Kind, int) {
	n, name := 1, 0
	for n < len(s) {
		switch {
		case isWord(s[n]):
			name++
			n++
			continue
		case s[n] == '(' && name > 0:
			n++
			for n < len(s) && !isSpace(s[n]) && s[n] != ')' {
				n++
			}
			if n < len(s) && s[n] == ')' {
				return Variable, n + 1
			}
			return Bad, n
		case s[n] == ':' && n+1 < len(s) && s[n+1] == ':':
			n += 2
			continue
		}
		break
	}
	if name == 0 {
		return Bad, n
	}
	return Variable, n
}

func blob(s string) (Kind, int) {
	n := 2
	for n < len(s) && isHex(s[n]) {
		n++
	}
	if n < len(s) && s[n] == '\'' && n%2 == 0 {
		return Blob, n + 1
	}
	for n < len(s) && s[n] != '\'' {
		n++
	}
	if n < len(s) {
		n++
	}
	return Bad, n
}

// LiteralLen returns the length of the token if it is a text or a blob, otherwise 0.
func (t Token) LiteralLen() int {
	if t.Kind == String || t.Kind == Blob {
		return t.End - t.Start
	}
	return 0
}

// Split cuts a text into tokens as SQLite does, without blanks and comments. Languages around
// AERGOSQL, such as that of its tests, use Split too: a semicolon inside a string or a comment
// does not end a statement. Split never fails: an invalid token has the kind Bad.
func Split(src string) []Token {
	return slices.DeleteFunc(Lex(src), func(t Token) bool { return t.Kind == Space })
}

// ErrorAt gives an error about a place in a text, in the form of the compiler's errors:
// name:line:column, then the line with a caret under the place. off is a byte offset; code is
// explained by `aergo explain`; next says what to do and may be empty.
func ErrorAt(name, text string, off int, code, next, what string) error {
	return PlainText(name, text).Fail(code, max(off, 0), next, "%s", what)
}

// ParseInteger parses an INTEGER literal as SQLite does: 12, 1_000, 0x1f. The error is a
// *fault.Error of code AG0302.
func ParseInteger(literal string) (int64, error) {
	x := strings.ReplaceAll(literal, "_", "")
	var n int64
	var err error
	if len(x) > 1 && (x[1] == 'x' || x[1] == 'X') {
		var u uint64
		u, err = strconv.ParseUint(x[2:], 16, 64) // as in SQLite, 0xffffffffffffffff is -1
		n = int64(u)
	} else {
		n, err = strconv.ParseInt(x, 10, 64)
	}
	if err != nil {
		return 0, fault.New(CodeFence, "the range is -9223372036854775807 to 9223372036854775807", "%s is too large for an INTEGER", literal)
	}
	return n, nil
}

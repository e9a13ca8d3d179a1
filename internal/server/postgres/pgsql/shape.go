package pgsql

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// Shape is a script without its numbers and quoted texts. Scripts with the same Key have the same tokens, except for the values of these literals.
type Shape struct {
	Key      string // the script, with a NUL and the kind in the place of each literal; empty if the script has no shape
	literals []written
}

// written is a literal of a script.
type written struct {
	offset int32
	text   string
}

// ShapeOf cuts the literals out of a script. It is much faster than PostgreSQL's scanner because it knows only the common forms: a script with
// a comment, a prefixed or continued text, a dollar quote or an unusual number has no shape.
func ShapeOf(script string) Shape {
	if !utf8.ValidString(script) || strings.Contains(script, "\x00") {
		return Shape{}
	}
	var key strings.Builder
	literals := make([]written, 0, min(strings.Count(script, ","), 4096)) // about enough for a list of values
	key.Grow(min(len(script), 1024) + 8)
	copied := 0
	for at := 0; at < len(script); {
		n, kind := nextPiece(script[:at], script[at:])
		if n == 0 {
			return Shape{}
		} else if kind != noLiteral {
			key.WriteString(script[copied:at])
			key.Write([]byte{0, kind})
			literals, copied = append(literals, written{int32(at), script[at : at+n]}), at+n
		}
		at += n
	}
	key.WriteString(script[copied:])
	return Shape{key.String(), literals}
}

// The kinds of literals. Each has its own type.
const (
	noLiteral byte = iota
	int4Literal
	int8Literal
	numericLiteral
	quotedLiteral
)

// nextPiece returns the length of the literal, name or sign with which s begins, or 0 for an uncommon form. before precedes s.
func nextPiece(before, s string) (n int, kind byte) {
	switch c := s[0]; {
	case c == '\'':
		if last := lastByte(before); isNameByte(last) || last == '&' || lastSign(before) == '\'' {
			return 0, noLiteral
		}
		return quotedLength(s), quotedLiteral
	case c == '"':
		return quotedLength(s), noLiteral
	case isDigit(c) && lastByte(before) == '.', c == '$' && !digitAt(s, 1), strings.HasPrefix(s, "--"), strings.HasPrefix(s, "/*"):
		return 0, noLiteral
	case isDigit(c), c == '-' && digitAt(s, 1) && beginsOperand(before):
		return number(s)
	case c == '$':
		return skip(s, 1, isDigit), noLiteral
	case isNameByte(c):
		return skip(s, 1, isNameByte), noLiteral
	}
	return 1, noLiteral
}

// beginsOperand reports whether a minus after some text can only be the sign of an operand.
func beginsOperand(before string) bool {
	last := lastSign(before)
	endsOperator := (last == '=' || last == '+' || last == '-') && lastByte(before) == ' '
	return last == '(' || last == ',' || endsOperator
}

// number is nextPiece for a number.
func number(s string) (n int, kind byte) {
	n, kind = skip(s, 1, isDigit), numericLiteral
	if strings.HasPrefix(s[n:], ".") && digitAt(s, n+1) {
		n = skip(s, n+1, isDigit)
	} else if v, err := strconv.ParseInt(s[:n], 10, 64); err == nil && v == int64(int32(v)) {
		kind = int4Literal
	} else if err == nil {
		kind = int8Literal
	}
	if n < len(s) && (isNameByte(s[n]) || s[n] == '.') || s[0] == '-' && strings.HasPrefix(strings.TrimLeft(s[n:], blanks), "::") { // a cast comes before the minus
		return 0, noLiteral
	}
	return n, kind
}

// quotedLength returns the length of the quoted text or name with which s begins, or 0 if it has no end.
func quotedLength(s string) (n int) {
	for n < len(s) && s[n] == s[0] {
		inside := strings.IndexByte(s[n+1:], s[0])
		if inside < 0 {
			return 0
		}
		n += inside + 2
	}
	return n
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func digitAt(s string, i int) bool { return i < len(s) && isDigit(s[i]) }

func isNameByte(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || isDigit(c) || c == '_' || c == '$' || c >= utf8.RuneSelf
}

func skip(s string, at int, matches func(byte) bool) int {
	for at < len(s) && matches(s[at]) {
		at++
	}
	return at
}

func lastByte(s string) byte {
	if s == "" {
		return 0
	}
	return s[len(s)-1]
}

const blanks = " \t\n\r\f\v"

// lastSign returns the last byte that is not blank.
func lastSign(s string) byte { return lastByte(strings.TrimRight(s, blanks)) }

// value translates the literal.
func (w written) value() *expr {
	if w.text[0] == '\'' {
		return constant(strings.ReplaceAll(w.text[1:len(w.text)-1], "''", "'"), pgvalue.Unknown.Plain())
	}
	return numeral(w.text)
}

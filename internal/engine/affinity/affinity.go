// Package affinity has the types of the columns of a plain database, and the cells for their values. It does not link SQLite.
package affinity

import (
	"encoding/hex"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// Escape begins the text that stands for a value which is no cell: +Inf, -Inf, -0, or x and the hexadecimal bytes of a text that is not UTF-8, has
// a zero byte, or itself begins with this noncharacter.
const Escape = "\uffff"

// ToCell returns the cell for a value of SQLite.
func ToCell(v any) any {
	switch x := v.(type) {
	case float64:
		if math.IsInf(x, 0) || x == 0 && math.Signbit(x) {
			return Escape + strconv.FormatFloat(x, 'g', -1, 64)
		}
	case string:
		if strings.IndexByte(x, 0) >= 0 || !utf8.ValidString(x) || strings.HasPrefix(x, Escape) {
			return Escape + "x" + hex.EncodeToString([]byte(x))
		}
	}
	return v
}

// FromCell returns the value of SQLite for a cell.
func FromCell(cell any) any {
	text, _ := cell.(string)
	rest, escaped := strings.CutPrefix(text, Escape)
	if !escaped {
		return cell
	}
	if digits, is := strings.CutPrefix(rest, "x"); is {
		raw, _ := hex.DecodeString(digits) // Holds refuses a malformed escape
		return string(raw)
	}
	number, _ := strconv.ParseFloat(rest, 64)
	return number
}

// Type is the type of a column. All but Rowid only say which values SQLite converts when it stores them.
type Type string

// The affinities. INTEGER stores values as NUMERIC does.
const (
	Rowid   Type = "INTEGER"
	Numeric Type = loose + "NUMERIC"
	Real    Type = loose + "REAL"
	Text    Type = loose + "TEXT"
	Blob    Type = loose + "BLOB"

	loose = "LOOSE "
)

// IsLoose reports whether the name of a type is that of an affinity other than Rowid.
func IsLoose(typ string) bool { return strings.HasPrefix(typ, loose) }

// Of returns the affinity of a declared type, by the rules of https://sqlite.org/datatype3.html.
func Of(declared string) Type {
	declared = unicode15.ToUpper(declared)
	has := func(part string) bool { return strings.Contains(declared, part) }
	switch {
	case has("INT"):
		return Numeric
	case has("CHAR") || has("CLOB") || has("TEXT"):
		return Text
	case has("BLOB") || declared == "":
		return Blob
	case has("REAL") || has("FLOA") || has("DOUB"):
		return Real
	}
	return Numeric
}

// IsNumber reports whether SQLite reads a text as a number.
func IsNumber(text string) bool {
	whole, rest := cutDigits(trimSign(trimSpace(text)))
	fraction := ""
	if strings.HasPrefix(rest, ".") {
		fraction, rest = cutDigits(rest[1:])
	}
	if whole == "" && fraction == "" {
		return false
	}
	if rest == "" {
		return true
	}

	if rest[0] != 'e' && rest[0] != 'E' {
		return false
	}
	exponent, rest := cutDigits(trimSign(rest[1:]))
	return exponent != "" && rest == ""
}

func trimSpace(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return r == ' ' || '\t' <= r && r <= '\r' })
}

func trimSign(text string) string {
	if text != "" && (text[0] == '+' || text[0] == '-') {
		return text[1:]
	}
	return text
}

func cutDigits(text string) (digits, rest string) {
	n := 0
	for n < len(text) && '0' <= text[n] && text[n] <= '9' {
		n++
	}
	return text[:n], text[n:]
}

// isWhole reports whether NUMERIC stores a REAL as an INTEGER.
func isWhole(f float64) bool { return f == math.Trunc(f) && math.Abs(f) < 1<<63 }

// Holds reports whether a column stores a cell, other than NULL, as it is.
func (a Type) Holds(cell any) bool {
	v := FromCell(cell)
	if _, isText := cell.(string); isText && ToCell(v) != cell {
		return false
	}
	switch v := v.(type) {
	case int64:
		return a != Text && a != Real
	case float64:
		return a == Blob || a == Real || a == Numeric && !isWhole(v)
	case string:
		v, _, _ = strings.Cut(v, "\x00") // SQLite reads a number only up to there
		return a == Text || a == Blob || a != Rowid && !IsNumber(v)
	case []byte:
		return a != Rowid
	}
	return false
}

// Convert returns the cell that a column stores for another one. It does not turn a REAL into a text, whose digits depend on SQLite's version.
func (a Type) Convert(cell any) any {
	if cell == nil || a.Holds(cell) {
		return cell
	}
	switch v := cell.(type) {
	case int64:
		return a.Parse(strconv.FormatInt(v, 10))
	case float64:
		if a == Numeric {
			return int64(v)
		}
	case string:
		if IsNumber(v) {
			return a.Parse(v)
		}
	}
	return cell
}

// Parse returns the cell for a text that a person has typed: 0x begins a BLOB, and digits are a number unless the column has texts.
func (a Type) Parse(text string) any {
	if raw, err := hex.DecodeString(strings.TrimPrefix(text, "0x")); err == nil && a == Blob && strings.HasPrefix(text, "0x") {
		return raw
	}
	if a == Text || !IsNumber(text) {
		return ToCell(text)
	}
	if n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64); err == nil && a != Real {
		return n
	}
	f, _ := strconv.ParseFloat(strings.TrimSpace(text), 64) // a number that is too large is infinite, as in SQLite
	if a == Numeric && isWhole(f) {
		return int64(f)
	}
	return ToCell(f)
}

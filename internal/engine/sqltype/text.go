package sqltype

import (
	"encoding/hex"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

var realText = regexp.MustCompile(`^[-+]?((\d+\.?\d*|\.\d+)([eE][-+]?\d+)?|(?i:inf|infinity))$`)

// Parse reads a value in the text form that PostgreSQL accepts for a type. It returns an int64, float64, string or []byte,
// and false if the text is not a value of the type. A Real that is whole is returned as an int64, which the ledger can
// store; the statement that [Describe] returns still divides by it as by a Real.
func Parse(text string, t Type) (any, bool) {
	trimmed := strings.Trim(text, " \t\r\n\f\v")
	switch t {
	case Bool:
		at := slices.Index([]string{"f", "t", "false", "true", "n", "y", "no", "yes", "off", "on", "0", "1"}, unicode15.ToLower(trimmed))
		return int64(at % 2), at >= 0
	case Integer:
		n, err := strconv.ParseInt(trimmed, 10, 64)
		return n, err == nil
	case Real:
		if n, err := strconv.ParseInt(trimmed, 10, 64); err == nil {
			return n, true
		}
		f, err := strconv.ParseFloat(trimmed, 64)
		if n, whole := Whole(f); whole {
			return n, err == nil && realText.MatchString(trimmed)
		}
		return f, err == nil && realText.MatchString(trimmed)
	case Blob:
		digits, isHex := strings.CutPrefix(text, `\x`)
		if !isHex {
			return []byte(text), !strings.Contains(text, `\`) // the older form with escapes is not supported
		}
		b, err := hex.DecodeString(digits)
		return b, err == nil
	}
	return text, true
}

// Whole converts a float to an integer if it is whole, and so small that it cannot be the result of rounding an integer.
func Whole(f float64) (int64, bool) {
	return int64(f), f == math.Trunc(f) && math.Abs(f) < 1<<53
}

// Package decimal has the exact numbers that a DECIMAL column holds.
//
// Use it to compute with amounts without rounding errors. The rows that hold them come from package aergo, at
// github.com/aergo-git/aergo-git, where most programs start.
//
// A [Decimal] keeps its scale, which is the number of digits after the point: 12.50 prints as 12.50. Arithmetic gives the results
// of PostgreSQL's numeric. There is no NaN, no infinity and no negative zero.
//
//	price := decimal.MustParse("12.50")
//	total := price.Mul(decimal.FromInt(3)) // 37.50
package decimal

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// MaxDigits is the largest number of digits that can be parsed, encoded or computed in SQL. A column holds at most 38.
const MaxDigits = 1000

// Decimal is an immutable number. The zero value is 0. Two decimals are == if they have the same value and the same scale; use
// [Decimal.Cmp] to compare only their values.
type Decimal struct {
	// text is what String returns. Invariant: it is empty in place of "0".
	text string
}

func fromText(text string) Decimal {
	if text == "0" {
		return Decimal{}
	}
	return Decimal{text}
}

// fromDigits returns digits × 10^-scale.
func fromDigits(negative bool, digits []byte, scale int) Decimal {
	for len(digits) > 0 && digits[0] == '0' {
		digits = digits[1:]
	}
	text := make([]byte, 0, 48)
	if negative && len(digits) > 0 {
		text = append(text, '-')
	}
	switch whole := len(digits) - scale; {
	case scale <= 0 && len(digits) == 0:
		return Decimal{}
	case scale <= 0:
		text = appendZeros(append(text, digits...), -scale)
	case whole > 0:
		text = append(append(append(text, digits[:whole]...), '.'), digits[whole:]...)
	default:
		text = append(appendZeros(append(text, "0."...), -whole), digits...)
	}
	return Decimal{string(text)}
}

func appendZeros(text []byte, n int) []byte {
	for range n {
		text = append(text, '0')
	}
	return text
}

// New returns coefficient × 10^-scale: New(1250, 2) is 12.50, and New(5, -2) is 500.
func New(coefficient int64, scale int) Decimal {
	magnitude := uint64(coefficient)
	if coefficient < 0 {
		magnitude = -magnitude
	}
	return fromDigits(coefficient < 0, strconv.AppendUint(make([]byte, 0, 20), magnitude, 10), scale)
}

// FromInt returns n with the scale 0.
func FromInt(n int64) Decimal { return New(n, 0) }

// Parse reads a number such as 12.50, -.5 or 1.5e3, and keeps its scale. The error wraps [strconv.ErrSyntax], or
// [strconv.ErrRange] for a number with more than [MaxDigits] digits.
func Parse(s string) (Decimal, error) {
	rest, negative := strings.CutPrefix(s, "-")
	if !negative {
		rest = strings.TrimPrefix(rest, "+")
	}
	whole, rest := cutDigits(rest)
	rest, point := strings.CutPrefix(rest, ".")
	fraction, rest := cutDigits(rest)
	if whole == "" && fraction == "" || rest != "" && rest[0] != 'e' && rest[0] != 'E' {
		return Decimal{}, parseError(s, strconv.ErrSyntax)
	}
	canonical := rest == "" && s[0] != '+' && point == (fraction != "") &&
		(whole != "" && whole[0] != '0' || whole == "0" && (!negative || strings.Trim(fraction, "0") != ""))
	if canonical && len(whole)+len(fraction) <= MaxDigits {
		return fromText(s), nil
	}
	scale := int64(len(fraction))
	if rest != "" {
		exponent, err := strconv.ParseInt(rest[1:], 10, 32)
		if err != nil {
			return Decimal{}, parseError(s, err.(*strconv.NumError).Err)
		}
		scale -= exponent
	}
	digits := strings.TrimLeft(whole+fraction, "0")
	if digits == "" {
		scale = max(scale, 0)
	}
	if max(int64(len(digits))-scale, 1)+max(scale, 0) > MaxDigits {
		return Decimal{}, parseError(s, strconv.ErrRange)
	}
	return fromDigits(negative, []byte(digits), int(scale)), nil
}

func cutDigits(s string) (digits, rest string) {
	n := 0
	for n < len(s) && '0' <= s[n] && s[n] <= '9' {
		n++
	}
	return s[:n], s[n:]
}

func parseError(s string, err error) error { return fmt.Errorf("decimal: parsing %.40q: %w", s, err) }

// MustParse is Parse for a constant. It panics on an error.
func MustParse(s string) Decimal {
	d, err := Parse(s)
	if err != nil {
		panic(err)
	}
	return d
}

// String returns all digits of d, without an exponent.
func (d Decimal) String() string {
	if d.text == "" {
		return "0"
	}
	return d.text
}

// parts returns the digits before and after the point. The first are empty or do not begin with 0.
func (d Decimal) parts() (negative bool, whole, fraction string) {
	text, negative := strings.CutPrefix(d.text, "-")
	for i := len(text) - 1; i > 0; i-- { // the point is mostly near the end
		if text[i] == '.' {
			text, fraction = text[:i], text[i+1:]
			break
		}
	}
	return negative, strings.TrimPrefix(text, "0"), fraction
}

// Scale returns the number of digits after the point.
func (d Decimal) Scale() int {
	_, _, fraction := d.parts()
	return len(fraction)
}

// Sign returns -1, 0 or 1.
func (d Decimal) Sign() int {
	for i := range len(d.text) {
		if c := d.text[i]; c == '-' {
			return -1
		} else if c > '0' {
			return 1
		}
	}
	return 0
}

// Cmp returns -1 if d is less than e, 0 if they have the same value, and 1 otherwise.
func (d Decimal) Cmp(e Decimal) int {
	dNegative, dWhole, dFraction := d.parts()
	eNegative, eWhole, eFraction := e.parts()
	order := cmp.Compare(len(dWhole), len(eWhole))
	if dNegative != eNegative {
		order = 1
	}
	if order == 0 {
		order = strings.Compare(dWhole, eWhole)
	}
	if order == 0 {
		order = strings.Compare(strings.TrimRight(dFraction, "0"), strings.TrimRight(eFraction, "0"))
	}
	if dNegative {
		return -order
	}
	return order
}

// Int64 returns d without its fraction, or the nearest int64 if d is beyond that range. exact reports whether n equals d.
func (d Decimal) Int64() (n int64, exact bool) {
	whole, fraction, _ := strings.Cut(d.String(), ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	return n, err == nil && strings.Trim(fraction, "0") == ""
}

// Float64 returns the nearest float64, or an infinity if d is beyond that range.
func (d Decimal) Float64() float64 {
	f, _ := strconv.ParseFloat(d.String(), 64) // the only error is that of the range
	return f
}

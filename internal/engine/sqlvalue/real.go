package sqlvalue

import (
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
)

func toReal(v any) (float64, error) {
	switch x := v.(type) {
	case float64:
		if finite(x) {
			return checkReal(x)
		}
	case int64:
		return float64(x), nil
	case decimal.Decimal:
		return parseReal(x.String())
	case string:
		return parseReal(x)
	}
	return 0, invalid(v, Real)
}

func parseReal(s string) (float64, error) {
	text := trimSpace(s)
	if strings.Trim(text, "0123456789+-.eE") != "" { // ParseFloat also reads NaN, infinity and hexadecimal numbers
		return 0, invalid(s, Real)
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, numberError(err, s, Real)
	}
	if mantissa, _, _ := strings.Cut(lower(text), "e"); f == 0 && strings.ContainsAny(mantissa, "123456789") {
		return 0, outOfRange(s, Real)
	}
	return checkReal(f)
}

// Canonical returns v, but zero for a negative zero. Arithmetic keeps the sign of a zero, and a query's result has it. Columns, receipts and conversions
// to text do not, because the query plan decides which of two equal values min or DISTINCT keeps.
func Canonical(v any) any {
	if v == 0.0 {
		return 0.0
	}
	return v
}

// checkReal returns the result of a calculation as a REAL, which is finite.
func checkReal(f float64) (float64, error) {
	if !finite(f) {
		return 0, outOfRange(nil, Real)
	}
	return f, nil
}

func formatReal(f float64) string { return FormatFloat(f, 64) }

// FormatFloat returns the shortest text that is nearer to f than to any other float of 32 or 64 bits.
func FormatFloat(f float64, bits int) string {
	least, most, mantissa := 1e-4, 1e15, 53
	if bits == 32 {
		least, most, mantissa = float64(float32(1e-4)), 1e6, 24
	}
	if size := math.Abs(f); size == 0 {
		return "0" // see Canonical
	} else if least <= size && size < most {
		return strconv.FormatFloat(f, 'f', -1, bits)
	}
	text := strconv.FormatFloat(f, 'e', -1, bits)
	// Go also writes a number halfway between two floats if it rounds to f, such as 1e+23. PostgreSQL does not.
	for digits := 1; math.Abs(f) >= math.Ldexp(1, mantissa) && finite(f) && digits <= 16; digits++ {
		exact, _, _ := big.ParseFloat(text, 10, 1100, big.ToNearestEven) // text is a whole number under 2^1025
		if read, _ := strconv.ParseFloat(text, bits); read == f && int(exact.MinPrec()) != mantissa+1 {
			break
		}
		text = strconv.FormatFloat(f, 'e', digits, bits)
	}
	return text
}

func multiplyReal(a, b float64) (float64, error) {
	product := a * b
	if product == 0 && a != 0 && b != 0 {
		return 0, outOfRange(nil, Real)
	}
	return product, nil
}

func divideReal(a, b float64) (float64, error) {
	if b == 0 {
		return 0, divisionByZero()
	}
	quotient := a / b
	if quotient == 0 && a != 0 {
		return 0, outOfRange(nil, Real)
	}
	return quotient, nil
}

// IsNegativeZero reports whether [Canonical] changes v.
func IsNegativeZero(v any) bool { return v == 0.0 && math.Signbit(v.(float64)) }

package sqlvalue

import (
	"errors"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
)

func toDecimal(v any) (decimal.Decimal, error) {
	switch x := v.(type) {
	case decimal.Decimal:
		return x, nil
	case int64:
		return decimal.FromInt(x), nil
	case float64:
		if finite(x) {
			return decimal.Parse(strconv.FormatFloat(x, 'e', -1, 64))
		}
	case string:
		d, err := decimal.Parse(trimSpace(x))
		if err != nil {
			return d, numberError(err, v, Decimal)
		}
		return d, nil
	}
	return decimal.Decimal{}, invalid(v, Decimal)
}

// numberError translates the error of parsing v as a number of the kind k.
func numberError(err error, v any, k Kind) error {
	switch {
	case !errors.Is(err, strconv.ErrRange):
		return invalid(v, k)
	case k == Decimal:
		return unsupported(outOfRange(v, k))
	}
	return outOfRange(v, k)
}

// realAsDecimal keeps the 15 digits that every finite REAL has, as PostgreSQL does.
func realAsDecimal(f float64) decimal.Decimal {
	return trimScale(decimal.MustParse(strconv.FormatFloat(f, 'e', 14, 64)))
}

// precision returns the number of digits of d, without a 0 before the point.
func precision(d decimal.Decimal) int {
	text := strings.TrimPrefix(d.Abs().String(), "0")
	if strings.IndexByte(text, '.') >= 0 {
		return len(text) - 1
	}
	return len(text)
}

// fitDecimal rounds d to the scale of t, and checks its precision.
func (t Type) fitDecimal(d decimal.Decimal, place Conversion) (decimal.Decimal, error) {
	switch {
	case t.Limited:
		if rounded := d.Round(t.Scale); precision(rounded) <= t.Size {
			return rounded, nil
		}
		return d, newError(OutOfRange, Decimal, "%s is out of range for %s, which has at most %d digits before the point", show(d), t, t.Size-t.Scale)
	case place == Assignment && precision(d) > MaxPrecision:
		return d, unsupported(newError(OutOfRange, Decimal, "%s has %d digits, but a stored DECIMAL has at most %d", show(d), precision(d), MaxPrecision))
	}
	return d, checkDecimal(d)
}

// checkDecimal bounds the result of a calculation, and with it the time that the next one takes.
func checkDecimal(d decimal.Decimal) error {
	if text := d.Abs().String(); len(text) > decimal.MaxDigits && len(text)-strings.Count(text, ".") > decimal.MaxDigits {
		return unsupported(outOfRange(nil, Decimal))
	}
	return nil
}

func divideDecimal(a, b decimal.Decimal) (decimal.Decimal, error) {
	q, err := a.Div(b)
	if err != nil {
		return q, divisionByZero()
	}
	return q, nil
}

func modDecimal(a, b decimal.Decimal) (decimal.Decimal, error) {
	r, err := a.Mod(b)
	if err != nil {
		return r, divisionByZero()
	}
	return r, nil
}

// wholeQuotient is div(a, b).
func wholeQuotient(a, b decimal.Decimal) (decimal.Decimal, error) {
	r, err := modDecimal(a, b)
	if err != nil {
		return r, err
	}
	q, err := divideDecimal(a.Sub(r), b)
	return q.Round(0), err
}

// boundScale returns the nearest scale that is cheap to round to. It gives the same result or the same error.
func boundScale(scale int64) int {
	return int(max(-decimal.MaxDigits-1, min(scale, decimal.MaxDigits)))
}

func roundTo(d decimal.Decimal, scale int64) decimal.Decimal { return d.Round(boundScale(scale)) }

func truncateTo(d decimal.Decimal, scale int64) decimal.Decimal {
	rounded := roundTo(d, scale)
	if rounded.Abs().Cmp(d.Abs()) > 0 {
		return rounded.Sub(decimal.New(int64(d.Sign()), boundScale(scale)))
	}
	return rounded
}

func floor(d decimal.Decimal) decimal.Decimal {
	rounded := d.Round(0)
	if rounded.Cmp(d) > 0 {
		return rounded.Sub(decimal.FromInt(1))
	}
	return rounded
}

func ceiling(d decimal.Decimal) decimal.Decimal { return floor(d.Neg()).Neg() }

func trimScale(d decimal.Decimal) decimal.Decimal {
	_, fraction, _ := strings.Cut(d.String(), ".")
	return d.Round(len(strings.TrimRight(fraction, "0")))
}

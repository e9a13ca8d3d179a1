package sqlvalue

import (
	"strconv"

	"github.com/aergo-git/aergo-git/decimal"
)

// EqualNumbers reports whether two cells are numbers with the same value, such as 7, 7.00 and the float 7.
func EqualNumbers(a, b any) bool {
	x, isNumber := numberOf(a)
	if !isNumber {
		return false
	}
	y, isNumber := numberOf(b)
	return isNumber && x.Cmp(y) == 0
}

// numberOf is Exact, except that a finite float counts as the shortest decimal that denotes it.
func numberOf(cell any) (d decimal.Decimal, ok bool) {
	float, isFloat := cell.(float64)
	if !isFloat {
		return Exact(cell)
	}
	d, err := decimal.Parse(strconv.FormatFloat(float, 'f', -1, 64))
	return d, err == nil
}

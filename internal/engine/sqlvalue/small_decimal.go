package sqlvalue

import (
	"cmp"

	"github.com/aergo-git/aergo-git/decimal"
)

// smallDecimal is a DECIMAL of at most 18 digits, such as an amount of money. Sums and comparisons of these need no allocation.
type smallDecimal struct {
	units int64 // the value times 10^scale
	scale int
}

// parseSmall reads digits with an optional minus and point. Any other text, also a valid one, gives false.
func parseSmall(text string) (d smallDecimal, ok bool) {
	negative := text != "" && text[0] == '-'
	if negative {
		text = text[1:]
	}
	if text == "" || len(text) > 18 {
		return d, false
	}

	for i := range len(text) {
		switch c := text[i]; {
		case '0' <= c && c <= '9':
			d.units = d.units*10 + int64(c-'0')
		case c == '.' && d.scale == 0 && i < len(text)-1:
			d.scale = len(text) - 1 - i
		default:
			return d, false
		}
	}
	if negative {
		d.units = -d.units
	}
	return d, true
}

// decimalOrder returns the collation of DECIMAL.
func decimalOrder() func(a, b string) int {
	general := collate(decimal.Parse, decimal.Decimal.Cmp)
	return func(a, b string) int {
		if a == b {
			return 0
		}
		x, isSmall := parseSmall(a)
		if !isSmall {
			return general(a, b)
		}
		y, isSmall := parseSmall(b)
		if !isSmall {
			return general(a, b)
		}

		const room = 1e17 // a number below this can get one more digit
		for x.scale < y.scale && max(x.units, -x.units) < room {
			x = smallDecimal{x.units * 10, x.scale + 1}
		}
		for y.scale < x.scale && max(y.units, -y.units) < room {
			y = smallDecimal{y.units * 10, y.scale + 1}
		}
		if x.scale != y.scale {
			return general(a, b)
		}
		return cmp.Compare(x.units, y.units)
	}
}

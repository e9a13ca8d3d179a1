package decimal

import (
	"errors"
	"math/big"
	"strconv"
	"strings"
)

var errDivisionByZero = errors.New("decimal: division by zero")

// small returns d × 10^scale if that has at most 18 digits, so that the sum of two such numbers fits an int64. scale is at least
// d.Scale().
func (d Decimal) small(scale int) (n int64, ok bool) {
	negative, whole, fraction := d.parts()
	if len(whole)+scale > 18 {
		return 0, false
	}
	for i := range len(whole) {
		n = n*10 + int64(whole[i]-'0')
	}
	for i := range scale {
		if n *= 10; i < len(fraction) {
			n += int64(fraction[i] - '0')
		}
	}
	if negative {
		n = -n
	}
	return n, true
}

// big returns d × 10^scale. scale is at least d.Scale().
func (d Decimal) big(scale int) *big.Int {
	if n, ok := d.small(scale); ok {
		return big.NewInt(n)
	}
	whole, fraction, _ := strings.Cut(d.String(), ".")
	n, _ := new(big.Int).SetString(whole+fraction+strings.Repeat("0", scale-len(fraction)), 10) // these are digits
	return n
}

// fromBig returns n × 10^-scale. It changes n.
func fromBig(n *big.Int, scale int) Decimal {
	negative := n.Sign() < 0
	return fromDigits(negative, n.Abs(n).Append(nil, 10), scale)
}

// Add returns d + e, with the larger of their scales.
func (d Decimal) Add(e Decimal) Decimal { return d.add(e, 1) }

// Sub returns d - e, with the larger of their scales.
func (d Decimal) Sub(e Decimal) Decimal { return d.add(e, -1) }

func (d Decimal) add(e Decimal, sign int64) Decimal {
	scale := max(d.Scale(), e.Scale())
	if a, ok := d.small(scale); ok {
		if b, ok := e.small(scale); ok {
			return New(a+sign*b, scale)
		}
	}
	a, b := d.big(scale), e.big(scale)
	if sign < 0 {
		b.Neg(b)
	}
	return fromBig(a.Add(a, b), scale)
}

// Mul returns d × e, with the sum of their scales.
func (d Decimal) Mul(e Decimal) Decimal {
	if len(d.text)+len(e.text) <= 18 { // so the product has at most 18 digits
		a, _ := d.small(d.Scale())
		b, _ := e.small(e.Scale())
		return New(a*b, d.Scale()+e.Scale())
	}
	a, b := d.big(d.Scale()), e.big(e.Scale())
	return fromBig(a.Mul(a, b), d.Scale()+e.Scale())
}

// Div returns d / e, rounded as by [Decimal.Round]. Like PostgreSQL, it chooses a scale that gives at least 16 significant digits
// and is not less than the scale of d or e. It fails if e is zero.
func (d Decimal) Div(e Decimal) (Decimal, error) {
	if e.Sign() == 0 {
		return Decimal{}, errDivisionByZero
	}
	dWeight, dFirst := d.leadingGroup()
	eWeight, eFirst := e.leadingGroup()
	weight := dWeight - eWeight
	if dFirst <= eFirst {
		weight--
	}
	scale := min(max(16-4*weight, d.Scale(), e.Scale()), MaxDigits)
	return d.quotient(e, scale+1).Round(scale), nil // one more digit, which is cut, decides the rounding
}

// quotient returns d / e, cut after scale digits. e is not zero.
func (d Decimal) quotient(e Decimal, scale int) Decimal {
	shift := max(d.Scale(), e.Scale())
	a, aIsSmall := d.Abs().small(shift)
	b, bIsSmall := e.Abs().small(shift)
	if !aIsSmall || !bIsSmall {
		dividend := d.big(shift + scale)
		return fromBig(dividend.Quo(dividend, e.big(shift)), scale)
	}

	digits := strconv.AppendInt(make([]byte, 0, 64), a/b, 10)
	remainder, divisor := uint64(a%b), uint64(b)
	for range scale {
		remainder *= 10 // it has at most 19 digits
		digits = append(digits, byte('0'+remainder/divisor))
		remainder %= divisor
	}
	return fromDigits(d.Sign()*e.Sign() < 0, digits, scale)
}

// leadingGroup returns the position and the value of d's first digit in base 10,000, from which PostgreSQL estimates the size of
// a quotient. The units have the position 0.
func (d Decimal) leadingGroup() (weight, group int) {
	_, whole, fraction := d.parts()
	digits := strings.TrimLeft(whole+fraction, "0")
	if digits == "" {
		return 0, 0
	}
	exponent := len(digits) - len(fraction) - 1
	group, _ = strconv.Atoi((digits + "000")[:exponent&3+1]) // these are digits
	return exponent >> 2, group
}

// Mod returns the remainder of d / e, with the sign of d and the larger of their scales. It fails if e is zero.
func (d Decimal) Mod(e Decimal) (Decimal, error) {
	if e.Sign() == 0 {
		return Decimal{}, errDivisionByZero
	}
	scale := max(d.Scale(), e.Scale())
	a, b := d.big(scale), e.big(scale)
	return fromBig(a.Rem(a, b), scale), nil
}

// Neg returns -d.
func (d Decimal) Neg() Decimal {
	if d.Sign() > 0 {
		return Decimal{"-" + d.text}
	}
	return d.Abs()
}

// Abs returns d without its sign.
func (d Decimal) Abs() Decimal { return Decimal{strings.TrimPrefix(d.text, "-")} }

// Round returns d with exactly scale digits after the point. It rounds a half away from zero. A negative scale rounds to tens,
// hundreds and so on, and gives the scale 0.
func (d Decimal) Round(scale int) Decimal {
	negative, whole, fraction := d.parts()
	if scale == len(fraction) {
		return d
	}
	if scale < -len(whole) {
		return Decimal{}
	}
	digits := append(append(append(make([]byte, 0, 48), '0'), whole...), fraction...) // the zero takes a carry
	if scale > len(fraction) {
		return fromDigits(negative, appendZeros(digits, scale-len(fraction)), scale)
	}
	kept := 1 + len(whole) + scale
	if digits[kept] >= '5' {
		i := kept - 1
		for ; digits[i] == '9'; i-- {
			digits[i] = '0'
		}
		digits[i]++
	}
	return fromDigits(negative, digits[:kept], scale)
}

package pgvalue

import (
	"cmp"
	"math/big"
	"sync"

	"github.com/aergo-git/aergo-git/decimal"
)

// precision is a number of bits. Its methods compute with integers alone, so their results are the same on every machine, which those of package math are not.
type precision uint

const (
	floatBits precision = 128 // enough to round a double correctly
	mostBits  precision = 8 * decimal.MaxDigits
)

// bitsFor returns the precision for some decimal digits, with a reserve for rounding errors.
func bitsFor(digits int) precision { return min(precision(digits*10/3)+floatBits, mostBits) }

// steps is about the work of one series.
func (p precision) steps() int { return int(p*p)/32 + 1000 }

func (p precision) new() *big.Float                { return new(big.Float).SetPrec(uint(p)) }
func (p precision) float(f float64) *big.Float     { return p.new().SetFloat64(f) }
func (p precision) add(x, y *big.Float) *big.Float { return p.new().Add(x, y) }
func (p precision) sub(x, y *big.Float) *big.Float { return p.new().Sub(x, y) }
func (p precision) mul(x, y *big.Float) *big.Float { return p.new().Mul(x, y) }
func (p precision) quo(x, y *big.Float) *big.Float { return p.new().Quo(x, y) }

func (p precision) decimal(d decimal.Decimal) *big.Float {
	x, _ := p.new().SetString(d.String())
	return x
}

// nearest returns the nearest double.
func nearest(x *big.Float) float64 {
	f, _ := x.Float64()
	return f
}

// series adds terms until they vanish. Term n is the one before, times a factor, times a ratio.
func (p precision) series(first, factor *big.Float, ratio func(n int64) (above, below int64)) *big.Float {
	sum, term, product, small := p.new().Set(first), p.new().Set(first), p.new(), new(big.Float)
	for n := int64(1); term.Sign() != 0 && term.MantExp(nil) > first.MantExp(nil)-int(p); n++ {
		above, below := ratio(n)
		product.Mul(product.Mul(term, factor), small.SetInt64(above))
		sum.Add(sum, term.Quo(product, small.SetInt64(below)))
	}
	return sum
}

// oddPowers returns atanh x for the sign 1, and atan x for -1. x must be well below 1.
func (p precision) oddPowers(x *big.Float, sign int64) *big.Float {
	return p.series(x, p.mul(x, x), func(n int64) (int64, int64) { return sign * (2*n - 1), 2*n + 1 })
}

func (p precision) lnNearOne(x *big.Float) *big.Float {
	half := p.oddPowers(p.quo(p.sub(x, p.float(1)), p.add(x, p.float(1))), 1)
	return p.add(half, half)
}

var (
	ln2    = sync.OnceValue(func() *big.Float { return mostBits.lnNearOne(big.NewFloat(2)) })
	halfPi = sync.OnceValue(func() *big.Float { return angleBits.mul(big.NewFloat(2), angleBits.atan(big.NewFloat(1))) })
)

// angleBits is enough to reduce the largest double to an angle.
const angleBits = 1024 + 2*floatBits

// ln takes a positive number.
func (p precision) ln(x *big.Float) *big.Float {
	exponent := p.mul(x, p.float(0.75)).MantExp(nil)
	return p.add(p.lnNearOne(p.new().SetMantExp(x, -exponent)), p.mul(p.float(float64(exponent)), ln2()))
}

// reduce returns how often a unit fits into x, rounded, and the rest.
func (p precision) reduce(x, unit *big.Float) (*big.Int, *big.Float) {
	n, _ := p.add(p.quo(x, unit), p.float(float64(x.Sign())/2)).Int(nil)
	return n, p.sub(x, p.mul(p.new().SetInt(n), unit))
}

// exp takes a number whose magnitude is at most maxExponent.
func (p precision) exp(x *big.Float) *big.Float {
	n, rest := p.reduce(x, p.new().Set(ln2()))
	return p.new().SetMantExp(p.series(p.float(1), rest, func(n int64) (int64, int64) { return 1, n }), int(n.Int64()))
}

// sin returns the sine of x plus some right angles.
func (p precision) sin(x *big.Float, rightAngles int64) *big.Float {
	n, rest := angleBits.reduce(x, halfPi())
	first, odd := rest, int64(1)
	if n.Add(n, big.NewInt(rightAngles)).Bit(0) == 1 { // a cosine
		first, odd = p.float(1), 0
	}
	sum := p.series(first, p.mul(rest, rest), func(n int64) (int64, int64) { return -1, (2*n + odd) * (2*n + odd - 1) })
	if n.Bit(1) == 1 {
		sum.Neg(sum)
	}
	return sum
}

func (p precision) atan(x *big.Float) *big.Float {
	const halvings = 3
	for range halvings {
		x = p.quo(x, p.add(p.float(1), p.new().Sqrt(p.add(p.float(1), p.mul(x, x)))))
	}
	return p.new().SetMantExp(p.oddPowers(x, -1), halvings)
}

// angle returns atan2(y, x).
func (p precision) angle(y, x *big.Float) *big.Float {
	switch x.Sign() {
	case 0:
		return p.mul(halfPi(), p.float(float64(y.Sign())))
	case 1:
		return p.atan(p.quo(y, x))
	}
	return p.add(p.atan(p.quo(y, x)), p.mul(halfPi(), p.float(float64(2*cmp.Or(y.Sign(), 1)))))
}

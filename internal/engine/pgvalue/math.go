package pgvalue

import (
	"cmp"
	"math"
	"math/big"
	"strconv"

	"github.com/aergo-git/aergo-git/decimal"
)

// The functions of doubles round correctly. PostgreSQL's come from the C library, which in rare cases gives the neighbouring double.
func mathFunctions() []definition {
	const p = floatBits
	return []definition{
		function("sqrt(float8); |/", ofRoot(ofFloat(math.Sqrt))),
		function("exp(float8)", func(c *call) any { return c.floatExp(p.float(c.float(0))) }),
		function("ln(float8)", ofLogarithm(rounded(p.ln))),
		function("log(float8); log10(float8)", ofLogarithm(floatLog10)),
		function("power(float8,*); pow(float8,*); ^(float8,*)", floatPower),
		function("sin", rounded(func(x *big.Float) *big.Float { return p.sin(x, 0) })),
		function("cos", rounded(func(x *big.Float) *big.Float { return p.sin(x, 1) })),
		function("tan", rounded(func(x *big.Float) *big.Float { return p.quo(p.sin(x, 0), p.sin(x, 1)) })),
		function("atan", rounded(p.atan)),
		function("atan2", func(c *call) any {
			return rounded(func(y *big.Float) *big.Float { return p.angle(y, p.float(c.float(1))) })(c)
		}),
		function("asin", onUnitCircle(p.angle)),
		function("acos", onUnitCircle(func(x, y *big.Float) *big.Float { return p.angle(y, x) })),

		routine("numeric_sqrt", "sqrt", ofRoot(func(c *call) any {
			_, weight := groupsOf(c.numeric(0))
			return c.squareRoot(c.numeric(0), c.scaleFor(2*weight+1))
		})),
		routine("numeric_exp", "exp", numericExp),
		routine("numeric_ln", "ln", ofLogarithm(func(c *call) any {
			x := c.numeric(0)
			return c.compute(4, c.scaleFor(lnWeight(x)), func(p precision) *big.Float { return p.ln(p.decimal(x)) })
		})),
		routine("numeric_log", "log; log10", ofLogarithm(numericLog)),
		routine("numeric_power", "power; pow; ^", numericPower),
	}
}

// sign returns that of a double or a numeric.
func (c *call) sign(i int) int { return cmp.Compare(c.float(i), 0) + c.numeric(i).Sign() }

func ofRoot(fn body) body {
	return func(c *call) any {
		if c.sign(0) < 0 {
			return c.fail("2201F", "cannot take square root of a negative number")
		}
		return fn(c)
	}
}

func ofLogarithm(fn body) body {
	return func(c *call) any {
		if c.sign(0) <= 0 || c.sign(len(c.args)-1) <= 0 {
			return c.fail("2201E", "cannot take logarithm of zero or of a negative number")
		}
		return fn(c)
	}
}

func rounded(fn func(*big.Float) *big.Float) body {
	return func(c *call) any {
		c.spend(floatBits.steps())
		return nearest(fn(floatBits.float(c.float(0))))
	}
}

// onUnitCircle makes a function of one coordinate of a point, and of the other, which is not negative.
func onUnitCircle(fn func(given, other *big.Float) *big.Float) body {
	const p = floatBits
	return func(c *call) any {
		if math.Abs(c.float(0)) > 1 {
			return c.fail("22003", "input is out of range")
		}
		return rounded(func(x *big.Float) *big.Float { return fn(x, p.new().Sqrt(p.sub(p.float(1), p.mul(x, x)))) })(c)
	}
}

// maxExponent is about the logarithm of the largest numeric.
const maxExponent = 2.3 * decimal.MaxDigits

func (c *call) floatExp(x *big.Float) (f float64) {
	if math.Abs(nearest(x)) <= maxExponent && c.spend(floatBits.steps()) {
		f = nearest(floatBits.exp(x).SetPrec(100)) // without the noise, a power halfway between two doubles is seen as such
	}
	if f == 0 {
		c.check(Float8.outOfRange())
	}
	return f
}

// floatLog10 rounds in the steps in which the C library does: it scales the logarithm of the mantissa, and adds the exponent in two parts.
func floatLog10(c *call) any {
	const high = 0x1.34413509f6p-2 // the first bits of log10(2)
	mantissa, exponent := math.Frexp(c.float(0))
	if c.spend(floatBits.steps()); exponent > 0 {
		mantissa, exponent = 2*mantissa, exponent-1
	}
	n, ln := float64(exponent), nearest(floatBits.ln(big.NewFloat(mantissa)))
	return float64(n*(math.Ln2/math.Ln10-high)) + float64(math.Log10E*ln) + float64(n*high)
}

// hasPower reports whether the first argument can be raised to the second.
func (c *call) hasPower(whole bool) bool {
	if c.sign(0) == 0 && c.sign(1) < 0 {
		c.fail("2201F", "zero raised to a negative power is undefined")
	} else if c.sign(0) < 0 && !whole {
		c.fail("2201F", "a negative number raised to a non-integer power yields a complex result")
	}
	return c.spend(floatBits.steps())
}

func floatPower(c *call) any {
	const p = floatBits
	x, y := c.float(0), c.float(1)
	if !c.hasPower(y == math.Trunc(y)) || x == 0 {
		return float64(bit(y == 0))
	}
	f := c.floatExp(p.mul(p.ln(p.float(math.Abs(x))), p.float(y)))
	if x < 0 && math.Mod(y, 2) != 0 {
		return -f
	}
	return f
}

// significant is how many digits a numeric result has at least.
const significant = 16

// scaleFor returns the scale of a result whose first digit has about this exponent.
func (c *call) scaleFor(weight int) int {
	return min(max(significant-weight, c.numeric(0).Scale(), c.numeric(1).Scale()), maxPrecision)
}

// compute returns a result that has about some digits before the point, rounded to a scale.
func (c *call) compute(whole, scale int, fn func(precision) *big.Float) (d decimal.Decimal) {
	const guard = 12 // rounding to these further digits first makes an exact tie look like one
	if whole = max(whole, 1); whole+scale+guard > decimal.MaxDigits {
		c.check(tooManyDigits())
	} else if p := bitsFor(whole + scale + len(c.numeric(0).String()) + len(c.numeric(1).String())); c.spend(2 * p.steps()) {
		d, _ = c.value(Numeric.parse(fn(p).Text('f', scale+guard))).(decimal.Decimal)
	}
	return d.Round(scale)
}

// expWeight is PostgreSQL's estimate for the exponent of the first digit of exp(x).
func (c *call) expWeight(x decimal.Decimal) int {
	if f := x.Float64(); math.Abs(f) <= maxExponent {
		return int(f * 0.434294481903252)
	}
	c.check(tooManyDigits())
	return 0
}

// lnWeight is PostgreSQL's estimate for the exponent of the first digit of ln(x).
func lnWeight(x decimal.Decimal) int {
	if distance := x.Sub(decimal.FromInt(1)).Abs(); distance.Sign() == 0 {
		return 0
	} else if distance.Cmp(decimal.New(1, 1)) <= 0 {
		groups, weight := groupsOf(distance)
		return weight*groupDigits + len(strconv.FormatInt(groups[0], 10)) - 1
	}
	groups, weight := groupsOf(x)
	leading := decimal.New(groups[0]*10000+append(groups, 0)[1], (1-weight)*groupDigits)
	ln := math.Abs(nearest(floatBits.ln(floatBits.decimal(leading))))
	if ln <= 0.1 {
		return -1
	}
	return len(strconv.Itoa(int(ln))) - 1
}

func numericExp(c *call) any {
	weight := c.expWeight(c.numeric(0))
	return c.compute(weight, c.scaleFor(weight), func(p precision) *big.Float { return p.exp(p.decimal(c.numeric(0))) })
}

func numericLog(c *call) any {
	base, x := decimal.FromInt(10), c.numeric(0)
	if len(c.args) == 2 {
		base, x = x, c.numeric(1)
	}
	if base.Cmp(decimal.FromInt(1)) == 0 {
		return c.divisionByZero()
	}
	weight := lnWeight(x) - lnWeight(base)
	return c.compute(weight, c.scaleFor(weight), func(p precision) *big.Float { return p.quo(p.ln(p.decimal(x)), p.ln(p.decimal(base))) })
}

func numericPower(c *call) any {
	x, y := c.numeric(0).Abs(), c.numeric(1)
	n, exact := y.Int64()
	small, scale := exact && n == int64(int32(n)), significant
	if small {
		scale = max(scale, x.Scale())
	}
	if !c.hasPower(y.Round(0).Cmp(y) == 0) || x.Sign() == 0 {
		return decimal.FromInt(bit(y.Sign() == 0)).Round(scale)
	}
	ln := func(p precision) *big.Float { return p.ln(p.decimal(x)) }
	rough := 8 - lnWeight(x) // the scale of PostgreSQL's estimate
	weight := c.expWeight(c.compute(4, rough, ln).Mul(y).Round(rough))
	if !small {
		scale = c.scaleFor(weight)
	}
	power := c.compute(weight, scale, func(p precision) *big.Float { return p.exp(p.mul(ln(p), p.decimal(y))) })
	if odd, _ := y.Mod(decimal.FromInt(2)); c.sign(0) < 0 && odd.Sign() != 0 {
		return power.Neg()
	}
	return power
}

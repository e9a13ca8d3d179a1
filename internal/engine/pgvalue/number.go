package pgvalue

import (
	"cmp"
	"math"
	"math/big"
	"math/rand/v2"

	"github.com/aergo-git/aergo-git/decimal"
)

func numberFunctions() []definition {
	type number = decimal.Decimal
	return []definition{
		template("+(int?); +(float?); +(numeric)", "$1", identity),
		template("+(int?,int?)", "pg_$R($1 + $2)", exactly(number.Add)),
		template("-(int?,int?)", "pg_$R($1 - $2)", exactly(number.Sub)),
		template("*(int?,int?)", "pg_$R($1 * $2)", exactly(number.Mul)),
		template("-(int?)", "pg_$R(0 - $1)", exactly(func(a, _ number) number { return a.Neg() })),
		routine("divide", "/(int8,int8); /(int8,*); /(*,int8)", divide),
		template("/(int?,int?)", "pg_$R(pg_divide($1, $2))", divide),
		routine("mod", "%(int8,int8); %(int?,int?); mod(int?,int?)", remainder),
		function("abs(int8); @(int8)", absolute),
		template("abs(int?); @(int?)", "pg_$R(abs($1))", absolute),
		function("gcd(int8,int8)", exactly(gcd)),
		template("gcd(int4,int4)", "pg_int4(pg_gcd($1, $2))", exactly(gcd)),
		function("lcm(int8,int8)", exactly(lcm)),
		template("lcm(int4,int4)", "pg_int4(pg_lcm($1, $2))", exactly(lcm)),

		template("&", "($1 & $2)", func(c *call) any { return c.int(0) & c.int(1) }),
		template("|", "($1 | $2)", func(c *call) any { return c.int(0) | c.int(1) }),
		template("~(int?)", "(~ $1)", func(c *call) any { return ^c.int(0) }),
		routine("xor", "#(int8,int8); #", func(c *call) any { return c.int(0) ^ c.int(1) }),
		routine("int2_shift_left", "<<(int2,*)", func(c *call) any { return int64(int16(c.int(0) << (c.int(1) & 31))) }),
		routine("int4_shift_left", "<<(int4,*)", func(c *call) any { return int64(int32(c.int(0) << (c.int(1) & 31))) }),
		routine("int8_shift_left", "<<(int8,*)", func(c *call) any { return c.int(0) << (c.int(1) & 63) }),
		routine("int4_shift_right", ">>(int4,*); >>(int2,*)", func(c *call) any { return c.int(0) >> (c.int(1) & 31) }),
		routine("int8_shift_right", ">>(int8,*)", func(c *call) any { return c.int(0) >> (c.int(1) & 63) }),

		// A double has so many more digits that rounding twice gives the same real.
		template("+(float4,float4)", "pg_float4($1 + $2)", native),
		template("-(float4,float4)", "pg_float4($1 - $2)", native),
		template("*(float4,float4)", "pg_float4($1 * $2)", native),
		template("/(float4,float4)", "pg_float4($1 / $2)", native),

		// The other numbers, and dates, times and intervals.
		template("+", "($1 + $2)", native),
		template("-(float?); -(numeric); -(interval)", "(- $1)", native),
		template("-(float*); -(numeric,*); -(date,*); -(time*); -(interval,*)", "($1 - $2)", native),
		template("*", "($1 * $2)", native),
		template("/", "($1 / $2)", native),
		template("%; mod", "($1 % $2)", native),

		template("abs(numeric); @(numeric)", "abs($1)", func(c *call) any { return c.numeric(0).Abs() }),
		template("sign(numeric); round(numeric*); trunc(numeric*); ceil(numeric); ceiling(numeric); floor(numeric); div; scale; trim_scale", "$N($*)", native),
		template("min_scale", "scale(trim_scale($1))", nil),
		routine("float_abs", "abs(float8); abs(float4); @(float?)", ofFloat(math.Abs)),
		function("sign", ofFloat(func(f float64) float64 { return float64(cmp.Compare(f, 0)) })),
		function("round", ofFloat(math.RoundToEven)),
		function("trunc", ofFloat(math.Trunc)),
		function("ceil; ceiling", ofFloat(math.Ceil)),
		function("floor", ofFloat(math.Floor)),
		function("pi", func(*call) any { return math.Pi }),
		function("degrees", func(c *call) any { return c.apply("/", twoFloats, c.args[0], math.Pi/180) }),
		function("radians", func(c *call) any { return c.apply("*", twoFloats, c.args[0], math.Pi/180) }),
		function("factorial", factorial),
		function("width_bucket(numeric,*)", widthBucket),
		local("random", func(*call) any { return rand.Float64() }),
		template("gen_random_uuid", "gen_random_uuid()", nil),
	}
}

var twoFloats = []*Type{Float8, Float8}

func ofFloat(fn func(float64) float64) body { return func(c *call) any { return fn(c.float(0)) } }

// exactly makes a function of integers that cannot overflow unnoticed.
func exactly(fn func(a, b decimal.Decimal) decimal.Decimal) body {
	return func(c *call) any {
		n, exact := fn(decimal.FromInt(c.int(0)), decimal.FromInt(c.int(1))).Int64()
		if !exact {
			c.check(c.Result.outOfRange())
		}
		return n
	}
}

func (c *call) divisionByZero() any { return c.fail("22012", "division by zero") }

func divide(c *call) any {
	switch c.int(1) {
	case 0:
		return c.divisionByZero()
	case -1:
		return exactly(decimal.Decimal.Mul)(c)
	}
	return c.int(0) / c.int(1)
}

func remainder(c *call) any {
	if c.int(1) == 0 {
		return c.divisionByZero()
	}
	return c.int(0) % c.int(1)
}

func absolute(c *call) any {
	if c.int(0) == math.MinInt64 {
		c.check(Int8.outOfRange())
	}
	return max(c.int(0), -c.int(0))
}

func gcd(a, b decimal.Decimal) decimal.Decimal {
	rest, err := a.Mod(b)
	if err != nil { // b is zero
		return a.Abs()
	}
	return gcd(b, rest)
}

func lcm(a, b decimal.Decimal) decimal.Decimal {
	multiple, _ := a.Mul(b).Abs().Div(gcd(a, b)) // it is zero if both are
	return multiple
}

func tooManyDigits() error { return Unsupported("a numeric of more than %d digits", decimal.MaxDigits) }

func factorial(c *call) any {
	switch n := c.int(0); {
	case n < 0:
		return c.fail("22003", "factorial of a negative number is undefined")
	case n > decimal.MaxDigits:
		return c.value(nil, tooManyDigits())
	default:
		c.spend(10 * int(n))
		return new(big.Int).MulRange(1, n).String()
	}
}

func widthBucket(c *call) any {
	offset, width, count := c.numeric(0).Sub(c.numeric(1)), c.numeric(2).Sub(c.numeric(1)), c.int(3)
	switch {
	case count <= 0 || width.Sign() == 0:
		return c.fail("2201G", "count must be greater than zero, and the bounds must differ")
	case offset.Sign() == -width.Sign():
		return 0
	case offset.Abs().Cmp(width.Abs()) >= 0:
		return count + 1
	}
	quotient, _ := offset.Mul(decimal.FromInt(count)).Div(width) // the width is not zero
	before, _ := quotient.Int64()
	return before + 1
}

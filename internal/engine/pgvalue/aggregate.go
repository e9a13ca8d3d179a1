package pgvalue

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

func aggregates() []definition {
	list := []definition{
		template("count()", "count$(*)", nil),
		template("sum(int8); avg(int?)", "$N$($1::DECIMAL)", nil),
		function("sum(float8)", ofValues(floatSum)),
		routine("float4_sum", "sum(float4)", ofValues(floatSum)),
		function("avg(float8); avg(float4)", ofValues(func(c *call, values []any) any {
			sum, _ := c.moments(values)
			return sum / float64(len(values))
		})),
		function("min(anyarray)", ofValues(func(c *call, values []any) any { return slices.MinFunc(values, c.compareArrays) })),
		function("max(anyarray)", ofValues(func(c *call, values []any) any { return slices.MaxFunc(values, c.compareArrays) })),
		template("count; sum; avg; min; max; bool_and; bool_or; every", "$N$($1)", nil),
		function("bit_and(int8); bit_and", bitwise(func(a, b int64) int64 { return a & b })),
		function("bit_or(int8); bit_or", bitwise(func(a, b int64) int64 { return a | b })),
		function("bit_xor(int8); bit_xor", bitwise(func(a, b int64) int64 { return a ^ b })),
		function("string_agg(text,*)", ofValues(stringAgg)),
		routine("bytea_agg", "string_agg", ofValues(stringAgg)),
		function("array_agg(anynonarray)", identity),

		function("mode", ofValues(mode)),
		function("percentile_disc(float8,*)", percentiles(discrete)),
		routine("percentiles_disc", "percentile_disc", percentiles(discrete)),
		function("percentile_cont(float8,float8)", percentiles(continuous)),
		routine("percentiles_cont", "percentile_cont(_float8,float8)", percentiles(continuous)),
		routine("interval_percentile_cont", "percentile_cont(float8,interval)", percentiles(continuous)),

		template("row_number; rank(); dense_rank()", "$N$()", nil),
		template("percent_rank(); cume_dist()", "($N$()::REAL)", nil),
		template("ntile", "ntile$(pg_buckets($1))", nil),
		template("nth_value", "nth_value$($1, pg_nth($2))", nil),
		template("lag(*,int4); lead(*,int4)", "$N$($1, pg_distance($2))", nil),
		template("lag(*,int4,*); lead(*,int4,*)", "$N$($1, pg_distance($2), $3)", nil),
		template("lag; lead; first_value; last_value", "$N$($*)", nil),
	}
	for _, s := range []spread{{"var_pop", 0, false}, {"var_samp", 1, false}, {"variance", 1, false}, {"stddev_pop", 0, true}, {"stddev_samp", 1, true}, {"stddev", 1, true}} {
		list = append(list,
			function(s.name+"(numeric); "+s.name+"(int?)", ofValues(s.ofNumerics)),
			routine("float_"+s.name, s.name+"(float8); "+s.name, ofValues(s.ofFloats)))
	}
	return list
}

// ofValues makes an aggregate of the values that are not NULL. Without any it gives NULL.
func ofValues(fn func(c *call, values []any) any) body {
	return func(c *call) any {
		if values := withoutNulls(c.list(0)); len(values) > 0 {
			return fn(c, values)
		}
		return nil
	}
}

// beside returns the second argument for row i. After DISTINCT it is a constant, which was collected once.
func (c *call) beside(i int) any {
	if list := c.list(1); len(list) > 0 {
		return list[min(i, len(list)-1)]
	}
	return nil
}

func (c *call) compareArrays(a, b any) int { return c.compareAs(c.typeOf(0).Type, a, b) }

// floatSum rounds after each row. SQLite's sum is more exact than PostgreSQL's.
func floatSum(c *call, values []any) any {
	sum := 0.0
	for _, v := range values {
		if sum += v.(float64); c.Result == Float4 {
			sum, _ = c.value(toFloat4(sum)).(float64)
		}
	}
	return sum
}

func bitwise(op func(a, b int64) int64) body {
	return ofValues(func(_ *call, values []any) any {
		result := values[0].(int64)
		for _, v := range values[1:] {
			result = op(result, v.(int64))
		}
		return result
	})
}

func stringAgg(c *call, _ []any) any {
	out, begun := builder{c: c}, false
	for i, v := range c.list(0) {
		if v != nil && begun {
			out.add(stringOf(c.beside(i)))
		}
		out.add(stringOf(v))
		begun = begun || v != nil
	}
	return out.String()
}

// moments returns the sum, and the sum of squared deviations by the method of Youngs and Cramer, whose rounding shows in PostgreSQL's results.
func (c *call) moments(values []any) (sum, squares float64) {
	for i, v := range values {
		x, n := v.(float64), float64(i+1)
		if sum += x; i > 0 {
			deviation := float64(x*n) - sum
			squares += deviation * deviation / (n * (n - 1))
		}
	}
	c.value(checkNumber(squares))
	return sum, squares
}

// spread is a variance or a standard deviation.
type spread struct {
	name string
	lost int // degrees of freedom
	root bool
}

func (s spread) ofFloats(c *call, values []any) any {
	if len(values) == s.lost {
		return nil
	}
	_, squares := c.moments(values)
	variance := squares / float64(len(values)-s.lost)
	if s.root {
		return math.Sqrt(variance)
	}
	return variance
}

func (s spread) ofNumerics(c *call, values []any) any {
	var sum, squares decimal.Decimal
	for _, v := range values {
		d, _ := sqlvalue.Exact(v)
		sum, squares = sum.Add(d), squares.Add(d.Mul(d))
	}
	n := int64(len(values))
	numerator := decimal.FromInt(n).Mul(squares).Sub(sum.Mul(sum))
	switch variance, err := numerator.Div(decimal.FromInt(n * (n - int64(s.lost)))); {
	case err != nil: // a sample of one value
		return nil
	case numerator.Sign() == 0:
		return decimal.FromInt(0)
	case s.root:
		return c.squareRoot(variance, variance.Scale())
	default:
		return variance
	}
}

// squareRoot rounds the root of a number to a scale that is not less than its own.
func (c *call) squareRoot(d decimal.Decimal, scale int) any {
	text := strings.Replace(d.String(), ".", "", 1) + strings.Repeat("0", 2*(scale+1)-d.Scale())
	c.spend(10 * len(text))
	n, _ := new(big.Int).SetString(text, 10)
	root, _ := c.value(Numeric.parse(fmt.Sprintf("%se-%d", n.Sqrt(n), scale+1))).(decimal.Decimal)
	return root.Round(scale)
}

// mode returns the first of the most frequent values, which are sorted.
func mode(c *call, values []any) (best any) {
	start, most := 0, 0
	for i, v := range values {
		if c.compare(v, values[start]) != 0 {
			start = i
		}
		if i-start >= most {
			best, most = values[start], i-start+1
		}
	}
	return best
}

// percentiles makes an aggregate that takes one fraction or an array of them.
func percentiles(pick func(c *call, sorted []any, fraction float64) any) body {
	return unlessNull(func(c *call) any {
		sorted := withoutNulls(c.list(1))
		at := func(v any) any {
			switch fraction, known := v.(float64); {
			case fraction < 0 || fraction > 1:
				return c.fail("22003", "percentile value %g is not between 0 and 1", fraction)
			case known && len(sorted) > 0:
				return pick(c, sorted, fraction)
			}
			return nil
		}
		if c.Params[0] == Float8 || len(sorted) == 0 {
			return at(c.args[0])
		}
		return slicesx.Map(c.array(0), at)
	})
}

func discrete(_ *call, sorted []any, fraction float64) any {
	return sorted[max(0, int(math.Ceil(fraction*float64(len(sorted))))-1)]
}

func continuous(c *call, sorted []any, fraction float64) any {
	whole, share := math.Modf(float64(fraction * float64(len(sorted)-1)))
	low, t := sorted[int(whole)], c.Params[1]
	if share == 0 {
		return low
	}
	gap := c.apply("-", []*Type{t, t}, sorted[int(whole)+1], low)
	return c.apply("+", []*Type{t, t}, low, c.apply("*", []*Type{t, Float8}, gap, share))
}

// atLeast checks the number that a window function takes. SQLite has other errors, and gives NULL and negative distances another meaning.
func atLeast(least int64, state string) body {
	return func(c *call) any {
		switch {
		case c.args[0] == nil:
			return c.unsupported("NULL as the number of a window function")
		case c.int(0) < least:
			return c.fail(state, "the argument of this window function must be at least %d", least)
		}
		return c.args[0]
	}
}

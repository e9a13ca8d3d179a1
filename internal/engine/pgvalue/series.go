package pgvalue

import (
	"cmp"
	"iter"

	"github.com/aergo-git/aergo-git/decimal"
)

func seriesFunctions() []definition {
	return []definition{
		function("generate_series(int8,*); generate_series(int4,*)", integerSeries),
		routine("numeric_series", "generate_series(numeric,*)", func(c *call) any {
			step := arg(c, 2, decimal.FromInt(1))
			return c.series(step.Sign(), 30, func(v any) any { return v.(decimal.Decimal).Add(step) })
		}),
		routine("timestamp_series", "generate_series(timestamp,*)", momentSeries),
		routine("timestamptz_series", "generate_series(timestamptz,*)", momentSeries),
	}
}

// series returns the rows from the first argument to the second. next takes some steps of work, and returns nil after the last value of the type.
func (c *call) series(direction, steps int, next func(any) any) iter.Seq[[]any] {
	if direction == 0 {
		c.fail("22023", "step size cannot equal zero")
	}
	return func(yield func([]any) bool) {
		row := []any{c.args[0]}
		for row[0] != nil && c.Result.Kind.Compare(row[0], c.args[1]) != direction && c.spend(steps) && yield(row) {
			row[0] = next(row[0])
		}
	}
}

func integerSeries(c *call) any {
	step := arg(c, 2, int64(1))
	return c.series(cmp.Compare(step, 0), 2, func(v any) any {
		if n := v.(int64); n+step > n == (step > 0) {
			return n + step
		}
		return nil
	})
}

func momentSeries(c *call) any {
	c.micros(c.Result, c.args[1]) // the series compares texts, so it would never reach an invalid end
	return c.series(c.length(c.text(2)).Sign(), 100, func(v any) any { return c.apply("+", c.Params[1:], v, c.args[2]) })
}

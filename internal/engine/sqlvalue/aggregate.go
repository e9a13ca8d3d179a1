package sqlvalue

import (
	"math/bits"

	"github.com/aergo-git/aergo-git/decimal"
)

// total is the state of an aggregate over values of the type T. Its result depends only on which values it has, not on their order.
type total[T any] interface {
	add(v T, sign int64)             // adds v, or removes it if sign is -1
	result(count int64) (any, error) // count is the number of values, at least 1
}

// accumulator is the sqlite.Aggregate for a total. It skips NULL, and gives NULL for no values.
type accumulator[T any] struct {
	read  func(any) (T, error)
	total total[T]
	count int64
}

func (a *accumulator[T]) Add(args []any) error    { return a.change(args[0], 1) }
func (a *accumulator[T]) Remove(args []any) error { return a.change(args[0], -1) }

func (a *accumulator[T]) change(arg any, sign int64) error {
	if arg == nil {
		return nil
	}
	v, err := a.read(arg)
	if err != nil {
		return err
	}
	a.total.add(v, sign)
	a.count += sign
	return nil
}

func (a *accumulator[T]) Value() (any, error) {
	if a.count == 0 {
		return nil, nil
	}
	return a.total.result(a.count)
}

// integerSum has 128 bits, so only its result can overflow.
type integerSum struct{ high, low uint64 }

func (s *integerSum) add(n, sign int64) {
	step := bits.Add64
	if sign < 0 {
		step = bits.Sub64
	}
	var carry uint64
	s.low, carry = step(s.low, uint64(n), 0)
	s.high, _ = step(s.high, uint64(n>>63), carry)
}

func (s *integerSum) fits() bool { return int64(s.high) == int64(s.low)>>63 }

// decimalSum is sum or avg. The sum has the largest scale of the values that are in it now.
type decimalSum struct {
	average bool
	sum     decimal.Decimal
	pending smallDecimal // the sum of the latest values, which sum does not have yet
	scales  []int64      // how many values have each scale
}

// addend is an argument of decimalSum.
type addend struct {
	isSmall bool
	small   smallDecimal
	large   decimal.Decimal
}

func decimalAggregate(name string, average bool) Overload {
	return aggregate(name, form[addend]{kind: Decimal, read: readAddend}, func() total[addend] { return &decimalSum{average: average} })
}

func readAddend(v any) (a addend, err error) {
	if text, is := v.(string); is {
		a.small, a.isSmall = parseSmall(text)
	}
	if !a.isSmall {
		a.large, err = decimals.read(v)
	}
	return a, err
}

func (s *decimalSum) add(a addend, sign int64) {
	scale := a.small.scale
	switch {
	case a.isSmall:
		const full = 1 << 62 // below this, 18 more digits cannot overflow
		if scale != s.pending.scale || max(s.pending.units, -s.pending.units) >= full {
			s.addPending()
		}
		s.pending = smallDecimal{s.pending.units + sign*a.small.units, scale}
	case sign < 0:
		s.sum, scale = s.sum.Sub(a.large), a.large.Scale()
	default:
		s.sum, scale = s.sum.Add(a.large), a.large.Scale()
	}

	for len(s.scales) <= scale {
		s.scales = append(s.scales, 0)
	}
	s.scales[scale] += sign
}

func (s *decimalSum) addPending() {
	if s.pending.units != 0 {
		s.sum, s.pending.units = s.sum.Add(decimal.New(s.pending.units, s.pending.scale)), 0
	}
}

func (s *decimalSum) result(count int64) (any, error) {
	s.addPending()
	scale := len(s.scales) - 1
	for scale > 0 && s.scales[scale] == 0 {
		scale--
	}
	result := s.sum.Round(scale)
	if s.average {
		result, _ = result.Div(decimal.FromInt(count)) // count is not zero
	}
	return decimals.write(result)
}

// intervalSum is sum or avg.
type intervalSum struct {
	average      bool
	months, days int64
	micros       integerSum
}

func (s *intervalSum) add(v interval, sign int64) {
	s.months, s.days = s.months+sign*v.months, s.days+sign*v.days
	s.micros.add(v.micros, sign)
}

func (s *intervalSum) result(count int64) (any, error) {
	result := interval{s.months, s.days, int64(s.micros.low)}
	if !s.micros.fits() || !result.inRange() {
		return nil, outOfRange(nil, Interval)
	}
	if s.average {
		result, _ = result.divide(float64(count)) // count is not zero
	}
	return intervals.write(result)
}

// truths is bool_and or bool_or.
type truths struct {
	all   bool
	trues int64
}

func (t *truths) add(v bool, sign int64) {
	if v {
		t.trues += sign
	}
}

func (t *truths) result(count int64) (any, error) {
	return t.trues == count || !t.all && t.trues > 0, nil
}

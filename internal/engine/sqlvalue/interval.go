package sqlvalue

import (
	"cmp"
	"math"
	"strconv"
)

// interval has three parts, since the lengths of a month and of a day depend on the moment to which they are added.
//
// Invariant: a value that SQL sees has months and days of 32 bits, and micros of a magnitude under the largest int64. A result
// beyond that is refused by format.
type interval struct{ months, days, micros int64 }

// overflowed is an interval that is out of range. Arithmetic returns it in place of an overflow.
var overflowed = interval{months: 1 << 40}

const daysPerMonth = 30

func (v interval) inRange() bool {
	return v.months == int64(int32(v.months)) && v.days == int64(int32(v.days)) && -math.MaxInt64 < v.micros && v.micros < math.MaxInt64
}

// format returns v in PostgreSQL's own style: "1 year 2 mons -3 days +04:05:06".
func (v interval) format() (string, error) {
	if v.micros == math.MaxInt64 || v.micros <= -math.MaxInt64 {
		return "", unsupported(outOfRange(nil, Interval))
	}
	if !v.inRange() {
		return "", outOfRange(nil, Interval)
	}
	text, afterNegative := make([]byte, 0, 64), false
	begin := func(n int64) {
		if len(text) > 0 {
			text = append(text, ' ')
		}
		if n < 0 {
			text = append(text, '-')
		} else if afterNegative {
			text = append(text, '+')
		}
		afterNegative = n < 0
	}
	for i, n := range [...]int64{v.months / 12, v.months % 12, v.days} {
		if n == 0 {
			continue
		}
		begin(n)
		text = append(strconv.AppendInt(text, max(n, -n), 10), [...]string{" year", " mon", " day"}[i]...)
		if n != 1 {
			text = append(text, 's')
		}
	}
	if v.micros != 0 || len(text) == 0 {
		begin(v.micros)
		text = appendClock(text, max(v.micros, -v.micros))
	}
	return string(text), nil
}

// compare orders by length, where a month has 30 days and a day 24 hours.
func (v interval) compare(w interval) int {
	split := func(v interval) (days int64, rest moment) {
		rest = moment(v.micros).timeOfDay()
		return v.months*daysPerMonth + v.days + v.micros/day + (v.micros%day-int64(rest))/day, rest
	}
	vDays, vRest := split(v)
	wDays, wRest := split(w)
	return cmp.Or(cmp.Compare(vDays, wDays), cmp.Compare(vRest, wRest))
}

func (v interval) negate() interval { return interval{-v.months, -v.days, -v.micros} }

func (v interval) add(w interval) interval {
	sum := interval{v.months + w.months, v.days + w.days, v.micros + w.micros}
	if (sum.micros < v.micros) != (w.micros < 0) {
		return overflowed
	}
	return sum
}

func (v interval) multiply(factor float64) interval {
	return v.scale(func(n int64) float64 { return float64(float64(n) * factor) })
}

func (v interval) divide(divisor float64) (interval, error) {
	if divisor == 0 {
		return v, divisionByZero()
	}
	return v.scale(func(n int64) float64 { return float64(float64(n) / divisor) }), nil
}

// scale applies fn to each part. The fraction of a month goes to the days, and that of a day to the time, each rounded to six
// places. Every product is converted explicitly, which keeps the compiler from fusing it with a sum on some processors.
func (v interval) scale(fn func(int64) float64) interval {
	months, days := fn(v.months), fn(v.days)
	if math.Abs(months) > 1<<31 || math.Abs(days) > 1<<31 {
		return overflowed
	}
	const secondsPerDay = day / second
	sixPlaces := func(f float64) float64 { return math.RoundToEven(f*1e6) / 1e6 }
	moreDays := sixPlaces((months - math.Trunc(months)) * daysPerMonth)
	seconds := sixPlaces((days - math.Trunc(days) + moreDays - math.Trunc(moreDays)) * secondsPerDay)
	carry := int64(seconds / secondsPerDay)
	seconds -= float64(carry * secondsPerDay)
	micros := math.RoundToEven(fn(v.micros) + float64(seconds*second))
	if math.Abs(micros) >= 1<<63 {
		return overflowed
	}
	return interval{int64(months), int64(days) + carry + int64(moreDays), int64(micros)}
}

// carry moves whole units from small to large, and gives both the same sign.
func carry(large, small, unit int64) (int64, int64) {
	large, small = large+small/unit, small%unit
	switch {
	case large > 0 && small < 0:
		return large - 1, small + unit
	case large < 0 && small > 0:
		return large + 1, small - unit
	}
	return large, small
}

func justifyHours(v interval) interval {
	v.days, v.micros = carry(v.days, v.micros, day)
	return v
}

func justifyDays(v interval) interval {
	v.months, v.days = carry(v.months, v.days, daysPerMonth)
	return v
}

func justifyInterval(v interval) interval {
	return justifyDays(justifyHours(interval{days: v.months*daysPerMonth + v.days, micros: v.micros}))
}

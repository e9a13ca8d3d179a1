package sqlvalue

import (
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
)

// part is a field of a date, time or interval. The float is not always the one nearest to the decimal, because date_part computes
// with floats.
type part struct {
	exact  decimal.Decimal // the result of extract
	approx float64         // the result of date_part
}

func wholePart[N ~int | ~int64](n N) part { return part{decimal.FromInt(int64(n)), float64(n)} }

func secondsPart(micros int64) part { return part{decimal.New(micros, 6), float64(micros) / second} }

// otherFields begin the names of the fields that PostgreSQL knows besides the units.
var otherFields = strings.Fields("epoch dow doy iso j mm timezone microsecon millisecon millennium")

func noField(field string, k Kind) error {
	name, err := lower(field), newError(InvalidText, k, "%s is not a field of %s that this function takes", show(field), k)
	if unitNamed(name) != noUnit || slices.ContainsFunc(otherFields, func(start string) bool { return strings.HasPrefix(name, start) }) {
		return unsupported(err)
	}
	return withState("22023", err)
}

// clockPart returns a field of a number of microseconds, if u is hours or less.
func clockPart(u unit, micros int64) (p part, ok bool) {
	whole, fraction := float64(micros%minute/second), float64(micros%second)
	switch u {
	case microseconds:
		return wholePart(micros % minute), true
	case milliseconds:
		return part{decimal.New(micros%minute, 3), float64(whole*1000) + fraction/1000}, true
	case seconds:
		return part{decimal.New(micros%minute, 6), whole + fraction/second}, true
	case minutes:
		return wholePart(micros / minute % 60), true
	case hours:
		return wholePart(micros / hour), true
	}
	return p, false
}

func timePart(field string, m moment) (part, error) {
	name := lower(field)
	if p, ok := clockPart(unitNamed(name), int64(m)); ok {
		return p, nil
	}
	if name == "epoch" {
		return secondsPart(int64(m)), nil
	}
	return part{}, noField(field, Time)
}

// momentPart returns a field of a value of the kind Date, Timestamp or TimestampTZ.
func momentPart(field string, m moment, k Kind) (part, error) {
	name, t := lower(field), m.time()
	u := unitNamed(name)
	if p, ok := clockPart(u, int64(m.timeOfDay())); ok && k != Date {
		return p, nil
	}
	isoYear, isoWeek := t.ISOWeek()
	switch {
	case u == days:
		return wholePart(t.Day()), nil
	case u == weeks:
		return wholePart(isoWeek), nil
	case u == months:
		return wholePart(t.Month()), nil
	case u == quarters:
		return wholePart((t.Month() + 2) / 3), nil
	case u == years:
		return wholePart(t.Year()), nil
	case u == decades:
		return wholePart(t.Year() / 10), nil
	case u == centuries:
		return wholePart((t.Year() + 99) / 100), nil
	case u == millennia:
		return wholePart((t.Year() + 999) / 1000), nil
	case name == "isoyear":
		return wholePart(isoYear), nil
	case name == "dow":
		return wholePart(t.Weekday()), nil
	case name == "isodow":
		return wholePart(isoWeekday(t)), nil
	case name == "doy":
		return wholePart(t.YearDay()), nil
	case name == "epoch" && k == Date:
		return wholePart(t.Unix()), nil
	case name == "epoch":
		return secondsPart(t.UnixMicro()), nil
	case k == TimestampTZ && (name == "timezone" || name == "timezone_hour" || name == "timezone_minute"):
		return wholePart(0), nil
	}
	return part{}, noField(field, k)
}

// isoWeekday returns 1 for Monday and 7 for Sunday.
func isoWeekday(t time.Time) int { return int(t.Weekday()+6)%7 + 1 }

func intervalPart(field string, v interval) (part, error) {
	name := lower(field)
	u := unitNamed(name)
	if p, ok := clockPart(u, v.micros); ok {
		return p, nil
	}
	switch {
	case u == days:
		return wholePart(v.days), nil
	case u == months:
		return wholePart(v.months % 12), nil
	case u == quarters:
		return wholePart(v.months%12/3 + 1), nil
	case u >= years:
		return wholePart(v.months / lengths[u].months), nil
	case name == "epoch":
		const secondsPerDay = day / second
		p := secondsPart(v.micros)
		for _, n := range [...]int64{v.months / 12 * (365.25 * secondsPerDay), v.months % 12 * daysPerMonth * secondsPerDay, v.days * secondsPerDay} {
			p = part{p.exact.Add(decimal.FromInt(n)), p.approx + float64(n)}
		}
		return p, nil
	}
	return part{}, noField(field, Interval)
}

// truncateMoment is date_trunc for a timestamp.
func truncateMoment(field string, m moment) (moment, error) {
	t := m.time()
	year, month, dayOfMonth := t.Year(), time.January, 1
	switch u := unitNamed(lower(field)); u {
	case noUnit:
		return 0, noField(field, Timestamp)
	case microseconds, milliseconds, seconds, minutes, hours:
		return m - m.timeOfDay()%moment(lengths[u].micros), nil
	case days:
		month, dayOfMonth = t.Month(), t.Day()
	case weeks:
		month, dayOfMonth = t.Month(), t.Day()-isoWeekday(t)+1
	case months:
		month = t.Month()
	case quarters:
		month = t.Month() - (t.Month()-1)%3
	case decades:
		year -= year % 10
	case centuries, millennia:
		year -= (year - 1) % int(lengths[u].months/12)
	}
	return moment(dayNumber(year, month, dayOfMonth) * day), nil
}

// truncateInterval is date_trunc for an interval.
func truncateInterval(field string, v interval) (interval, error) {
	switch u := unitNamed(lower(field)); {
	case u == noUnit || u == weeks:
		return v, noField(field, Interval)
	case u <= hours:
		return interval{v.months, v.days, v.micros - v.micros%lengths[u].micros}, nil
	case u == days:
		return interval{months: v.months, days: v.days}, nil
	case u == quarters:
		return interval{months: v.months - v.months%3}, nil
	default:
		return interval{months: v.months - v.months%lengths[u].months}, nil
	}
}

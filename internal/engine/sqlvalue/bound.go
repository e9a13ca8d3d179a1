package sqlvalue

import (
	"errors"
	"math"
)

// These functions turn a bound on the result of a conversion into a bound on its argument, so that a query can search an index:
//
//	aergo_lowest(x, 'DATE', 'TIMESTAMP')                        no DATE below this one becomes a TIMESTAMP of at least x
//	aergo_highest(x, 'TIMESTAMP', 'TIMESTAMPTZ', 'Asia/Seoul')  no local time above this one becomes an instant of at most x
//
// A bound may admit more values than the comparison does, but never fewer.
const (
	LowestFunction  = "aergo_lowest"
	HighestFunction = "aergo_highest"
)

// RegisterBounds defines [LowestFunction] and [HighestFunction]. Only queries that are not signed use them.
func RegisterBounds(c Conn) error {
	types := recentTypes{}
	define := func(name string, highest bool) error {
		return c.CreateFunction(name, -1, true, strict(func(args []any) (any, error) {
			if len(args) < 3 {
				return nil, errors.New(name + " takes a value and two types")
			}
			from, to := types.of(args[1]).Kind, types.of(args[2]).Kind
			switch {
			case from.isMoment():
				return momentBound(args[0], from, to, args[3:], highest)
			case from == Time:
				return timeBound(args[0])
			}
			return numberBound(args[0], from, to, highest)
		}))
	}
	if err := define(LowestFunction, false); err != nil {
		return err
	}
	return define(HighestFunction, true)
}

// HasBounds reports whether those functions know a cast. If it is exact, the only value that can become x is the lowest one.
func HasBounds(from, to Kind) (known, exact bool) {
	switch {
	case from.isMoment() && to.isMoment():
		return true, to != Date
	case from == Integer && to == Decimal, from == Time && to == Interval:
		return true, true
	}
	return to == Real && (from == Integer || from == Decimal), false
}

func (k Kind) isMoment() bool { return k == Date || k == Timestamp || k == TimestampTZ }

// momentBound is the bound for a cast, or for a change of the time zone if zone has its name.
func momentBound(x any, from, to Kind, zone []any, highest bool) (any, error) {
	m, err := moments(to).read(x)
	if err != nil {
		return nil, err
	}
	if to == Date && highest {
		m += day - 1
	}

	if len(zone) > 0 {
		z, err := fromText(Text, namedZone)(zone[0])
		if err != nil {
			return nil, err
		}
		least, most := z.offsetsNear(m)
		if to != TimestampTZ { // the conversion has added an offset
			least, most = -most, -least
		}
		if highest {
			m += most
		} else {
			m += least
		}
	}
	return boxed(min(max(m, firstMoment), endMoment-1).format(from))
}

// offsetsNear returns the range of the offsets with which any moment can be converted to m.
func (z Zone) offsetsNear(m moment) (least, most moment) {
	least, most = z(m), z(m)
	for at := m - 2*day; at <= m+2*day; at += day / 2 {
		least, most = min(least, z(at)), max(most, z(at))
	}
	return least, most
}

func timeBound(x any) (any, error) {
	v, err := intervals.read(x)
	if err != nil {
		return nil, err
	}
	days := min(max(v.months*daysPerMonth+v.days+v.micros/day, -2), 2)
	return boxed(min(max(moment(days*day+v.micros%day), 0), day).format(Time))
}

func numberBound(x any, from, to Kind, highest bool) (any, error) {
	if to == Real { // many numbers are rounded to one float, but none that is beyond its neighbour
		f, err := toReal(x)
		if err != nil {
			return nil, err
		}
		towards := -math.MaxFloat64
		if highest {
			towards = math.MaxFloat64
		}
		x = math.Nextafter(f, towards)
	}

	if f, isReal := x.(float64); isReal && from == Integer {
		return f, nil // SQLite compares an integer with a float exactly
	}
	d, err := toDecimal(x)
	if err != nil || from == Decimal {
		return boxed(d, err)
	}
	n, _ := floor(d).Int64() // beyond the range of integers, the nearest one is the bound
	return n, nil
}

package sqlvalue

import (
	"math"
	"strconv"
	"strings"
)

// unit is a unit of time, or another field that extract knows.
type unit uint8

const (
	noUnit unit = iota
	microseconds
	milliseconds
	seconds
	minutes
	hours
	days
	weeks
	months
	years
	decades
	centuries
	millennia
	quarters
)

// lengths has the length of each unit that an interval can be written in.
var lengths = [...]interval{
	microseconds: {micros: 1}, milliseconds: {micros: 1000}, seconds: {micros: second}, minutes: {micros: minute}, hours: {micros: hour},
	days: {days: 1}, weeks: {days: 7},
	months: {months: 1}, years: {months: 12}, decades: {months: 120}, centuries: {months: 1200}, millennia: {months: 12000},
}

// unitNamed returns the unit with a name in lower case, or noUnit.
func unitNamed(name string) unit {
	switch name {
	case "us", "usec", "usecs", "usecond", "useconds", "microsecond", "microseconds":
		return microseconds
	case "ms", "msec", "msecs", "msecond", "mseconds", "millisecond", "milliseconds":
		return milliseconds
	case "s", "sec", "secs", "second", "seconds":
		return seconds
	case "m", "min", "mins", "minute", "minutes":
		return minutes
	case "h", "hr", "hrs", "hour", "hours":
		return hours
	case "d", "day", "days":
		return days
	case "w", "week", "weeks":
		return weeks
	case "mon", "mons", "month", "months":
		return months
	case "qtr", "quarter":
		return quarters
	case "y", "yr", "yrs", "year", "years":
		return years
	case "dec", "decs", "decade", "decades":
		return decades
	case "c", "cent", "century", "centuries":
		return centuries
	case "mil", "mils", "millennium", "millennia":
		return millennia
	}
	return noUnit
}

// intervalParser adds up the parts of an interval.
type intervalParser struct {
	scanner
	sum      interval
	seen     uint16 // a bit for each unit
	overflow bool
}

// parseInterval reads an interval in PostgreSQL's style or in that of ISO 8601 with unit letters.
func parseInterval(text string) (interval, error) {
	p := intervalParser{scanner: scanner{trimSpace(text)}}
	var ok bool
	if p.skip("P") {
		ok = p.iso()
	} else {
		ok = p.postgres()
	}
	if !ok || p.seen == 0 {
		return interval{}, invalid(text, Interval)
	}
	if p.overflow || !p.sum.inRange() {
		return interval{}, unsupported(outOfRange(text, Interval)) // PostgreSQL has a slightly wider range, and several codes
	}
	return p.sum, nil
}

// postgres reads parts such as "3 days", "-04:05:06" and "1-2" (years and months), with "@" before or "ago" after them.
func (p *intervalParser) postgres() bool {
	p.skip("@")
	for p.space(); !p.done(); p.space() {
		if word := p.word(); word != "" {
			p.sum = p.sum.negate()
			return word == "ago" && p.done()
		}
		if !p.part() {
			return false
		}
	}
	return true
}

func (p *intervalParser) part() bool {
	signed, sign := p.rest[0] == '+' || p.rest[0] == '-', p.sign()
	p.space()
	start := p.rest
	digits := p.digits()
	whole := number(digits)
	if digits != "" && strings.HasPrefix(p.rest, ":") {
		c, ok := p.clock(whole)
		if c.minute > 59 || c.second > 60 {
			ok, p.overflow = ok && !signed, true // after a sign, PostgreSQL calls this invalid
		}
		return ok && p.add(hours, sign*c.hour, 0) && p.add(minutes, sign*c.minute, 0) && p.add(seconds, sign*c.second, 0) &&
			p.add(milliseconds, 0, 0) && p.add(microseconds, sign*c.micro, 0) && (p.done() || p.space())
	}
	if digits != "" && p.skip("-") {
		month, ok := p.field()
		p.overflow = p.overflow || month > 11
		return ok && p.add(years, sign*whole, 0) && p.add(months, sign*month, 0) && (p.done() || p.space())
	}
	fraction := p.fraction()
	if strings.Trim(start[:len(start)-len(p.rest)], ".") == "" {
		return false
	}
	spaced := p.space()
	word := p.word()
	u := unitNamed(word)
	if word == "" { // a number alone is days before a time, and seconds at the end
		next := p.scanner
		if next.sign(); spaced && next.digits() != "" && next.skip(":") {
			u = days
		} else if p.done() {
			u = seconds
		}
	}
	return p.add(u, sign*whole, float64(sign)*fraction)
}

// iso reads what follows the P of "P1Y2M3W4DT5H6M7.5S".
func (p *intervalParser) iso() bool {
	letters, units := "YMWD", []unit{years, months, weeks, days}
	for !p.done() {
		if len(letters) == 4 && p.skip("T") {
			letters, units = "HMS", []unit{hours, minutes, seconds}
			continue
		}
		sign := int64(1)
		if p.skip("-") {
			sign = -1
		}
		// Unlike in its own style, PostgreSQL reads the number as one float here, which changes the last digits of a fraction.
		f, err := strconv.ParseFloat(p.span(func(c byte) bool { return c == '.' || '0' <= c && c <= '9' }), 64)
		if err != nil || f > 1e15 || p.done() {
			return false
		}
		whole, fraction := math.Modf(float64(sign) * f)
		i := strings.IndexByte(letters, p.rest[0])
		if i < 0 || !p.skip(letters) || !p.add(units[i], int64(whole), fraction) {
			return false
		}
	}
	return true
}

// add adds whole + fraction units, and reports whether u is a unit that has not occurred before. The fraction of a year is rounded
// to months; other fractions go down to microseconds.
func (p *intervalParser) add(u unit, whole int64, fraction float64) bool {
	if u == noUnit || u == quarters || p.seen&(1<<u) != 0 {
		return false
	}
	p.seen |= 1 << u
	length := lengths[u]
	if max(whole, -whole) > (math.MaxInt64-1)/max(length.micros, (length.months+length.days)<<31) {
		p.overflow = true
		return true
	}
	var rest interval
	switch {
	case u >= years:
		rest.months = int64(math.RoundToEven(fraction * float64(length.months/12) * 12))
	case u >= days:
		fraction = float64(fraction * float64(length.months*daysPerMonth+length.days))
		rest.days = int64(fraction)
		rest.micros = roundHalfDown(float64((fraction - float64(rest.days)) * day))
	default:
		rest.micros = roundHalfDown(float64(fraction * float64(length.micros)))
	}
	p.sum = p.sum.add(interval{whole * length.months, whole * length.days, whole * length.micros}).add(rest)
	p.overflow = p.overflow || p.sum.months > 1<<39
	return true
}

// roundHalfDown rounds a half toward zero.
func roundHalfDown(f float64) int64 {
	if math.Abs(f-math.Trunc(f)) == 0.5 {
		return int64(f)
	}
	return int64(math.Round(f))
}

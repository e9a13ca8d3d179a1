package sqlvalue

import (
	"math"
	"strings"
	"time"
)

// Lengths in microseconds.
const (
	second = 1_000_000
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour
)

// moment is a DATE, TIMESTAMP or TIMESTAMPTZ in microseconds since 2000-01-01, or a TIME in microseconds since midnight. The year
// 2000 is PostgreSQL's origin, and shows in results: a tie is rounded away from it.
type moment int64

const (
	unixEpoch   moment = -10957 * day
	firstMoment moment = -730119 * day // 0001-01-01
	endMoment   moment = 2921940 * day // 10000-01-01
)

// dayNumber returns the days since 2000-01-01. A month or day beyond its range carries over.
func dayNumber(year int, month time.Month, dayOfMonth int) int64 {
	return (time.Date(year, month, dayOfMonth, 0, 0, 0, 0, time.UTC).Unix() + int64(unixEpoch/second)) / (day / second)
}

func daysIn(year int, month time.Month) int {
	return time.Date(year, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
}

func (m moment) time() time.Time { return time.UnixMicro(int64(m - unixEpoch)).UTC() }

// timeOfDay returns the microseconds since midnight.
func (m moment) timeOfDay() moment { return (m%day + day) % day }

// format returns m as a value of the kind k, or an error if it is out of range.
func (m moment) format(k Kind) (string, error) {
	if m < firstMoment || m >= endMoment {
		return "", unsupported(outOfRange(nil, k))
	}
	text := make([]byte, 0, 32)
	if k == Time {
		return string(appendClock(text, int64(m))), nil
	}

	text = appendDate(text, m)
	if k == Date {
		return string(text), nil
	}
	text = appendClock(append(text, ' '), int64(m.timeOfDay()))
	if k != Timestamp {
		text = append(text, "+00"...)
	}
	return string(text), nil
}

// appendClock appends microseconds, which are not negative, as HH:MM:SS.FFFFFF without trailing zeros.
func appendClock(text []byte, micros int64) []byte {
	text = append(appendPadded(text, micros/hour, 2), ':')
	text = append(appendPadded(text, micros/minute%60, 2), ':')
	text = appendPadded(text, micros/second%60, 2)
	if micros%second != 0 {
		text = appendPadded(append(text, '.'), micros%second, 6)
		for text[len(text)-1] == '0' {
			text = text[:len(text)-1]
		}
	}
	return text
}

// appendPadded appends n, which is not negative, with at least width digits.
func appendPadded(text []byte, n int64, width int) []byte {
	if n >= 10 || width > 1 {
		text = appendPadded(text, n/10, width-1)
	}
	return append(text, byte('0'+n%10))
}

// dateOf returns the start of a day. ok is false if the calendar has no such day.
func dateOf(year, month, dayOfMonth int64) (m moment, ok bool) {
	if year < 1 || year > 9999 || month < 1 || month > 12 || dayOfMonth < 1 || dayOfMonth > 28 && dayOfMonth > int64(daysIn(int(year), time.Month(month))) {
		return 0, false
	}
	return moment(dayNumber(int(year), time.Month(month), int(dayOfMonth)) * day), true
}

// timeOfDay checks c as a time of day. A 60th second carries over.
func (c clock) timeOfDay() (m moment, ok bool) {
	m = moment(c.hour*hour + c.minute*minute + c.second*second + c.micro)
	return m, 0 <= c.hour && c.hour <= 24 && 0 <= c.minute && c.minute < 60 && c.second <= 60 && m <= day
}

// date reads YYYY-MM-DD or YYYYMMDD.
func (s *scanner) date() (year, month, dayOfMonth int64, ok bool) {
	digits := s.digits()
	if len(digits) < 4 || !s.skip("-") {
		n := number(digits)
		return n / 10000, n / 100 % 100, n % 100, len(digits) == 8
	}
	if month, ok = s.field(); !ok || !s.skip("-") {
		return 0, 0, 0, false
	}
	dayOfMonth, ok = s.field()
	return number(digits), month, dayOfMonth, ok
}

// time reads HH:MM, HH:MM:SS.FFF or HHMMSS.FFF.
func (s *scanner) time() (c clock, ok bool) {
	digits := s.digits()
	n := number(digits)
	if len(digits) == 6 {
		return clock{n / 10000, n / 100 % 100, n % 100, int64(math.RoundToEven(s.fraction() * second))}, true
	}
	c, ok = s.clock(n)
	return c, ok && (len(digits) == 1 || len(digits) == 2)
}

// offset reads +HH, +HHMM, +HH:MM or +HH:MM:SS, or the same with a minus.
func (s *scanner) offset() (sign int64, c clock, ok bool) {
	sign = s.sign()
	digits := s.digits()
	c.hour = number(digits)
	switch {
	case len(digits) == 4:
		return sign, clock{hour: c.hour / 100, minute: c.hour % 100}, true
	case len(digits) != 1 && len(digits) != 2:
		return sign, c, false
	case strings.HasPrefix(s.rest, ":"):
		c, ok = s.clock(c.hour)
		return sign, c, ok && c.micro == 0
	}
	return sign, c, true
}

// parseMoment reads an ISO 8601 date, time and offset as a value of the kind k. Like PostgreSQL, it checks the parts that k does
// not have and then leaves them out. Without an offset, the time is in UTC.
func parseMoment(text string, k Kind) (moment, error) {
	if m, ok := parseStoredMoment(text, k); ok {
		return m, nil
	}
	return scanMoment(text, k)
}

// scanMoment is parseMoment for any form.
func scanMoment(text string, k Kind) (moment, error) {
	s := scanner{trimSpace(text)}
	var date, timeOfDay, offset moment
	inRange, offsetInRange, hasTime, farYear := true, true, true, false
	if k != Time || strings.IndexByte(s.rest, '-') == 4 {
		year, month, dayOfMonth, ok := s.date()
		if !ok {
			return 0, invalid(text, k)
		}
		date, inRange = dateOf(year, month, dayOfMonth)
		farYear = year > 9999
		hasTime = s.skip("Tt") || s.space() && !s.done() && '0' <= s.rest[0] && s.rest[0] <= '9' || k == Time
	}
	if hasTime {
		c, ok := s.time()
		if !ok {
			return 0, invalid(text, k)
		}
		timeOfDay, ok = c.timeOfDay()
		inRange = inRange && ok
	}
	s.space()
	if strings.HasPrefix(s.rest, "+") || strings.HasPrefix(s.rest, "-") && (hasTime || strings.HasSuffix(trimSpace(text), " "+s.rest)) {
		sign, c, ok := s.offset()
		if !ok {
			return 0, invalid(text, k)
		}
		offset, ok = c.timeOfDay()
		offset, offsetInRange = offset*moment(sign), ok && c.hour < 16 && c.second < 60
	} else if zone := s.word(); zone != "" && !isUTC(zone) {
		return 0, invalid(text, k)
	}
	if !s.done() {
		return 0, invalid(text, k)
	}
	m := date + timeOfDay
	switch k {
	case Date:
		m = date
	case Time:
		m = timeOfDay
	case TimestampTZ:
		m -= offset
	}
	switch {
	case !inRange && !farYear:
		return 0, outOfRange(text, k)
	case !offsetInRange:
		return 0, withState("22009", outOfRange(text, k))
	case farYear || m < firstMoment || m >= endMoment:
		return 0, unsupported(outOfRange(text, k))
	}
	return m, nil
}

func isUTC(zone string) bool { return zone == "z" || zone == "utc" || zone == "gmt" }

// convertTemporal converts text, of the kind Text or of a temporal kind, to a temporal type.
func convertTemporal(text string, from Kind, to Type) (any, error) {
	if from == Text {
		from = to.Kind
	}
	var m moment
	var span interval
	var err error
	if from == Interval {
		span, err = parseInterval(text)
		m = moment(span.micros)
	} else {
		m, err = parseMoment(text, from)
		span.micros = int64(m)
	}
	switch {
	case err != nil:
		return nil, err
	case to.Kind == Interval:
		return boxed(span.format())
	case to.Kind == Time && from != Time:
		m = m.timeOfDay()
	}
	if to.Limited {
		unit := moment(math.Pow10(maxFraction - to.Size))
		if m < 0 {
			m -= unit / 2
		} else {
			m += unit / 2
		}
		m -= m % unit
	}
	return boxed(m.format(to.Kind))
}

// beyond is a moment that is out of range. Arithmetic returns it in place of an overflow, and format refuses it.
const beyond = endMoment

func addDays(m moment, days int64) moment {
	if limit := int64((endMoment - firstMoment) / day); days < -limit || days > limit {
		return beyond
	}
	return m + moment(days*day)
}

// addInterval adds the months, then the days, then the time. A day that the new month lacks becomes its last.
func addInterval(m moment, span interval) moment {
	year, month, dayOfMonth := m.time().Date()
	year, month = year+int(span.months/12), month+time.Month(span.months%12)
	days := dayNumber(year, month, min(dayOfMonth, daysIn(year, month))) + span.days + span.micros/day
	return addDays(m.timeOfDay()+moment(span.micros%day), days)
}

func addToTime(m moment, span interval) moment { return (m + moment(span.micros%day)).timeOfDay() }

func between(a, b moment) interval { return justifyHours(interval{micros: int64(a - b)}) }

// age returns a - b in years, months and days of the calendar.
func age(a, b moment) interval {
	if a < b {
		return age(b, a).negate()
	}
	year, month, dayOfMonth := a.time().Date()
	bYear, bMonth, bDay := b.time().Date()
	span := interval{int64(12*(year-bYear) + int(month-bMonth)), int64(dayOfMonth - bDay), int64(a.timeOfDay() - b.timeOfDay())}
	if span.micros < 0 {
		span.micros, span.days = span.micros+day, span.days-1
	}
	if span.days < 0 {
		span.days, span.months = span.days+int64(daysIn(bYear, bMonth)), span.months-1
	}
	return span
}

func makeDate(year, month, dayOfMonth int64) (moment, error) {
	if year < 0 || year > 9999 {
		return 0, unsupported(outOfRange(nil, Date))
	}
	m, ok := dateOf(year, month, dayOfMonth)
	if !ok {
		return 0, outOfRange(nil, Date)
	}
	return m, nil
}

func makeTime(hours, minutes int64, seconds float64) (moment, error) {
	if micros := math.RoundToEven(seconds * second); 0 <= micros && micros <= minute {
		if m, ok := (clock{hour: hours, minute: minutes, micro: int64(micros)}).timeOfDay(); ok {
			return m, nil
		}
	}
	return 0, outOfRange(nil, Time)
}

// fromUnix is to_timestamp(seconds).
func fromUnix(seconds float64) moment {
	if math.Abs(seconds) > 1e12 {
		return beyond
	}
	return moment(math.RoundToEven((seconds + float64(unixEpoch/second)) * second))
}

// IsDate tells whether a text is the cell of a DATE.
func IsDate(text string) bool {
	if len(text) != len(time.DateOnly) || text[4] != '-' || text[7] != '-' {
		return false
	}
	n := 0 // the digits as one number
	for i, c := range []byte(text) {
		if i == 4 || i == 7 {
			continue
		} else if c < '0' || c > '9' {
			return false
		}
		n = n*10 + int(c-'0')
	}
	year, month, d := n/10000, n/100%100, n%100
	return year > 0 && month >= 1 && month <= 12 && d >= 1 && (d <= 28 || time.Date(year, time.Month(month), d, 0, 0, 0, 0, time.UTC).Day() == d)
}

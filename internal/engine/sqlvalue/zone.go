package sqlvalue

import (
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // for a machine without a zone database
)

// zone returns how far local time is ahead of UTC at a moment.
type zone func(moment) moment

// fixedZone reads UTC, or an offset such as '+03:00' or 'UTC+3'. As in POSIX and PostgreSQL, a plus is west of Greenwich here.
func fixedZone(name string) (zone, error) {
	s := scanner{name}
	word := s.word()
	if s.done() && isUTC(word) {
		return func(moment) moment { return 0 }, nil
	}
	if word == "" || isUTC(word) {
		// PostgreSQL reads four digits as hours.
		if sign, c, ok := s.offset(); ok && s.done() && (len(name) <= len(word)+3 || strings.Contains(name, ":")) {
			if west, ok := c.timeOfDay(); ok {
				return func(moment) moment { return -west * moment(sign) }, nil
			}
		}
	}
	return nil, newError(InvalidText, TimestampTZ, "%s is not UTC or an offset such as '+03:00'; only a query can use a zone such as 'Asia/Seoul'", show(name))
}

// locations has the zones that were loaded, by name.
var locations sync.Map

// namedZone is fixedZone that also reads a name such as Asia/Seoul. Its rules depend on the machine and on the release.
func namedZone(name string) (zone, error) {
	if z, err := fixedZone(name); err == nil {
		return z, nil
	}
	if z, ok := locations.Load(name); ok {
		return z.(zone), nil
	}
	// A name without a slash may be an abbreviation, which PostgreSQL reads as a fixed offset.
	if len(name) <= 64 && strings.Contains(name, "/") && !strings.Contains(name, ".") && !strings.Contains(name, "//") {
		if location, err := time.LoadLocation(name); err == nil {
			z := zone(func(m moment) moment {
				_, seconds := m.time().In(location).Zone()
				return moment(seconds) * second
			})
			locations.Store(name, z)
			return z, nil
		}
	}
	return nil, newError(InvalidText, TimestampTZ, "%s is not a time zone, which is written as 'Asia/Seoul', 'UTC' or '+03:00'", show(name))
}

// intervalZone is the zone that is ahead of UTC by an interval.
func intervalZone(text string) (zone, error) {
	v, err := parseInterval(text)
	if err != nil {
		return nil, err
	}
	if v.months != 0 || v.days != 0 || max(v.micros, -v.micros) > day {
		return nil, newError(InvalidText, Interval, "the INTERVAL of a time zone has no months or days, and at most 24 hours")
	}
	return func(moment) moment { return moment(v.micros - v.micros%second) }, nil
}

func (z zone) toLocal(m moment) moment { return m + z(m) }

// toUTC reads a local time that occurs twice as the later one, and one that is skipped with the offset before the change.
func (z zone) toUTC(local moment) moment {
	if after := z(local + day); z(local-after) == after {
		return local - after
	}
	return local - z(local-day)
}

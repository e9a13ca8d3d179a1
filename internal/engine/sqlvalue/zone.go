package sqlvalue

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // for a machine without a zone database
)

// Zone returns how far local time is ahead of UTC at a moment.
type Zone func(moment) moment

// fixedZone reads UTC, or an offset such as '+03:00' or 'UTC+3'. As in POSIX and PostgreSQL, a plus is west of Greenwich here.
func fixedZone(name string) (Zone, error) {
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
	return nil, unsupported(newError(InvalidText, TimestampTZ, "%s is not UTC or an offset such as '+03:00'; only a query can use a zone such as 'Asia/Seoul'", show(name)))
}

// locations has the zones that were loaded, by name.
var locations sync.Map

// namedZone is fixedZone that also reads a name such as Asia/Seoul. Its rules depend on the machine and on the release.
func namedZone(name string) (Zone, error) {
	if z, err := fixedZone(name); err == nil {
		return z, nil
	}
	if hours, ok := abbreviations[lower(name)]; ok {
		return func(moment) moment { return hours * hour }, nil
	}
	if !strings.Contains(name, "/") && mayBeAbbreviation(lower(name)) {
		return nil, unknownZone(name)
	}
	return loadZone(name)
}

// mayBeAbbreviation reports whether a word in lower case may stand for an offset. Four abbreviations also name a zone with summer time.
func mayBeAbbreviation(word string) bool {
	return zoneSpellings()[word] == "" || slices.Contains([]string{"cet", "eet", "met", "wet"}, word)
}

// abbreviations has hours ahead of UTC.
var abbreviations = map[string]moment{"est": -5, "edt": -4, "cst": -6, "cdt": -5, "mst": -7, "mdt": -6, "pst": -8, "pdt": -7, "cest": 2, "jst": 9}

// zoneNames has the names in Go's lib/time/zoneinfo.zip, which package time cannot list.
//
//go:embed zones.txt
var zoneNames string

var zoneSpellings = sync.OnceValue(func() map[string]string {
	byLowerCase := map[string]string{}
	for name := range strings.FieldsSeq(zoneNames) {
		byLowerCase[lower(name)] = name
	}
	return byLowerCase
})

// ZoneSpelling returns the name of a zone in the letter case of the time zone database. It returns an unknown name unchanged.
func ZoneSpelling(name string) string {
	if spelling, ok := zoneSpellings()[lower(name)]; ok {
		return spelling
	}
	return name
}

func loadZone(name string) (Zone, error) {
	name = ZoneSpelling(name)
	if z, ok := locations.Load(name); ok {
		return z.(Zone), nil
	}
	if len(name) > 64 || name == "Local" || strings.Contains(name, ".") || strings.Contains(name, "//") {
		return nil, unknownZone(name)
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		return nil, unknownZone(name)
	}
	z := Zone(func(m moment) moment {
		_, seconds := m.time().In(location).Zone()
		return moment(seconds) * second
	})
	locations.Store(name, z)
	return z, nil
}

func unknownZone(name string) error {
	return unsupported(newError(InvalidText, TimestampTZ, "%s is not a time zone, which is written as 'Asia/Seoul', 'UTC' or '+03:00'", show(name)))
}

// IsFixedZone reports whether a zone is UTC or an offset, and so the same on every machine.
func IsFixedZone(name string) bool {
	_, err := fixedZone(name)
	return err == nil
}

// SessionZone reads a value of PostgreSQL's setting TimeZone, such as Asia/Seoul, CET or <+03>-03.
func SessionZone(name string) (Zone, error) {
	if z, err := fixedZone(name[strings.IndexByte(name, '>')+1:]); err == nil {
		return z, nil
	}
	return loadZone(name)
}

// Offset returns how many microseconds the zone is ahead of UTC at an instant, which is given as by [Micros].
func (z Zone) Offset(instant int64) int64 { return int64(z(moment(instant))) }

// FromClock returns the instant at which the zone has a local time.
func (z Zone) FromClock(local int64) int64 { return int64(z.toUTC(moment(local))) }

// intervalZone is the zone that is ahead of UTC by an interval.
func intervalZone(text string) (Zone, error) {
	v, err := parseInterval(text)
	if err != nil {
		return nil, err
	}
	if v.months != 0 || v.days != 0 || max(v.micros, -v.micros) > day {
		return nil, unsupported(newError(InvalidText, Interval, "the INTERVAL of a time zone has no months or days, and at most 24 hours"))
	}
	return func(moment) moment { return moment(v.micros - v.micros%second) }, nil
}

func (z Zone) toLocal(m moment) moment { return m + z(m) }

// toUTC reads a local time that occurs twice as the later one, and one that is skipped with the offset before the change.
func (z Zone) toUTC(local moment) moment {
	if after := z(local + day); z(local-after) == after {
		return local - after
	}
	return local - z(local-day)
}

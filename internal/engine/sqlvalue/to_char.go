package sqlvalue

import (
	"fmt"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// written is what to_char writes: a moment, or the microseconds of a time or interval.
type written struct {
	kind   Kind
	date   time.Time
	days   int64 // of an interval
	micros int64
}

// pattern is a field of to_char. It gives a number of some digits, or a word of some letters.
type pattern struct {
	name   string
	width  int
	dated  bool // only a date or a timestamp has the field
	number func(written) int64
	word   func(written) string
}

func hour12(w written) int64 { return (w.micros/hour+11)%12 + 1 }

func meridiem(w written) string { return [...]string{"AM", "PM"}[w.micros/hour%24/12] }

// patterns are tried in this order, so a name comes before its prefixes. One without a function is known to PostgreSQL and refused.
var patterns = []pattern{
	{"YYYY", 4, true, func(w written) int64 { return int64(w.date.Year()) }, nil},
	{"YY", 2, true, func(w written) int64 { return int64(w.date.Year() % 100) }, nil},
	{"IYYY", 4, true, func(w written) int64 { year, _ := w.date.ISOWeek(); return int64(year) }, nil},
	{"IW", 2, true, func(w written) int64 { _, week := w.date.ISOWeek(); return int64(week) }, nil},
	{name: "IDDD"},
	{"ID", 1, true, func(w written) int64 { return int64(isoWeekday(w.date)) }, nil},
	{"Q", 1, true, func(w written) int64 { return int64(w.date.Month()+2) / 3 }, nil},
	{"Month", 9, true, nil, func(w written) string { return w.date.Month().String() }},
	{"Mon", 3, true, nil, func(w written) string { return w.date.Month().String()[:3] }},
	{"MM", 2, true, func(w written) int64 { return int64(w.date.Month()) }, nil},
	{"WW", 2, true, func(w written) int64 { return int64(w.date.YearDay()+6) / 7 }, nil},
	{"Day", 9, true, nil, func(w written) string { return w.date.Weekday().String() }},
	{"Dy", 3, true, nil, func(w written) string { return w.date.Weekday().String()[:3] }},
	{"DDD", 3, true, func(w written) int64 { return int64(w.date.YearDay()) }, nil},
	{"DD", 2, false, func(w written) int64 { return w.days }, nil},
	{"D", 1, true, func(w written) int64 { return int64(w.date.Weekday()) + 1 }, nil},
	{"HH24", 2, false, func(w written) int64 { return w.micros / hour }, nil},
	{"HH12", 2, false, hour12, nil},
	{"HH", 2, false, hour12, nil},
	{"MI", 2, false, func(w written) int64 { return w.micros / minute % 60 }, nil},
	{name: "SSSS"},
	{"SS", 2, false, func(w written) int64 { return w.micros / second % 60 }, nil},
	{"MS", 3, false, func(w written) int64 { return w.micros % second / 1000 }, nil},
	{"US", 6, false, func(w written) int64 { return w.micros % second }, nil},
	{"AM", 0, false, nil, meridiem},
	{"PM", 0, false, nil, meridiem},
	{name: "TZH"},
	{name: "TZM"},
	{"TZ", 0, true, nil, func(w written) string {
		if w.kind == Timestamp {
			return ""
		}
		return "UTC"
	}},
}

func momentToChar(m moment, format string, k Kind) (any, error) {
	return written{k, m.time(), int64(m.time().Day()), int64(m.timeOfDay())}.toChar(format)
}

func intervalToChar(v interval, format string) (any, error) {
	if v.days < 0 || v.micros < 0 {
		return nil, unsupported(newError(OutOfRange, Interval, "to_char takes no INTERVAL with negative days or a negative time"))
	}
	return written{kind: Interval, days: v.days, micros: v.micros}.toChar(format)
}

// toChar returns a string, or nil for an empty format. Unlike PostgreSQL, it copies a letter only from double quotes, so that a
// pattern which it lacks is an error.
func (w written) toChar(format string) (any, error) {
	if format == "" {
		return nil, nil
	}
	var text []byte
	for rest := format; rest != "" && len(text) <= MaxLength; {
		c := rest[0]
		if c == '"' {
			quoted, after, _ := strings.Cut(rest[1:], `"`)
			if !strings.Contains(quoted, `\`) {
				text, rest = append(text, quoted...), after
				continue
			}
		} else if c != '\\' && (c|0x20 < 'a' || c|0x20 > 'z') {
			text, rest = append(text, c), rest[1:]
			continue
		}
		field, after, ok := w.field(rest)
		if !ok {
			return nil, unsupported(newError(InvalidText, w.kind, "to_char has no pattern for %s at %s; it takes such as YYYY-MM-DD HH24:MI:SS, and other letters in double quotes", w.kind, show(rest)))
		}
		text, rest = append(text, field...), after
	}
	if len(text) > MaxLength {
		return nil, unsupported(newError(TooLong, Text, "the result of to_char has more than %d bytes", MaxLength))
	}
	return string(text), nil
}

// field returns the text for the pattern that begins format. The prefix FM turns off its padding.
func (w written) field(format string) (text, rest string, ok bool) {
	padded := !strings.HasPrefix(format, "FM") && !strings.HasPrefix(format, "fm")
	if !padded {
		format = format[2:]
	}
	for _, p := range patterns {
		if len(format) < len(p.name) || !unicode15.EqualFold(format[:len(p.name)], p.name) {
			continue
		}
		name := format[:len(p.name)]
		isUpper, isLower := name == unicode15.ToUpper(name), name == lower(name)
		if p.number == nil && p.word == nil || p.dated && w.kind == Interval || !isUpper && !isLower && name != p.name {
			break
		}
		if !padded && p.name != "MS" && p.name != "US" {
			p.width = 0
		}
		if p.number != nil {
			return string(appendPadded(nil, p.number(w), p.width)), format[len(name):], true
		}
		if text = fmt.Sprintf("%-*s", p.width, p.word(w)); isUpper {
			text = unicode15.ToUpper(text)
		} else if isLower {
			text = lower(text)
		}
		return text, format[len(name):], true
	}
	return "", "", false
}

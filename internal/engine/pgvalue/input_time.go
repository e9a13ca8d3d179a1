package pgvalue

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Forms of PostgreSQL beyond ISO 8601.
var (
	specialMoment = lazyRegexp(`(?i)\b(now|today|tomorrow|yesterday|epoch|infinity|allballs)\b`)
	namedZone     = lazyRegexp(`^(.*[\dMm]) +([A-Za-z]{3,}[-+/\w]*)$`)
	twelveHours   = lazyRegexp(`^(.* )?(0?[1-9]|1[012])(:[\d:.]+) ?([AaPp])[Mm]$`)
	otherDate     = lazyRegexp(`^(\d+/\d+/\d+|[A-Za-z]+ \d+,? \d+|\d+[- ][A-Za-z]+[- ]\d+)( .*)?$`)
	dateLayouts   = []string{"1/2/2006", "2006/1/2", "Jan 2 2006", "January 2 2006", "2 Jan 2006", "2 January 2006", "2-Jan-2006", "2006-Jan-2"}
)

// Forms that dialect 2 and PostgreSQL may read differently.
var (
	doubtfulInterval = lazyRegexp(`(?is)` + strings.Join([]string{
		`^\s+P`, `^P.*\s`, // blanks around ISO 8601
		`^[^P]*([a-z][-+.]|[-+]\s*\.)`,                                         // a sign or a point that follows a unit, or a point that follows a sign
		`^[^P]*([a-z]{2}|[cw])\d`,                                              // no blank after a unit
		`\.\d+\s*s.*(ms|us|milli|micro)`, `(ms|us|milli|micro).*\.\d+\s*(s|$)`, // two fractions of a second
		`:.*\s.*\.`, // a fraction after a time, which PostgreSQL drops
	}, "|"))
	compactTime = lazyRegexp(`(^|[\sTt])\d{6}(\D|$)`)
)

// isDoubtful reports whether PostgreSQL may not agree with the result of readISO.
func isDoubtful(t *Type, text string, failed bool) bool {
	switch {
	case len(text) >= maxTemporal:
		return true
	case t == Interval:
		return !failed && doubtfulInterval().MatchString(text)
	case t == Time && strings.Count(text, "-") > 1 && (strings.ContainsAny(text, "Tt") || compactTime().MatchString(text)):
		return true
	}
	isUsual := len(text) > len("2006-01-02 15:") && text[4] == '-' && text[len("2006-01-02 15")] == ':'
	return !isUsual && (failed || strings.Contains(text, ":")) && compactTime().MatchString(text)
}

// maxTemporal is the length from which a date or time may not fit PostgreSQL's buffer.
const maxTemporal = 120

// temporal reads a date, time or interval. PostgreSQL takes so many forms that only a text without digits is known to be invalid.
func (r reader) temporal(t *Type, text string) (any, error) {
	cell, err := readISO(t, text, r.zone)
	if stateOf(err) == "22007" && t != Interval && len(text) < maxTemporal {
		cell, err = r.otherForm(t, strings.Trim(text, blanks))
	}
	switch doubtful := isDoubtful(t, text, err != nil); {
	case stateOf(err) != "22007" && !doubtful:
		return cell, err
	case doubtful, strings.ContainsAny(text, digits+"./"), t != Interval && specialMoment().MatchString(text), t == Interval && strings.HasPrefix(text, "PT"):
		return nil, Unsupported("the input %s for type %s", quoted(text), t.SQL)
	}
	return nil, t.invalid(text)
}

// readISO reads the forms of dialect 2. A timestamptz without an offset is in the zone.
func readISO(t *Type, text, zone string) (any, error) {
	if t == TimestampTZ && zone != "" {
		if clock, err := sqlvalue.Micros(text+" +00", t.Kind); err == nil { // a text cannot have two offsets
			z, err := sqlvalue.SessionZone(zone)
			if err != nil {
				return nil, err
			}
			return sqlvalue.MomentOf(z.FromClock(clock), t.Kind)
		}
	}
	return sqlvalue.Cast(text, sqlvalue.Text, sqlvalue.Type{Kind: t.Kind})
}

// otherForm reads epoch, names of months and zones, dates with slashes, and AM and PM.
func (r reader) otherForm(t *Type, text string) (any, error) {
	if lower(text) == "epoch" && t != Time {
		return readISO(t, "1970-01-01", "")
	}
	zone := ""
	if m := namedZone().FindStringSubmatch(text); m != nil && r.local && t != Time {
		text, zone = m[1], m[2]
	}
	if m := twelveHours().FindStringSubmatch(text); m != nil {
		hour, _ := strconv.Atoi(m[2]) // it has only digits
		text = m[1] + strconv.Itoa(hour%12+12*strings.Index("ap", lower(m[4]))) + m[3]
	}
	if m := otherDate().FindStringSubmatch(text); m != nil && t != Time {
		for _, layout := range dateLayouts {
			if date, err := time.Parse(layout, strings.Replace(m[1], ",", "", 1)); err == nil {
				text = date.Format(time.DateOnly) + m[2]
			}
		}
	}
	if zone == "" {
		return readISO(t, text, r.zone)
	}
	c := &call{}
	instant := c.inZone(zone, Timestamp, text+" +00")
	if c.err != nil || t == TimestampTZ {
		return instant, c.err
	}
	return readISO(t, text, "")
}

// formatInZone writes a timestamptz with the offset of a session's zone.
func formatInZone(cell, zone string) (string, error) {
	micros, err1 := sqlvalue.Micros(cell, sqlvalue.TimestampTZ)
	z, err2 := sqlvalue.SessionZone(zone)
	if err := cmp.Or(err1, err2); err != nil {
		return "", err
	}
	ahead, sign := z.Offset(micros), "+"
	clock, err1 := sqlvalue.MomentOf(micros+ahead, sqlvalue.Timestamp)
	if ahead < 0 {
		ahead, sign = -ahead, "-"
	}
	offset, err2 := sqlvalue.MomentOf(ahead, sqlvalue.Time)
	return clock + sign + strings.TrimSuffix(strings.TrimSuffix(offset, ":00"), ":00"), cmp.Or(err1, err2)
}

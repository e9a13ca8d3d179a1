package pgsql

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// This file has the texts of intervals, see https://www.postgresql.org/docs/15/datatype-datetime.html#DATATYPE-INTERVAL-OUTPUT.

// Values of Style.Interval. The third one is postgres_verbose.
const (
	sqlStandard = "sql_standard"
	iso8601     = "iso_8601"
)

const microsPerSecond = 1_000_000

// span has the fields of an interval. Years and months have one sign, and so have the fields of the time.
type span struct {
	years, months, days int64
	hours, minutes      int64
	micros              int64 // within the minute
}

// storedInterval matches every cell of an interval, such as "1 year 2 mons -3 days +04:05:06.7".
var storedInterval = lazyregexp.New(`^(?:(\S+) years? ?)?(?:(\S+) mons? ?)?(?:(\S+) days? ?)?(?:([-+]?)(\d+):(\d+):(\d+)\.?(\d*))?$`)

// spanOf reads the cell of an interval.
func spanOf(cell string) span {
	m := storedInterval().FindStringSubmatch(cell)
	number := func(digits string) int64 {
		n, _ := strconv.ParseInt(digits, 10, 64) // a missing field is 0
		return n
	}
	sign, fraction := m[4], (m[8] + "000000")[:6]
	return span{
		years: number(m[1]), months: number(m[2]), days: number(m[3]),
		hours: number(sign + m[5]), minutes: number(sign + m[6]), micros: number(sign + m[7] + fraction),
	}
}

func (v span) negated() span {
	return span{-v.years, -v.months, -v.days, -v.hours, -v.minutes, -v.micros}
}

func (v span) hasTime() bool { return v.hours != 0 || v.minutes != 0 || v.micros != 0 }

func (v span) format(style string) string {
	switch style {
	case sqlStandard:
		return v.standard()
	case iso8601:
		return v.iso()
	}
	return v.verbose()
}

func magnitude(n int64) int64 { return max(n, -n) }

// secondsText writes microseconds as seconds with at least so many digits before the point, and without trailing zeros.
func secondsText(micros int64, digits int) string {
	text := fmt.Sprintf("%0*d.%06d", digits, magnitude(micros)/microsPerSecond, magnitude(micros)%microsPerSecond)
	if micros < 0 {
		text = "-" + text
	}
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

// iso writes P1Y2M3DT4H5M6S.
func (v span) iso() string {
	if v == (span{}) {
		return "PT0S"
	}
	field := func(n int64, letter string) string {
		if n == 0 {
			return ""
		}
		return fmt.Sprint(n, letter)
	}

	text := "P" + field(v.years, "Y") + field(v.months, "M") + field(v.days, "D")
	if v.hasTime() {
		text += "T" + field(v.hours, "H") + field(v.minutes, "M")
	}
	if v.micros != 0 {
		text += secondsText(v.micros, 1) + "S"
	}
	return text
}

// verbose writes @ 1 year 2 mons 3 days 4 hours 5 mins 6 secs. If the first field is negative, all are negated, and "ago" follows.
func (v span) verbose() string {
	var text strings.Builder
	sign := int64(0) // of the first field
	fields := []int64{v.years, v.months, v.days, v.hours, v.minutes, v.micros}
	for i, unit := range []string{"year", "mon", "day", "hour", "min", "sec"} {
		n := fields[i]
		if n == 0 {
			continue
		}
		if sign == 0 {
			sign = n / magnitude(n)
		}
		amount := fmt.Sprint(n * sign)
		if unit == "sec" {
			amount = secondsText(n*sign, 1)
		}
		if isSingular := amount == "1" || unit == "sec" && amount == "-1"; !isSingular {
			unit += "s"
		}
		text.WriteString(" " + amount + " " + unit)
	}

	switch sign {
	case 0:
		return "@ 0"
	case -1:
		return "@" + text.String() + " ago"
	}
	return "@" + text.String()
}

// standard writes 1-2 or 3 4:05:06. An interval that the SQL standard lacks has all three parts, each with its sign.
func (v span) standard() string {
	yearsAndMonths := fmt.Sprintf("%d-%d", magnitude(v.years), magnitude(v.months))
	clock := fmt.Sprintf("%d:%02d:%s", magnitude(v.hours), magnitude(v.minutes), secondsText(magnitude(v.micros), 2))
	isNegative := min(v.years, v.months, v.days, v.hours, v.minutes, v.micros) < 0
	isPositive := max(v.years, v.months, v.days, v.hours, v.minutes, v.micros) > 0
	hasMonths := v.years != 0 || v.months != 0

	if isNegative && isPositive || hasMonths && (v.days != 0 || v.hasTime()) {
		sign := func(n int64) string {
			if n < 0 {
				return "-"
			}
			return "+"
		}
		return fmt.Sprintf("%s%s %+d %s%s", sign(min(v.years, v.months)), yearsAndMonths, v.days, sign(min(v.hours, v.minutes, v.micros)), clock)
	}

	switch {
	case isNegative:
		return "-" + v.negated().standard()
	case !isPositive:
		return "0"
	case hasMonths:
		return yearsAndMonths
	case v.days != 0:
		return fmt.Sprint(v.days, " ", clock)
	}
	return clock
}

var (
	leadingMinus = lazyregexp.New(`(?s)^[\s@]*-\s*(\d.*)$`)
	signedField  = lazyregexp.New(`\D-|\+`) // unlike the minus between years and months
)

// inputStandardInterval reads an interval as the SQL standard does: a minus before the first field applies to all, unless another one has a sign.
func inputStandardInterval(t pgvalue.Sized, text string) (any, error) {
	m := leadingMinus().FindStringSubmatch(text)
	if m == nil || signedField().MatchString(m[1]) {
		return inputInterval(t, text)
	}
	positive, err := t.Input(m[1], "")
	if err != nil {
		return nil, err
	}
	return inputInterval(t, spanOf(positive.(string)).negated().iso())
}

// negativeISO matches an interval of ISO 8601 whose first field is negative.
var negativeISO = lazyregexp.New(`^P-\d[-\d.YMWDTHS]*$`)

// inputInterval reads an interval in the default style. Package pgvalue refuses one such as P-1D, which iso_8601 writes and dialect 2 reads.
func inputInterval(t pgvalue.Sized, text string) (any, error) {
	if !negativeISO().MatchString(text) {
		return t.Input(text, "")
	}
	cell, err := sqlvalue.Cast(text, sqlvalue.Text, sqlvalue.Type{Kind: sqlvalue.Interval})
	if err != nil {
		return t.Input(text, "") // which has PostgreSQL's error
	}
	return t.Input(cell.(string), "")
}

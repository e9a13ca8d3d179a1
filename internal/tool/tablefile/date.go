package tablefile

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// dateOrders are the orders of day, month and year. Arrays of three readings are in this order.
var dateOrders = [...]string{"dmy", "mdy", "ymd"}

// monthNames has the twelve months in English, German, French, Spanish, Italian, Portuguese and Dutch.
var monthNames = strings.Fields(`
	january february march april may june july august september october november december
	januar februar märz april mai juni juli august september oktober november dezember
	jänner feber mrz apr mai jun jul aug sep okt nov dez
	janvier février mars avril mai juin juillet août septembre octobre novembre décembre
	enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre
	gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre novembre dicembre
	janeiro fevereiro março abril maio junho julho agosto setembro outubro novembro dezembro
	januari februari maart april mei juni juli augustus september oktober november december`)

// spelledDate matches the three parts of a date, with the first separator between them, and a time with AM or PM and a zone.
var spelledDate = lazyregexp.New(`^(\d{1,4}|\pL{3,10})(?:st|nd|rd|th)?([-./ 年년]) ?(\d{1,2}|\pL{3,10})(?:st|nd|rd|th)?[-./, 月월] ?(\d{1,4})[.日일]?` +
	`(?:,?[ T](\d\d?)(:\d\d(?::\d\d(?:\.\d+)?)?)[ \x{202f}]?([AaPp][Mm])? ?(Z|UTC|[-+]\d\d(?::?\d\d)?)?)?$`)

// date is the text of a date, taken apart without knowing the order of its parts.
type date struct {
	iso       string // the whole text, if it begins as 2026-12-31 and needs no change
	parts     [3]string
	separator string
	clock     string // with a blank before it, in 24 hours
}

// splitDate takes a date apart. With compact, it also takes 20261231 and 261231.
func splitDate(text string, compact bool) (d date, ok bool) {
	switch n := len(text); {
	case n > maxValueText || n < len("1/1/26"):
		return d, false
	case n >= 10 && text[4] == '-' && text[7] == '-' && leadingDigits(text) == 4 && (n == 10 || n > 15 && text[13] == ':' && text[n-1]|0x20 != 'm'):
		return date{iso: text}, true
	case compact && (n == 6 || n == 8) && allDigits(text):
		return date{parts: [3]string{text[:n-4], text[n-4 : n-2], text[n-2:]}}, n == 6 || text[:2] == "19" || text[:2] == "20"
	}
	found := spelledDate().FindStringSubmatch(text)
	if found == nil {
		return d, false
	}
	d = date{parts: [3]string{found[1], found[3], found[4]}, separator: found[2]}
	if digits := found[1] + found[3] + found[4]; allDigits(digits) && (d.separator == " " || d.separator != "/" && len(digits) < 6) { // 1.2.10 is a version
		return d, false
	}
	if found[5] == "" {
		return d, true
	}
	hour, _ := strconv.Atoi(found[5]) // these are digits
	if half := strings.ToLower(found[7]); half != "" {
		if hour > 12 {
			return d, false
		}
		if hour %= 12; half == "pm" {
			hour += 12
		}
	}
	d.clock = fmt.Sprintf(" %02d%s%s", hour, found[6], found[8])
	return d, true
}

// shortYear tells whether the year has two digits.
func (d date) shortYear() bool {
	return d.iso == "" && leadingDigits(d.parts[0]) < 4 && len(d.parts[2]) < 4
}

// read returns the date as in ISO 8601, if it is one in this order. A long year at the beginning or the name of a month fixes the
// order. A year of two digits lies between 1969 and 2068, as in POSIX.
func (d date) read(order string) (iso string, ok bool) {
	switch {
	case d.iso != "":
		return d.iso, true
	case leadingDigits(d.parts[0]) == 4:
		order = "ymd"
	case !allDigits(d.parts[0]):
		order = "mdy"
	case !allDigits(d.parts[1]):
		order = "dmy"
	}
	part := func(letter byte) string { return d.parts[strings.IndexByte(order, letter)] }
	year, err1 := strconv.Atoi(part('y'))
	day, err2 := strconv.Atoi(part('d'))
	month := time.Month(monthOf(part('m')))
	if len(part('y')) == 2 {
		year = 1969 + (year+31)%100
	}
	t := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	if cmp.Or(err1, err2) != nil || len(part('y'))%2 != 0 || len(part('d')) > 2 || t.Month() != month || t.Day() != day {
		return "", false
	}
	return t.Format(time.DateOnly) + d.clock, true
}

// monthOf returns the number of a month from its digits or the beginning of its name, or 0.
func monthOf(text string) (month int) {
	if n, err := strconv.Atoi(text); err == nil && len(text) <= 2 {
		return n
	}
	text = strings.ToLower(text)
	for i, name := range monthNames {
		if utf8.RuneCountInString(text) >= 3 && strings.HasPrefix(name, text) {
			if month != 0 && month != i%12+1 {
				return 0
			}
			month = i%12 + 1
		}
	}
	return month
}

package sqlvalue

import (
	"fmt"
	"strings"
	"unicode"
)

// Cause is the kind of an [Error].
type Cause uint8

// The causes.
const (
	InvalidText    Cause = iota + 1 // the value is not one of the type, or a function does not know a field, pattern or zone
	OutOfRange                      // the value is too large or too small for the type
	DivisionByZero                  // a divisor is zero
	TooLong                         // a text is longer than its VARCHAR(n) allows
)

// Error says why a value was refused. It is the same on every machine, so a receipt may hold it.
type Error struct {
	Cause  Cause
	What   string // a short clause that names the value and says what is accepted
	Target string // "table.column", ":parameter" or ""
	State  string // the SQLSTATE, if Cause does not determine it

	temporal bool // about a date, time or interval
}

func (e *Error) Error() string {
	if e.Target == "" {
		return e.What
	}
	return e.Target + ": " + e.What
}

// SQLState returns the code that PostgreSQL gives to such an error.
func (e *Error) SQLState() string {
	switch {
	case e.State != "":
		return e.State
	case e.Cause == DivisionByZero:
		return "22012"
	case e.Cause == TooLong:
		return "22001"
	case e.Cause == OutOfRange && e.temporal:
		return "22008"
	case e.Cause == OutOfRange:
		return "22003"
	case e.temporal:
		return "22007"
	}
	return "22P02"
}

func newError(cause Cause, k Kind, format string, args ...any) error {
	return &Error{Cause: cause, What: fmt.Sprintf(format, args...), temporal: Date <= k && k <= Interval}
}

// withState gives an error of this package another SQLSTATE than its cause has.
func withState(state string, err error) error {
	err.(*Error).State = state
	return err
}

// unsupported marks the refusal of something that PostgreSQL may accept.
func unsupported(err error) error { return withState("0A000", err) }

func divisionByZero() error { return newError(DivisionByZero, Any, "division by zero") }

// accepted says for each kind how its values are written, and what its range is.
var accepted = [...]struct{ form, limits string }{
	Integer:     {"42", "has 64 bits"},
	Text:        {"'text' in UTF-8", ""},
	Blob:        {"x'00ff'", ""},
	Boolean:     {"true or false", ""},
	Real:        {"1.5 or 1.5e-3", "has a magnitude between 5e-324 and 1.7e308, or is 0"},
	Decimal:     {"12.50", "has at most 1000 digits in a calculation"},
	Date:        {"2026-01-31", "is a day of the calendar in the years 1 to 9999"},
	Time:        {"14:30:00", "lies between 00:00:00 and 24:00:00"},
	Timestamp:   {"2026-01-31 14:30:00", "is a day of the calendar in the years 1 to 9999, with a time up to 24:00:00"},
	TimestampTZ: {"2026-01-31 14:30:00+01", "is a day of the calendar in the years 1 to 9999, with a time up to 24:00:00 and an offset under 16 hours"},
	Interval:    {"1 year 2 months 3 days 04:05:06 or P1Y2M3DT4H5M6S", "has 32 bits each for months and days, and 64 bits for microseconds"},
	UUID:        {"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", ""},
	JSON:        {`{"key": [1, "text", null]}`, "is nested at most 1000 deep and has at most 16 MiB"},
	JSONB:       {`{"key": [1, "text", null]}, without \u0000 or half a surrogate pair`, "is nested at most 1000 deep, and has at most 16 MiB and 1000 digits in a number"},
}

// invalid is the error for a value that is not of the kind k.
func invalid(v any, k Kind) error {
	article := "a"
	if k == Integer || k == Interval {
		article = "an"
	}
	return newError(InvalidText, k, "%s is not %s %s, which is written as %s", show(v), article, k, accepted[k].form)
}

// outOfRange is the error for a value beyond the range of the kind k. v is nil for the result of a calculation.
func outOfRange(v any, k Kind) error {
	return newError(OutOfRange, k, "%s is out of range for %s, which %s", show(v), k, accepted[k].limits)
}

// maxShown is how many characters of a value an error shows.
const maxShown = 44

// show returns v for a message, as short and printable UTF-8.
func show(v any) string {
	switch v := v.(type) {
	case nil:
		return "the result"
	case string:
		return "'" + shorten(v) + "'"
	case []byte:
		return "x'" + shorten(fmt.Sprintf("%x", v[:min(len(v), maxShown)])) + "'"
	case float64:
		return formatReal(v)
	}
	return shorten(fmt.Sprint(v))
}

func shorten(s string) string {
	var shown strings.Builder
	count := 0
	for _, r := range s {
		if count++; count > maxShown {
			return shown.String() + "…"
		}
		if unicode.IsControl(r) {
			r = ' '
		}
		shown.WriteRune(r)
	}
	return shown.String()
}

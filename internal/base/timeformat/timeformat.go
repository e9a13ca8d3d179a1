// Package timeformat converts between a time.Time and the texts that Go's drivers for SQLite store. The names of the formats are the values
// of _time_format in modernc.org/sqlite. That driver's default has no name there, and is called "modernc" here.
package timeformat

import (
	"cmp"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const (
	sqliteLayout = "2006-01-02 15:04:05.999999999-07:00"
	stringLayout = "2006-01-02 15:04:05.999999999 -0700 MST"

	defaultFormat = "sqlite"
)

// writers has the formats by their names.
var writers = map[string]func(time.Time) string{
	defaultFormat:         func(t time.Time) string { return t.Format(sqliteLayout) },
	"modernc":             time.Time.String,
	"string_no_monotonic": func(t time.Time) string { return t.Format(stringLayout) },
	"datetime":            func(t time.Time) string { return t.Format(time.DateTime) },
}

// Check fails unless a name is that of a format, or empty.
func Check(name string) error {
	if name == "" || writers[name] != nil {
		return nil
	}
	return fault.New(fault.InvalidValue, "The formats are sqlite, modernc, string_no_monotonic and datetime.", "there is no time format %q", name)
}

// Text writes a time in a format that has passed Check.
func Text(t time.Time, format string) string {
	return writers[cmp.Or(format, defaultFormat)](t)
}

// layouts has the forms of a time that SQLite reads, and that of time.Time.String.
var layouts = []string{
	sqliteLayout, time.DateTime, time.RFC3339, time.DateOnly, "2006-01-02 15:04:05Z07:00", "2006-01-02T15:04:05",
	"2006-01-02 15:04", "2006-01-02T15:04", stringLayout,
}

// Parse reads a time in any format. A time without a zone is in UTC.
func Parse(text string) (_ time.Time, isTime bool) {
	wall, _, _ := strings.Cut(text, " m=") // the monotonic clock of time.Time.String
	for _, layout := range layouts {
		if t, err := time.ParseInLocation(layout, wall, time.UTC); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

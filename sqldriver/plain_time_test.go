package sqldriver_test

import (
	"database/sql"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// storedTime writes a value, and returns the stored text and what a query makes of it.
func (s site) storedTime(db *sql.DB, value any) string {
	s.exec(db, "CREATE TABLE IF NOT EXISTS event (at DATETIME); DELETE FROM event")
	_, err := db.Exec("INSERT INTO event VALUES (?)", value)
	s.ok(err)

	var text string
	var read any
	s.ok(db.QueryRow("SELECT at || '', at FROM event WHERE at = ?", value).Scan(&text, &read))
	if t, isTime := read.(time.Time); isTime {
		return text + " is the time " + t.Format(time.RFC3339Nano)
	}
	return fmt.Sprintf("%s is the %T %[2]v", text, read)
}

func TestTimesAreWrittenAsModerncWritesThem(t *testing.T) {
	s := newSite(t)
	noon := time.Date(2027, 1, 3, 12, 0, 0, 0, time.UTC)
	values := []any{
		noon, noon.Add(500 * time.Millisecond), noon.Add(time.Nanosecond), time.Time{},
		noon.In(time.FixedZone("CET", 3600)), noon.In(time.FixedZone("", -(3*3600 + 1800))),
		time.Now(), // it has a reading of the monotonic clock
		&noon, sql.NullTime{Time: noon, Valid: true},
	}
	sources := map[string]string{
		"modernc":             ":memory:",
		"":                    ":memory:?_time_format=sqlite",
		"sqlite":              ":memory:?_time_format=sqlite",
		"datetime":            ":memory:?_time_format=datetime",
		"string_no_monotonic": ":memory:?_time_format=string_no_monotonic",
	}

	for format, source := range sources {
		judge, err := sql.Open("sqlite", source)
		s.ok(err)
		defer judge.Close()
		judge.SetMaxOpenConns(1)
		ours := s.open(sqldriver.Options{Key: s.key, TimeFormat: format})

		for _, value := range values {
			if got, want := s.storedTime(ours, value), s.storedTime(judge, value); got != want {
				t.Errorf("format %q: %s, but with modernc %s", format, got, want)
			}
		}
	}
}

func TestATimeFormatIsNeverIgnored(t *testing.T) {
	s := newSite(t)
	if err := s.open(sqldriver.Options{TimeFormat: "iso"}).Ping(); !errors.Is(err, repo.ErrInvalid) {
		t.Errorf("an unknown format gives %v", err)
	}
	for _, source := range []string{"ledger?_time_format=modernc", "ledger?database=site&_time_format=iso"} {
		if _, err := sql.Open(sqldriver.Name, source); !errors.Is(err, repo.ErrInvalid) {
			t.Errorf("%s gives %v", source, err)
		}
	}
}

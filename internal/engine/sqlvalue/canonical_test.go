package sqlvalue_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

func TestKeptTextsAreThoseThatConversionLeaves(t *testing.T) {
	samples := map[string][]string{
		"DATE":           {"2024-02-29", "0001-01-01", "2023-02-28"},
		"TIME":           {"23:59:59.999999", "00:00:00", "20:10:50.1"},
		"TIME(2)":        {"23:59:59.99", "10:00:00.125"},
		"TIMESTAMP":      {"9999-12-31 23:59:59.999999", "1999-04-30 20:00:50"},
		"TIMESTAMP(0)":   {"1999-12-31 23:59:59", "1970-01-01 00:00:00.5"},
		"TIMESTAMP(3)":   {"0001-01-01 00:00:00.001", "1999-12-31 23:59:59.999"},
		"TIMESTAMPTZ":    {"2024-02-29 12:00:00+00", "1900-02-28 12:00:00.25+00"},
		"TIMESTAMPTZ(1)": {"1900-02-28 12:00:00.2+00"},
		"UUID":           {"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
		"VARCHAR(3)":     {"abc", "äb"},
	}
	const alphabet = "0123456789012469 :-.+TAfg"
	for name, texts := range samples {
		r, typ, kept := rand.New(rand.NewPCG(1, 2)), sqlvalue.Of(name), 0
		for range 3000 {
			text := texts[r.IntN(len(texts))]
			for range r.IntN(3) {
				at := r.IntN(len(text) + 1)
				text = text[:at] + string(alphabet[r.IntN(len(alphabet))])[:min(r.IntN(5), 1)] + text[min(at+min(r.IntN(5), 1), len(text)):]
			}
			if !typ.Keeps(text) {
				continue
			}

			kept++
			for _, from := range []sqlvalue.Kind{sqlvalue.Any, sqlvalue.Text, typ.Kind} {
				for _, place := range []sqlvalue.Conversion{sqlvalue.Explicit, sqlvalue.Assignment} {
					if got, err := sqlvalue.ConvertFully(text, from, typ, place); got != text {
						t.Fatalf("%s keeps %q, but from %s it becomes %q: %v", name, text, from, got, err)
					}
				}
			}
		}
		if kept < 300 {
			t.Errorf("%s keeps only %d texts", name, kept)
		}
	}
}

func TestMomentsAreWrittenAsPackageTimeDoes(t *testing.T) {
	layouts := map[sqlvalue.Kind]string{
		sqlvalue.Date:        time.DateOnly,
		sqlvalue.Timestamp:   "2006-01-02 15:04:05.999999",
		sqlvalue.TimestampTZ: "2006-01-02 15:04:05.999999-07",
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		nanoseconds := r.IntN(3) * r.IntN(1000) * []int{1000, 100_000}[r.IntN(2)]
		at := time.Date(1+r.IntN(9998), 1, 1+r.IntN(366), 0, 0, r.IntN(86400), nanoseconds, time.UTC)
		for kind, layout := range layouts {
			if got, err := sqlvalue.Assign(at, sqlvalue.Any, sqlvalue.Type{Kind: kind}); got != at.Format(layout) {
				t.Fatalf("%s as %s is %v: %v", at, kind, got, err)
			}
		}
	}
}

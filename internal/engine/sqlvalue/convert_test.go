package sqlvalue_test

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
	. "github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

var dec = decimal.MustParse

// assignments have the cell that Assign gives for a value of any kind, or the cause of its refusal.
var assignments = []struct {
	v    any
	to   string
	want any
}{
	{nil, "DATE", nil},
	{"12.5", "DECIMAL(5,2)", dec("12.50")},
	{int64(13), "DECIMAL(5,2)", dec("13.00")},
	{0.30000000000000004, "DECIMAL", dec("0.30000000000000004")},
	{dec("-0.004"), "DECIMAL(2,2)", dec("0.00")},
	{dec("999.995"), "DECIMAL(5,2)", OutOfRange},
	{"1e37", "DECIMAL", dec("1e37")},
	{"1e38", "DECIMAL", OutOfRange},
	{"1e999999", "DECIMAL", OutOfRange},
	{"NaN", "DECIMAL", InvalidText},
	{"12,50", "DECIMAL", InvalidText},
	{true, "DECIMAL", InvalidText},
	{dec("2.0"), "INTEGER", int64(2)},
	{dec("2.5"), "INTEGER", InvalidText},
	{2.5, "INTEGER", InvalidText},
	{"9223372036854775808", "INTEGER", OutOfRange},
	{true, "INTEGER", int64(1)},
	{int64(1), "BOOLEAN", true},
	{int64(2), "BOOLEAN", InvalidText},
	{"o", "BOOLEAN", InvalidText},
	{"-0", "REAL", 0.0},
	{"1e-400", "REAL", OutOfRange},
	{"Infinity", "REAL", InvalidText},
	{"0x1p3", "REAL", InvalidText},
	{math.Inf(1), "REAL", InvalidText},
	{1e23, "TEXT", "9.999999999999999e+22"},
	{"größe  ", "VARCHAR(5)", "größe"},
	{"größer", "VARCHAR(5)", TooLong},
	{[]byte{0xff}, "TEXT", InvalidText},
	{"text", "BLOB", InvalidText},
	{"20260131", "DATE", "2026-01-31"},
	{"2026-02-29", "DATE", OutOfRange},
	{"10000-01-01", "DATE", OutOfRange},
	{"01/02/2026", "DATE", InvalidText},
	{"26-01-02", "DATE", InvalidText},
	{"today", "DATE", InvalidText},
	{"infinity", "TIMESTAMP", InvalidText},
	{int64(20260131), "DATE", InvalidText},
	{"24:00", "TIME", "24:00:00"},
	{"2026-01-31 24:00", "TIMESTAMP", "2026-02-01 00:00:00"},
	{"9999-12-31 23:59:59.5", "TIMESTAMP(0)", OutOfRange},
	{"20260301T120000+0900", "TIMESTAMPTZ", "2026-03-01 03:00:00+00"},
	{"0001-01-01 00:00+01", "TIMESTAMPTZ", OutOfRange},
	{"2026-03-01 12:00 Asia/Seoul", "TIMESTAMPTZ", InvalidText},
	{"2026-03-01 12:00 EST", "TIMESTAMPTZ", InvalidText},
	{time.Date(2026, 3, 1, 1, 0, 0, 0, time.FixedZone("", 9*3600)), "TIMESTAMPTZ", "2026-02-28 16:00:00+00"},
	{time.Date(2026, 3, 1, 1, 0, 0, 0, time.FixedZone("", 9*3600)), "DATE", "2026-03-01"},
	{"P1Y2M-3DT4H", "INTERVAL", "1 year 2 mons -3 days +04:00:00"},
	{"1 day 2 days", "INTERVAL", InvalidText},
	{"3000000000 days", "INTERVAL", OutOfRange},
	{"{A0EEBC99-9C0B4EF8-BB6D6BB9-BD380A11}", "UUID", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
	{"a0eebc99", "UUID", InvalidText},
	{` {"b":1,"b" : 1e2}`, "JSON", ` {"b":1,"b" : 1e2}`},
	{` {"aa":0,"b":1,"b" : 1e2}`, "JSONB", `{"b": 100, "aa": 0}`},
	{"{a: 1}", "JSON", InvalidText},
	{"1e1000", "JSONB", OutOfRange},
	{strings.Repeat("[", 1001) + strings.Repeat("]", 1001), "JSON", OutOfRange},
	{"[" + strings.Repeat("1e999,", 17000) + "0]", "JSONB", OutOfRange},
	{7, "INTEGER", InvalidText},
}

func TestAssign(t *testing.T) {
	for _, a := range assignments {
		got, err := Assign(a.v, Any, Of(a.to))
		if e, ok := errors.AsType[*Error](err); ok {
			got = e.Cause
		}
		if !reflect.DeepEqual(got, a.want) {
			t.Errorf("%.50s as %s is %#v, want %#v: %v", fmt.Sprint(a.v), a.to, got, a.want, err)
		}
	}
}

func TestCellTakesOnlyTheStoredForm(t *testing.T) {
	for name, c := range map[string]struct {
		stored, cell any
		others       []any
	}{
		"DECIMAL(4,2)": {"12.50", dec("12.50"), []any{"12.5", "012.50", "+12.50", "-0.00", "100.00", 12.5, dec("12.500")}},
		"DECIMAL":      {"12", dec("12"), []any{int64(12), "1e1", "12.", strings.Repeat("9", 39)}},
		"BOOLEAN":      {int64(1), true, []any{int64(2), "true", 1.0}},
		"INTEGER":      {int64(1), int64(1), []any{true, 1.0, "1", dec("1")}},
		"REAL":         {int64(2), 2.0, []any{math.Inf(1), int64(1<<53 + 1), "2"}},
		"VARCHAR(2)":   {"éé", "éé", []any{"abc", "ab ", []byte("a")}},
		"DATE":         {"2026-01-31", "2026-01-31", []any{"2026-1-31", "2026-01-31 00:00:00", "2026-02-30", int64(1), time.Time{}}},
		"TIME(0)":      {"10:00:00", "10:00:00", []any{"10:00", "10:00:00.5"}},
		"TIMESTAMPTZ":  {"2026-01-31 10:00:00+00", "2026-01-31 10:00:00+00", []any{"2026-01-31 10:00:00", "2026-01-31 10:00:00.50+00"}},
		"INTERVAL":     {"1 year", "1 year", []any{"12 mons"}},
		"JSONB":        {"[1, 2]", "[1, 2]", []any{"[1,2]", "["}},
	} {
		for _, v := range []any{c.stored, c.cell} {
			if cell, ok := Of(name).Cell(v); !ok || cell != c.cell {
				t.Errorf("%s: %#v gives %#v", name, v, cell)
			}
		}
		for _, v := range c.others {
			if _, ok := Of(name).Cell(v); ok {
				t.Errorf("%s takes %#v", name, v)
			}
		}
	}
}

// SQLite is dynamic, so a function may get any value for any parameter.
func TestFunctionsTakeAnyValue(t *testing.T) {
	c := open(t)
	for _, o := range AllOverloads() {
		if !IsFunction(o.SQL) {
			t.Errorf("%s is unknown", o.SQL)
		}
		for _, v := range []any{int64(math.MinInt64), math.Inf(1), 1e300, "", []byte{0xff}} {
			_, err := values(c, "SELECT "+o.SQL+"(?1"+strings.Repeat(", ?1", len(o.Params)-1)+")", v)
			if _, ok := errors.AsType[*Error](err); err != nil && !ok {
				t.Errorf("%s of %v: %v", o.SQL, v, err)
			}
		}
	}
}

// fuzzInput holds that a text is refused with a short message, or gives a stored form which reads as itself.
func fuzzInput(f *testing.F, kinds ...Kind) {
	for _, a := range assignments {
		if text, ok := a.v.(string); ok && len(text) < 100 && Of(a.to).Kind >= kinds[0] && Of(a.to).Kind <= kinds[len(kinds)-1] {
			f.Add(text)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, k := range kinds {
			cell, err := Assign(text, Text, Type{Kind: k})
			if err != nil {
				if e, ok := errors.AsType[*Error](err); !ok || len(e.What) > 400 || !utf8.ValidString(e.What) {
					t.Fatalf("%q as %s: %v", text, k, err)
				}
				continue
			}
			printed, _ := Cast(cell, k, Type{Kind: Text})
			again, err := Assign(printed, Text, Type{Kind: k})
			if _, stored := (Type{Kind: k}).Cell(cell); !stored || again != cell {
				t.Fatalf("%q as %s is %v, and then %v: %v", text, k, cell, again, err)
			}
		}
	})
}

func FuzzNumber(f *testing.F)   { fuzzInput(f, Integer, Boolean, Real, Decimal) }
func FuzzMoment(f *testing.F)   { fuzzInput(f, Date, Time, Timestamp, TimestampTZ) }
func FuzzInterval(f *testing.F) { fuzzInput(f, Interval) }
func FuzzUUID(f *testing.F)     { fuzzInput(f, UUID) }
func FuzzJSON(f *testing.F)     { fuzzInput(f, JSON, JSONB) }

// FuzzTextArgument holds that no field, format or zone makes a function panic.
func FuzzTextArgument(f *testing.F) {
	for _, text := range []string{"epoch", `FMMonth "of" YYYY`, "HH24:MI", "UTC+3", `"\ud83d\ude00"`} {
		f.Add(text)
	}
	c := open(f)
	f.Fuzz(func(t *testing.T, text string) {
		for _, call := range []string{"aergo_to_char_date_text('2026-01-31', ?)", "aergo_to_char_interval_text('1 day 25:00', ?)", "aergo_unquote(?)",
			"aergo_extract_text_interval(?, '1 day')", "aergo_date_trunc_text_date(?, '2026-01-31')", "aergo_timezone_text_date(?, '2026-01-31')"} {
			_, err := values(c, "SELECT "+call, text)
			if _, ok := errors.AsType[*Error](err); err != nil && !ok {
				t.Fatalf("%s with %q: %v", call, text, err)
			}
		}
	})
}

// BenchmarkTransfer has the part of a transfer that depends on the type of the balance.
func BenchmarkTransfer(b *testing.B) {
	c := open(b)
	for _, side := range []struct {
		t        Type
		sql      string
		balances []any
	}{
		{Of("INTEGER"), "SELECT ?1 + 1250 WHERE ?1 >= 1250 AND ?1 >= 0", []any{int64(1501220), int64(9905)}},
		{Of("DECIMAL(12,2)"), `SELECT aergo_assign(aergo_add_decimal_decimal(?1, '12.50'), 'DECIMAL', 'DECIMAL(12,2)', 'account.balance')
			WHERE ?1 >= '12.50' COLLATE aergo_decimal AND ?1 >= '0' COLLATE aergo_decimal`, []any{"15012.20", "99.05"}},
	} {
		s, _, err := c.Prepare(side.sql)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(side.t.Kind.String(), func(b *testing.B) {
			for b.Loop() {
				for _, balance := range side.balances {
					bindErr := s.Bind(1, balance)
					row, err := s.Step()
					_, before := side.t.Cell(balance)
					_, after := side.t.Cell(s.Column(0))
					if err := errors.Join(bindErr, err, s.Reset()); err != nil || !row || !before || !after {
						b.Fatal(row, before, after, err)
					}
				}
			}
		})
	}
}

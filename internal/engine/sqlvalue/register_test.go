package sqlvalue_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

func open(t testing.TB) *sqlite.Conn {
	t.Helper()
	c, err := sqlite.Open(":memory:", sqlite.Options{})
	if err == nil {
		err = sqlvalue.Register(c)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// values returns the first column of all rows.
func values(c *sqlite.Conn, sql string, args ...any) (column []any, err error) {
	s, _, err := c.Prepare(sql)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Finalize()) }()
	for i, arg := range args {
		if err := s.Bind(i+1, arg); err != nil {
			return nil, err
		}
	}
	for {
		if row, err := s.Step(); !row {
			return column, err
		}
		column = append(column, s.Column(0))
	}
}

func TestFunctionsInSQL(t *testing.T) {
	c := open(t)
	rows := func(list string) string {
		return " FROM (SELECT column1 AS v FROM (VALUES (" + strings.ReplaceAll(list, ", ", "), (") + ")))"
	}
	for sql, want := range map[string]string{
		"aergo_add_decimal_decimal('12.50', 13)":                            "[25.50]",
		"aergo_add_decimal_decimal('12.50', NULL)":                          "[<nil>]",
		"aergo_add_decimal_decimal('12.50', 9223372036854775807 + 1)":       "22003 the result is out of range for INTEGER, which has 64 bits",
		"aergo_multiply_decimal_decimal('1e600', '1e600')":                  "0A000 the result is out of range for DECIMAL, which has at most 1000 digits in a calculation",
		"aergo_divide_real_real(1, 0)":                                      "22012 division by zero",
		"aergo_add_date_interval('2024-01-31', '1 month')":                  "[2024-02-29 00:00:00]",
		"aergo_add_date_integer('9999-12-31', 1)":                           "0A000 the result is out of range for DATE, which is a day of the calendar in the years 1 to 9999",
		"aergo_assign('12.505', 'DECIMAL', 'DECIMAL(5,2)', 'item.price')":   "[12.51]",
		"aergo_assign('next week', 'TEXT', 'DATE', 'item.due')":             "22007 item.due: 'next week' is not a DATE, which is written as 2026-01-31",
		"aergo_cast('yes', 'ANY', 'BOOLEAN')":                               "[1]",
		`aergo_unquote('"a\u00e9\n"') || aergo_unquote('[1, 2]')`:           "[aé\n[1, 2]]",
		"aergo_unquote('null')":                                             "[<nil>]",
		"aergo_timezone_local_text_timestamptz('Asia/Seoul', '2026-03-01')": "[2026-03-01 09:00:00]",
		"aergo_timezone_text_timestamptz('Asia/Seoul', '2026-03-01')":       "0A000 'Asia/Seoul' is not UTC or an offset such as '+03:00'; only a query can use a zone such as 'Asia/Seoul'",

		"aergo_sum_decimal(v)" + rows("'1.5', NULL, '2.25'"):                                              "[3.75]",
		"aergo_sum_decimal(v)" + rows("1") + " WHERE false":                                               "[<nil>]",
		"aergo_sum_decimal(v) OVER (ROWS 1 PRECEDING)" + rows("'1.005', '2.5', '3'"):                      "[1.005 3.505 5.5]",
		"aergo_bool_and_boolean(v) OVER (ROWS 1 PRECEDING)" + rows("0, 1, 1"):                             "[0 0 1]",
		"aergo_avg_interval(v)" + rows("'1 mon', '2 days'"):                                               "[16 days]",
		"aergo_sum_interval(v)" + rows("'2000000000 hours', '2000000000 hours', '-2000000000 hours'"):     "[2000000000:00:00]",
		"aergo_sum_decimal(v)" + rows("'9e999', '9e999'"):                                                 "0A000 the result is out of range for DECIMAL, which has at most 1000 digits in a calculation",
		"v" + rows("'x', '10', '', '9.5', '-11'") + " ORDER BY v COLLATE aergo_decimal":                   "[-11 9.5 10  x]",
		"v" + rows("'1 mon', '?', '-1 days +25:00:00', '29 days'") + " ORDER BY v COLLATE aergo_interval": "[-1 days +25:00:00 29 days 1 mon ?]",
		"v" + rows(`'{}', '{', '10', '9', '"a"', '[]'`) + " ORDER BY v COLLATE aergo_jsonb":               `[[] "a" 9 10 {} {]`,
	} {
		column, err := values(c, "SELECT "+sql)
		got := fmt.Sprint(column)
		if e, ok := errors.AsType[*sqlvalue.Error](err); ok {
			got = e.SQLState() + " " + e.Error()
		} else if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s\n got %s\nwant %s", sql, got, want)
		}
	}
}

func BenchmarkRegister(b *testing.B) {
	c := open(b)
	for b.Loop() {
		if err := sqlvalue.Register(c); err != nil {
			b.Fatal(err)
		}
	}
}

// TestGoldenFloats pins the results that are computed with floats. make cross runs it on processors that can fuse a product with a sum.
func TestGoldenFloats(t *testing.T) {
	column, err := values(open(t), `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500),
		v(span, factor) AS (SELECT printf('%d.%d mons %d.%d days %d.%d hours', i % 40, i * 7, i % 31, i * 13, i * 997, i * 37), printf('%d.%d', i % 9, i * 7919) FROM n)
		SELECT concat_ws(' ', aergo_multiply_interval_real(span, factor), aergo_divide_interval_real(span, factor), aergo_to_timestamp_real(factor),
			aergo_cast(aergo_date_part_text_interval('epoch', span), 'REAL', 'TEXT'), aergo_cast(aergo_date_part_text_interval('ms', span), 'REAL', 'TEXT')) FROM v`)
	if got := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, column))); err != nil || got != "6b41da518ab6ee9a0e006044c4b176550db690c2be77b13828821cd9a81af35b" {
		t.Errorf("the results have the hash %s: %v", got, err)
	}
}

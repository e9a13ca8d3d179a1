package pgwire_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

var orderTable = []string{
	`CREATE TABLE books."Order" (id uuid PRIMARY KEY, "totalDue" numeric(38,2), due date, at timestamptz, local timestamp, opens time, grace interval,
		paid boolean, weight double precision, note varchar(5), extra jsonb)`,
	`INSERT INTO books."Order" VALUES ('123e4567-e89b-12d3-a456-426614174000', 123456789012345678901.5, '2026-01-31', '2026-03-01 12:00:00.25+09',
		'2026-03-01 10:00', '08:30', '1 year 2 mons -3 days 04:05:06', true, 0.1, 'abc', '{"b": 1, "a": [2]}')`,
}

// orderQuestions have the same answers in a ledger and in PostgreSQL.
var orderQuestions = []struct {
	sql  string
	args []any
	want string
}{
	{`SELECT id, "totalDue", due, at, local, opens, grace, paid, weight, extra FROM books."Order"`, nil,
		`id uuid 123e4567-e89b-12d3-a456-426614174000|totalDue numeric 123456789012345678901.50|due date 2026-01-31|at timestamptz 2026-03-01 03:00:00.25+00|` +
			`local timestamp 2026-03-01 10:00:00|opens time 08:30:00|grace interval 1 year 2 mons -3 days +04:05:06|paid bool t|weight float8 0.1|extra jsonb {"a": [2], "b": 1}|`},
	{`SELECT "totalDue" * $1 AS x, due + 30 AS y, due::text, $2::numeric(5,1) AS z FROM books."Order" WHERE due < $3 AND at = $4 AND paid = $5`,
		[]any{"0.10", 2.25, time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC), time.Date(2026, 3, 1, 3, 0, 0, 25e7, time.UTC), true},
		"x numeric 12345678901234567890.1500|y date 2026-03-02|due text 2026-01-31|z numeric 2.3|"},
	{`SELECT local + $1 AS x, current_date > due - 36500 AS y FROM books."Order" WHERE "totalDue" = $2`, []any{90 * time.Minute, "123456789012345678901.5"}, "x timestamp 2026-03-01 11:30:00|y bool t|"},
	{`SELECT 'next week'::date`, nil, "22007"},
	{`SELECT "totalDue" / 0 FROM books."Order"`, nil, "22012"},
}

// askAboutOrders checks the answers in text format, and that the driver reads the same values from the binary format.
func askAboutOrders(t *testing.T, c *pgx.Conn) {
	for _, q := range orderQuestions {
		var values [2]string
		for format := range int16(2) {
			got := ""
			rows, _ := c.Query(ctx, q.sql, append([]any{pgx.QueryResultFormats{format}}, q.args...)...)
			for rows.Next() {
				for i, f := range rows.FieldDescriptions() {
					typ, _ := c.TypeMap().TypeForOID(f.DataTypeOID)
					got += fmt.Sprintf("%s %s %s|", f.Name, typ.Name, rows.RawValues()[i])
				}
				row, err := rows.Values()
				for _, v := range row {
					switch x := v.(type) {
					case time.Time:
						v = x.UTC()
					case pgtype.Numeric:
						v, _ = x.Value()
					}
					values[format] += fmt.Sprint(v, err)
				}
			}
			if rows.Err() != nil {
				got = state(rows.Err())
			}
			if format == 0 && got != q.want {
				t.Errorf("%s\n got %s (%v)\nwant %s", q.sql, got, rows.Err(), q.want)
			}
		}
		if values[0] != values[1] {
			t.Errorf("%s\n  text %s\nbinary %s", q.sql, values[0], values[1])
		}
	}
}

func TestTypesOfDialect2(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m := open(t)
	for _, sql := range orderTable {
		m.exec("", sql)
	}
	c := m.user("excel", "market")
	askAboutOrders(t, c)
	m.is(one(c, `SELECT string_agg(format_type(atttypid, atttypmod), ', ') FROM pg_catalog.pg_attribute WHERE attrelid = 'books."Order"'::regclass AND attnum IN (2, 4, 10)`),
		"numeric(38,2), timestamp with time zone, character varying(5)")
}

func TestTypesOfDialect2InPostgreSQL(t *testing.T) {
	t.Parallel()
	c, _ := realPostgreSQL(t)
	for _, sql := range append([]string{"CREATE SCHEMA books", "SET TimeZone = 'UTC'"}, orderTable...) {
		if _, err := c.Exec(ctx, sql); err != nil {
			t.Fatal(err)
		}
	}
	askAboutOrders(t, c)
}

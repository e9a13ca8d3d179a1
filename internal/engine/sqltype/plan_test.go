package sqltype_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// saleColumns are those of the tables sale and lead. Only sale has secondary indexes.
var saleColumns = [][2]string{{"id", "INTEGER"}, {"n", "INTEGER"}, {"mail", "TEXT"}, {"status", "TEXT"}, {"price", "DECIMAL"},
	{"day", "DATE"}, {"at", "TIMESTAMP"}, {"sent", "TIMESTAMPTZ"}, {"opens", "TIME"}}

// sales is a database of drawn rows. An hour has two rows at every size, around a change to summer time.
type sales struct {
	*testing.T
	conn *sqlite.Conn
}

func (sales) Routine(_, _ string) *sqltype.Routine { return nil }

func (sales) Table(_, name, _ string) *sqltype.Table {
	if name != "sale" && name != "lead" {
		return nil
	}
	t := &sqltype.Table{Schema: "main", Name: name, Dialect: 2}
	for _, c := range saleColumns {
		t.Columns = append(t.Columns, sqltype.Column{Name: c[0], Type: sqltype.Named(c[1])})
	}
	t.Key = t.Columns[:1]
	return t
}

func (s sales) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func newSales(t *testing.T, rows int) sales {
	conn, err := sqlite.Open(":memory:", sqlite.Options{})
	s := sales{t, conn}
	s.check(err)
	t.Cleanup(func() { s.check(conn.Close()) })
	s.check(sqlvalue.Register(conn))
	s.check(sqlvalue.RegisterBounds(conn))

	random := rand.New(rand.NewPCG(1, uint64(rows)))
	for _, table := range []string{"sale", "lead"} {
		s.check(conn.Exec("CREATE TABLE " + table + `(id INTEGER PRIMARY KEY, n INTEGER, mail TEXT, status TEXT, price TEXT COLLATE ` + sqlvalue.Decimal.Collation() +
			`, day TEXT, at TEXT, sent TEXT, opens TEXT) STRICT, WITHOUT ROWID`))
		insert, _, err := conn.Prepare("INSERT INTO " + table + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")
		s.check(err)
		for id := range rows {
			at := time.Date(2021, 3, 29, 12, 0, 0, 0, time.UTC).Add(-time.Duration(id) * 30 * time.Minute)
			row := []any{int64(id), random.Int64N(int64(rows)), fmt.Sprint([]string{"a", "A"}[random.IntN(2)], random.IntN(rows)), []string{"paid", "paid", "open"}[random.IntN(3)],
				fmt.Sprint(random.IntN(rows), []string{"", ".0", ".50"}[random.IntN(3)]),
				at.Format(time.DateOnly), at.Format(time.DateTime), at.Format(time.DateTime) + "+00", at.Add(time.Duration(id) * time.Second).Format(time.TimeOnly)}
			if column := 1 + random.IntN(60); column < len(row) {
				row[column] = nil
			}
			s.check(insert.Run(row...))
		}
	}
	for _, c := range saleColumns[3:] {
		s.check(conn.Exec("CREATE INDEX sale_" + c[0] + " ON sale (" + c[0] + ")"))
	}
	return s
}

// run returns the sorted rows of a query, and the number of SQLite's steps.
func (s sales) run(query string, plans bool) (rows []string, steps int64) {
	s.Helper()
	bound, err := sqltype.Bind(query, sqltype.Env{Schema: s})
	s.check(err)

	sql := bound.SQL
	var statistics []*sqlite.TableStatistics
	if plans {
		planner := sqltype.NewPlanner(sql, s)
		for _, t := range planner.Tables() {
			sampled, err := s.conn.Statistics(t.Schema, t.Name)
			s.check(err)
			statistics = append(statistics, sampled)
		}
		sql = planner.Rewrite(statistics)
	}

	calls := 0
	s.conn.SetProgress(100_000, func() bool { calls++; return calls > 50 }) // a quadratic plan fails quickly
	st, _, err := s.conn.PrepareWithStatistics(sql, statistics)
	if err != nil {
		s.Fatalf("%s: %v", sql, err)
	}
	for i := range st.ParamCount() {
		s.check(st.Bind(i+1, int64(3+i)))
	}
	for {
		found, err := st.Step()
		if err != nil {
			s.Errorf("%s: %v", sql, err)
		}
		if !found {
			break
		}
		var row strings.Builder
		for i := range st.ColumnCount() {
			fmt.Fprintf(&row, "%#v ", st.Column(i))
		}
		rows = append(rows, row.String())
	}
	slices.Sort(rows)
	steps = st.Steps(false)
	s.check(st.Finalize())
	return rows, steps
}

// fewRowQueries must cost the same at any size.
var fewRowQueries = []string{
	`SELECT id FROM sale WHERE at > TIMESTAMPTZ '2021-03-29 01:00+00'`,
	`SELECT id FROM sale WHERE TIMESTAMP '2021-03-28 00:00' <= day`,
	`SELECT id FROM sale WHERE day BETWEEN TIMESTAMPTZ '2021-03-27 10:00+00' AND TIMESTAMPTZ '2021-03-28 10:00+00'`,
	`SELECT id FROM sale WHERE day IN (TIMESTAMP '2021-03-27 00:00', TIMESTAMP '2021-03-28 10:00')`,
	`SELECT id FROM sale WHERE CAST(sent AS DATE) = DATE '2021-03-28' OR at > TIMESTAMPTZ '2021-03-29 01:00+00'`,
	`SELECT id FROM sale WHERE CAST(at AS DATE) IN ('2021-03-26', '2021-03-29')`,
	`SELECT id FROM sale WHERE timezone('Europe/Berlin', at) >= TIMESTAMPTZ '2021-03-28 01:00+00'`,
	`SELECT id FROM sale WHERE CAST(sent AT TIME ZONE 'America/Los_Angeles' AS DATE) = DATE '2021-03-27'`,
	`SELECT id FROM sale WHERE id < CAST(7.5 AS DECIMAL)`,
	`SELECT id FROM sale WHERE id IN (CAST(7 AS DECIMAL), CAST(8.5 AS DECIMAL))`,
	`SELECT count(*) > 0 FROM sale WHERE price <= '1.5'::FLOAT8`,
	`SELECT id FROM sale WHERE opens = INTERVAL '12 hours'`,
	`SELECT id FROM sale WHERE status = 'paid' AND day BETWEEN '2021-03-28' AND '2021-03-29'`,
	`SELECT count(DISTINCT price) FROM sale WHERE day > '2021-03-27'`,
	`SELECT at FROM sale WHERE status = 'paid' ORDER BY at DESC LIMIT 1`,
	`SELECT s.at AS moment, l.id > 0 FROM lead l JOIN sale s ON l.id = s.n WHERE s.mail <> '' ORDER BY moment DESC LIMIT ?`,
	`SELECT * FROM sale WHERE at > (SELECT max(sent) FROM sale) - INTERVAL '3 hours' ORDER BY id`,
}

// linearQueries may cost in proportion to the size.
var linearQueries = []string{
	`SELECT id FROM sale s WHERE NOT EXISTS (SELECT * FROM lead l WHERE l.mail = s.mail)`,
	`SELECT id FROM sale s WHERE status = 'open' OR EXISTS (SELECT 1 FROM lead l WHERE lower(l.mail) = s.mail AND l.id > :b AND l.n <> s.n + :a)`,
	`SELECT id, (SELECT sum(price) FROM lead l WHERE l.n = s.n) FROM sale s`,
	`SELECT mail, (SELECT count(*) FROM lead l WHERE l.mail = s.mail) FROM sale s GROUP BY mail`,
	`SELECT id FROM sale s WHERE status NOT IN (SELECT status FROM lead l WHERE l.n + 1 = s.n)`,
	`SELECT id FROM sale s WHERE n IN (SELECT n FROM lead) AND mail NOT IN (SELECT mail FROM lead WHERE mail NOTNULL)`,
	`SELECT id FROM sale s WHERE EXISTS (SELECT 1 FROM lead l JOIN lead m ON m.id = l.n WHERE l.mail = s.mail)`,
	`WITH x AS (SELECT mail, n FROM lead WHERE id > ?) SELECT id FROM sale s WHERE NOT EXISTS (SELECT 1 FROM x WHERE x.mail = s.mail) AND n > ?`,
	`SELECT id, (SELECT l.id FROM lead l WHERE l.price = s.price ORDER BY l.id DESC LIMIT 1) FROM sale s`,
	`SELECT id FROM sale WHERE (id, coalesce(n, 0)) NOT IN (SELECT id, id FROM lead)`,
	`SELECT id FROM sale WHERE NOT ((id, id % 3) IN (SELECT id, id % 2 FROM lead) OR id = 5)`,
	`SELECT * FROM sale s JOIN lead l ON lower(l.mail) = lower(s.mail)`,
	`SELECT s.id, l.id FROM sale s LEFT JOIN lead l ON s.mail = upper(l.mail) AND l.status = 'paid' WHERE s.id > 3`,
	`SELECT s.id FROM sale s LEFT JOIN lead l ON CAST(l.n AS TEXT) = substr(s.mail, 2) WHERE l.id IS NULL`,
	`SELECT s.id, l.id FROM lead s LEFT JOIN lead l ON l.n = s.price`,
	`SELECT s.id, l.id FROM lead s LEFT JOIN lead l ON l.price * 2 = s.price`,
	`SELECT s.id, l.id FROM lead s JOIN lead l ON l.price = s.price`,
	`SELECT s.id, l.id FROM lead s LEFT JOIN lead l ON l.day = s.sent`,
	`SELECT s.id, l.id FROM lead s LEFT JOIN lead l ON upper(l.mail) COLLATE NOCASE = s.mail`,
	`SELECT s.id, l.id FROM lead s, lead l, sale x WHERE s.n + 1 = l.n - 1 AND x.id = l.n`,
	`SELECT * FROM sale s FULL JOIN lead l ON l.mail = s.mail AND l.status = s.status`,
	`SELECT s.id, l.price FROM sale s RIGHT JOIN lead l ON l.price = s.price WHERE l.n > 5 ORDER BY 2`,
	`SELECT coalesce(a.n, b.n), total, c FROM (SELECT n, sum(price) AS total FROM sale GROUP BY n) a FULL JOIN (SELECT n, count(*) AS c FROM lead GROUP BY n) b ON a.n = b.n`,
	`SELECT x FROM (SELECT a.id + b.id + coalesce(c.id, 0) AS x, a.id FROM lead a FULL JOIN lead b ON lower(a.mail) = lower(b.mail) FULL JOIN lead c ON c.n = b.n) WHERE id > 2`,
	`SELECT s.id, l.id, x.id FROM lead s JOIN sale x ON x.id = s.n FULL JOIN lead l ON l.n = x.n`,
}

func TestPlansGrowWithTheJob(t *testing.T) {
	tier.Slow(t)
	small, large := newSales(t, 1000), newSales(t, 4000)
	for limit, queries := range map[int64][]string{2: fewRowQueries, 6: linearQueries} {
		for _, query := range queries {
			_, before := small.run(query, true)
			if _, after := large.run(query, true); after > limit*before {
				t.Errorf("%s: %d steps, and %d for four times the rows", query, before, after)
			}
		}
	}
}

func TestPlansKeepResults(t *testing.T) {
	tier.Slow(t)
	s := newSales(t, 150)
	queries := slices.Concat(fewRowQueries, linearQueries, []string{
		`SELECT id FROM sale WHERE day NOT BETWEEN TIMESTAMP '2021-03-27 10:00' AND TIMESTAMP '2021-03-28 10:00'`,
		`SELECT id FROM sale WHERE day NOT IN (TIMESTAMP '2021-03-27 00:00') AND NOT at > TIMESTAMPTZ '2021-03-29 01:00+00'`,
		`SELECT id FROM sale WHERE day > TIMESTAMP '0001-01-01 00:00' AND timezone('Asia/Seoul', at) < TIMESTAMPTZ '9999-12-31 23:59+00'`,
		`SELECT id FROM sale WHERE (n, status) NOT IN (SELECT n, status FROM lead WHERE n NOTNULL)`,
		`SELECT id FROM sale WHERE (n, status) NOT IN (SELECT n, status FROM lead WHERE n NOTNULL AND status NOTNULL)`,
		`WITH RECURSIVE r(i) AS (SELECT 1 UNION SELECT l.id FROM r JOIN lead l ON l.n + 1 = r.i + 1) SELECT i FROM r`,
	})

	// Each pair of types that has bounds meets each operator, at values that the column has and between them.
	for column, values := range map[string][]string{
		"id":                              {"CAST(7 AS DECIMAL)", "CAST(-7.5 AS DECIMAL)", "CAST('1e30' AS DECIMAL)", "'7'::FLOAT8", "'7.5'::FLOAT8"},
		"price":                           {"'100.5'::FLOAT8", "'-1e300'::FLOAT8"},
		"day":                             {"TIMESTAMP '2021-03-28 00:00'", "TIMESTAMPTZ '2021-03-28 00:00:00.5+00'"},
		"CAST(at AS DATE)":                {"DATE '2021-03-28'"},
		"opens":                           {"INTERVAL '12 hours'", "INTERVAL '1 day -12 hours'", "INTERVAL '-1 month'", "INTERVAL '25 hours'"},
		"timezone('Europe/Berlin', at)":   {"TIMESTAMPTZ '2021-03-28 00:30+00'", "TIMESTAMPTZ '2021-03-28 01:00+00'", "TIMESTAMPTZ '2021-03-28 01:30+00'"},
		"timezone('Europe/Berlin', sent)": {"TIMESTAMP '2021-03-28 01:30'", "TIMESTAMP '2021-03-28 02:30'", "TIMESTAMP '2021-03-28 03:00'"},
	} {
		for _, value := range values {
			for _, operator := range []string{"=", "<", "<=", ">", ">="} {
				queries = append(queries, "SELECT id FROM sale WHERE "+column+operator+value)
			}
		}
	}

	for _, query := range queries {
		want, _ := s.run(query, false)
		if got, _ := s.run(query, true); !slices.Equal(got, want) {
			t.Errorf("%s: %d rows, want %d other ones", query, len(got), len(want))
		}
	}
}

func TestStatisticsApplyToOneStatement(t *testing.T) {
	s := newSales(t, 1500)
	const query = `SELECT id FROM sale WHERE status = 'paid' AND day BETWEEN '2021-03-28' AND '2021-03-29'`
	_, before := s.run(query, false)
	_, planned := s.run(query, true)
	if _, after := s.run(query, false); after != before || planned*5 > before {
		t.Errorf("%d steps without statistics, %d with them, and then %d without", before, planned, after)
	}
}

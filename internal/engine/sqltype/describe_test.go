package sqltype_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// The table of statements that PostgreSQL judges is in internal/server/postgres/pgwire/testdata/types.txt.

const (
	table = "CREATE TABLE t (i INTEGER PRIMARY KEY, g INTEGER AS (i + 1), s TEXT, b BLOB)"
	view  = "CREATE VIEW v (half, label) AS SELECT i / 2.0, coalesce(i, '0') FROM t"
)

// schema has the table t, the view v, and the view loop, which reads itself.
type schema struct{}

func (schema) Table(_, name, _ string) *sqltype.Table {
	return map[string]*sqltype.Table{
		"t": {Schema: "main", Columns: []sqltype.Column{
			{Name: "i", Type: sqltype.Integer}, {Name: "g", Type: sqltype.Integer, Generated: true}, {Name: "s", Type: sqltype.Text}, {Name: "b", Type: sqltype.Blob}}},
		"v":    {Schema: "main", View: view},
		"loop": {Schema: "main", View: "CREATE VIEW loop AS SELECT * FROM loop"},
	}[name]
}

func (schema) Routine(_, _ string) *sqltype.Routine { return nil }

// described has statements with the types of their parameters and columns.
var described = map[string]string{
	"INSERT OR REPLACE INTO t VALUES (?1, ?2, ?3) RETURNING g":             "[bigint text bytea] [bigint]",
	"INSERT INTO t DEFAULT VALUES RETURNING *":                             "[] [bigint bigint text bytea]",
	"INSERT INTO t SELECT ?1, s, b FROM t WHERE ?2 ON CONFLICT DO NOTHING": "[bigint boolean] []",
	"UPDATE OR IGNORE t NOT INDEXED SET (i, s) = (SELECT ?1, ?2)":          "[bigint text] []",
	`SELECT "I", [s], main.t.b, 't'.i 'alias' FROM main.t`:                 "[] [bigint text bytea bigint]",
	"SELECT * FROM v": "[] [double precision unknown]", // SQLite keeps '0' as a text in a view
	"SELECT * FROM (t a LEFT OUTER JOIN t c USING (i, g, s)) WHERE c.b = ?1":                "[bytea] [bigint bigint text bytea bytea]",
	"WITH a AS (SELECT * FROM z), z AS NOT MATERIALIZED (SELECT b FROM t) SELECT ?1 IN a":   "[bytea] [boolean]",
	"SELECT i NOT NULL, NOT i = ?1, i IN (), s COLLATE nocase = ?2, ~?3, +b FROM t":         "[bigint text bigint] [boolean boolean boolean boolean bigint bytea]",
	"SELECT ?1 AS x FROM t WHERE i < x":                                                     "[bigint] [bigint]",
	"SELECT avg(i) OVER (ORDER BY i / 2.0 RANGE ?1 PRECEDING EXCLUDE NO OTHERS) FROM t":     "[double precision] [double precision]",
	"SELECT group_concat(DISTINCT s ORDER BY i DESC), count(*) OVER () FROM t LIMIT ?1, ?2": "[bigint bigint] [text bigint]",
	"SELECT json_set(s, ?1, ?2), substr(b, 1), sum(s), 99999999999999999999 FROM t":         "[text unknown] [text bytea unknown double precision]",
	"SELECT (SELECT i FROM elsewhere WHERE i = ?1) FROM t":                                  "[unknown] [unknown]", // i may be a column of elsewhere
	"SELECT * FROM loop":                       "[] []",
	"SELECT i FROM t WHERE i = ?1 QUALIFY ALL": "[unknown] []",
}

func TestDescribe(t *testing.T) {
	t.Parallel()
	for sql, want := range described {
		d, err := sqltype.Describe(sql, nil, schema{})
		columns := make([]sqltype.Type, len(d.Columns))
		for i, c := range d.Columns {
			columns[i] = c.Type
		}
		if got := fmt.Sprint(d.Params, columns); got != want || err != nil || d.SQL != sql {
			t.Errorf("%s: got %s, %v, %s; want %s", sql, got, err, d.SQL, want)
		}
	}
}

// rewritten has statements with the text that SQLite runs for them.
var rewritten = map[string]string{
	"SELECT 1-'-1', s = '1', b = 'a' FROM t":                "SELECT 1-(-1), s = '1', b =  x'61' FROM t",
	"SELECT b||'\\x00'||b FROM t":                           "SELECT  CAST( CAST(b|| x'00' AS BLOB)||b AS BLOB) FROM t",
	"SELECT s->>'a' BETWEEN '1' AND '2' FROM t":             "SELECT  CAST(s->>'a' AS TEXT) BETWEEN '1' AND '2' FROM t",
	"SELECT half / '2', half < '-Infinity', 1.0 / 2 FROM v": "SELECT half / (2), half < (-9e999), 1.0 / 2 FROM v",
	"SELECT coalesce(i, 0.5) / '2' FROM t":                  "SELECT coalesce(i, 0.5) /  CAST((2) AS REAL) FROM t",
}

func TestRewriting(t *testing.T) {
	t.Parallel()
	for sql, want := range rewritten {
		if d, err := sqltype.Describe(sql, nil, schema{}); d.SQL != want || err != nil {
			t.Errorf("%s: got %s, %v; want %s", sql, d.SQL, err, want)
		}
	}
}

// TestLimits refuses statements that would take too much stack, time or memory, and accepts those that are only long.
func TestLimits(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	n := strings.Repeat
	wide := "WITH w AS (SELECT " + n("1 a, ", 1900) + "1 z) "
	for name, sql := range map[string]string{
		"parentheses": "SELECT " + n("(", 50_000),
		"signs":       "SELECT " + n("~", 50_000) + "1",
		"operators":   "SELECT 1" + n("+1", 50_000),
		"joins":       "SELECT 1 FROM " + n("(", 50_000),
		"subqueries":  n("SELECT * FROM (", 5000),
		"stars":       wide + n("SELECT * FROM w UNION ", 1000) + "SELECT * FROM w",
		"names":       wide + "SELECT 1 FROM w WHERE 1 IN (" + n("z, ", 50_000) + "z)",
	} {
		_, err := sqltype.Describe(sql, nil, schema{})
		if e, ok := errors.AsType[*sqltype.Error](err); !ok || e.Cause != sqltype.TooComplex {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, sql := range []string{
		"INSERT INTO t VALUES " + n("('1', 'a', ''), ", 20_000) + "(?1, '', '')",
		"SELECT 1 FROM t WHERE i + 0 IN (" + n("'1', ", 50_000) + "?1)",
		"SELECT 1 FROM t WHERE " + n("i = '1' OR ", 990) + "i = ?1",
	} {
		if d, err := sqltype.Describe(sql, nil, schema{}); err != nil || d.Params[0] != sqltype.Integer {
			t.Errorf("%.40s: %v, %v", sql, d.Params, err)
		}
	}
}

// FuzzDescribe checks any text against SQLite. If SQLite accepts it, SQLite also accepts the rewritten statement, and finds as
// many columns as were inferred.
func FuzzDescribe(f *testing.F) {
	for _, seeds := range []map[string]string{described, rewritten} {
		for sql := range seeds {
			f.Add(sql, byte(0))
		}
	}
	f.Add("CALL a.b(?1, n => ?2)", byte(4))
	f.Add("WITH RECURSIVE r(n) AS (SELECT NULL UNION SELECT CASE n WHEN '1' THEN ?1 END FROM r) SELECT (n, 1) < (?1, '2') FROM r, json_each(?2)", byte(3))
	db, err := sqlite.Open(":memory:", sqlite.Options{})
	if err == nil {
		err = db.Exec(table + ";" + view)
	}
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { _ = db.Close() })
	columns := func(sql string) int {
		st, tail, err := db.Prepare(sql)
		if err != nil || st == nil {
			return -1
		}
		defer func() { _ = st.Finalize() }()
		if tail != "" {
			return -1
		}
		return st.ColumnCount()
	}
	f.Fuzz(func(t *testing.T, sql string, declared byte) {
		d, err := sqltype.Describe(sql, []sqltype.Type{sqltype.Type(declared) % (sqltype.Blob + 1)}, schema{})
		if err != nil || d.SQL == sql && d.Columns == nil {
			return
		}
		if want := columns(sql); want >= 0 && (columns(d.SQL) != want || d.Columns != nil && len(d.Columns) != want) {
			t.Errorf("%q has %d columns, but is described as %v", sql, want, d)
		}
	})
}

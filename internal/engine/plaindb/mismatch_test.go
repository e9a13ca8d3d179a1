package plaindb

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// comparisonWithNothing compares a database with a version that has no tables.
func comparisonWithNothing(t *testing.T, conn *sqlite.Conn) *Comparison {
	c, err := Compare(conn, Missing("app", prolly.Empty(prolly.NewCache(nil, 1<<20))), nil, Parse)
	check(t, err)
	return c
}

// Each schema has a formula that SQLite 3.40 computes differently for one of the formulaRows, except the last one.
var formulaSchemas = []struct{ sql, mismatch string }{
	{`CREATE TABLE t (id INTEGER PRIMARY KEY, x REAL); CREATE INDEX i ON t (round(x, 2) DESC, id)`, `the index "i" for row id=2 of table "t"`},
	{`CREATE TABLE t (id, x REAL); CREATE INDEX i ON t (CAST(x * 3 AS TEXT) COLLATE NOCASE)`, `the index "i" for row rowid=2 of table "t"`},
	{`CREATE TABLE t (id, x, PRIMARY KEY (id, x)) WITHOUT ROWID; CREATE INDEX i ON t (printf('%d%% %.2f', id, x))`, `the index "i" for row id=2, x=2.675 of table "t"`},
	{`CREATE TABLE t (id TEXT PRIMARY KEY, x); CREATE INDEX i ON t (id) WHERE round(x, 2) = 2.68 -- why` + "\n", `the index "i" for row id=2 of table "t"`},
	{`CREATE TABLE t (id, x); CREATE INDEX i ON t (id) WHERE round(x, 2) < 2.68`, `the index "i" for row rowid=2 of table "t"`},
	{`CREATE TABLE t (id, x, v AS (round(x, 2))); CREATE INDEX i ON t (v)`, `the index "i" for row rowid=2 of table "t"`},
	{`CREATE TABLE t (id, x, v AS (round(x, 2))); CREATE INDEX i ON t (v COLLATE NOCASE)`, `the index "i" for row rowid=2 of table "t"`},
	{`CREATE TABLE t (id, x, v TEXT AS (x * 3) UNIQUE)`, `the index "sqlite_autoindex_t_1" for row rowid=2 of table "t"`},
	{`CREATE TABLE t (id, x, "a b" REAL GENERATED ALWAYS AS (round(x, 2)) STORED)`, `the stored column "a b" for row rowid=2 of table "t"`},
	{`CREATE TABLE t (id, x, s AS ((x * 3) || "!") STORED)`, `the stored column "s" for row rowid=2 of table "t"`},
	{`CREATE TABLE t (id, x, s AS (quote(x * 3)) STORED)`, `the stored column "s" for row rowid=2 of table "t"`},
	{`CREATE TABLE t (id, x, s AS (date('2023-02-' || (26 + id))) STORED)`, `the stored column "s" for row rowid=3 of table "t"`},
	{`CREATE TABLE t (id, x, s TEXT AS (CAST(x AS REAL)) STORED, r REAL AS (9007199254740993) STORED, n INT AS (id || '') STORED);
	  CREATE INDEX i ON t (lower(s), round(x, 1), json_extract('{"a":[1]}', '$.a')) WHERE id > 1`, ``},
}

const formulaRows = `; INSERT INTO t (id, x) VALUES (1, 2.5), (2, 2.675), (3, 0.1)`

func listOf(mismatch string) string { return "[" + mismatch + "]" }

func TestMismatchesInAFileOfSQLite340(t *testing.T) {
	tier.Needs(t, "sqlite3")
	if out, err := exec.Command("sqlite3", ":memory:", "SELECT round(2.675, 2)").Output(); err != nil || string(out) != "2.68\n" {
		t.Skip("NOT JUDGED: this sqlite3 rounds like the linked SQLite; the test runs with one that rounds 2.675 to 2.68, such as 3.40 of Debian 12")
	}

	const constraint = `CREATE TABLE t (id CHECK (id > 0), x, CHECK (round(x, 2) <> 2.67))`
	for _, x := range append(formulaSchemas, struct{ sql, mismatch string }{constraint, `the constraint CHECK (round(x, 2) <> 2.67) for row rowid=2 of table "t"`}) {
		path := filepath.Join(t.TempDir(), "app.db")
		check(t, exec.Command("sqlite3", path, "PRAGMA synchronous = OFF; "+x.sql+formulaRows).Run())
		conn, err := sqlite.Open(path, sqlite.Options{NoPreupdate: true})
		check(t, err)

		found, err := comparisonWithNothing(t, conn).Mismatches()
		if err != nil || fmt.Sprint(found) != listOf(x.mismatch) {
			t.Errorf("%s:\n got %v, %v\nwant %s", x.sql, found, err, x.mismatch)
		}
		if release, err := conn.LastWriter(); err != nil || release == 0 || release >= sqlite.Linked {
			t.Errorf("the file was written by %v, %v", release, err)
		}
		check(t, conn.Close())
	}
}

func TestForecast(t *testing.T) {
	forecast := func(sql string, release sqlite.Release) string {
		conn, err := sqlite.OpenTemporary()
		check(t, err)
		defer func() { check(t, conn.Close()) }()
		check(t, conn.AllowLegacySQL())
		check(t, conn.Exec(sql+formulaRows))
		c := comparisonWithNothing(t, conn)
		certain, possible, err := Forecast(conn, c.Old, Version{c.New, c.Old.Rows}, release)
		check(t, err)
		return fmt.Sprint(certain, possible)
	}

	for _, x := range formulaSchemas {
		for release, want := range map[sqlite.Release]string{
			3_040_001: listOf(x.mismatch) + " " + listOf(x.mismatch),
			0:         "[] " + listOf(x.mismatch),
			3_053_000: "[] []",
		} {
			if got := forecast(x.sql, release); got != want {
				t.Errorf("%s with %v:\n got %s\nwant %s", x.sql, release, got, want)
			}
		}
	}

	got := forecast(`CREATE TABLE t (id, x); CREATE INDEX i ON t (sin(x)); CREATE INDEX j ON t (round(sin(x), 6), pow(id, 2))`, 3_040_001)
	if want := `[] [the index "i" for row rowid=1 of table "t"]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The imitation must be exact, because a wrong forecast refuses a sound version.
func TestRoundedUpIsWhatSQLite340Computes(t *testing.T) {
	tier.Needs(t, "sqlite3")
	const products = `WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000), p(x) AS (SELECT (i * 37 - 9000) / 100.0 * (i % 40 / 20.0) FROM n)`
	out, err := exec.Command("sqlite3", ":memory:", "SELECT round(2.675, 2); "+products+" SELECT printf('%.2f', x) FROM p").Output()
	check(t, err)
	want := strings.Fields(string(out))
	if want[0] != "2.68" {
		t.Skip("NOT JUDGED: this sqlite3 rounds like the linked SQLite; the test runs with one that rounds 2.675 to 2.68, such as 3.40 of Debian 12")
	}

	other := &imitation{quirks: quirks{roundsUp: true}, conn: inMemory(t), builtin: inMemory(t), calls: map[call]*sqlite.Stmt{}}
	check(t, other.replaceFunctions())
	check(t, other.conn.Each(products+" SELECT printf('%.2f', x), x FROM p", func(row *sqlite.Stmt) error {
		want = want[1:]
		if got := row.ColumnText(0); strings.TrimPrefix(got, "-") != strings.TrimPrefix(want[0], "-") {
			t.Errorf("%v: got %s, want %s", row.Column(1), got, want[0])
		}
		return nil
	}))
}

func TestSchemasWithoutFormulas(t *testing.T) {
	s, err := Parse("app", Empty+`CREATE TABLE t (a CHECK (a >= 0 AND a IN (1, 2)), b CHECK ((JSON_VALID(b) OR b IS NULL)), "check", UNIQUE (a, b));
CREATE INDEX i ON t ("a" COLLATE NOCASE DESC, b) WHERE b IS NOT NULL;
`)
	check(t, err)
	if formulas := s.Table("t").formulas; s.Varies() || len(formulas) > 0 {
		t.Errorf("a commit would check %v", formulas)
	}
}

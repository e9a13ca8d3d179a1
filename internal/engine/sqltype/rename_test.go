package sqltype

import "testing"

var newNames = map[string]string{"t": "u", "length": "order", "last": "z", "date": "day"}

func TestRenamed(t *testing.T) {
	for sql, want := range map[string]string{
		`INSERT INTO t (length) VALUES (length('t'));`:                             `INSERT INTO u ("order") VALUES (length('t'));`,
		`UPDATE t.t SET "Last" = t.t.last /* t */ RETURNING t.*;`:                  `UPDATE t.u SET z = t.u.z /* t */ RETURNING u.*;`,
		`SELECT a last FROM v AS t JOIN w USING (last) ORDER BY t.last NULLS LAST`: `SELECT a z FROM v AS u JOIN w USING (z) ORDER BY u.z NULLS LAST`,
		`WITH t (last) AS (SELECT 1) DELETE FROM v AS date WHERE date.a IN t`:      `WITH u (z) AS (SELECT 1) DELETE FROM v AS day WHERE day.a IN u`,
		`SELECT CAST(date AS date), date '2026-01-31' FROM t(last)`:                `SELECT CAST(day AS date), date '2026-01-31' FROM t(z)`,
		`CALL t(last => (SELECT last FROM t)); REQUIRE :last ELSE 'last';`:         `CALL t(last => (SELECT z FROM u)); REQUIRE :last ELSE 'last';`,
		`UPDATE t SET (`: ``,
	} {
		got, ok := Renamed(sql, newNames)
		if got != want || ok != (want != "") {
			t.Errorf("%s: got %s, %v", sql, got, ok)
		}
	}
}

func FuzzRenamed(f *testing.F) {
	f.Add(`INSERT INTO t (last) SELECT t.last FROM t ON CONFLICT (last) DO UPDATE SET (last, b) = (1, 2); UPDATE OR FAIL t SET last = 1 FROM u t`)
	f.Fuzz(func(t *testing.T, sql string) {
		_, ok := Renamed(sql, newNames)
		if ok == UsageOf(sql).isUnknown {
			t.Errorf("%q is renamed: %v", sql, ok)
		}
	})
}

package statement

import (
	"slices"
	"testing"
)

func TestAssignedOrComputed(t *testing.T) {
	for _, c := range []struct {
		sql               string
		assigns, computes bool
	}{
		{`UPDATE t SET n = ?1 WHERE n > 0;`, true, false},
		{`UPDATE t SET x = 1, "n" = "t"."n" - ?1 WHERE id = ?2;`, false, true},
		{`UPDATE t SET n = @time;`, false, true},
		{`UPDATE t SET x = n;`, false, false},
		{`INSERT INTO t (id, n) VALUES (1, 2) ON CONFLICT (id) DO UPDATE SET n = excluded.n;`, true, false},
		{`INSERT INTO t (id, n) VALUES (1, 2) ON CONFLICT (id) DO UPDATE SET n = n + excluded.n;`, false, true},
	} {
		text := Parse(c.sql)
		if text.Assigns("n") != c.assigns || text.Computes("N") != c.computes {
			t.Errorf("%s: assigns %v, computes %v", c.sql, text.Assigns("n"), text.Computes("n"))
		}
	}
}

func TestAConditionCarriesNoValue(t *testing.T) {
	for sql, want := range map[string]bool{
		`UPDATE t SET b = upper(a);`:                                 true,
		`UPDATE t SET b = 1 WHERE a IS NULL;`:                        false,
		`INSERT INTO u SELECT * FROM t;`:                             true,
		`INSERT INTO u SELECT count(*) FROM t;`:                      false,
		`UPDATE t SET a = 1;`:                                        false,
		`UPDATE t SET b = (SELECT x FROM u WHERE a = 1) || c;`:       false,
		`UPDATE t SET b = (SELECT x FROM u WHERE c = 1) || a;`:       true,
		`INSERT INTO u (a) SELECT b FROM t WHERE a > 1;`:             false,
		`WITH w AS (SELECT a FROM t) INSERT INTO u SELECT * FROM w;`: true,
	} {
		if got := Parse(sql).Reads("a"); got != want {
			t.Errorf("%s: reads a: %v", sql, got)
		}
	}
}

func TestQueries(t *testing.T) {
	for sql, want := range map[string]bool{
		`SELECT count(*) FROM t; INSERT INTO t (a) VALUES (1);`: true,
		`INSERT INTO t (a) VALUES (1) RETURNING id;`:            false,
		`UPDATE t SET n = n - 1 RETURNING n;`:                   true,
		`INSERT INTO u (a) SELECT a FROM t;`:                    false,
	} {
		if got := Parse(sql).Queries; got != want {
			t.Errorf("%s: queries: %v", sql, got)
		}
	}
}

func TestOnlyAWholeColumnIsACopy(t *testing.T) {
	text := Parse(`UPDATE t SET b = a, c = a * 2; UPDATE t SET d = a WHERE id = 1; INSERT INTO f (id, y) SELECT id, -x FROM u;`)
	want := []Copy{{"t", "a", "t", "b"}, {"u", "id", "f", "id"}}
	if !slices.Equal(text.Copies, want) {
		t.Errorf("got %v", text.Copies)
	}
}

func TestRenamed(t *testing.T) {
	got := Parse(`INSERT INTO t (length) VALUES (length('t'));`).Renamed(map[string]string{"t": "u", "length": "order"})
	if want := `INSERT INTO u ("order") VALUES (length('t'));`; got != want {
		t.Errorf("got %s", got)
	}
}

func TestMigrationsThatKeepValues(t *testing.T) {
	list := Migrations(`CREATE TABLE t (id INTEGER PRIMARY KEY, p TEXT);
		MIGRATION FROM 1 AS BEGIN END;
		MIGRATION FROM 2 AS BEGIN REQUIRE 1 ELSE 'x'; INSERT INTO t (id, p) SELECT id, CAST(p AS DECIMAL(9,3)) FROM old.t; END;
		MIGRATION FROM 3 AS BEGIN INSERT INTO t (id, p) SELECT id, CAST(p AS INTEGER) * (2) FROM old.t; END;
		MIGRATION FROM 4 AS BEGIN INSERT INTO t (id, p) SELECT id, CASE p WHEN 1 THEN 2 END FROM old.t; END;
		MIGRATION FROM 5 AS BEGIN INSERT INTO t (id, p) SELECT id, p FROM old.t WHERE p > 0; END;
		MIGRATION FROM 6 AS BEGIN INSERT INTO t (id, p) SELECT id, CAST(CAST(p AS DECIMAL(9, 2)) AS INTEGER) FROM old.t; END;
		MIGRATION FROM 7 AS BEGIN INSERT INTO t (id, p) SELECT id, CAST(CAST(p AS DECIMAL) * 100 AS INTEGER) FROM old.t; END;`)
	var keeps []bool
	for _, m := range list {
		keeps = append(keeps, m.KeepsValues())
	}
	if !slices.Equal(keeps, []bool{true, true, false, false, false, true, false}) {
		t.Errorf("got %v", keeps)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`INSERT INTO t (a) SELECT b FROM u ON CONFLICT DO UPDATE SET a = 1; UPDATE OR FAIL t SET (a, b) = (1, 2) FROM u`)
	f.Add(`MIGRATION FROM 1 AS BEGIN INSERT INTO t (a) SELECT CAST(a AS TEXT) FROM old.t; END;`)
	f.Add(`MIGRATION FROM 1 AS BEGIN`)
	f.Fuzz(func(t *testing.T, sql string) {
		if got := Parse(sql).Renamed(nil); got != sql {
			t.Errorf("without new names, %q became %q", sql, got)
		}
		for _, m := range Migrations(sql) {
			m.KeepsValues()
			m.RowSteps("t", []string{"a", "b"})
		}
	})
}

func TestAnAdditionDerivesNothing(t *testing.T) {
	for sql, derives := range map[string]bool{
		`UPDATE t SET n = n + 1`:        false,
		`UPDATE t SET "n" = "n" - :p1`:  false,
		`UPDATE t SET n = n + n`:        true,
		`UPDATE t SET n = n * 2`:        true,
		`UPDATE t SET n = n + 1, m = n`: true,
	} {
		if text := Parse(sql); !text.Reads("n") || text.DerivesFrom("n") != derives {
			t.Errorf("%s: reads %v, derives %v", sql, text.Reads("n"), text.DerivesFrom("n"))
		}
	}
}

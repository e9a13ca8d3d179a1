package sqltype

import (
	"slices"
	"strings"
	"testing"
)

func TestWhatAMigrationDoesWithEachRow(t *testing.T) {
	const impossible = "impossible"
	for sql, want := range map[string]string{
		"UPDATE other SET p = 1;":                                        "",
		"UPDATE t SET p = p * 100;":                                      "p = p * 100",
		"UPDATE t SET p = (p + 1) * 2 WHERE id > 7;":                     "p = CASE WHEN id > 7 THEN (p + 1) * 2 ELSE p END",
		"UPDATE t SET p = CAST(p * -1.5 AS REAL);":                       "p = CAST((p * - CAST('1.5' AS DECIMAL) )::REAL AS REAL)",
		"DELETE FROM t; INSERT INTO t SELECT id, trim(p) FROM old.t;":    "id = id; p = trim(p)",
		"REQUIRE NOT EXISTS (SELECT 1 FROM old.t WHERE p < 0) ELSE 'x';": "refuses p < 0",

		"DELETE FROM t;":                                     impossible,
		"DELETE FROM t WHERE p < 0;":                         impossible,
		"UPDATE t SET p = (SELECT max(p) FROM t);":           impossible,
		"UPDATE t SET p = @time;":                            impossible,
		"UPDATE t SET p = current_date;":                     impossible,
		"INSERT INTO t SELECT id, sum(p) FROM old.t;":        impossible,
		"INSERT INTO t SELECT id, p FROM old.t WHERE p > 0;": impossible,
		"INSERT INTO other SELECT id, p FROM old.t;":         impossible,
		"IF 1 THEN UPDATE t SET p = 1; END IF;":              impossible,
		"REQUIRE (SELECT count(*) FROM old.t) < 5 ELSE 'x';": impossible,
	} {
		steps, ok := Migrations("MIGRATION FROM 1 AS BEGIN " + sql + " END;")[0].RowSteps("T", []string{"id", "p"})
		var parts []string
		for _, step := range steps {
			if step.Refuses != "" {
				parts = append(parts, "refuses "+step.Refuses)
			}
			for _, set := range step.Sets {
				parts = append(parts, set.Column+" = "+set.SQL)
			}
		}

		got := strings.Join(parts, "; ")
		if !ok {
			got = impossible
		}
		if got != want {
			t.Errorf("%s\n got %s\nwant %s", sql, got, want)
		}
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

func FuzzMigrations(f *testing.F) {
	f.Add(`MIGRATION FROM 1 AS BEGIN INSERT INTO t (a) SELECT CAST(a AS TEXT) FROM old.t; END;`)
	f.Add(`MIGRATION FROM 1 AS BEGIN`)
	f.Fuzz(func(t *testing.T, sql string) {
		for _, m := range Migrations(sql) {
			m.KeepsValues()
			m.RowSteps("t", []string{"a", "b"})
		}
	})
}

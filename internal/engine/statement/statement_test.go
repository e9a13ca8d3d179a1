package statement

import (
	"slices"
	"testing"
)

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
		for _, m := range Migrations(sql) {
			m.KeepsValues()
			m.RowSteps("t", []string{"a", "b"})
		}
	})
}

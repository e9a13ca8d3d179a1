package plaindb

import "testing"

func TestWhichColumnsAreAddedInPlace(t *testing.T) {
	table := func(sql string) *Table {
		s, err := Parse("app", Empty+"CREATE TABLE t "+sql+";\n")
		check(t, err)
		return s.Table("t")
	}

	for _, x := range []struct {
		was, is string
		widens  bool
	}{
		{"(a, UNIQUE (a))", "(a, b VARCHAR(20), c INTEGER NOT NULL DEFAULT 0 REFERENCES t, UNIQUE (a))", true},
		{"(a INT) STRICT", "(a INT, b TEXT DEFAULT 'x') STRICT", true},
		{"(a INT) STRICT", "(a INT, b INT DEFAULT 'x') STRICT", false},
		{"(a INT) STRICT", "(a INT, b BLOB DEFAULT 1) STRICT", false},
		{"(a INT)", "(a INT, b INT) STRICT", false},
		{"(a)", "(a NOT NULL, b)", false},
		{"(a)", "(b, a)", false},
		{"(a)", "(a, b NOT NULL)", false},
		{"(a)", "(a, b DEFAULT 1 UNIQUE)", false},
		{"(a)", "(a, b CHECK (a > 0))", false},
		{"(a)", "(a, b, CHECK (a > 0))", false},
		{"(a)", "(a, b AS (a) STORED)", false},
		{"(a)", "(a, b DEFAULT (1 + 1))", false},
		{"(a)", "(a, b DEFAULT CURRENT_DATE)", false},
		{"(a)", "(a, rowid)", false},
		{`(a CHECK (a <> "b"))`, `(a CHECK (a <> "b"), b)`, false},
	} {
		if got := table(x.is).Widens(table(x.was)); got != x.widens {
			t.Errorf("%s to %s: got %v", x.was, x.is, got)
		}
	}
}

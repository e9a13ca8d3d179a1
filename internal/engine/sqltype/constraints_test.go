package sqltype

import "testing"

func TestConstraintsOn(t *testing.T) {
	for definitions, want := range map[string]Constraints{
		`a TEXT NOT NULL DEFAULT 'check', b TEXT UNIQUE CHECK (b <> 'a')`:        {},
		`"A" TEXT, b INTEGER REFERENCES u (a), FOREIGN KEY (b) REFERENCES u (a)`: {},
		`a TEXT CHECK (length(a) < 9 AND a IN ('x', 'y')), length INTEGER`:       {Checks: true},
		`a TEXT CONSTRAINT c CHECK (a <> b), b TEXT`:                             {Checks: true, Ties: true},
		`a TEXT UNIQUE`:                                               {Ties: true},
		`a TEXT PRIMARY KEY`:                                          {Ties: true},
		`a TEXT REFERENCES u ON DELETE SET NULL`:                      {Ties: true},
		`b TEXT CHECK (b <> t.a), a TEXT`:                             {Ties: true},
		`a TEXT, b TEXT GENERATED ALWAYS AS (upper(a)) STORED`:        {Ties: true},
		`a TEXT, b TEXT AS (upper(a))`:                                {Ties: true},
		`a TEXT, CHECK (a <> '')`:                                     {Ties: true},
		`a TEXT, b TEXT, CONSTRAINT c UNIQUE (b, a DESC)`:             {Ties: true},
		`a TEXT, b TEXT, PRIMARY KEY (b) UNIQUE ('a' COLLATE nocase)`: {Ties: true},
		`a TEXT, FOREIGN KEY (a) REFERENCES u`:                        {Ties: true},
		`a TEXT, b TEXT CHECK (b +)`:                                  {Ties: true},
		`b TEXT`:                                                      {Ties: true},
	} {
		if got := ConstraintsOn("CREATE TABLE t ("+definitions+") STRICT", "a"); got != want {
			t.Errorf("%s: got %+v", definitions, got)
		}
	}
}

func TestHasCollation(t *testing.T) {
	for definitions, want := range map[string]bool{
		`a TEXT COLLATE nocase, b TEXT`:           true,
		`collated TEXT DEFAULT 'collate', b TEXT`: false,
	} {
		if got := HasCollation("CREATE TABLE t (" + definitions + ")"); got != want {
			t.Errorf("%s: got %v", definitions, got)
		}
	}
}

func TestIndexTies(t *testing.T) {
	for sql, want := range map[string]bool{
		`CREATE INDEX i ON t (a)`:                      false,
		`CREATE UNIQUE INDEX IF NOT EXISTS a ON a (b)`: false,
		`CREATE UNIQUE INDEX i ON t (b, lower("A"))`:   true,
		`CREATE UNIQUE INDEX i ON t (b) WHERE a > 0`:   true,
		`CREATE UNIQUE INDEX i ON t ('a')`:             true,
		`CREATE INDEX i ON t (`:                        true,
	} {
		if got := IndexTies(sql, "a"); got != want {
			t.Errorf("%s: got %v", sql, got)
		}
	}
}

func FuzzConstraintsOn(f *testing.F) {
	f.Add(`CREATE TABLE t (a TEXT CONSTRAINT c CHECK (a <> b) DEFAULT 1, b AS (a), UNIQUE (b), FOREIGN KEY (a) REFERENCES u (a))`)
	f.Add(`CREATE UNIQUE INDEX i ON t (b COLLATE nocase) WHERE a`)
	f.Fuzz(func(t *testing.T, sql string) {
		ConstraintsOn(sql, "a")
		IndexTies(sql, "a")
	})
}

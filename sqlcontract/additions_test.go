package sqlcontract_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TestAdditions(t *testing.T) {
	const before = "DIALECT 1;\nCREATE TABLE t (id INTEGER, a TEXT, PRIMARY KEY (id));\n"
	for after, want := range map[string]string{
		"DIALECT 1;\nCREATE TABLE t (id INTEGER, a TEXT, b TEXT CHECK (b IN ('x', 'y')), c INTEGER, PRIMARY KEY (id));\n": "ALTER TABLE db.t ADD COLUMN b TEXT CHECK (b IN ('x', 'y'))|ALTER TABLE db.t ADD COLUMN c INTEGER",
		before + "CREATE TABLE u (id INTEGER PRIMARY KEY);\nCREATE INDEX by_a ON t (a);\n":                                "CREATE TABLE db.u (id INTEGER PRIMARY KEY);|CREATE INDEX by_a ON t (a);",
		"DIALECT 1;\nCREATE TABLE t (id INTEGER, a TEXT,\n  b TEXT,\n  PRIMARY KEY (id));\n":                              "ALTER TABLE db.t ADD COLUMN b TEXT",
		before:                            "",
		"DIALECT 1;\n":                    "",
		before + "OWNER MAY NOT (WRITE);": "",
		"DIALECT 1;\nCREATE TABLE t (id INTEGER, a INTEGER, b TEXT, PRIMARY KEY (id));\n":          "",
		"DIALECT 1;\nCREATE TABLE t (id INTEGER, b TEXT, a TEXT, PRIMARY KEY (id));\n":             "",
		"DIALECT 1;\nCREATE TABLE t (id INTEGER, a TEXT, b TEXT, PRIMARY KEY (id), UNIQUE (b));\n": "",
	} {
		if got := strings.Join(sqlcontract.Additions("db", before, after), "|"); got != want {
			t.Errorf("%s: %q, want %q", after, got, want)
		}
	}
}

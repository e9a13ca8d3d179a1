package sqlcontract

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

const readableTable = "DIALECT 1;\nCREATE TABLE t (k INTEGER PRIMARY KEY, n INTEGER, s TEXT DEFAULT 'x');\nCREATE INDEX tn ON t(n);\n" +
	"CREATE ACTION a(:k INTEGER) PUBLIC AS BEGIN INSERT INTO t(k, n) VALUES (:k, 1); END;\n"

// TestUnreadableIsRefused: what a query could not open is not deployed, nor is a
// text where SQLite would take it as a name.
func TestUnreadableIsRefused(t *testing.T) {
	for _, c := range []struct{ contract, sql, code string }{
		{"main", "", fault.InvalidSchema},
		{"temp", "", fault.InvalidSchema},
		{"c", "CREATE VIEW v AS SELECT k FROM t INDEXED BY tn;", fault.InvalidSchema},
		{"c", "CREATE VIEW v AS SELECT k FROM 'main'.t;", fault.NotDeterministic},
		{"c", "CREATE VIEW v AS SELECT k FROM 'main' . t;", fault.NotDeterministic},
		{"c", "CREATE VIEW v AS SELECT 'it''s' AS a, k FROM 't';", fault.NotDeterministic},
		{"c", "CREATE VIEW v AS SELECT k AS 'main' FROM t;", fault.NotDeterministic},
		{"c", "CREATE VIEW v AS SELECT k FROM t, 't' AS u;", fault.NotDeterministic},
		{"c", "CREATE VIEW v('a') AS SELECT k FROM t;", fault.NotDeterministic},
		{"c", "CREATE VIEW v AS SELECT t.'k' FROM t;", fault.NotDeterministic},
		{"c", "CREATE TABLE d ('k' INTEGER PRIMARY KEY);", fault.NotDeterministic},
		{"c", "CREATE TABLE d (k INTEGER PRIMARY KEY, p INTEGER REFERENCES 't'(k));", fault.NotDeterministic},
		{"c", "CREATE TRIGGER r AFTER INSERT ON t BEGIN UPDATE t SET n = (SELECT max(k) FROM 'main'.t); END;", fault.NotDeterministic},
		{"c", "CREATE TRIGGER r AFTER INSERT ON 't' BEGIN SELECT 1; END;", fault.NotDeterministic},
		{"c", "CREATE ACTION b() PUBLIC AS BEGIN DELETE FROM 'main'.t; END;", fault.NotDeterministic},
		{"c", "CREATE ACTION b() PUBLIC AS BEGIN UPDATE t SET 'n' = 1; END;", fault.NotDeterministic},
		{"c", "CREATE ACTION b() PUBLIC AS BEGIN LET :x = (SELECT max(k) FROM t 'u'); END;", fault.NotDeterministic},
		{"c", "INVARIANT i FOR EACH t CHECK (n < (SELECT 9 FROM 'main'.t));", fault.NotDeterministic},
	} {
		if _, err := Compile(c.contract, readableTable+c.sql); !fault.Is(err, c.code) {
			t.Errorf("%s: %s: %v", c.contract, c.sql, err)
		}
	}
}

// TestDeployedCanBeRead: what is allowed in odd names and texts can be read, at
// the head and at an older block.
func TestDeployedCanBeRead(t *testing.T) {
	w := newWorld(t, t.TempDir())
	for i, sql := range []string{
		"CREATE VIEW v AS SELECT k FROM t NOT INDEXED;",
		"CREATE VIEW \"if\" AS SELECT k, k FROM t;",
		"CREATE VIEW v AS SELECT k FROM t WHERE s LIKE 'x%' ESCAPE '!' AND s GLOB 'x*' AND replace(s, 'x', 'y') IN ('y', 'it''s', '');",
		"CREATE VIEW v AS SELECT CASE s WHEN'x'THEN'y'ELSE'' END AS a, '{\"a\":1}' ->> '$.a' AS b FROM t ORDER BY 'k';",
		"CREATE TABLE main (a INTEGER PRIMARY KEY); CREATE TABLE old (k INTEGER PRIMARY KEY); CREATE VIEW v AS SELECT a, old.k FROM main, old;",
		"CREATE TABLE [Odd] (K INTEGER PRIMARY KEY, `V` TEXT); CREATE VIEW V AS SELECT [v] FROM ODD;",
		"CREATE TABLE g (k INTEGER PRIMARY KEY, a TEXT DEFAULT 'b' CHECK ('a' <> a), b TEXT AS (lower(a)) STORED, c INTEGER AS (a LIKE 'x%') VIRTUAL, d TEXT AS (replace(a, 'x', 'y')) VIRTUAL);",
		"CREATE TABLE g (k INTEGER PRIMARY KEY, a TEXT); CREATE INDEX gi ON g(lower(a)) WHERE a LIKE 'x%'; CREATE UNIQUE INDEX gu ON g(instr(a, 'x'));",
		"CREATE TRIGGER r AFTER INSERT ON t BEGIN SELECT RAISE(ABORT, 'below zero') WHERE new.k < 0; END;",
	} {
		name := fmt.Sprint("c", i)
		c := mustCompile(t, name, readableTable+sql)
		w.deploy("alice", name, readableTable+sql)
		w.good(w.tx("bob", name+".a", args{"k": int64(1)}))
		for _, o := range c.Schema {
			if o.Type == "table" || o.Type == "view" {
				sql := "SELECT * FROM " + name + "." + aergosql.Name(o.Name)
				if head, old := w.query(sql), w.queryAt(w.tree.Root(), sql); head != old || o.Name == "t" && !strings.Contains(head, "1") {
					t.Errorf("%s: %q at the head, %q as an older block", sql, head, old)
				}
			}
		}
	}
}

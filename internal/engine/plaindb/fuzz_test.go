package plaindb

import (
	"cmp"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

func inMemory(t testing.TB) *sqlite.Conn {
	conn, err := sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// Parse refuses a source with a code, or a database can have exactly its schema.
func FuzzParse(f *testing.F) {
	for _, sql := range []string{
		"PRAGMA page_size = 512;\nPRAGMA user_version = 3;\nCREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, a REFERENCES t, b AS (a + 1) UNIQUE);\n",
		"ROWID KEY \"t\";\nCREATE TABLE t (a PRIMARY KEY DEFAULT (random()) CHECK (a > 0));\nCREATE UNIQUE INDEX i ON t (lower(a)) WHERE a -- why\n;\n",
		"CREATE TABLE t (a ANY, b INT, PRIMARY KEY (b, a)) STRICT, WITHOUT ROWID;\nCREATE VIEW v AS SELECT 1;\nCREATE TRIGGER t AFTER INSERT ON t BEGIN SELECT 1; END;\n",
		"CREATE VIRTUAL TABLE f USING fts5 (a, content = '');\nCREATE TABLE 'f_data'(id INTEGER PRIMARY KEY, block BLOB);\nCREATE TABLE sqlite_stat1(tbl,idx,stat);\n",
		"CREATE TABLE t (a DEFAULT '\xd2');\n",
		"PRAGMA user_version = wal;\n", "PRAGMA user_version = 9999999999;\n", "CREATE TABLE IF NOT EXISTS t (a);\n", "CREATE TABLE temp.t (a);\n", "CREATE TABLE t AS SELECT 1;\n",
	} {
		f.Add(sql)
	}
	f.Fuzz(func(t *testing.T, sql string) {
		s, err := Parse("app", Empty+sql)
		if fault.Is(err, fault.UnsupportedDatabase) {
			return
		}
		conn := inMemory(t)
		w, failed := NewWriter(conn)
		if err = cmp.Or(err, failed, conn.Exec("BEGIN")); err == nil {
			_, err = w.Alter(&Schema{}, s)
		}
		if err != nil {
			t.Fatal(err)
		}
		if d, err := definitionOf(conn, s); err != nil || d.text() != s.Source {
			t.Fatalf("%q comes back as %q: %v", s.Source, d.text(), err)
		}
	})
}

// SQLite judges which texts a column stores as they are.
func FuzzHolds(f *testing.F) {
	for _, text := range []string{"", "1", " -1.e5\v", "1e", "1e+", ".", "0x10", "1\x00a", "1 \x00", "\x001", "Inf", "1_000", affinity.Escape} {
		f.Add(text)
	}
	conn := inMemory(f)
	if err := conn.Exec("CREATE TABLE t (a NUMERIC); INSERT INTO t VALUES (0)"); err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		stored, err := conn.Value("UPDATE t SET a = ?1 RETURNING a", text)
		if err != nil || affinity.Numeric.Holds(affinity.ToCell(text)) != (stored == text) || affinity.FromCell(affinity.ToCell(text)) != text {
			t.Fatalf("%q is stored as %#v: %v", text, stored, err)
		}
	})
}

func TestWhichIndexesCanBeRebuilt(t *testing.T) {
	for options, want := range map[string]bool{
		"b": true, "content = t": true, "tokenize = porter": true, `tokenize = "'porter' unicode61 remove_diacritics 2"`: true,
		"content = ''": false, "content=": false, "tokenize = icu": false, "tokenize = 'porter icu'": false,
	} {
		s, err := Parse("app", Empty+"CREATE VIRTUAL TABLE f USING fts5 (a, "+options+");\nCREATE TABLE f_data (id INTEGER PRIMARY KEY, block);\n")
		if err != nil || (s.Virtual[0].Root != nil) != want {
			t.Errorf("%s: want %v: %v", options, want, err)
		}
	}
}

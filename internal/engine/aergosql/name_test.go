package aergosql_test

import (
	"errors"
	"strings"
	"testing"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// keywords gives all keywords of SQLite, in small letters.
func keywords() (words []string) {
	tls := libc.NewTLS()
	defer tls.Close()
	text, size := libc.Xmalloc(tls, 8), libc.Xmalloc(tls, 8)
	defer libc.Xfree(tls, text)
	defer libc.Xfree(tls, size)
	for i := range sqlite3.Xsqlite3_keyword_count(tls) {
		sqlite3.Xsqlite3_keyword_name(tls, i, text, size)
		words = append(words, strings.ToLower(libc.GoString(libc.AtomicLoadPUintptr(text))[:libc.AtomicLoadPInt32(size)]))
	}
	return words
}

// TestReservedWord asks SQLite about each of its keywords.
func TestReservedWord(t *testing.T) {
	conn := memory(t)
	for _, word := range keywords() {
		if reserved, err := aergosql.ReservedWord(word), prepare(conn, "CREATE TABLE t ("+word+" TEXT)"); reserved != (err != nil) {
			t.Errorf("%s: reserved %v, SQLite says %v", word, reserved, err)
		}
	}
}

// TestName writes each keyword of SQLite in each place for a name, as NAME. SQLite must understand it, and
// Name may write quotes only if SQLite, or a contract, needs them somewhere.
func TestName(t *testing.T) {
	tier.Slow(t)
	statements := []string{
		"CREATE TABLE y (id INTEGER PRIMARY KEY, NAME INTEGER)", "CREATE INDEX NAME ON y (NAME DESC)", "CREATE VIEW NAME (NAME) AS SELECT 1",
		"CREATE TABLE NAME (NAME INTEGER PRIMARY KEY CHECK (NAME > 0), other INTEGER)",
		"CREATE TABLE x (id INTEGER PRIMARY KEY, NAME INTEGER, UNIQUE (NAME), FOREIGN KEY (NAME) REFERENCES NAME (NAME))",
		"CREATE VIEW v AS SELECT NAME, x.NAME AS other, (NAME) + 1 FROM x", "PRAGMA table_xinfo(NAME)", "ATTACH ':memory:' AS NAME",
		"CREATE TRIGGER NAME AFTER UPDATE OF NAME ON NAME BEGIN UPDATE x SET NAME = new.NAME WHERE NAME = old.NAME; END",
		"INSERT INTO NAME (NAME, other) VALUES (1, 2)", "INSERT INTO NAME DEFAULT VALUES", "INSERT INTO x (id, NAME) VALUES (8, 9) RETURNING NAME",
		"INSERT INTO x (NAME) SELECT NAME FROM NAME WHERE true ON CONFLICT (NAME) DO UPDATE SET NAME = excluded.NAME",
		"UPDATE NAME SET NAME = NAME + 1, other = -NAME WHERE NAME = 1 AND NAME IS NOT NULL OR NOT NAME", "DELETE FROM NAME WHERE NAME = 7",
		"SELECT NAME, NAME.NAME, NAME.* FROM NAME WHERE NAME = 1 ORDER BY NAME", "SELECT count(NAME) FROM NAME GROUP BY NAME HAVING NAME > 0",
		"SELECT p.NAME FROM NAME AS p JOIN x USING (NAME)", "SELECT t.NAME FROM (SELECT (1) AS NAME) AS t", "SELECT 1 FROM (SELECT 1) AS NAME",
		"SELECT CASE WHEN NAME THEN NAME ELSE NAME END, NAME || 'a', (NAME), NAME BETWEEN NAME AND NAME FROM NAME",
	}
	for _, word := range append(keywords(), "plain") {
		written := aergosql.Name(word)
		conn, bare := memory(t), memory(t)
		needed := word == "end" || word == "rollback" // a contract needs the quotes
		for _, sql := range statements {
			text := strings.ReplaceAll(sql, "NAME", written)
			if err := prepare(conn, text); err != nil {
				t.Errorf("%s: %v", text, err)
			}
			needed = needed || prepare(bare, strings.ReplaceAll(sql, "NAME", word)) != nil
			if strings.HasPrefix(sql, "CREATE TABLE") {
				if err := errors.Join(conn.Exec(text), bare.Exec(text)); err != nil {
					t.Fatalf("%s: %v", text, err)
				}
			}
		}
		if quoted := written != word; quoted != needed {
			t.Errorf("%s is written %s, but quotes are needed: %v", word, written, needed)
		}
	}
	for name, want := range map[string]string{"Order": `"Order"`, "two words": `"two words"`, `a"b`: `"a""b"`, "1st": `"1st"`, "": `""`, "번호": `"번호"`} {
		if got := aergosql.Name(name); got != want {
			t.Errorf("%s is written %s, want %s", name, got, want)
		}
	}
}

// TestKeywordsInContracts has each keyword as the name of everything that a contract declares.
func TestKeywordsInContracts(t *testing.T) {
	tier.Slow(t)
	for _, word := range keywords() {
		for _, source := range []string{`
CREATE TABLE NAME (NAME INTEGER PRIMARY KEY, n INTEGER NOT NULL DEFAULT 0, CHECK (NAME > 0)) APPEND ONLY;
CREATE TABLE child (id INTEGER PRIMARY KEY, NAME INTEGER NOT NULL REFERENCES NAME (NAME));
MERGE RULE ON child (NAME) BY MAX;
INVARIANT NAME FOR EACH NAME CHECK (NAME <> 7);
INVARIANT total ON child TOTAL sum(NAME) BY NAME CHECK (total <= NAME.n);
CREATE ACTION NAME(:given INTEGER) PUBLIC RETURNS (NAME INTEGER) AS
BEGIN
  FOR NAME IN (SELECT NAME FROM NAME WHERE NAME = :given) DO
    IF :WORD.WORD > 0 THEN INSERT INTO child VALUES (:WORD.NAME, CASE WHEN :WORD.WORD > 1 THEN :WORD.WORD ELSE 1 END); END IF;
  END FOR;
  EMIT NAME(NAME => :given);
  RETURN (SELECT max(NAME) FROM child);
END;
CREATE ACTION f(:WORD INTEGER) PUBLIC AS BEGIN REQUIRE :WORD > 0 ELSE 'none'; LET :WORD = 1; CALL NAME(given => :WORD); END;`, `
CREATE TABLE t (id INTEGER PRIMARY KEY, [WORD] INTEGER);
CREATE INDEX NAME ON t (NAME);`, `
CREATE TABLE t (id INTEGER PRIMARY KEY, "WORD" INTEGER);
CREATE VIEW NAME AS SELECT id, NAME FROM t;`, "\nCREATE TABLE t (id INTEGER PRIMARY KEY, `WORD` INTEGER);" + `
CREATE TRIGGER NAME AFTER UPDATE OF NAME ON t BEGIN UPDATE t SET NAME = new.NAME WHERE id = old.NAME; END;`,
		} {
			if word == "temp" { // temp.n belongs to SQLite
				source = strings.ReplaceAll(source, "NAME.n", "5")
			}
			source = "DIALECT 1;" + strings.NewReplacer("NAME", aergosql.Name(word), "WORD", word).Replace(source) + "\n"
			if _, err := sqlcontract.Compile("names", source); err != nil {
				t.Errorf("%s: %v", word, err)
			}
			laid, err := aergosql.Format("names", source)
			if err == nil {
				_, err = sqlcontract.Compile("names", laid)
			}
			if err != nil {
				t.Errorf("%s, laid out: %v\n%s", word, err, laid)
			}
		}
	}
}

func memory(t *testing.T) *sqlite.Conn {
	t.Helper()
	conn, err := sqlite.Open(":memory:", sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func prepare(conn *sqlite.Conn, sql string) error {
	st, _, err := conn.Prepare(sql)
	if err == nil {
		err = st.Finalize()
	}
	return err
}

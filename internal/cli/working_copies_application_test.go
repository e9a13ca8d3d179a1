package cli_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// olderSite returns a site whose sqlite3 rounds 2.675 up, unlike the linked SQLite.
func olderSite(t *testing.T, sql string) site {
	t.Parallel()
	s := newSite(t)
	if s.sql("SELECT round(2.675, 2)") != "2.68" {
		t.Skip("NOT JUDGED: this sqlite3 rounds like the linked SQLite; the test runs with one that rounds 2.675 to 2.68, such as 3.40 of Debian 12")
	}
	s.sql(sql)
	return s
}

func (s site) prints(text string, args ...string) {
	s.Helper()
	if out := s.aergo(args...); !strings.Contains(out, text) {
		s.Fatalf("aergo %s must print %q:\n%s", strings.Join(args, " "), text, out)
	}
}

const linesWithIndex = `CREATE TABLE line (id INTEGER PRIMARY KEY, price REAL, qty REAL, note);
	CREATE INDEX cents ON line (round(price * qty, 2));
	INSERT INTO line VALUES (1, 1, 1, ''), (2, 3, 1, '');`

func TestCommitRefusesWhatIsComputedDifferently(t *testing.T) {
	s := olderSite(t, linesWithIndex+"CREATE TABLE a (x, y AS (round(x, 2)) STORED); CREATE TABLE b (x CHECK (round(x, 2) <> 2.67))")
	s.aergo("track", s.file)
	for table, object := range map[string]string{
		"line (price, qty) SELECT 2.675, 1": `the index "cents" for row id=3`,
		"a SELECT 2.675":                    `the stored column "y" for row rowid=1`,
		"b SELECT 2.675":                    `CHECK (round(x, 2) <> 2.67) for row rowid=1`,
	} {
		s.sql("INSERT INTO " + table)
		s.refuses(object, "commit")
		s.aergo("checkout", "app", "--force")
	}
	s.equal("integrity_check", s.sql("PRAGMA integrity_check"), "ok")
}

// Neither side has the product 0.575, so no commit has shown how the application rounds it.
func TestAMergedRowIsComputedDifferently(t *testing.T) {
	s := olderSite(t, linesWithIndex)
	s.aergo("track", s.file)
	s.aergo("switch", "-c", "draft")
	s.commit("UPDATE line SET price = 1.15 WHERE id = 1")
	s.aergo("switch", "main")
	s.commit("UPDATE line SET qty = 0.5 WHERE id = 1")

	before := s.dump()
	s.refuses(`the index "cents" for row id=1`, "merge", "draft")
	s.equal("the file", s.dump(), before)
	s.aergo("switch", "draft")
	s.refuses("--force", "switch", "main")
	s.refuses("--force", "checkout", "app", filepath.Join(t.TempDir(), "copy.db"), "--at", "main")

	s.prints(`REINDEX "cents"`, "checkout", "app", "--at", "main", "--force")
	s.sql("REINDEX cents")
	s.aergo("switch", "main")

	// The ledger has that row now. Other rows can change, but aergo cannot replace its entry in the index.
	s.aergo("switch", "-c", "notes")
	s.commit("UPDATE line SET note = 'paid' WHERE id = 2")
	s.aergo("switch", "main")
	s.refuses(`the index "cents" for row id=1`, "switch", "draft")
	s.equal("integrity_check", s.sql("PRAGMA integrity_check"), "ok")

	clone := filepath.Join(t.TempDir(), "clone")
	s.aergo("clone", s.dir, clone)
	s.dir = clone
	s.prints(`REINDEX "cents"`, "checkout", "app", "app.db")
}

func TestStatisticsBlockNothing(t *testing.T) {
	t.Parallel()
	s := tracked(t, "CREATE TABLE t (id INTEGER PRIMARY KEY, n); CREATE INDEX by_n ON t (n); CREATE TABLE u (a UNIQUE); INSERT INTO t VALUES (1, 1)")
	s.aergo("switch", "-c", "draft")
	s.commit("INSERT INTO t VALUES (2, 2)")
	s.sql("ANALYZE")
	s.prints("Updated", "switch", "main")
	s.checkClean()

	s.commit("INSERT INTO t VALUES (3, 3), (4, 3); ANALYZE")
	s.aergo("switch", "draft")
	s.commit("INSERT INTO u VALUES (1); ANALYZE")
	s.sql("DROP TABLE sqlite_stat1")
	s.aergo("switch", "main")
	s.sql("INSERT INTO sqlite_stat1 VALUES ('u', NULL, '7')")
	s.prints("Updated", "merge", "draft")
	s.equal("the rows", s.sql("SELECT count(*) FROM t, u; PRAGMA integrity_check"), "4\nok")

	s.sql("ANALYZE; DELETE FROM u")
	s.refuses("uncommitted changes", "switch", "draft")
}

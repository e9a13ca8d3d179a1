package sqlite

import (
	"fmt"
	"path/filepath"
	"testing"

	sqlite3 "modernc.org/sqlite/lib"
)

// statementJournal returns the address of the statement journal of the main database.
func statementJournal(c *Conn) uintptr {
	main := deref[sqlite3.TDb](deref[sqlite3.Tsqlite3](c.db).FaDb)
	shared := deref[sqlite3.TBtShared](deref[sqlite3.TBtree](main.FpBt).FpBt)
	return deref[sqlite3.TPager](shared.FpPager).Fsjfd
}

func TestStatementJournalRestoresPages(t *testing.T) {
	for _, story := range []struct {
		pages   int
		options Options
		hasFile bool
	}{
		{200, Options{WAL: true, Exclusive: true}, false},
		{1500, Options{WAL: true}, true},
		{1500, Options{}, true},
	} {
		c := openAt(t, filepath.Join(t.TempDir(), "db"), story.options, "PRAGMA temp_store = FILE; PRAGMA synchronous = OFF; CREATE TABLE t (v TEXT); BEGIN")
		fill := "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d) INSERT INTO t SELECT format('%%03000d', i) FROM n"
		check(t, c.Exec(fmt.Sprintf(fill, story.pages)))

		for range 2 { // the second savepoint writes over the first one's pages
			check(t, c.Exec("SAVEPOINT s; UPDATE t SET v = replace(v, '0', 'x')"))
			journal := statementJournal(c)
			if deref[journalFile](journal).FpMethods != address(&journalMethods) {
				t.Fatal("SQLite has opened the journal itself")
			}
			if hasFile := restMethods(journal) != nil; hasFile != story.hasFile {
				t.Errorf("%d pages have a file: %t", story.pages, hasFile)
			}

			check(t, c.Exec("ROLLBACK TO s; RELEASE s"))
			want(t, c, "SELECT count(*) FROM t WHERE v = format('%03000d', rowid)", fmt.Sprint(story.pages))
		}
		check(t, c.Exec("COMMIT"))
	}
}

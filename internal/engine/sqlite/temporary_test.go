package sqlite

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// Temporary counts all data in sorters and temporary tables, in memory or on disk. A statement that
// only reads has none.
func TestTemporary(t *testing.T) {
	tier.Slow(t)
	const rows, size = 8000, 500
	for _, mode := range []string{"FILE", "MEMORY"} {
		c := open(t)
		check(t, c.Exec("PRAGMA temp_store = "+mode+"; CREATE TABLE t (k INTEGER PRIMARY KEY, s TEXT);"+
			"INSERT INTO t WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r LIMIT 8000) SELECT i, hex(zeroblob(250)) FROM r;"+
			"CREATE TABLE one (k); INSERT INTO one VALUES (1); CREATE TABLE log (n);"+
			"CREATE TRIGGER sorts AFTER UPDATE ON one BEGIN INSERT INTO log SELECT count(*) FROM (SELECT s FROM t ORDER BY s || k LIMIT -1 OFFSET 1); END"))
		for _, x := range []struct {
			sql    string
			copies float64 // expected size, as a multiple of the table's
		}{
			{"SELECT sum(length(s)) FROM t", 0},
			{"SELECT sum(length(s)) FROM (SELECT s FROM t ORDER BY k % 7 LIMIT -1 OFFSET 1)", 1},
			{"SELECT count(*) FROM (SELECT DISTINCT s || k FROM t)", 1},
			{"WITH m AS MATERIALIZED (SELECT s, k + 1 AS k FROM t) SELECT count(a.s) + count(b.s) FROM m AS a, m AS b WHERE a.k = 5 AND b.k = 6", 1},
			{"SELECT sum(n) FROM (SELECT length(max(s) OVER ()) AS n FROM t)", 1},
			{"UPDATE one SET k = 2", 1},
		} {
			st, _, err := c.Prepare(x.sql)
			check(t, err)
			var most uint64
			c.SetProgress(100, func() bool {
				most = max(most, st.Temporary())
				return false
			})
			_, err = st.Step()
			check(t, err)
			c.SetProgress(0, nil)
			check(t, st.Reset())
			if got := float64(most) / (rows * size); got < 0.95*x.copies || got > 0.2+1.5*x.copies {
				t.Errorf("%s, temp_store %s: %d bytes, %.2f copies", x.sql, mode, most, got)
			}
			if left := st.Temporary(); left != 0 {
				t.Errorf("%s: %d bytes afterwards", x.sql, left)
			}
			st.Finalize()
		}
	}
}

// Temporary does not depend on where a sorter's runs end, which differs between processors.
func TestTemporaryRuns(t *testing.T) {
	tier.Slow(t)
	const rows, record = 60_000, 2 + 4 + 3 + 1000 // a record: length, header, number, blob
	const want = rows*record + 4096               // plus the queue of the recursion
	for _, cache := range []int{3 << 10, 5 << 10, 80 << 10} {
		c, err := Open(":memory:", Options{CacheKiB: cache})
		check(t, err)
		check(t, c.Exec("PRAGMA temp_store = FILE"))
		st, _, err := c.Prepare("WITH RECURSIVE r(i) AS (SELECT 100000 UNION ALL SELECT i + 1 FROM r LIMIT 60000) SELECT i, zeroblob(1000) FROM r ORDER BY i DESC")
		check(t, err)
		var most uint64
		c.SetProgress(100, func() bool {
			most = max(most, st.Temporary())
			return false
		})
		_, err = st.Step()
		check(t, err)
		if sum := st.Temporary(); sum != most || sum != want {
			t.Errorf("a cache of %d KiB: %d bytes, at most %d, not %d", cache, sum, most, want)
		}
		check(t, c.Close())
	}
}

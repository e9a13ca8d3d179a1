package sqlcontract

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// temporaryFiles is the size of all deleted files that this process has open, which
// SQLite's are, where the system tells; elsewhere zero.
func temporaryFiles() (sum uint64) {
	open, _ := filepath.Glob("/proc/self/fd/*")
	for _, fd := range open {
		if to, err := os.Readlink(fd); err == nil && strings.HasSuffix(to, "(deleted)") && !strings.HasPrefix(to, "/memfd:") { // those are of modules
			if at, err := os.Stat(fd); err == nil {
				sum += uint64(at.Size())
			}
		}
	}
	return sum
}

// What a call puts on the temporary disk is bounded by its gas.
func TestTemporaryBytesCost(t *testing.T) {
	tier.Slow(t)
	const gas = 300_000
	shapes := []struct{ name, query string }{
		{"sort of wide rows", "SELECT sum(length(s)) FROM (SELECT a.s || b.k AS s FROM doc AS a, doc AS b, doc AS c ORDER BY b.k + c.k LIMIT -1 OFFSET 1)"},
		{"DISTINCT", "SELECT count(*) FROM (SELECT DISTINCT a.s || b.k || ' ' || c.k FROM doc AS a, doc AS b, doc AS c)"},
		{"recursive CTE", "WITH RECURSIVE r(i, s) AS (SELECT 1, :s UNION SELECT i + 1, s FROM r) SELECT count(s) FROM r"},
		{"materialized CTE", "WITH m AS MATERIALIZED (SELECT a.s, b.k + c.k AS k FROM doc AS a, doc AS b, doc AS c) SELECT count(x.s) + count(y.s) FROM m AS x, m AS y WHERE x.k = -1 AND y.k = -1"},
		{"window", "SELECT sum(length(s)) FROM (SELECT max(a.s) OVER (ORDER BY b.k ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING) AS s FROM doc AS a, doc AS b, doc AS c)"},
		{"group_concat", "SELECT max(length(g)) FROM (SELECT group_concat(a.s) AS g FROM doc AS a, doc AS b, doc AS c GROUP BY b.k, c.k, a.k)"},
		{"automatic index", "SELECT count(*) FROM (SELECT a.s, b.k + c.k AS k FROM doc AS a, doc AS b, doc AS c) AS x, doc AS y WHERE x.k = y.n AND x.s = y.s"},
	}
	source := "DIALECT 1;\nCREATE TABLE doc (k INTEGER PRIMARY KEY, n INTEGER, s TEXT);\n" +
		"CREATE ACTION fill(:s TEXT) PUBLIC AS BEGIN INSERT INTO doc WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r LIMIT 100) SELECT i, i, :s || i FROM r; END;\n"
	for i, x := range shapes {
		source += fmt.Sprintf("CREATE ACTION a%d(:s TEXT) PUBLIC AS BEGIN LET :x = (%s); END;\n", i, x.query)
	}
	for _, length := range []int{900, 7000, 60_000} {
		w := newWorld(t, t.TempDir())
		w.deploy("mallory", "disk", source)
		text := strings.Repeat("a", length)
		fill := w.request("bob", "disk", "fill", args{"s": text})
		fill.GasLimit = MaxGas
		w.good(w.sign("bob", fill))
		for i, x := range shapes {
			r := w.request("bob", "disk", fmt.Sprint("a", i), args{"s": text})
			r.GasLimit = gas
			tx := w.sign("bob", r)
			var kept, files uint64
			before := temporaryFiles()
			db := w.tree.open["disk"]
			look := db.look
			db.look = func() bool {
				kept, files = max(kept, db.running.Temporary()), max(files, max(temporaryFiles(), before)-before)
				return look()
			}
			answer := w.block(tx)[0]
			db.look = look
			t.Logf("%5d bytes, %-18s %6.1f MiB, %6.1f MiB in files, for %d gas %s", length, x.name, float64(kept)/(1<<20), float64(files)/(1<<20), answer.Gas, answer.Code)
			if max(kept, files) > gas*32+2<<20 {
				t.Errorf("%s of texts of %d bytes: %d gas take %d bytes, and %d in files", x.name, length, answer.Gas, kept, files)
			}
		}
	}
}

// What a call pays for temporary bytes does not hang on its limit, though that
// decides how often the meter looks.
func TestTemporaryBytesAndLimit(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "sorts", "DIALECT 1;\nCREATE ACTION go() PUBLIC AS BEGIN LET :n = (WITH RECURSIVE r(i, s) AS (SELECT 1, hex(zeroblob(200)) UNION SELECT i + 1, s FROM r LIMIT 3000) SELECT count(s) FROM r); END;\n")
	need := w.good(w.tx("bob", "sorts.go", nil)).Gas
	for _, less := range []uint64{0, 1} {
		r := w.request("bob", "sorts", "go", nil)
		r.GasLimit = need - less
		if answer := w.block(w.sign("bob", r))[0]; answer.Gas != need-less || (answer.Code == "AG0420") != (less == 1) {
			t.Errorf("with a limit of %d: %d gas, %s", need-less, answer.Gas, answer.Code)
		}
	}
}

package sqlite

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

const digestOfRows = "SELECT count(*) || ' ' || sum(id * n % 1009) || ' ' || sum(length(pad)) FROM t"

// openOrigin opens a database of about 200 pages that makes a checkpoint after 20 frames.
func openOrigin(t *testing.T) (c *Conn, path string) {
	path = filepath.Join(t.TempDir(), "origin.db")
	c = openAt(t, path, Options{WAL: true, Exclusive: true}, "PRAGMA synchronous = OFF")
	c.CheckpointAfter(20)
	err := c.Exec(`CREATE TABLE t(id INTEGER PRIMARY KEY, n INTEGER, pad BLOB); CREATE INDEX by_n ON t(n);
		WITH RECURSIVE i(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM i WHERE i < 2000) INSERT INTO t SELECT i, i, zeroblob(350) FROM i`)
	if err != nil {
		t.Fatal(err)
	}
	return c, path
}

func openFork(t *testing.T, origin *Conn, dir string) *Conn {
	path, release, err := origin.Fork(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer release()

	c := openAt(t, path, Options{WAL: true, CacheKiB: 40}, "PRAGMA synchronous = OFF")
	c.CheckpointAfter(20)
	return c
}

func valueIn(t *testing.T, c *Conn, sql string) any {
	t.Helper()
	v, err := c.Value(sql)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// Each fork must stay equal to a whole copy that gets the same writes, whatever its origin does.
func TestForksAreLikeCopies(t *testing.T) {
	origin, path := openOrigin(t)
	dir, random := t.TempDir(), rand.New(rand.NewPCG(1, 2))
	writes := []string{
		"UPDATE t SET n = n + 1 WHERE id BETWEEN ?1 AND ?1 + 30",
		"DELETE FROM t WHERE id BETWEEN ?1 AND ?1 + 25",
		"INSERT OR REPLACE INTO t VALUES (?1, ?1, zeroblob(9000))",
	}
	write := func(conns ...*Conn) {
		sql, id := writes[random.IntN(len(writes))], random.Int64N(2100)
		for _, c := range conns {
			if err := c.Each(sql, nil, id); err != nil {
				t.Fatal(err)
			}
		}
	}

	var pairs [][2]*Conn
	for round := range 300 {
		write(origin)
		if round%70 == 0 {
			whole, err := origin.TemporaryCopy()
			if err != nil {
				t.Fatal(err)
			}
			defer whole.Close()
			pairs = append(pairs, [2]*Conn{openFork(t, origin, dir), whole})
		}
		write(pairs[random.IntN(len(pairs))][:]...)
	}
	if log, err := os.Stat(path + "-wal"); err != nil || log.Size() > 300*4096 {
		t.Errorf("the forks have kept the log from being reset: %v, %v", log, err)
	}

	compare := func() {
		for i, pair := range pairs {
			pair[0].ReleaseMemory()
			if got, want := valueIn(t, pair[0], digestOfRows), valueIn(t, pair[1], digestOfRows); got != want {
				t.Errorf("fork %d has %v, its copy has %v", i, got, want)
			}
			if got := valueIn(t, pair[0], "PRAGMA integrity_check"); got != "ok" {
				t.Errorf("fork %d: %v", i, got)
			}
		}
	}
	compare()
	if err := origin.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path + "-wal"); err == nil {
		t.Error("the forks keep the log of a closed origin")
	}
	compare()
}

func TestAForkCopiesNothingAndEndsWithItsLastReader(t *testing.T) {
	origin, _ := openOrigin(t)
	dir := t.TempDir()
	writer, reader := openFork(t, origin, dir), open(t)
	if err := writer.Exec("UPDATE t SET n = -1 WHERE id = 7"); err != nil {
		t.Fatal(err)
	}
	if n := len(writer.fork.slots); n > 0 {
		t.Errorf("the fork has copied %d pages", n)
	}

	if err := reader.Attach(writer.fork.path, "f"); err != nil {
		t.Fatal(err)
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	if got := valueIn(t, reader, "SELECT id FROM f.t WHERE n = -1"); got != int64(7) {
		t.Errorf("the reader finds %v", got)
	}
	if got := valueIn(t, origin, "SELECT n FROM t WHERE id = 7"); got != int64(7) {
		t.Errorf("the origin has %v", got)
	}

	if err := reader.Close(); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(dir); len(left) > 0 || err != nil {
		t.Errorf("the fork has left %v, %v", left, err)
	}
}

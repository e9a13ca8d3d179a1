//go:build unix

package sqlite

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// Readers in the writer's process keep their snapshots, also after it has closed, without a file for shared memory and its locks.
func TestExclusiveFileServesItsOwnProcess(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	start := func(path string, o Options, sql string) *Conn {
		t.Helper()
		c, err := Open(path, o)
		if err == nil {
			t.Cleanup(func() { _ = c.Close() })
			err = c.Exec(sql)
		}
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	exclusive := Options{WAL: true, Exclusive: true}
	writer := start(path, exclusive, "CREATE TABLE t(n); INSERT INTO t VALUES (1)")
	readers := []*Conn{
		start(path, Options{WAL: true, Exclusive: true, ReadOnly: true}, "BEGIN; SELECT n FROM t"),
		start(":memory:", Options{}, "ATTACH '"+path+"' AS a; BEGIN; SELECT n FROM t"),
	}
	if err := errors.Join(writer.Exec("UPDATE t SET n = n + 1"), writer.Close()); err != nil {
		t.Fatal(err)
	}
	start(path, exclusive, "UPDATE t SET n = n + 1; PRAGMA wal_checkpoint")
	for i, reader := range readers {
		reader.ReleaseMemory() // so it reads the files again
		for _, want := range []int64{1, 3} {
			got, err := reader.Value("SELECT n FROM t")
			if err = errors.Join(err, reader.Exec("COMMIT; BEGIN")); err != nil || got != want {
				t.Errorf("reader %d got %v, %v; want %d", i, got, err, want)
			}
		}
	}
	if _, err := os.Stat(path + "-shm"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the file for shared memory should not exist: %v", err)
	}
}

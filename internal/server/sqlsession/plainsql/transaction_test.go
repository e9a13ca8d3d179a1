package plainsql

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

func TestUpgradeWaitsForALockButRefusesAnOldSnapshot(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	open := func(statements ...string) *sqlite.Conn {
		conn, err := sqlite.Open(path, sqlite.Options{WAL: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		for _, sql := range statements {
			if err := conn.Exec(sql); err != nil {
				t.Fatal(err)
			}
		}
		return conn
	}
	holder := open("CREATE TABLE t (x)", "BEGIN IMMEDIATE")
	first, second := open("BEGIN", "SELECT * FROM t"), open("BEGIN", "SELECT * FROM t")
	released := make(chan error)
	time.AfterFunc(20*time.Millisecond, func() { released <- holder.Exec("ROLLBACK") })
	if err := errors.Join(upgrade(first), <-released, first.Exec("INSERT INTO t VALUES (1)"), first.Exec("COMMIT")); err != nil {
		t.Fatal(err)
	}
	err := upgrade(second)
	if e, is := errors.AsType[*sqlite.Error](err); !is || e.Code != sqlite.CodeBusySnapshot {
		t.Errorf("a transaction that read before the commit got %v", err)
	}
}

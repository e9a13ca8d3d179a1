package sqldriver_test

import (
	"context"
	"database/sql"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// onFakeClock runs a test whose time passes only while everybody waits.
func onFakeClock(t *testing.T, test func(s site)) {
	r, _ := ledger(t, "") // the first store starts goroutines that last as long as the process
	defer r.Close()
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // until the idle commit workers have ended
		test(newSite(t))
	})
}

func increment(db *sql.DB) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	var n int
	if err := tx.QueryRow("SELECT n FROM t").Scan(&n); err != nil {
		return err
	} else if _, err := tx.Exec("UPDATE t SET n = ?", n+1); err != nil {
		return err
	}
	return tx.Commit()
}

func TestPlainContendedRow(t *testing.T) {
	for name, c := range map[string]struct {
		connections, readers int
		immediate            bool
	}{"unlimited pool": {}, "small pool": {connections: 4}, "immediate after many readers": {8, 50, true}} {
		t.Run(name, func(t *testing.T) {
			onFakeClock(t, func(s site) {
				for range c.readers {
					s.ok(s.begin("SELECT * FROM t").Commit())
				}
				db := s.open(sqldriver.Options{Key: s.key, Immediate: c.immediate})
				db.SetMaxOpenConns(c.connections)
				var wg sync.WaitGroup
				for range 200 {
					wg.Go(func() {
						if err := errors.Join(increment(db), db.QueryRow("SELECT n FROM t WHERE n > 0").Scan(new(int))); err != nil {
							s.Error(err)
						}
					})
				}
				wg.Wait()
				s.stored("SELECT n FROM t", "200")
			})
		})
	}
}

// The first connections to a new branch make one file, and draw one range of keys.
func TestPlainPoolStartsAtOnce(t *testing.T) {
	s := newSite(t)
	_, err := s.repo.CreateBranch("side", "main", s.key, false)
	s.ok(err)
	db := s.open(sqldriver.Options{Key: s.key, Branch: "side"})
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			if _, err := db.Exec("INSERT INTO t (n) VALUES (1)"); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	s.want(db, "SELECT count(*), max(id) - min(id) FROM t WHERE n = 1", "20 19")
}

func TestPlainAbandonedWriter(t *testing.T) {
	onFakeClock(t, func(s site) {
		tx, start := s.begin("UPDATE t SET n = 100"), time.Now()
		s.want(s.db, "SELECT n FROM t", "0")
		s.ok(increment(s.db))
		if waited := time.Since(start).Round(time.Second); waited != txlock.Idle {
			s.Errorf("the next writer has waited %s", waited)
		}
		s.refused(tx, "INSERT INTO t (n) VALUES (1)", fault.SerializationFailure)
		if err := tx.Commit(); coded(err) != fault.SerializationFailure {
			s.Error(err)
		}
		tx = s.begin("UPDATE t SET n = n + 1")
		time.Sleep(time.Hour) // nobody waits
		s.ok(tx.Commit())
		s.stored("SELECT n FROM t", "2")
	})
}

// What an old snapshot lacks must never be signed as deleted.
func TestPlainOldSnapshotSignsNothing(t *testing.T) {
	for _, write := range []string{"UPDATE t SET n = 9", "CREATE TABLE IF NOT EXISTS t (x)", "ALTER TABLE t ADD x", "PRAGMA user_version = 1"} {
		onFakeClock(t, func(s site) {
			tx, conn := s.begin("SELECT * FROM t"), s.conn(s.db)
			rows, err := conn.QueryContext(s.Context(), "SELECT * FROM t")
			s.ok(err)
			defer rows.Close()
			s.exec(s.db, "INSERT INTO t VALUES (2, 2); CREATE TABLE u AS SELECT 3")
			s.refused(tx, write, fault.SerializationFailure)
			s.ok(tx.Commit())
			s.refused(conn, write, fault.SerializationFailure)
			s.stored("SELECT * FROM t, u", "1 0 3;2 2 3")
		})
	}
}

func TestPlainMergeDuringTransaction(t *testing.T) {
	onFakeClock(t, func(s site) {
		committed := make(chan error, 1)
		s.mergeIn("UPDATE t SET n = 'side'", func() {
			tx := s.begin("INSERT INTO t (n) SELECT n FROM t")
			time.AfterFunc(10*time.Second, func() { committed <- tx.Commit() })
		})
		s.ok(<-committed)
		s.stored("SELECT n FROM t", "side;0")
	})
}

func TestPlainTransactionBesideContract(t *testing.T) {
	s := newSite(t)
	tx := s.begin("UPDATE t SET n = 1")
	put(t, s.repo, s.key, "", 1, nil)
	s.want(s.db, "SELECT n FROM t", "0")
	s.ok(tx.Commit())
	s.stored("SELECT n FROM t", "1")
}

// Two goroutines write two databases in opposite order. Each transaction has one lock, so only the limit on idle time can end this.
func TestPlainCrossedWriters(t *testing.T) {
	onFakeClock(t, func(s site) {
		other := s
		other.db = sql.OpenDB(sqldriver.Connector(s.repo, sqldriver.Options{Key: s.key, Database: "other"}))
		defer other.db.Close()
		s.exec(other.db, "CREATE TABLE t AS SELECT 0 AS n")
		var wg sync.WaitGroup
		for tx, next := range map[*sql.Tx]*sql.DB{s.begin("DELETE FROM t"): other.db, other.begin("DELETE FROM t"): s.db} {
			wg.Go(func() {
				if err := errors.Join(increment(next), tx.Rollback()); err != nil {
					s.Error(err)
				}
			})
		}
		wg.Wait()
		s.stored("SELECT n FROM t", "1")
	})
}

func TestPlainWaitingEnds(t *testing.T) {
	onFakeClock(t, func(s site) {
		tx := s.begin("UPDATE t SET n = 1")
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		if _, err := s.db.ExecContext(ctx, "DELETE FROM t"); !errors.Is(err, context.DeadlineExceeded) {
			s.Error(err)
		}
		var wg sync.WaitGroup
		wg.Go(func() { s.refused(s.db, "DELETE FROM t", fault.LockTimeout) })
		for range txlock.Timeout/time.Second + 1 {
			time.Sleep(time.Second)
			s.exec(tx, "SELECT 1")
		}
		wg.Wait()
		s.ok(tx.Commit())
		s.stored("SELECT n FROM t", "1")
	})
}

func TestPlainCancel(t *testing.T) {
	s := newSite(t)
	const endless = "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c) SELECT x FROM c WHERE x < 3"
	interrupt := func(q runner, query string) {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		if _, err := q.ExecContext(ctx, query); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: %v", query, err)
		}
	}
	interrupt(s.db, endless)
	interrupt(s.db, "INSERT INTO t (n) "+endless)
	tx := s.begin("UPDATE t SET n = 100")
	interrupt(tx, "INSERT INTO t (n) "+endless)
	s.ok(tx.Rollback())

	ctx, cancel := context.WithCancel(t.Context())
	tx, err := s.db.BeginTx(ctx, nil)
	s.ok(err)
	s.exec(tx, "DELETE FROM t")
	cancel()
	s.ok(increment(s.db))
	s.stored("SELECT n FROM t", "1")
}

// SQLite would run the rest of such a transaction statement by statement.
func TestPlainRolledBackByStatement(t *testing.T) {
	s := newSite(t)
	tx := s.begin("UPDATE t SET n = 1")
	s.refused(tx, "INSERT OR ROLLBACK INTO t VALUES (1, 1)", fault.UniqueViolation)
	s.refused(tx, "DELETE FROM t", fault.TransactionAborted)
	if err := tx.Commit(); coded(err) != fault.TransactionAborted {
		t.Error(err)
	}
	s.stored("SELECT n FROM t", "0")
}

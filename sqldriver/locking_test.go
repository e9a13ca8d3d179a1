package sqldriver_test

import (
	"crypto"
	"database/sql"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/lockwait"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// A depotWithRowLocks is a DB on the contract depot, whose table total has the rows (1, 0) and (2, 0).
type depotWithRowLocks struct {
	*testing.T
	db   *sql.DB
	repo *repo.Repository
	key  crypto.Signer
}

func openWithRowLocks(t *testing.T, r *repo.Repository, key crypto.Signer) depotWithRowLocks {
	d := depotWithRowLocks{t, sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Key: key, Locking: "rows"})), r, key}
	t.Cleanup(func() { d.ends(d.db.Close(), "") })
	d.runs(d.db, "DELETE FROM depot.total; INSERT INTO depot.total VALUES (1, 0), (2, 0)")
	return d
}

func newDepotWithRowLocks(t *testing.T) depotWithRowLocks {
	r, key := ledger(t, "")
	t.Cleanup(func() { _ = r.Close() }) // it is in memory
	if _, err := r.Deploy(t.Context(), key, "", "depot", depot); err != nil {
		t.Fatal(err)
	}
	return openWithRowLocks(t, r, key)
}

// inBothPlaces runs a test where the blocks are made, and in a clone whose writes wait for a push.
func inBothPlaces(t *testing.T, test func(d depotWithRowLocks)) {
	tier.Slow(t)
	t.Run("producer", func(t *testing.T) { test(newDepotWithRowLocks(t)) })
	t.Run("offline", func(t *testing.T) {
		v := newVan(t)
		d := openWithRowLocks(t, v.clone.Offline(), v.key)
		test(d)

		const digest = "SELECT sum(id * 1000 * n + n) FROM depot.total"
		var seen int
		v.ok(d.db.QueryRow(digest).Scan(&seen))
		v.delivers(offlineWrite{read: digest}, seen)
	})
}

// A handle is a DB or a transaction.
type handle interface {
	Exec(query string, args ...any) (sql.Result, error)
	QueryRow(query string, args ...any) *sql.Row
}

// ends requires an error with a code, or none.
func (d depotWithRowLocks) ends(err error, code string) {
	d.Helper()
	if code == "" && err != nil || code != "" && coded(err) != code {
		d.Fatalf("got %v (%s), want the code %q", err, coded(err), code)
	}
}

func (d depotWithRowLocks) begin(level sql.IsolationLevel) *sql.Tx {
	d.Helper()
	tx, err := d.db.BeginTx(d.Context(), &sql.TxOptions{Isolation: level})
	d.ends(err, "")
	return tx
}

func (d depotWithRowLocks) runs(on handle, query string) {
	d.Helper()
	_, err := on.Exec(query)
	d.ends(err, "")
}

func (d depotWithRowLocks) reads(on handle, want int, query string, args ...any) {
	d.Helper()
	var got int
	d.ends(on.QueryRow(query, args...).Scan(&got), "")
	if got != want {
		d.Fatalf("%s gives %d, want %d", query, got, want)
	}
}

// waits begins a statement that must wait for a lock. The channel gets its error.
func (d depotWithRowLocks) waits(on handle, query string) <-chan error {
	d.Helper()
	return d.startWaiting(query, func() error {
		_, err := on.Exec(query)
		return err
	})
}

func (d depotWithRowLocks) startWaiting(name string, operation func() error) <-chan error {
	d.Helper()
	ended, before := make(chan error, 1), lockwait.Count()
	go func() { ended <- operation() }()

	for lockwait.Count() <= before {
		select {
		case err := <-ended:
			d.Fatalf("%s has not waited: %v", name, err)
		case <-time.After(time.Millisecond):
		}
	}
	return ended
}

func TestWritersWaitOnlyForTheirRows(t *testing.T) {
	inBothPlaces(t, func(d depotWithRowLocks) {
		holder, other := d.begin(sql.LevelDefault), d.begin(sql.LevelDefault)
		d.reads(holder, 0, "SELECT n FROM depot.total WHERE id = ? FOR UPDATE", 1)
		d.reads(other, 2, "SELECT id FROM depot.total ORDER BY id LIMIT :n FOR UPDATE SKIP LOCKED", sql.Named("n", 1))
		d.runs(other, "UPDATE depot.total SET n = 5 WHERE id = 2")
		d.ends(other.Commit(), "")
		d.ends(d.db.QueryRow("SELECT n FROM depot.total FOR SHARE NOWAIT").Err(), fault.LockTimeout)

		statement := d.waits(d.db, "UPDATE depot.total SET n = n + 1 WHERE id = 1")
		call := d.waits(d.db, "CALL depot.tally(1)")
		d.runs(holder, "UPDATE depot.total SET n = 10 WHERE id = 1")
		d.ends(holder.Commit(), "")
		d.ends(<-statement, "")
		d.ends(<-call, "")
		d.reads(d.db, 17, "SELECT sum(n) FROM depot.total")
	})
}

func TestIsolationLevels(t *testing.T) {
	inBothPlaces(t, func(d depotWithRowLocks) {
		for _, c := range []struct {
			level       sql.IsolationLevel
			seesCommits bool
			commit      string
		}{
			{sql.LevelDefault, true, ""}, {sql.LevelReadUncommitted, true, ""}, {sql.LevelReadCommitted, true, ""},
			{sql.LevelRepeatableRead, false, ""}, {sql.LevelSnapshot, false, ""},
			{sql.LevelSerializable, false, fault.SerializationFailure}, {sql.LevelLinearizable, false, fault.SerializationFailure},
		} {
			d.Log(c.level)
			d.runs(d.db, "UPDATE depot.total SET n = 0")
			tx := d.begin(c.level)
			d.reads(tx, 0, "SELECT n FROM depot.total WHERE id = 1")
			d.runs(tx, "UPDATE depot.total SET n = 2 WHERE id = 2")
			d.runs(d.db, "UPDATE depot.total SET n = 1 WHERE id = 1")

			want := 0
			if c.seesCommits {
				want = 1
			}
			d.reads(tx, want, "SELECT n FROM depot.total WHERE id = 1")
			d.ends(tx.Commit(), c.commit)
		}
	})
}

func TestDeadlockOfRows(t *testing.T) {
	inBothPlaces(t, func(d depotWithRowLocks) {
		first, second := d.begin(sql.LevelDefault), d.begin(sql.LevelDefault)
		d.runs(first, "UPDATE depot.total SET n = n + 1 WHERE id = 1")
		d.runs(second, "UPDATE depot.total SET n = n + 10 WHERE id = 2")
		waiting := d.waits(first, "UPDATE depot.total SET n = n + 1 WHERE id = 2")
		_, err := second.Exec("UPDATE depot.total SET n = n + 10 WHERE id = 1")
		d.ends(err, fault.Deadlock)

		d.ends(second.Rollback(), "")
		d.ends(<-waiting, "")
		d.ends(first.Commit(), "")
		d.reads(d.db, 2, "SELECT sum(n) FROM depot.total")
	})
}

// increment adds one to a row, with a value that the client has computed.
func (d depotWithRowLocks) increment(id int) error {
	tx, err := d.db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()

	var n int
	if err := tx.QueryRow("SELECT n FROM depot.total WHERE id = ? FOR UPDATE", id).Scan(&n); err != nil {
		return err
	}
	if _, err := tx.Exec("UPDATE depot.total SET n = ? WHERE id = ?", n+1, id); err != nil {
		return err
	}
	return tx.Commit()
}

func TestLockedRowsNeedNoRetry(t *testing.T) {
	inBothPlaces(t, func(d depotWithRowLocks) {
		var writers sync.WaitGroup
		for writer := range 4 {
			writers.Go(func() {
				for round := range 5 {
					id := 1 + (writer+round)%2
					if err := d.increment(id); err != nil {
						d.Error(err)
					}
					if _, err := d.db.Exec("CALL depot.tally(?)", id); err != nil {
						d.Error(err)
					}
				}
			})
		}
		writers.Wait()
		d.reads(d.db, 40, "SELECT sum(n) FROM depot.total")
	})
}

func TestAMergeWaitsForALockedRow(t *testing.T) {
	tier.Slow(t)
	const insertParcel = "INSERT INTO depot.parcel (n) VALUES (1)"
	for name, c := range map[string]struct{ before, after string }{
		"written":  {"UPDATE depot.total SET n = n + 1 WHERE id = 1", insertParcel},
		"selected": {"SELECT n FROM depot.total WHERE id = 1 FOR UPDATE", "UPDATE depot.total SET n = 1 WHERE id = 1"},
		"inserted": {"INSERT INTO depot.total VALUES (3, 1)", insertParcel},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDepotWithRowLocks(t)
			_, err := d.repo.CreateBranch("side", "main", d.key, false)
			d.ends(err, "")
			_, err = d.repo.Exec(t.Context(), d.key, "side", "UPDATE depot.total SET n = n + 100 WHERE id = 1")
			d.ends(err, "")

			tx := d.begin(sql.LevelDefault)
			d.runs(tx, c.before)
			merged := d.startWaiting("the merge", func() error {
				_, err := d.repo.Merge(t.Context(), d.key, "side", repo.MergeOptions{Into: "main"})
				return err
			})
			d.runs(tx, c.after)
			d.ends(tx.Commit(), "")
			d.ends(<-merged, "")
			d.reads(d.db, 101, "SELECT sum(n) FROM depot.total")
		})
	}
}

// TestCommitForAnotherProducer: the clients of other validators do not see the locks here, so the signed call itself must protect a value
// that was computed from a query.
func TestCommitForAnotherProducer(t *testing.T) {
	d := newDepotWithRowLocks(t)
	tx, err := d.repo.Begin("main", keys.Account(d.key))
	d.ends(err, "")
	tx.SetIsolation(repo.ReadCommitted)
	for _, statement := range []string{"SELECT n FROM depot.total WHERE id = 1 FOR UPDATE", "UPDATE depot.total SET n = 1 WHERE id = 1"} {
		rows, err := tx.Query(t.Context(), d.repo, statement)
		d.ends(err, "")
		d.ends(rows.Close(), "")
	}
	call, _, err := tx.Call(d.repo)
	d.ends(err, "")
	tx.Rollback()

	d.runs(d.db, "UPDATE depot.total SET n = 100 WHERE id = 1")
	_, err = d.repo.Call(t.Context(), d.key, call)
	d.ends(err, fault.SerializationFailure)
	d.reads(d.db, 100, "SELECT n FROM depot.total WHERE id = 1")
}

func TestChoiceOfLocking(t *testing.T) {
	tier.Slow(t)
	dir := t.TempDir()
	r, key := ledger(t, dir)
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	keyFile := dir + "/key"
	if err := keys.Save(keyFile, key, "", nil); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct{ variable, option, want string }{
		{"", "", "contracts"}, {"rows", "", "rows"}, {"", "&locking=rows", "rows"}, {"rows", "&locking=contracts", "contracts"},
		{"row", "", fault.InvalidDataSource}, {"", "&locking=", fault.InvalidDataSource}, {"", "&locking=rows&database=site", fault.InvalidDataSource},
	} {
		t.Setenv("AERGO_LOCKING", c.variable)
		if got := lockingOf(t, dir+"?key="+keyFile+c.option); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

// lockingOf returns what the transactions of a data source lock, or the code of its error.
func lockingOf(t *testing.T, source string) string {
	db, err := sql.Open(sqldriver.Name, source)
	if err != nil {
		return coded(err)
	}
	defer db.Close()
	d := depotWithRowLocks{T: t, db: db}

	holder := d.begin(sql.LevelDefault)
	defer holder.Rollback()
	d.runs(holder, "INSERT INTO books.t (id) VALUES (1)")
	switch _, err := db.Exec("SELECT id FROM books.t FOR UPDATE NOWAIT"); {
	case err == nil:
		return "rows"
	case coded(err) == fault.LockTimeout:
		return "contracts"
	default:
		return fmt.Sprint(err)
	}
}

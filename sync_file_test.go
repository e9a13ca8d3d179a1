package aergo_test

import (
	"database/sql"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	_ "modernc.org/sqlite"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/workcopy"
)

func writeSQLiteFile(path, statements string) {
	file := must(sql.Open("sqlite", path))
	must(file.Exec(statements))
	check(file.Close())
}

func TestSyncWaitsForTheCommitOfAFile(t *testing.T) {
	tier.Slow(t)
	o := newOffice(t)
	must(o.Database("app").Exec("CREATE TABLE note (id INTEGER PRIMARY KEY)"))
	key := o.hire(aergo.Editor)
	van, path := open(t, t.TempDir(), o.options(key)), filepath.Join(t.TempDir(), "app.db")
	must(workcopy.Checkout(ctx, van, "app", path, workcopy.CheckoutOptions{}))
	writeSQLiteFile(path, "INSERT INTO note VALUES (1)")
	must(workcopy.Commit(ctx, van, "app", workcopy.CommitOptions{}))

	// The lock of the application stops the next commit after it has read the branch.
	application := must(sql.Open("sqlite", path))
	defer application.Close()
	connection := must(application.Conn(ctx))
	defer connection.Close()
	must(connection.ExecContext(ctx, "PRAGMA busy_timeout = 5000; BEGIN EXCLUSIVE; INSERT INTO note VALUES (2)"))

	committed, synced := make(chan error, 1), make(chan error, 1)
	go func() { committed <- errorOf(workcopy.Commit(ctx, van, "app", workcopy.CommitOptions{})) }()
	time.Sleep(500 * time.Millisecond)
	go func() { synced <- errorOf(van.Sync(ctx)) }()
	time.Sleep(time.Second)
	must(connection.ExecContext(ctx, "COMMIT"))
	check(<-committed)
	check(<-synced)

	must(van.Sync(ctx))
	wantValue(t, o.Database("app"), "1,2", "SELECT group_concat(id) FROM note")
}

func TestAnOvertakenCommitOfAFileStaysCommitted(t *testing.T) {
	tier.Slow(t)
	for name, losesAnswer := range map[string]bool{"answered": false, "answer lost": true} {
		t.Run(name, func(t *testing.T) {
			n, _ := newRace(t)
			options := n.options(n.hire(aergo.Editor))
			options.HTTPClient = &http.Client{Transport: n}
			van, path := open(t, t.TempDir(), options), filepath.Join(t.TempDir(), "app.db")
			must(workcopy.Checkout(ctx, van, "app", path, workcopy.CheckoutOptions{}))
			writeSQLiteFile(path, "INSERT INTO note VALUES ('van1', 'van')")
			must(workcopy.Commit(ctx, van, "app", workcopy.CommitOptions{}))

			n.ignoresCondition, n.races = true, 1
			if losesAnswer {
				n.syncWithoutAnswer(van)
				must(workcopy.Commit(ctx, van, "app", workcopy.CommitOptions{}))
			}
			must(van.Sync(ctx))
			wantNotes(t, n.DB, "van", 1)

			must(n.Database("app").Exec("DELETE FROM note WHERE author = 'van'"))
			must(van.Sync(ctx))
			if must(workcopy.Commit(ctx, van, "app", workcopy.CommitOptions{})).Changed {
				t.Error("the row was committed a second time")
			}
			must(van.Sync(ctx))
			wantNotes(t, n.DB, "van", 0)
		})
	}
}

// The commit meets a row with its rowid. When it looks for the cause, that row is deleted, and the database is as before.
func TestACommitIsRepeatedAfterAWriteThatHasLeftNoTrace(t *testing.T) {
	tier.Slow(t)
	db, path := open(t, t.TempDir(), aergo.Options{Key: must(keys.New(nil))}), filepath.Join(t.TempDir(), "app.db")
	must(db.Database("app").Exec("CREATE TABLE note (id TEXT PRIMARY KEY)"))
	must(workcopy.Checkout(ctx, db, "app", path, workcopy.CheckoutOptions{}))
	writeSQLiteFile(path, "INSERT INTO note VALUES ('file')")

	attempts := 0
	submit := func(call repo.Call) (repo.Result, error) {
		if attempts++; attempts > 1 {
			return db.Repository().Call(ctx, db.Key(), call)
		}
		must(db.Database("app").Exec("INSERT INTO note VALUES ('brief')"))
		res, err := db.Repository().Call(ctx, db.Key(), call)
		must(db.Database("app").Exec("DELETE FROM note WHERE id = 'brief'"))
		return res, err
	}
	check(workingcopy.With(ctx, db.Repository(), "main", nil, nil, func(s *workingcopy.Set) error { return s.Named("app").Commit(submit, 0) }))
	wantValue(t, db.Database("app"), "file", "SELECT group_concat(id) FROM note")
}

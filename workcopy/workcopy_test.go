package workcopy_test

import (
	"context"
	"crypto"
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
	"github.com/aergo-git/aergo-git/workcopy"
)

// tracked returns a ledger that tracks a file with one note as the database app.
func tracked(t *testing.T) (db testDB, path string) {
	db, dir, remove := openDB()
	t.Cleanup(remove)
	path = filepath.Join(dir, "app.db")
	write(path, notes)
	must(workcopy.Track(t.Context(), db, path, workcopy.TrackOptions{}))
	return db, path
}

func wantError(t *testing.T, want error) func(workcopy.Result, error) {
	return func(_ workcopy.Result, err error) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestACommitIsMergedWithItsBranch(t *testing.T) {
	db, path := tracked(t)
	ctx := t.Context()
	draft := db.newBranch("draft")
	must(workcopy.Update(ctx, draft, "app"))
	write(path, "UPDATE note SET text = 'green'")
	must(workcopy.Commit(ctx, draft, "app", workcopy.CommitOptions{}))
	must(workcopy.Update(ctx, db, "app"))
	must(db.r.Merge(ctx, db.key, "draft", repo.MergeOptions{}))
	write(path, "UPDATE note SET text = 'black'")

	wantError(t, workcopy.ErrUncommitted)(workcopy.Update(ctx, db, "app"))
	wantError(t, repo.ErrConflict)(workcopy.Commit(ctx, db, "app", workcopy.CommitOptions{}))
	if _, err := workcopy.Commit(ctx, db, "app", workcopy.CommitOptions{TakeFile: true, TakeBranch: true}); err == nil {
		t.Error("both sides were taken")
	}
	must(workcopy.Commit(ctx, db, "app", workcopy.CommitOptions{TakeFile: true}))
	if got := db.rows("SELECT text FROM app.note") + draft.rows("SELECT text FROM app.note"); got != "[black][green]" {
		t.Errorf("main and draft have %s", got)
	}
}

func TestACloneNeedsNoNetwork(t *testing.T) {
	office, path := tracked(t)
	van := office.cloneOffline()
	defer van.r.Close()
	ctx, before := t.Context(), van.head()
	path = filepath.Join(filepath.Dir(path), "van.db")
	write(path, notes)

	must(workcopy.Track(ctx, van, path, workcopy.TrackOptions{}))
	write(path, "INSERT INTO note VALUES (2, 'milk')")
	if done := must(workcopy.Commit(ctx, van, "van", workcopy.CommitOptions{})); !done.Changed || !done.Waiting {
		t.Errorf("the commit gives %+v", done)
	}
	if done := must(workcopy.Track(ctx, van, path, workcopy.TrackOptions{})); done.Changed {
		t.Error("a waiting commit was signed again")
	}
	if done := must(workcopy.Update(ctx, van, "van")); done.Changed || texts(path) != "tea milk" {
		t.Errorf("after an update the file has %s", texts(path))
	}
	if got := van.rows("SELECT text FROM van.note ORDER BY id"); got != "[tea] [milk]" || van.head() != before {
		t.Errorf("the clone has %s", got)
	}
}

// overtaken returns a clone whose commit waits, and which has fetched a later commit of the office that makes the first note green.
func overtaken(t *testing.T, statement string) (van testDB, vanPath string) {
	office, path := tracked(t)
	van = office.cloneOffline()
	t.Cleanup(func() { check(van.r.Close()) })
	ctx, vanPath := t.Context(), filepath.Join(filepath.Dir(path), "van.db")
	write(vanPath, notes)
	must(workcopy.Track(ctx, van, vanPath, workcopy.TrackOptions{Database: "app"}))
	write(vanPath, statement)
	must(workcopy.Commit(ctx, van, "app", workcopy.CommitOptions{}))

	office.r = must(repo.Open(office.r.Dir(), repo.Options{}))
	write(path, "UPDATE note SET text = 'green'")
	must(workcopy.Commit(ctx, office, "app", workcopy.CommitOptions{}))
	check(office.r.Close())
	source := must(repo.OpenFolder(office.r.Dir(), van.key, repo.Options{}))
	defer source.Close()
	check(must(van.r.Fetch(ctx, source, repo.FetchOptions{})).Err())
	return van, vanPath
}

func TestAWaitingCommitMeetsNewBlocks(t *testing.T) {
	van, path := overtaken(t, "INSERT INTO note VALUES (2, 'milk')")
	if done := must(workcopy.Update(t.Context(), van, "app")); !done.Changed || texts(path) != "green milk" {
		t.Errorf("the file has %s", texts(path))
	}
}

func TestAWaitingCommitWithAConflictKeepsItsFile(t *testing.T) {
	van, path := overtaken(t, "UPDATE note SET text = 'black'")
	wantError(t, repo.ErrConflict)(workcopy.Update(t.Context(), van, "app"))
	if got := texts(path); got != "black" {
		t.Errorf("the file has %s", got)
	}
}

func TestAFileGetsNoWaitingWorkOfSQL(t *testing.T) {
	office, path := tracked(t)
	van := office.cloneOffline()
	defer van.r.Close()
	app := sql.OpenDB(sqldriver.Connector(van.Repository(), sqldriver.Options{Key: van.key, Database: "app"}))
	defer app.Close()
	must(app.Exec("INSERT INTO note VALUES (2, 'milk')"))

	wantError(t, repo.ErrConflict)(workcopy.Checkout(t.Context(), van, "app", path+"2", workcopy.CheckoutOptions{}))
}

func TestAnOpenConnectionAllowsACommitButNoUpdate(t *testing.T) {
	main, path := tracked(t)
	ctx, draft := t.Context(), main.newBranch("draft")
	app := must(sql.Open("sqlite", path))
	defer app.Close()
	must(app.Exec("PRAGMA journal_mode = WAL; INSERT INTO note VALUES (2, 'milk')"))

	must(workcopy.Commit(ctx, main, "app", workcopy.CommitOptions{}))
	wantError(t, workcopy.ErrInUse)(workcopy.Update(ctx, draft, "app"))
}

func TestNothingIsLostSilently(t *testing.T) {
	db, path := tracked(t)
	ctx := t.Context()
	write(path, "DROP TABLE note")
	wantError(t, repo.ErrConflict)(workcopy.Commit(ctx, db, "app", workcopy.CommitOptions{}))
	wantError(t, workcopy.ErrUncommitted)(workcopy.Checkout(ctx, db, "app", "", workcopy.CheckoutOptions{}))
	must(workcopy.Checkout(ctx, db, "app", "", workcopy.CheckoutOptions{Force: true}))
	if got := texts(path); got != "tea" {
		t.Errorf("the file has %s", got)
	}

	write(path, "DROP TABLE note")
	if done := must(workcopy.Commit(ctx, db, "app", workcopy.CommitOptions{AllowEmpty: true})); !done.Changed {
		t.Error("the empty file was not committed")
	}
	check(os.Remove(path))
	if _, err := workcopy.Update(ctx, db, "app"); err == nil {
		t.Error("a missing file was updated")
	}
	check(workcopy.Untrack(ctx, db, "app"))
	wantError(t, repo.ErrNotFound)(workcopy.Commit(ctx, db, "app", workcopy.CommitOptions{}))
}

// wantRefused runs each call, and wants an error of each.
func wantRefused(ctx context.Context, t *testing.T, db workcopy.DB, path string, want error) {
	t.Helper()
	fails := wantError(t, want)
	fails(workcopy.Track(ctx, db, path, workcopy.TrackOptions{}))
	fails(workcopy.Commit(ctx, db, "app", workcopy.CommitOptions{}))
	fails(workcopy.Update(ctx, db, "app"))
	fails(workcopy.Checkout(ctx, db, "app", path+"2", workcopy.CheckoutOptions{}))
	fails(workcopy.Result{}, workcopy.Untrack(ctx, db, "app"))
	_, err := workcopy.Status(ctx, db)
	fails(workcopy.Result{}, err)
	if _, err := os.Stat(path + "2"); err == nil {
		t.Error("a file was written")
	}
}

func TestRefusedCallsWriteNothing(t *testing.T) {
	db, path := tracked(t)
	before := db.head()
	write(path, "INSERT INTO note VALUES (2, 'milk')")
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	memory := must(repo.InMemory(must(keys.New(nil)), repo.Options{}))
	defer memory.Close()

	wantRefused(cancelled, t, db, path, context.Canceled)
	wantRefused(t.Context(), t, testDB{memory, db.key, "main"}, path, repo.ErrInvalid)
	wantError(t, repo.ErrInvalid)(workcopy.Commit(t.Context(), testDB{db.r, nil, "main"}, "app", workcopy.CommitOptions{}))
	if files := must(workcopy.Status(t.Context(), db)); db.head() != before || files[0].Rows["note"] != 1 {
		t.Errorf("something was committed: %+v", files)
	}

	check(db.r.Close())
	wantRefused(t.Context(), t, db, path, repo.ErrClosed)
}

// switching changes its branch, and the current one of the folder, when a call has begun.
type switching struct{ testDB }

func (db *switching) Key() crypto.Signer {
	check(db.r.Switch("main"))
	db.branch = "main"
	return db.key
}

func TestTheBranchIsFixedOnce(t *testing.T) {
	main, path := tracked(t)
	draft, before := main.newBranch("draft"), main.head()
	check(main.r.Switch("draft"))
	write(path, "INSERT INTO note VALUES (2, 'milk')")

	must(workcopy.Commit(t.Context(), &switching{draft}, "app", workcopy.CommitOptions{}))
	if main.head() != before || draft.head() == before {
		t.Error("the commit has not gone to the branch that it began on")
	}
}

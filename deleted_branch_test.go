package aergo_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
)

// cacheUse returns the bytes of a ledger's SQLite files. On Linux it also counts those that are open although they are deleted.
func cacheUse(dir string) (bytes int64, openDeleted int) {
	work := filepath.Join(dir, ".aergo", "work")
	check(filepath.Walk(work, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			bytes += info.Size()
		}
		return err
	}))
	for _, descriptor := range must(filepath.Glob("/proc/self/fd/*")) {
		path, err := os.Readlink(descriptor)
		if err == nil && strings.HasPrefix(path, work) && strings.HasSuffix(path, "(deleted)") {
			openDeleted++
		}
	}
	return bytes, openDeleted
}

func newDocuments(t *testing.T, dir string) *aergo.DB {
	db := open(t, dir, aergo.Options{Key: must(keys.New(nil))})
	exec(db, "CREATE TABLE shop.doc (id INTEGER PRIMARY KEY, body BLOB)")
	must(db.Database("app").Exec("CREATE TABLE note (id INTEGER PRIMARY KEY, body)"))
	return db
}

func TestDeletedBranchFreesItsFiles(t *testing.T) {
	tier.Slow(t)
	for name, remove := range map[string]func(db, task *aergo.DB){
		"by the DB":         func(db, _ *aergo.DB) { check(db.DeleteBranch(ctx, "task", true)) },
		"by the repository": func(db, _ *aergo.DB) { check(db.Repository().DeleteBranch("task", true)) },
		"during a transaction": func(db, task *aergo.DB) {
			tx := must(task.Database("app").Begin())
			must(tx.Exec("DELETE FROM note"))
			check(db.Repository().DeleteBranch("task", true))
			if tx.Commit() == nil {
				t.Error("a deleted branch has accepted a commit")
			}
		},
		"during a query": func(db, task *aergo.DB) {
			rows := must(task.Database("app").Query("SELECT id FROM note UNION ALL SELECT id FROM note"))
			check(db.Repository().DeleteBranch("task", true))
			for range 2 {
				if !rows.Next() {
					t.Errorf("the query has ended early: %v", rows.Err())
				}
			}
			check(rows.Close())
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			db := newDocuments(t, dir)
			before, _ := cacheUse(dir)

			for range 2 {
				task := must(db.Branch(ctx, "task"))
				transact(task, "INSERT INTO shop.doc VALUES (1, NULL)", "UPDATE shop.doc SET id = id + 1")
				exec(task, "UPDATE shop.doc SET body = ?", make([]byte, 500_000))
				must(task.Database("app").Exec("INSERT INTO note VALUES (1, zeroblob(500000))"))
				remove(db, task)

				if after, openDeleted := cacheUse(dir); after > before || openDeleted > 0 {
					t.Errorf("the files have grown by %d bytes, and %d deleted ones are open", after-before, openDeleted)
				}
				wantValue(t, db.SQL(), "0", "SELECT count(*) FROM shop.doc")
			}
		})
	}
}

// Main does not have to build its tables again after a branch with few changes.
func TestDeletedBranchReturnsItsTree(t *testing.T) {
	dir := t.TempDir()
	db := newDocuments(t, dir)
	exec(must(db.Branch(ctx, "task")), "INSERT INTO shop.doc VALUES (1, NULL)")
	check(db.DeleteBranch(ctx, "task", true))

	for range 2 {
		if trees := must(filepath.Glob(filepath.Join(dir, ".aergo", "work", "*", "branch"))); len(trees) != 1 {
			t.Errorf("the working trees are %v", trees)
		}
		wantValue(t, db.SQL(), "0", "SELECT count(*) FROM shop.doc WHERE body IS NULL")
	}
}

package workcopy_test

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// testDB has the three methods that this package needs of an *aergo.DB.
type testDB struct {
	r      *repo.Repository
	key    crypto.Signer
	branch string
}

func (db testDB) Repository() *repo.Repository { return db.r.Ahead() }
func (db testDB) Key() crypto.Signer           { return db.key }
func (db testDB) BranchName() string           { return db.branch }

// check ends an example at an error. A real program handles it.
func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

// openDB returns a new ledger, the temporary folder that has it, and a function that deletes both.
func openDB() (db testDB, dir string, remove func()) {
	dir, key := must(os.MkdirTemp("", "books")), must(keys.New(nil))
	r := must(repo.Init(filepath.Join(dir, "office"), key, repo.Options{}))
	return testDB{r, key, "main"}, dir, func() { check(errors.Join(r.Close(), os.RemoveAll(dir))) }
}

// newBranch returns the DB of a new branch, which does not become the current one.
func (db testDB) newBranch(name string) testDB {
	must(db.r.CreateBranch(name, db.branch, db.key, false))
	return testDB{db.r, db.key, name}
}

// cloneOffline closes the ledger, and returns the clone of an editor.
func (db testDB) cloneOffline() testDB {
	ctx, key, id := context.Background(), must(keys.New(nil)), db.r.Ledger().ID()
	check(db.r.Change(ctx, db.key, dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(key)}))
	check(db.r.Change(ctx, db.key, dd.EditorGrant(keys.Account(key))))
	check(db.r.Close())

	source := must(repo.OpenFolder(db.r.Dir(), key, repo.Options{}))
	defer source.Close()
	clone, fetched, err := repo.Clone(ctx, db.r.Dir()+"-clone", id, source, repo.FetchOptions{}, repo.Options{})
	check(err)
	check(fetched.Err())
	return testDB{clone, key, "main"}
}

func (db testDB) head() string { return must(db.r.Ledger().Resolve(db.branch)).String() }

// rows returns the result of a query as text.
func (db testDB) rows(query string) string {
	rows := must(db.Repository().Query(context.Background(), db.branch, query))
	defer rows.Close()
	var lines []string
	for rows.Next() {
		lines = append(lines, fmt.Sprint(rows.Values()))
	}
	check(rows.Err())
	return strings.Join(lines, " ")
}

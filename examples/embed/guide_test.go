package main

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/server"
	"github.com/aergo-git/aergo-git/sqldriver"
	"github.com/aergo-git/aergo-git/sync"
)

// TestGuideIsThisTest holds that TestGuide has the lines of Go of the guide, in their order.
func TestGuideIsThisTest(t *testing.T) {
	page, err1 := os.ReadFile("../../docs/how-to/embed-repo.md")
	test, err2 := os.ReadFile("guide_test.go")
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllSubmatch(page, -1)
	if err := errors.Join(err1, err2); err != nil || len(blocks) == 0 {
		t.Fatalf("%d blocks of Go: %v", len(blocks), err)
	}
	lines := func(text []byte) (list []string) {
		for line := range strings.Lines(string(text)) {
			line, _, _ = strings.Cut(line, " // ")
			list = append(list, strings.Join(strings.Fields(line), " "))
		}
		return list
	}
	rest := lines(test)
	for _, block := range blocks {
		for _, line := range lines(block[1]) {
			at := slices.Index(rest, line)
			if at < 0 {
				t.Fatalf("TestGuide lacks this line of the guide: %s", line)
			}
			rest = rest[at+1:]
		}
	}
}

func TestGuide(t *testing.T) {
	t.Chdir(t.TempDir())
	ctx, path, requestID := t.Context(), "key", "order-1"
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	made, err := keys.New(nil)
	check(err)
	check(keys.Save(path, made, "", nil))

	key, err := keys.Load(path, nil)
	check(err)
	r, err := repo.OpenOrInit("books", key, repo.Options{})
	check(err)
	defer r.Close()

	_, err = r.Deploy(ctx, key, "", "visits", counter)
	check(err)
	res, err := r.Call(ctx, key, repo.Call{
		Contract: "visits", Action: "add",
		Args:           map[string]any{"name": "front door", "n": 3},
		IdempotencyKey: requestID,
	})
	check(err)
	add := func(n int) repo.Call {
		return repo.Call{Contract: "visits", Action: "add", Args: map[string]any{"name": "front door", "n": n}}
	}
	calls := []repo.Call{add(1), add(2)}
	answered := func(line int, _ repo.Result, err error) {
		if err != nil {
			t.Errorf("line %d: %v", line, err)
		}
	}
	w, err := r.NewWriter(key, "", 0, answered)
	check(err)
	for i, c := range calls {
		if w.Add(ctx, i, c) != nil {
			break
		}
	}
	err = w.Close(ctx)
	check(err)
	_, err = r.Call(ctx, key, add(10))
	check(err)

	name, n := "", 0
	rows, err := r.Query(ctx, "main~1", "SELECT name, n FROM visits.counter WHERE n > ?1", 5)
	check(err)
	defer rows.Close()
	for rows.Next() {
		err = rows.Scan(&name, &n)
		check(err)
	}
	err = rows.Err()
	if check(err); n != 6 {
		t.Errorf("main~1 has %d", n)
	}

	last, seen := res.Block, errors.New("a block was saved")
	save := func(objectstore.Hash, any, any) error { return seen }
	func() {
		err := r.Watch(ctx, "main", last, func(u ledger.Update) error {
			return save(u.Block, u.Events, u.Rows)
		})
		if !errors.Is(err, seen) {
			t.Error(err)
		}
	}()

	db := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Branch: "main", Key: key, Locking: "rows"}))
	defer db.Close()
	_, err = db.Exec("UPDATE visits.counter SET n = n + 1 WHERE name = ?", "front door")
	check(err)
	err = db.QueryRow("SELECT n FROM visits.counter WHERE name = :name", sql.Named("name", "front door")).Scan(&n)
	if check(err); n != 17 {
		t.Errorf("main has %d", n)
	}

	site := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Database: "site", Key: key, Pragmas: "foreign_keys = ON"}))
	defer site.Close()
	_, err = site.Exec("CREATE TABLE post (id INTEGER PRIMARY KEY AUTOINCREMENT, title)")
	check(err)

	code, hint := "", ""
	_, err = r.Call(ctx, key, add(-100))
	refused := errors.Is(err, repo.ErrRefused)
	if e, ok := errors.AsType[*repo.Error](err); ok {
		code, hint = e.Code(), e.Hint()
	}
	if !refused || code != "AG0411" {
		t.Errorf("a negative count gives %v, with the hint %q", err, hint)
	}

	ctx, stop := context.WithCancel(ctx)
	addresses := make(chan string, 1)
	go func() {
		defer close(addresses)
		err := server.Serve(ctx, r, server.Options{
			Key: key, Listen: "localhost:0",
			Ready: func(at server.Addresses) { addresses <- at.Clone },
		})
		if err != nil {
			t.Error(err)
		}
	}()
	address := <-addresses
	defer func() { stop(); <-addresses }()

	at, err := sync.ParseAddress(address)
	check(err)
	from := &sync.Client{Address: at, Key: key}
	defer from.Close()
	clone, fetched, err := repo.Clone(ctx, "replica", at.Ledger, from, repo.FetchOptions{}, repo.Options{})
	check(errors.Join(err, fetched.Err()))
	defer clone.Close()
	res, err = r.Call(ctx, key, add(1))
	check(err)
	fetched, err = clone.Fetch(ctx, from, repo.FetchOptions{})
	check(err)
	err = fetched.Err()
	check(err)
	if head, err := clone.Ledger().Resolve("main"); head != res.Block {
		t.Errorf("the clone is at %s after %+v: %v", head, fetched, err)
	}
}

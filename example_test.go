package aergo_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

// A program for SQLite changes only its connection.
func Example() {
	ctx := context.Background()
	db, err := aergo.Open(ctx, "", aergo.Options{}) // in memory; give it a folder and a key to keep it
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()

	app := db.Database("app", "foreign_keys = ON")
	if _, err := app.Exec("CREATE TABLE note (name TEXT PRIMARY KEY, body TEXT)"); err != nil {
		log.Fatal(err)
	}
	if _, err := app.Exec("INSERT INTO note VALUES (?, ?)", "tea", "green"); err != nil {
		log.Fatal(err)
	}

	var body string
	if err := app.QueryRow("SELECT body FROM note WHERE name = ?", "tea").Scan(&body); err != nil {
		log.Fatal(err)
	}
	fmt.Println(body)
	// Output: green
}

// An agent works on a branch, and you review its work before you merge it.
func ExampleDB_DiffBranch() {
	ctx := context.Background()
	db := openNotes(ctx)
	defer db.Close()

	agent, err := db.Branch(ctx, "agent")
	if err != nil {
		log.Fatal(err)
	}
	runSQL(agent, "CREATE INDEX by_body ON note (body); UPDATE note SET body = 'black'")
	runSQL(db, "INSERT INTO note VALUES ('rice', 'brown')")

	diff, err := db.DiffBranch(ctx, "agent")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(diff.Schema)
	for change, err := range diff.Rows {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(change.Table, change.Key, change.Old["body"], change.New["body"])
	}
	// Output:
	// [app: + index by_body]
	// app.note map[name:tea] green black
}

// A resolver decides about a value that both sides have changed.
func ExampleDB_Merge() {
	ctx := context.Background()
	db := openNotes(ctx)
	defer db.Close()

	draft, err := db.Branch(ctx, "draft")
	if err != nil {
		log.Fatal(err)
	}
	runSQL(draft, "UPDATE note SET body = 'black'")
	runSQL(db, "UPDATE note SET body = 'white'")

	_, err = db.Merge(ctx, "draft", func(c aergo.Conflict) aergo.Choice {
		fmt.Println(c)
		return c.TakeTheirs()
	})
	if err != nil {
		log.Fatal(err)
	}
	printNotes(db)
	// Output:
	// app.note (name='tea'): our body is 'white', and theirs is 'black'
	// tea:black
}

func ExampleDB_Log() {
	ctx := context.Background()
	db := openNotes(ctx)
	defer db.Close()
	runSQL(db, "INSERT INTO note VALUES ('rice', 'brown'), ('soup', 'hot')")
	runSQL(db, "DELETE FROM note WHERE name = 'tea'")

	for entry, err := range db.Log(ctx, "main~2..main") {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(entry.Writes)
	}
	// Output:
	// [app: row changes in note (rows: 1)]
	// [app: row changes in note (rows: 2)]
}

// A revert stops if its rows have changed again.
func ExampleDB_Revert() {
	ctx := context.Background()
	db := openNotes(ctx)
	defer db.Close()
	runSQL(db, "UPDATE note SET body = 'black'")
	runSQL(db, "UPDATE note SET body = 'white'")

	conflicts, err := db.Revert(ctx, "main~1")
	fmt.Println(errors.Is(err, aergo.ErrConflict), conflicts)

	if _, err := db.Revert(ctx, "main~2..main"); err != nil {
		log.Fatal(err)
	}
	printNotes(db)
	// Output:
	// true [app.note (name='tea'): our body is 'white', and theirs is 'green']
	// tea:green
}

func ExampleDB_Backup() {
	ctx := context.Background()
	db := openNotes(ctx)
	defer db.Close()

	var backup bytes.Buffer
	if err := db.Backup(ctx, &backup); err != nil {
		log.Fatal(err)
	}

	dir, err := os.MkdirTemp("", "restored")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := aergo.Restore(ctx, dir, bytes.NewReader(backup.Bytes())); err != nil {
		log.Fatal(err)
	}
	restored, err := aergo.Open(ctx, dir, aergo.Options{Key: db.Key()})
	if err != nil {
		log.Fatal(err)
	}
	defer restored.Close()

	if err := restored.Resume(ctx); err != nil { // no clone has newer blocks
		log.Fatal(err)
	}
	runSQL(restored, "INSERT INTO note VALUES ('rice', 'brown')")
	printNotes(restored)
	fmt.Println(restored.Verify(ctx))
	// Output:
	// rice:brown tea:green
	// <nil>
}

// A device runs a migration before the office has, and both write until the device syncs.
func ExampleDB_Sync() {
	ctx := context.Background()
	office := openNotes(ctx)
	defer office.Close()
	mux := http.NewServeMux()
	mux.Handle("/ledger/", office.Handler())
	server := httptest.NewServer(mux)
	defer server.Close()

	key, err := keys.New(nil)
	if err != nil {
		log.Fatal(err)
	}
	if err := office.Grant(ctx, keys.PublicLine(key, "device"), aergo.Admin); err != nil {
		log.Fatal(err)
	}
	device, err := aergo.Open(ctx, "", aergo.Options{Key: key, Remote: server.URL + "/ledger"})
	if err != nil {
		log.Fatal(err)
	}
	defer device.Close()

	runSQL(device, "ALTER TABLE note ADD stars INTEGER")
	runSQL(device, "INSERT INTO note VALUES ('rice', 'brown', 4)")
	runSQL(office, "ALTER TABLE note ADD stars INTEGER")
	runSQL(office, "INSERT INTO note VALUES ('soup', 'hot', 5)")

	if _, err := device.Sync(ctx); err != nil {
		log.Fatal(err)
	}
	printNotes(office)
	// Output: rice:brown soup:hot tea:green
}

// openNotes returns a ledger in memory, whose database "app" has one note.
func openNotes(ctx context.Context) *aergo.DB {
	db, err := aergo.Open(ctx, "", aergo.Options{Team: true})
	if err != nil {
		log.Fatal(err)
	}
	runSQL(db, "CREATE TABLE note (name TEXT PRIMARY KEY, body TEXT); INSERT INTO note VALUES ('tea', 'green')")
	return db
}

func runSQL(db *aergo.DB, statements string) {
	if _, err := db.Database("app").Exec(statements); err != nil {
		log.Fatal(err)
	}
}

func printNotes(db *aergo.DB) {
	var notes string
	row := db.Database("app").QueryRow("SELECT group_concat(name || ':' || body, ' ' ORDER BY name) FROM note")
	if err := row.Scan(&notes); err != nil {
		log.Fatal(err)
	}
	fmt.Println(notes)
}

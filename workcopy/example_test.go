package workcopy_test

import (
	"context"
	"database/sql"
	"fmt"
	"path/filepath"

	_ "modernc.org/sqlite"

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/workcopy"
)

const notes = "CREATE TABLE note (id INTEGER PRIMARY KEY, text TEXT); INSERT INTO note VALUES (1, 'tea')"

// write is the application, which changes its file with an ordinary driver.
func write(path, statements string) {
	app := must(sql.Open("sqlite", path))
	must(app.Exec(statements))
	check(app.Close())
}

// texts returns the notes in a file.
func texts(path string) (all string) {
	app := must(sql.Open("sqlite", path))
	defer app.Close()
	check(app.QueryRow("SELECT group_concat(text, ' ' ORDER BY id) FROM note").Scan(&all))
	return all
}

// An office tracks its file and commits a change. A clone gets a file of its own.
func Example() {
	office, dir, remove := openDB() // in a program: aergo.Open
	defer remove()
	ctx, path := context.Background(), filepath.Join(dir, "app.db")
	write(path, notes)

	tracked, err := workcopy.Track(ctx, office, path, workcopy.TrackOptions{})
	check(err)
	write(path, "INSERT INTO note VALUES (2, 'milk')")
	files, err := workcopy.Status(ctx, office)
	check(err)
	fmt.Println(tracked.Database, files[0].Rows)
	_, err = workcopy.Commit(ctx, office, "app", workcopy.CommitOptions{Message: "Add milk"})
	check(err)

	van := office.cloneOffline()
	defer van.r.Close()
	written, err := workcopy.Checkout(ctx, van, "app", filepath.Join(dir, "van.db"), workcopy.CheckoutOptions{})
	check(err)
	fmt.Println(texts(written.Path))
	// Output:
	// app map[note:1]
	// tea milk
}

// The file moves to a branch and back, and gets the rows of a merge.
func ExampleUpdate() {
	main, dir, remove := openDB()
	defer remove()
	ctx, path := context.Background(), filepath.Join(dir, "app.db")
	write(path, notes)
	must(workcopy.Track(ctx, main, path, workcopy.TrackOptions{}))

	draft := main.newBranch("draft")
	must(workcopy.Update(ctx, draft, "app"))
	write(path, "INSERT INTO note VALUES (2, 'milk')")
	must(workcopy.Commit(ctx, draft, "app", workcopy.CommitOptions{}))
	must(workcopy.Update(ctx, main, "app"))
	fmt.Println(texts(path))

	must(main.r.Merge(ctx, main.key, "draft", repo.MergeOptions{}))
	must(workcopy.Update(ctx, main, "app"))
	fmt.Println(texts(path))
	// Output:
	// tea
	// tea milk
}

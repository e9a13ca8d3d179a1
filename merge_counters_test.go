package aergo_test

import (
	"strconv"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

func TestACounterFollowsTheRowsThatArrive(t *testing.T) {
	const (
		schema = `CREATE TABLE shelf (id INTEGER PRIMARY KEY, books DEFAULT 0);
			CREATE TABLE book (title TEXT PRIMARY KEY, shelf REFERENCES shelf);
			CREATE TRIGGER more AFTER INSERT ON book BEGIN UPDATE shelf SET books = books + 1 WHERE id = new.shelf; END;
			CREATE TRIGGER fewer AFTER DELETE ON book BEGIN UPDATE shelf SET books = books - 1 WHERE id = old.shelf; END;
			INSERT INTO shelf (id) VALUES (1), (2);
			INSERT INTO book VALUES ('wrong', 1)`
		remove = "DELETE FROM book WHERE title = 'wrong';"
		addA   = "INSERT INTO book VALUES ('a', 1);"
		addB   = "INSERT INTO book VALUES ('b', 1);"
	)
	for name, c := range map[string]struct {
		ours, theirs string
		onFirstShelf int // books after the merge
	}{
		"both delete, and one replaces": {remove, remove + addA, 1},
		"both insert, and one replaces": {addA, remove + addA, 1},
		"both replace":                  {remove + addA, remove + addB, 2},
		"an insertion loses":            {addA, "INSERT INTO book VALUES ('a', 2)", 1},
		"another counter adds up":       {addA + "INSERT INTO book VALUES ('x', 2)", addA + "INSERT INTO book VALUES ('y', 2)", 2},
	} {
		t.Run(name, func(t *testing.T) {
			db := open(t, "", aergo.Options{})
			must(db.Database("library").Exec(schema))
			must(must(db.Branch(ctx, "other")).Database("library").Exec(c.theirs))
			must(db.Database("library").Exec(c.ours))

			must(db.Merge(ctx, "other", func(conflict aergo.Conflict) aergo.Choice {
				if conflict.Column == "books" {
					t.Errorf("the merge has asked about the counter of shelf %v", conflict.Key["id"])
				}
				if conflict.Theirs == nil { // the new books may be the deleted one under two titles
					return conflict.TakeOurs()
				}
				return conflict.TakeTheirs()
			}))
			wantValue(t, db.Database("library"), strconv.Itoa(c.onFirstShelf), "SELECT books FROM shelf WHERE id = 1")
			wantValue(t, db.Database("library"), "0", "SELECT count(*) FROM shelf WHERE books <> (SELECT count(*) FROM book WHERE book.shelf = shelf.id)")
		})
	}
}

package aergo_test

import (
	"fmt"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// play runs the steps of a story in the plain database app. The step "revert N" reverts the block that is N before the head.
func play(db *aergo.DB, branch, story string) {
	head := branch
	if branch == "main" {
		head = "HEAD" // only this name includes the waiting work of a clone
	}
	for step := range strings.SplitSeq(story, "; ") {
		if back, isRevert := strings.CutPrefix(step, "revert "); isRevert {
			must(db.Repository().Revert(ctx, db.Key(), head+"~"+back, repo.RevertOptions{Into: branch}))
		} else {
			must(db.Database("app").Exec(step))
		}
	}
}

func TestARestatedRevertStillNamesItsDeletion(t *testing.T) {
	o := newOffice(t)
	play(o.DB, "main", "CREATE TABLE task (id INTEGER PRIMARY KEY, title TEXT, done INTEGER); INSERT INTO task VALUES (1, 'a', 0), (2, 'b', 0)")
	first := o.editor(aergo.Conflict.KeepBoth)
	second := o.editor(expectNoConflict(t))
	play(second, "main", "UPDATE task SET done = 1 WHERE id = 1")
	play(first, "main", "DELETE FROM task WHERE id = 1")
	must(first.Sync(ctx))

	play(first, "main", "revert 0; UPDATE task SET title = 'z' WHERE id = 1; INSERT INTO task VALUES (3, 'van', 0)")
	play(o.DB, "main", "INSERT INTO task VALUES (3, 'office', 0)")
	must(first.Sync(ctx))
	must(second.Sync(ctx))
	wantValue(t, o.Database("app"), "z1,b0,office0,van0", "SELECT group_concat(title || done ORDER BY id) FROM task")
}

func TestARowThatARevertHasBroughtBackIsTheSameRow(t *testing.T) {
	tier.Slow(t)
	const (
		remove   = "DELETE FROM task WHERE id = 2"
		comeBack = remove + "; revert 0"
		rename   = "UPDATE task SET title = 'z' WHERE id = 2"
		finish   = "UPDATE task SET done = 1 WHERE id = 2"
		reuse    = "INSERT INTO task VALUES (2, 'new', 0, 'y')"
	)
	stories := []struct {
		name, one, other string
		want             string // if each conflict keeps the row
		asks             bool
	}{
		{"edits of two cells", comeBack + "; " + rename, finish, "z1x", false},
		{"an edit before the deletion", rename + "; " + comeBack, finish, "z1x", false},
		{"edits of most cells", comeBack + "; UPDATE task SET title = 'z', owner = 'y' WHERE id = 2", finish, "z1y", false},
		{"both sides revert", comeBack + "; " + rename, comeBack + "; " + finish, "z1x", false},
		{"reverted reverts", comeBack + "; revert 0; revert 0; " + rename, finish, "z1x", false},
		{"another row in between", remove + "; " + reuse + "; " + remove + "; revert 2; " + rename, finish, "z1x", false},
		{"a new child", comeBack + "; " + rename, "INSERT INTO note VALUES (1, 2)", "z0x", false},
		{"a deletion against an edit", comeBack + "; " + rename, remove, "z0x", true},
		{"a deletion against no edit", comeBack, remove, "", false},
		{"the return of another row", remove + "; " + reuse + "; " + comeBack, finish, "b1x new0y", true},
	}

	for _, s := range stories {
		for _, way := range []string{"Sync", "Merge"} {
			for i, sides := range [][2]string{{s.one, s.other}, {s.other, s.one}} {
				t.Run(fmt.Sprint(s.name, "/", way, "/", i), func(t *testing.T) {
					hasAsked := false
					keep := func(c aergo.Conflict) aergo.Choice {
						hasAsked = true
						return giveUpNoRow(c)
					}
					o := newOffice(t)
					must(o.Database("app").Exec(`CREATE TABLE task (id INTEGER PRIMARY KEY, title TEXT, done INTEGER, owner TEXT);
						CREATE TABLE note (id INTEGER PRIMARY KEY, task INTEGER REFERENCES task (id));
						INSERT INTO task VALUES (1, 'a', 0, 'x'), (2, 'b', 0, 'x')`))

					if way == "Sync" {
						van := o.editor(keep)
						play(van, "main", sides[1])
						play(o.DB, "main", sides[0])
						must(van.Sync(ctx))
					} else {
						play(must(o.Branch(ctx, "draft")), "draft", sides[1])
						play(o.DB, "main", sides[0])
						must(o.Merge(ctx, "draft", keep))
					}
					wantValue(t, o.Database("app"), s.want, "SELECT coalesce(group_concat(title || done || owner, ' ' ORDER BY title), '') FROM task WHERE id > 1")
					if hasAsked != s.asks {
						t.Errorf("a conflict was reported: %v, want %v", hasAsked, s.asks)
					}
					check(o.Verify(ctx))
				})
			}
		}
	}
}

// giveUpNoRow keeps two rivals, and otherwise chooses the side that still has the row.
func giveUpNoRow(c aergo.Conflict) aergo.Choice {
	switch {
	case c.CanKeepBoth:
		return c.KeepBoth()
	case c.Ours == nil:
		return c.TakeTheirs()
	}
	return c.TakeOurs()
}

// The office never gets the blocks in which the first clone has made its edits, so only a claim can tell which row comes back.
func TestARowThatACloneHasBroughtBackIsTheSameRowForOtherClones(t *testing.T) {
	tier.Slow(t)
	const (
		remove = "DELETE FROM task WHERE id = 2"
		rename = "UPDATE task SET title = 'z' WHERE id = 2"
		finish = "UPDATE task SET done = 1 WHERE id = 2"
		reuse  = "INSERT INTO task VALUES (2, 'new', 0, 'y')"
	)
	stories := []struct {
		name, office, first, second string
		want                        string
		asksSecond                  bool
	}{
		{"two edits", remove, rename, finish, "z1x", false},
		{"an edit of most cells", remove, rename + "; UPDATE task SET owner = 'y' WHERE id = 2", finish, "z1y", false},
		{"a second deletion", remove, rename, remove, "z0x", true},
		{"a new child", remove, rename, "INSERT INTO note VALUES (1, 2)", "z0x", false},
		{"another row in between", remove + "; " + reuse + "; " + remove, rename, finish, "z1x", false},
		{"a renumbered row beside it", remove + "; INSERT INTO task VALUES (3, 'c', 0, 'x')", rename + "; INSERT INTO task VALUES (3, 'd', 0, 'x')", finish, "c0x d0x z1x", false},
		{"a new row under the key", remove + "; INSERT INTO task VALUES (3, 'c', 0, 'x')", remove + "; " + reuse + "; INSERT INTO task VALUES (3, 'd', 0, 'x')", finish, "b1x c0x d0x new0y", true},
	}

	for _, s := range stories {
		for _, key := range []string{"INTEGER PRIMARY KEY", "INTEGER PRIMARY KEY AUTOINCREMENT"} {
			t.Run(s.name+"/"+key, func(t *testing.T) {
				o := newOffice(t)
				must(o.Database("app").Exec(`CREATE TABLE task (id ` + key + `, title TEXT, done INTEGER, owner TEXT);
					CREATE TABLE note (id INTEGER PRIMARY KEY, task INTEGER REFERENCES task (id));
					INSERT INTO task VALUES (1, 'a', 0, 'x'), (2, 'b', 0, 'x')`))
				hasAsked := false
				first := o.editor(giveUpNoRow)
				second := o.editor(func(c aergo.Conflict) aergo.Choice {
					hasAsked = true
					return giveUpNoRow(c)
				})

				play(o.DB, "main", s.office)
				play(first, "main", s.first)
				play(second, "main", s.second)
				must(first.Sync(ctx))
				must(second.Sync(ctx))

				wantValue(t, o.Database("app"), s.want, "SELECT group_concat(title || done || owner, ' ' ORDER BY title) FROM task WHERE id > 1")
				if hasAsked != s.asksSecond {
					t.Errorf("the second clone has a conflict: %v, want %v", hasAsked, s.asksSecond)
				}
				check(o.Verify(ctx))
			})
		}
	}
}

func TestARevertAfterARenumberedWriteBringsBackTheSameRow(t *testing.T) {
	o := newOffice(t)
	play(o.DB, "main", "CREATE TABLE task (id INTEGER PRIMARY KEY, title TEXT, done INTEGER); INSERT INTO task VALUES (1, 'a', 0), (2, 'b', 0)")
	first := o.editor(aergo.Conflict.KeepBoth)
	second := o.editor(expectNoConflict(t))
	play(second, "main", "UPDATE task SET done = 1 WHERE id = 1")
	play(first, "main", "DELETE FROM task WHERE id = 1")
	must(first.Sync(ctx))

	play(first, "main", "INSERT INTO task VALUES (3, 'van', 0); revert 1; UPDATE task SET title = 'z' WHERE id = 1")
	play(o.DB, "main", "INSERT INTO task VALUES (3, 'office', 0)")
	must(first.Sync(ctx))
	must(second.Sync(ctx))
	wantValue(t, o.Database("app"), "z1,b0,office0,van0", "SELECT group_concat(title || done ORDER BY id) FROM task")
}

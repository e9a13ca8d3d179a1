package aergo_test

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
)

const (
	tagsAndNotes = `CREATE TABLE app.tag (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE);
		CREATE TABLE app.note (id INTEGER PRIMARY KEY, tag_id INTEGER REFERENCES tag (id), body TEXT)`
	tagsOfNotes = "SELECT group_concat(body || ' under ' || name, ', ' ORDER BY body) FROM note JOIN tag ON tag.id = tag_id"
)

// A branch merges main, and joins main's tag with its own under another number. That number reaches main before a third branch does.
func TestAThirdBranchFollowsARowThatAMergeOfMainHasJoined(t *testing.T) {
	tier.Slow(t)
	main := open(t, "", aergo.Options{})
	play(main, "main", strings.ReplaceAll(tagsAndNotes, "app.", ""))
	draft := must(main.Branch(ctx, "draft"))
	play(draft, "draft", "INSERT INTO tag VALUES (1, 'cars'), (2, 'home')")
	play(main, "main", "INSERT INTO tag VALUES (1, 'home')")
	third := must(main.Branch(ctx, "third"))
	play(third, "third", "INSERT INTO note VALUES (1, 1, 'rent')")

	must(draft.Merge(ctx, "main", giveUpNoRow))
	must(main.Merge(ctx, "draft", expectNoConflict(t)))
	must(main.Merge(ctx, "third", expectNoConflict(t)))

	wantValue(t, main.Database("app"), "2", "SELECT id FROM tag WHERE name = 'home'")
	wantValue(t, main.Database("app"), "rent under home", tagsOfNotes)
}

// In a contract, the rows of main keep their keys, on whichever way they reach a branch. The rows of another branch may get new ones.
func TestOnlyRowsThatMainLacksGetOtherKeysOnABranch(t *testing.T) {
	tier.Slow(t)
	const insert = "INSERT INTO tag VALUES (1, 'home')"
	stories := []struct {
		name, source string
		prepare      func(t *testing.T, main, other *aergo.DB)
		keepsBoth    bool
	}{
		{"main has fast-forwarded to the row", "main", func(t *testing.T, main, other *aergo.DB) {
			must(other.SQL().Exec(insert))
			must(main.Merge(ctx, "other", expectNoConflict(t)))
		}, false},
		{"another branch has merged main", "other", func(t *testing.T, main, other *aergo.DB) {
			must(main.SQL().Exec(insert))
			must(other.SQL().Exec("INSERT INTO tag VALUES (7, 'trip')"))
			must(other.Merge(ctx, "main", expectNoConflict(t)))
		}, false},
		{"the row belongs to another branch that has merged main", "other", func(t *testing.T, main, other *aergo.DB) {
			must(main.SQL().Exec("INSERT INTO tag VALUES (7, 'trip')"))
			must(other.SQL().Exec(insert))
			must(other.Merge(ctx, "main", expectNoConflict(t)))
		}, true},
	}

	for _, s := range stories {
		t.Run(s.name, func(t *testing.T) {
			main := open(t, "", aergo.Options{})
			must(main.SQL().Exec(tagsAndNotes))
			draft := must(main.Branch(ctx, "draft"))
			must(draft.SQL().Exec("INSERT INTO tag VALUES (1, 'cars')"))
			s.prepare(t, main, must(main.Branch(ctx, "other")))

			_, err := draft.Merge(ctx, s.source, keepBothOrStop)
			if s.keepsBoth && err != nil || !s.keepsBoth && !errors.Is(err, aergo.ErrConflict) {
				t.Errorf("the merge returns %v, and should keep both rows: %v", err, s.keepsBoth)
			}
		})
	}
}

// Main has kept a branch's tag 1 as tag 2, and has later given that number to another tag. A note of the branch must get neither of main's tags.
func TestAChildStopsIfItsRenumberedParentIsGone(t *testing.T) {
	tier.Slow(t)
	main := open(t, "", aergo.Options{})
	must(main.SQL().Exec(tagsAndNotes))
	draft := must(main.Branch(ctx, "draft"))
	must(main.SQL().Exec("INSERT INTO tag VALUES (1, 'work')"))
	must(draft.SQL().Exec("INSERT INTO tag VALUES (1, 'pets')"))
	must(main.Merge(ctx, "draft", keepBothOrStop))

	must(main.SQL().Exec("DELETE FROM tag WHERE id = 2"))
	must(main.SQL().Exec("INSERT INTO tag VALUES (2, 'cars')"))
	must(main.SQL().Exec("INSERT INTO note VALUES (1, 1, 'report')"))
	must(draft.SQL().Exec("INSERT INTO note VALUES (1, 1, 'vet')"))
	must(draft.SQL().Exec("INSERT INTO tag VALUES (5, 'trip')"))
	_, err := main.Merge(ctx, "draft", keepBothOrStop)
	if !errors.Is(err, aergo.ErrConflict) || !strings.Contains(err.Error(), "no longer has it there") {
		t.Fatalf("the merge returns %v, and should stop at the note", err)
	}

	must(main.Merge(ctx, "draft", aergo.Conflict.TakeOurs))
	wantValue(t, main.SQL(), "report under work", tagsOfNotes)
	wantValue(t, main.SQL(), "work, cars, trip", "SELECT group_concat(name, ', ' ORDER BY id) FROM tag")
}

// A branch takes a tag of another branch under a new number. Main gets that tag with its old number, and then merges the first branch, which
// gives it the new one. A third branch or a clone still uses the old number, which now belongs to another tag.
func TestLaterWorkFollowsARowOfMainThatABranchHasRenumbered(t *testing.T) {
	tier.Slow(t)
	deliveries := map[string]func(t *testing.T, main *aergo.DB) (third *aergo.DB, deliver func() error){
		"a branch": func(t *testing.T, main *aergo.DB) (*aergo.DB, func() error) {
			return must(main.Branch(ctx, "third")), func() error {
				_, err := main.Merge(ctx, "third", keepBothOrStop)
				return err
			}
		},
		"a clone": func(t *testing.T, main *aergo.DB) (*aergo.DB, func() error) {
			server := httptest.NewServer(main.Handler())
			t.Cleanup(server.Close)
			key := must(keys.New(nil))
			check(main.Grant(ctx, keys.PublicLine(key, ""), aergo.Editor))
			clone := open(t, "", aergo.Options{Key: key, Remote: server.URL + "/ledger"})
			return clone, func() error {
				synced, err := clone.Sync(ctx)
				if err == nil && len(synced.Conflicts) > 0 {
					return aergo.ErrConflict
				}
				return err
			}
		},
	}

	for name, newThird := range deliveries {
		for _, isReused := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", the new number is reused: ", isReused), func(t *testing.T) {
				main := open(t, "", aergo.Options{})
				exec(main, tagsAndNotes)
				draft, other := must(main.Branch(ctx, "draft")), must(main.Branch(ctx, "other"))
				exec(draft, "INSERT INTO tag VALUES (1, 'cars')")
				exec(other, "INSERT INTO tag VALUES (1, 'home')")
				must(draft.Merge(ctx, "other", keepBothOrStop))
				must(main.Merge(ctx, "other", expectNoConflict(t)))

				third, deliver := newThird(t, main)
				exec(third, "INSERT INTO note VALUES (1, 1, 'rent')")
				must(main.Merge(ctx, "draft", expectNoConflict(t)))
				if isReused {
					exec(main, "DELETE FROM tag WHERE name = 'home'")
					exec(main, "INSERT INTO tag VALUES (2, 'pets')")
					if err := deliver(); !errors.Is(err, aergo.ErrConflict) {
						t.Errorf("the delivery returns %v, and should stop at the note", err)
					}
					wantValue(t, main.SQL(), "0", "SELECT count(*) FROM note")
					return
				}

				check(deliver())
				wantValue(t, main.SQL(), "2", "SELECT id FROM tag WHERE name = 'home'")
				wantValue(t, main.SQL(), "rent under home", tagsOfNotes)
			})
		}
	}
}

// A branch is merged into another one, which renumbers its tag. It takes over that number, and is the first to reach main.
func TestARowThatHasHadTwoKeysArrivesOnce(t *testing.T) {
	tier.Slow(t)
	main := open(t, "", aergo.Options{})
	exec(main, tagsAndNotes)
	feature, develop := must(main.Branch(ctx, "feature")), must(main.Branch(ctx, "develop"))
	exec(main, "INSERT INTO tag VALUES (9, 'trip')")
	exec(develop, "INSERT INTO tag VALUES (1, 'cars')")
	exec(feature, "INSERT INTO tag VALUES (1, 'home')")
	exec(feature, "INSERT INTO note VALUES (1, 1, 'rent')")
	must(develop.Merge(ctx, "feature", keepBothOrStop))
	must(feature.Merge(ctx, "develop", expectNoConflict(t)))

	_, err := main.Merge(ctx, "feature", keepBothOrStop)
	if !errors.Is(err, aergo.ErrConflict) || !strings.Contains(err.Error(), "under both keys") {
		t.Fatalf("the merge returns %v, and should stop at the tag", err)
	}

	must(main.Merge(ctx, "develop", expectNoConflict(t)))
	must(main.Merge(ctx, "feature", expectNoConflict(t)))
	wantValue(t, main.SQL(), "rent under home", tagsOfNotes)
	wantValue(t, main.SQL(), "cars, home, trip", "SELECT group_concat(name, ', ' ORDER BY id) FROM tag")
}

func keepBothOrStop(c aergo.Conflict) aergo.Choice { return c.KeepBoth() }

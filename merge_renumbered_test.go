package aergo_test

import (
	"fmt"
	"slices"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A branch and main have each added a tag 1. The branch merges main, so its own tag gets another number, and tag 1 is main's on both sides.
func TestMainsRowIsNotTakenForTheOneThatHadItsNumber(t *testing.T) {
	tier.Slow(t)
	const (
		paint  = "UPDATE tag SET colour = 'red' WHERE id = 1"
		resize = "UPDATE tag SET size = 'L' WHERE id = 1"
		remove = "DELETE FROM tag WHERE id = 1"
		child  = "INSERT INTO note VALUES (1, 1)"
	)
	stories := []struct {
		name, beforeUpdate, onBranch, onMain string
		want                                 string // if each conflict keeps the row
		asks                                 bool
	}{
		{"edits of two cells", "", resize, paint, "pets, work red L", false},
		{"a new child", "", resize, child, "pets, work L with a note", false},
		{"a deletion against an edit", "", remove, paint, "pets, work red", true},
		{"an edit against a deletion", "", resize, remove, "pets, work L", true},
		{"a number that the branch has freed itself", "UPDATE tag SET id = 7", remove, paint, "pets, work red", true},
	}

	for _, s := range stories {
		for _, target := range []string{"main", "draft"} {
			t.Run(fmt.Sprint(s.name, "/into ", target), func(t *testing.T) {
				main := open(t, "", aergo.Options{})
				play(main, "main", "CREATE TABLE tag (id INTEGER PRIMARY KEY, name TEXT, colour TEXT, size TEXT, owner TEXT)")
				play(main, "main", "CREATE TABLE note (id INTEGER PRIMARY KEY, tag_id INTEGER)")
				check(main.AcceptMergeRules(ctx, "app"))
				draft := must(main.Branch(ctx, "draft"))
				play(draft, "draft", "INSERT INTO tag (id, name) VALUES (1, 'pets')")
				if s.beforeUpdate != "" {
					play(draft, "draft", s.beforeUpdate)
				}
				play(main, "main", "INSERT INTO tag (id, name) VALUES (1, 'work')")
				must(draft.Merge(ctx, "main", expectNoConflict(t)))

				play(draft, "draft", s.onBranch)
				play(main, "main", s.onMain)
				sides := []*aergo.DB{main, draft}
				if target == "draft" {
					slices.Reverse(sides)
				}
				hasAsked := false
				must(sides[0].Merge(ctx, sides[1].BranchName(), func(c aergo.Conflict) aergo.Choice {
					hasAsked = true
					return giveUpNoRow(c)
				}))

				wantValue(t, sides[0].Database("app"), s.want, `
					SELECT group_concat(concat_ws(' ', name, colour, size, (SELECT 'with a note' FROM note WHERE tag_id = tag.id)), ', ' ORDER BY name) FROM tag`)
				if hasAsked != s.asks {
					t.Errorf("a conflict was reported: %v, want %v", hasAsked, s.asks)
				}
			})
		}
	}
}

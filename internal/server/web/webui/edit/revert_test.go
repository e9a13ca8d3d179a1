package edit

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// edited returns an office whose list alice has edited, and the input that reverts this edit.
func edited(t *testing.T) (office, input) {
	tier.Slow(t)
	o := newOffice(t)
	o.imports("alice", "main", "id,x,n\n1,a,10\n2,b,20\n")
	o.editsGrid("alice", "main", `[{"old": {"id": "1", "n": "10"}, "new": {"n": "11"}}]`)
	head, err := o.repo.Ledger().Resolve("main")
	o.check(err)
	return o, input{"branch": "main", "blocks": head, "message": "Back"}
}

func TestARevertKeepsLaterWork(t *testing.T) {
	o, revert := edited(t)
	o.editsGrid("alice", "main", `[{"old": {"id": "1", "x": "a", "n": "11"}, "new": {"x": "A", "n": "12"}}]`)
	o.does("alice", "revert", revert, `d.t[1].n is "12"`)

	o.editsGrid("alice", "main", `[{"old": {"id": "1", "n": "12"}, "new": {"n": "11"}}]`)
	o.does("rita", "revert", revert, "may not")
	o.does("alice", "revert", revert, "Reverted")
	o.has("main", allRows, "1A10 2b20")
}

func TestARevertGetsItsReview(t *testing.T) {
	for _, who := range []string{"alice", "bob"} {
		o, revert := edited(t)
		o.does("alice", "enable-merge-requests", input{}, "are on")
		o.requiresReview(0)
		o.does(who, "revert", revert, "number: 1")
		o.has("main", allRows, "1a11 2b20")

		o.does("carol", "approve-request", o.shown(nil), "Done")
		o.does("alice", "finish-request", o.shown(nil), "Done")
		o.has("main", allRows, "1a10 2b20")
	}
}

func TestTheRevertOfAMergeLeavesItsNewColumn(t *testing.T) {
	o := importedBesideAnEdit(t, "bob", nextLists["a new column"])
	o.does("alice", "create-branch", input{"name": "before", "from": "main"}, "is created")
	before, err := o.repo.Ledger().Resolve("main")
	o.check(err)
	o.does("alice", "finish-request", o.shown(oneOfEach), "Done")
	o.does("alice", "create-branch", input{"name": "after", "from": "main"}, "is created")

	o.does("alice", "revert", input{"branch": "main", "blocks": before.String() + "..main"}, "Reverted")
	const reverted = "1A12 2b22 3c30"
	o.has("main", allRows, reverted)
	o.has("main", "count(y)", "0")

	// The deploy is still in effect, for merges in both directions.
	o.editsGrid("alice", "after", `[{"old": {"id": "2", "x": "b"}, "new": {"x": "B"}}]`)
	o.editsGrid("alice", "before", `[{"old": {"id": "2", "x": "b"}, "new": {"x": "B"}}]`)
	for _, into := range []string{"before", "after"} {
		_, err := o.repo.Merge(t.Context(), ledgertest.Key("alice"), "main", repo.MergeOptions{Into: into})
		o.check(err)
		o.has(into, allRows, "1A12 2B22 3c30")
		o.has(into, "count(y)", "0")
	}
}

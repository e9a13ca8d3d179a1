package edit

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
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

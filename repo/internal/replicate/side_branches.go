package replicate

import (
	"regexp"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/request"
)

// SideMark stands in the name of a side branch between the name of its target and a random number. Such a branch has the restated edits
// of a merge that waits. Its server deletes it when that merge has run or is cancelled, and each fetch follows the server in this.
const SideMark = ".restated-"

var sideName = regexp.MustCompile(regexp.QuoteMeta(SideMark) + `[0-9a-f]{8}$`)

func isSideName(name string) bool { return sideName.MatchString(name) }

// dropSideBranch deletes a side branch that its source no longer has, so that nobody reviews it. It keeps one that is in use here.
func (r *Replica) dropSideBranch(id branch.ID, remote string) error {
	l := r.ledger
	head, err := branch.Head(l.Store(), id)
	if err != nil {
		return err
	}
	if head.IsZero() {
		return r.noteName(remote, id, "")
	}
	rec, err := l.BranchByID(id)
	if err != nil || !isSideName(string(rec.Name)) || rec.Name == l.CurrentName() {
		return err
	}
	_, isRegistered, err := l.DD().Branch(id)
	if err != nil || isRegistered {
		return err
	}
	isWanted, err := request.WantsSource(l, head) // the next push gives it back to a restored server
	if err != nil || isWanted {
		return err
	}
	return r.pipeline.RemoveBranch(rec)
}

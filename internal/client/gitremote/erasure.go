package gitremote

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// The commit that brings an erasure to the repository replaces all earlier ones. So a repository whose directory has an erasure has no
// reachable commit with its data, and no replica has to remember whether a rewrite is due.

// LacksErasure reports whether the local directory has erased something that the repository's has not.
func (t *Target) LacksErasure(ctx context.Context) (bool, error) {
	l := t.local.Ledger()
	c, err := t.contents(ctx)
	if err != nil || c.ledger != l.ID() {
		return false, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	erased, err := state.ErasedIDs()
	if err != nil || len(erased) == 0 {
		return false, err
	}

	for _, id := range slices.Backward(c.chain) {
		isCommon, err := state.Includes(id)
		if err != nil {
			return false, err
		}
		if !isCommon {
			continue
		}
		common, err := l.DD().At(id)
		if err != nil {
			return false, err
		}
		erasedThere, err := common.ErasedIDs()
		return len(erasedThere) < len(erased), err
	}
	return true, nil
}

// carryErasure rewrites the repository if it lacks an erasure.
func (t *Target) carryErasure(ctx context.Context) error {
	isDue, err := t.LacksErasure(ctx)
	if err != nil || !isDue {
		return err
	}
	removed, err := t.Rewrite(ctx)
	if err != nil || t.OnErasure == nil {
		return err
	}
	s, err := t.readSeen(t.local.Ledger())
	if err != nil {
		return err
	}
	t.OnErasure(removed, s.IsMirror)
	return nil
}

// checkNothingHeld fails if a rewrite would write an erased value again, because a branch still has it.
func (t *Target) checkNothingHeld() error {
	status, err := t.local.Status()
	if err != nil || len(status.Erasing) == 0 {
		return err
	}
	return fault.New(fault.StillReadable, "Change or delete the row on each branch, or delete the branch. Then push again.",
		"nothing was sent, because a branch still has the erased value of %s", status.Erasing[0].Text())
}

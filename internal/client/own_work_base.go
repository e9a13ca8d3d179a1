package client

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A change that moves to another branch must run there on the block on which it was made. On a newer block, it would overwrite values that its
// author never saw, and no merge could notice that.

// outdatedBase returns the base of the oldest change, or zero if a head has no newer block of its branch.
func (w OwnWork) outdatedBase(r *repo.Repository, head objectstore.Hash) (objectstore.Hash, error) {
	var none objectstore.Hash
	base, err := r.BaseOf(w.Requests[0].Request)
	if err != nil || base.IsZero() {
		return none, err
	}
	from, err := r.Ledger().Branch(w.Branch)
	if err != nil {
		return none, err
	}
	shared, err := r.Ledger().History().MergeBases(from.Head, head)
	if err != nil {
		return none, err
	}
	for _, block := range shared {
		isSeen, err := r.Ledger().History().IsAncestor(block, base)
		if err != nil || !isSeen {
			return base, err
		}
	}
	return none, nil
}

// Start returns the revision at which a new branch for the work begins. That is the last real block of its branch, unless the work is older.
// It fails if the changes were made on different blocks.
func (w OwnWork) Start(r *repo.Repository) (string, error) {
	from, err := r.Ledger().Branch(w.Branch)
	if err != nil {
		return "", err
	}
	start, err := w.outdatedBase(r, from.Head)
	if err != nil || start.IsZero() {
		return from.Head.String(), err
	}

	for _, st := range w.Requests {
		missing, err := missingBase(r, st, start)
		if err != nil {
			return "", err
		}
		if !missing.IsZero() {
			next := fmt.Sprintf("To move them in steps: aergo switch -c NAME %s, then: aergo request redo %s", start.Short(), human.ShellWord(w.Branch))
			return "", fault.New(fault.StateConflict, next, "no branch was created, because you have fetched between the changes that wait for %s", w.Branch)
		}
	}
	return start.String(), nil
}

// CheckStart fails if a branch has blocks that the author of the work had not seen.
func (w OwnWork) CheckStart(r *repo.Repository, to ledger.Branch) error {
	base, err := w.outdatedBase(r, to.Head)
	if err != nil || base.IsZero() {
		return err
	}
	next := fmt.Sprintf("Begin a branch there: aergo switch -c NAME %s, then: aergo request redo %s", base.Short(), human.ShellWord(w.Branch))
	return fault.New(fault.InvalidChoice, next, "your changes were made on block %s, and could overwrite the newer values that %s has", base.Short(), to.Name)
}

// missingBase returns the block on which a change was made, or zero if a head has that.
func missingBase(r *repo.Repository, st request.Status, head objectstore.Hash) (objectstore.Hash, error) {
	var none objectstore.Hash
	base, err := r.BaseOf(st.Request)
	if err != nil || base.IsZero() {
		return none, err
	}
	hasBase, err := r.Ledger().History().IsAncestor(base, head)
	if err != nil || hasBase {
		return none, err
	}
	return base, nil
}

// checkHasBase fails if a branch lacks the block on which one of the changes was made.
func (w OwnWork) checkHasBase(r *repo.Repository, st request.Status, name string) error {
	to, err := r.Ledger().Branch(name)
	if err != nil {
		return err
	}
	base, err := missingBase(r, st, to.Head)
	if err != nil || base.IsZero() {
		return err
	}
	next := fmt.Sprintf("Run: aergo rebase %s, then: aergo request redo %s", base.Short(), human.ShellWord(w.Branch))
	return fault.New(fault.StateConflict, next, "you are on branch %s, but request %s and the later ones still wait, because they were made on the newer block %s",
		name, st.ID.Short(), base.Short())
}

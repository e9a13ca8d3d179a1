package ledger

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A branch that is not local-only never has a block of one that is. So the branch on which a block was made tells whether the block and
// all its ancestors may leave this replica.

// ErrLocalOnly is the cause in the errors of CheckShareable.
var ErrLocalOnly = errors.New("was made without the right to write, so other replicas would refuse its blocks")

// CheckShareable fails if a branch is local-only.
func CheckShareable(rec branch.Record) error {
	if !rec.LocalOnly {
		return nil
	}
	next := "Ask an admin for the role writer, and run aergo pull. Then copy the changes to a new branch: aergo switch -c NEW main, " +
		"and aergo cherry-pick main.." + string(rec.Name)
	return fault.New(fault.NotForThisBranch, next, "branch %s %w", rec.Name, ErrLocalOnly)
}

// CheckShareableBlock fails if a block was made on a local-only branch.
func (r *Ledger) CheckShareableBlock(id objectstore.Hash) error {
	b, err := r.history.Read(id)
	if err != nil || b.Ledger != r.ID() {
		return err
	}
	rec, err := r.unfiltered().BranchByID(b.Branch)
	if errors.Is(err, objectstore.ErrNotFound) { // the branch was not created here
		return nil
	}
	if err != nil {
		return err
	}
	return CheckShareable(rec)
}

// MayMergeInto is MayMerge, and also keeps the blocks of local-only branches out of the others.
func (r *Ledger) MayMergeInto(target branch.Record, source objectstore.Hash) error {
	if err := r.MayMerge(source); err != nil || target.LocalOnly {
		return err
	}
	return r.CheckShareableBlock(source)
}

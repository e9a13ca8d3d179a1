package tables

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// DB is a branch of an open ledger, with the key that signs. The *DB of package aergo is one.
type DB interface {
	// Repository returns the ledger. In a clone it must be a view of Ahead, so that writes can wait for a sync.
	Repository() *repo.Repository
	// Key returns the key, or nil if the DB only reads.
	Key() crypto.Signer
	// BranchName returns the branch, which need not be the current one of the folder.
	BranchName() string
}

// presentAt returns a view with the waiting work that a revision includes. That is r if this replica lacks the rows to run the work.
func presentAt(ctx context.Context, r *repo.Repository, revision string) (*repo.Repository, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	present, err := r.Present(ctx, revision)
	if fault.Is(err, branch.ShallowCode) {
		return r, nil
	}
	return present, err
}

// checkShowsWaiting fails if the present of a revision lacks some of the work that waits for it.
func checkShowsWaiting(db DB, present *repo.Repository, revision string) error {
	r := db.Repository()
	if !r.IsAhead() {
		return nil
	}
	if _, err := r.Ledger().Record(revision); err != nil && !fault.IsLocalFailure(err) { // nothing waits for a tag or a block
		return nil
	}
	var account objectstore.Account
	if key := db.Key(); key != nil {
		var err error
		if account, err = r.Ledger().AccountFor(key); err != nil {
			return err
		}
	}

	waiting, err := workingcopy.Waiting(r, revision, account)
	if err != nil || len(waiting) == 0 {
		return err
	}
	omitted, err := workingcopy.CountOmitted(present.Ledger(), revision, len(waiting))
	if err != nil || omitted <= 0 {
		return err
	}
	next := "Sync first. To export the rows without any waiting change, set At to " + revision + "~0."
	return fault.New(fault.WouldBeIncomplete, next, "the export would lack %d of the waiting changes, which would fail now", omitted)
}

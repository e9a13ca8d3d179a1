package tables

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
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

package client

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

// PinRevision returns the block that a revision names before a fetch, so that main~1 stays the block that the user has seen. A
// revision that names nothing yet is returned unchanged, because the fetch may bring its block.
func PinRevision(r *repo.Repository, rev string) (string, error) {
	if rev == "" {
		return "", nil
	}
	block, err := r.Ledger().Resolve(rev)
	if fault.Of(err).Class() == fault.ClassNotFound {
		return rev, nil
	}
	return block.String(), err
}

// PinInPresent is PinRevision for a revision that counts the waiting changes of a branch. isWaiting tells that it names one of them.
func PinInPresent(ctx context.Context, r *repo.Repository, rev, branch string) (pinned string, isWaiting bool, err error) {
	present, err := r.Present(ctx, branch)
	if err != nil {
		return "", false, err
	}
	pinned, err = PinRevision(present, rev)
	if err != nil || pinned == rev {
		return pinned, false, err
	}

	_, err = r.Ledger().Resolve(pinned)
	if fault.Of(err).Class() == fault.ClassNotFound {
		return pinned, true, nil
	}
	return pinned, false, err
}

package mergerequest

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// closesRequest tells whether the merge of a block into a branch would bring the source of an open request.
func closesRequest(ctx context.Context, r *repo.Repository, source objectstore.Hash, into string) (bool, error) {
	b, err := Open(r)
	if errors.Is(err, ErrNoBook) || errors.Is(err, ErrUnknownContract) { // the merge itself reports the latter
		return false, nil
	}
	if err != nil {
		return false, err
	}
	list, err := b.List(ctx)
	if err != nil {
		return false, err
	}

	for _, q := range list {
		if !q.IsOpen() || q.Into != into || q.Source == "" {
			continue
		}
		isBrought, err := ledger.Before(b.l.History(), hashOf(q.Source), source)
		if err != nil || isBrought {
			return isBrought, err
		}
	}
	return false, nil
}

// Subject returns the block that approvers of a request sign, and since when that is so. It is the request's source, until a merge has restated
// the source on a side branch and waits for approvals. Verifiers accept only approvals of the block that is merged.
func (b *Book) Subject(q Request) (block string, since time.Time, err error) {
	waiting, err := request.Merges(b.l, q.target)
	if err != nil {
		return "", since, err
	}
	for _, st := range slices.Backward(waiting) {
		side, err := b.l.History().Read(st.Merging().Source)
		if errors.Is(err, objectstore.ErrNotFound) {
			continue
		}
		if err != nil {
			return "", since, err
		}
		joinsSource := len(side.Parents) == 2 && side.Parents[1] == hashOf(q.Source)
		if joinsSource && side.Producer == st.Account && repo.IsSideBranch(b.l.SignedFor(side.Branch[:]).Name) {
			return side.ID.String(), time.UnixMilli(side.Time), nil
		}
	}
	return q.Source, since, nil
}

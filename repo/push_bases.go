package repo

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
)

// This file finds the block on which waiting work was made.

// BaseOf returns the block on which the transactions of a waiting request were made, or zero if that is unknown.
func (r *Repository) BaseOf(q request.Request) (objectstore.Hash, error) {
	r = r.live()
	if err := r.checkOpen(); err != nil {
		return objectstore.Hash{}, err
	}
	head, err := branch.Head(r.ledger.Store(), q.BranchID())
	if err != nil {
		return objectstore.Hash{}, err
	}
	earlierHeads, err := waiting.EarlierHeadsOfWork(r.ledger, q.BranchID(), head)
	if err != nil {
		return objectstore.Hash{}, err
	}
	return waiting.RecordedBase(r.ledger, request.Step{ID: q.ID(), Transactions: q.Transactions()}, head, earlierHeads)
}

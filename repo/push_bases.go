package repo

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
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
	earlierHeads, err := earlierHeadsOfWork(r.ledger, q.BranchID(), head)
	if err != nil {
		return objectstore.Hash{}, err
	}
	return recordedBase(r.ledger, request.Step{ID: q.ID(), Transactions: q.Transactions()}, head, earlierHeads)
}

// basesOf returns for each step the block on which it was made. A step that does not record that counts as made with the next one.
func basesOf(l *ledger.Ledger, steps []request.Step, id branch.ID, head objectstore.Hash) ([]objectstore.Hash, error) {
	if len(steps) == 0 {
		return nil, nil
	}
	judged, err := judgedWorkOf(l, id)
	if err != nil {
		return nil, err
	}
	isJudged := slicesx.Set(judged.madeOnHead(steps))
	earlierHeads, err := earlierHeadsOfWork(l, id, head)
	if err != nil {
		return nil, err
	}

	bases, next := make([]objectstore.Hash, len(steps)), head
	for i, step := range slices.Backward(steps) {
		base := judged.Head
		if !isJudged[step.ID] {
			if base, err = recordedBase(l, step, head, earlierHeads); err != nil {
				return nil, err
			}
		}
		next = cmp.Or(base, next)
		bases[i] = next
	}
	return bases, nil
}

// recordedBase returns the block on which a step was made, or zero. earlierHeads is the result of earlierHeadsOfWork.
func recordedBase(
	l *ledger.Ledger, step request.Step, head objectstore.Hash, earlierHeads map[objectstore.Hash]objectstore.Hash,
) (objectstore.Hash, error) {
	earlier := earlierHeads[step.ID]
	seen, err := blockSeenBy(l, step, cmp.Or(earlier, head))
	return cmp.Or(seen, earlier), err
}

// blockSeenBy returns the last block below head that the author of the step had, or zero if the step does not say.
func blockSeenBy(l *ledger.Ledger, s request.Step, head objectstore.Hash) (objectstore.Hash, error) {
	top, err := l.History().Number(head)
	if err != nil {
		return objectstore.Hash{}, err
	}
	for _, t := range s.Transactions {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return objectstore.Hash{}, err
		}
		basis, has, err := h.Basis()
		if err != nil {
			return objectstore.Hash{}, err
		}
		if has && basis.Seen > 0 && basis.Seen <= top {
			return l.History().AtNumber(head, branch.Number(basis.Seen))
		}
	}
	return objectstore.Hash{}, nil
}

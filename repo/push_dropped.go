package repo

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// Waiting work names the block on which it was made by its number. If the branch has dropped that block, as after the
// restore of a server, the number means a block that the author has never seen. This file finds the right one.

// earlierHeadsOfWork returns the head below which such steps count as made, by their ids.
func (r *Repository) earlierHeadsOfWork(id branch.ID, head objectstore.Hash) (map[objectstore.Hash]objectstore.Hash, error) {
	dropped, err := marks.DroppedHeadOf(r.ledger.Store(), id)
	if err != nil || len(dropped.Waiting) == 0 {
		return nil, err
	}
	earlier, err := r.lastKeptBlock(dropped.Head, head)
	if errors.Is(err, objectstore.ErrNotFound) { // garbage collection has removed the dropped blocks
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	heads := map[objectstore.Hash]objectstore.Hash{}
	for _, step := range dropped.Waiting {
		heads[step] = earlier
	}
	return heads, nil
}

// lastKeptBlock returns a dropped head if the present one has all of its changes again. Otherwise it returns the last block
// that both have, because a plan must not bring the lost changes with the waiting ones.
func (r *Repository) lastKeptBlock(dropped, head objectstore.Hash) (objectstore.Hash, error) {
	bases, err := r.ledger.History().MergeBases(dropped, head)
	if err != nil || len(bases) == 0 {
		return head, err
	}
	fork := bases[0]
	if fork == dropped {
		return fork, nil
	}

	err = r.ledger.MayMerge(dropped)
	if fault.Is(err, fault.DirectoryBlockDropped) {
		return fork, nil
	}
	if err != nil {
		return fork, err
	}
	lost, err := merge.Candidates(r.ledger.History(), dropped, head)
	if err != nil {
		return fork, err
	}
	present := r.ledger.PastOf(head)
	for _, c := range lost {
		if isBack, err := present.Counts(c.Transaction.ID()); err != nil || !isBack {
			return fork, err
		}
	}
	return dropped, nil
}

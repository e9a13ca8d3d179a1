package waiting

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// EarlierHeadsOfWork is for the steps that were waiting when a branch dropped its head. It returns, by their ids, the head below which
// they count as made.
func EarlierHeadsOfWork(l *ledger.Ledger, id branch.ID, head objectstore.Hash) (map[objectstore.Hash]objectstore.Hash, error) {
	dropped, err := marks.DroppedHeadOf(l.Store(), id)
	if err != nil || len(dropped.Waiting) == 0 {
		return nil, err
	}
	earlier, err := LastKeptBlock(l, dropped.Head, head)
	if errors.Is(err, objectstore.ErrNotFound) { // none of the steps waits any more, so garbage collection has removed the blocks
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

// LastKeptBlock returns a dropped head if the present one has all of its changes again. Otherwise it returns the last block
// that both have, because a plan must not bring the lost changes with the waiting ones.
func LastKeptBlock(l *ledger.Ledger, dropped, head objectstore.Hash) (objectstore.Hash, error) {
	bases, err := l.History().MergeBases(dropped, head)
	if err != nil || len(bases) == 0 {
		return head, err
	}
	fork := bases[0]
	if fork == dropped {
		return fork, nil
	}

	err = l.MayMerge(dropped)
	if fault.Is(err, fault.DirectoryBlockDropped) {
		return fork, nil
	}
	if err != nil {
		return fork, err
	}
	lost, err := merge.Candidates(l.History(), dropped, head)
	if err != nil {
		return fork, err
	}
	present := l.PastOf(head)
	for _, c := range lost {
		if isBack, err := present.Counts(c.Transaction.ID()); err != nil || !isBack {
			return fork, err
		}
	}
	return dropped, nil
}

// LostInserts returns the state keys of the rows that were inserted up to a dropped head, by transactions whose change the present one lacks.
func LostInserts(l *ledger.Ledger, dropped, head objectstore.Hash) (map[string]bool, error) {
	lost, err := merge.Candidates(l.History(), dropped, head)
	if err != nil {
		return nil, err
	}
	present := l.PastOf(head)
	positions := map[objectstore.Hash][]int{} // by block
	for _, c := range lost {
		hasRun, err := present.Counts(c.Transaction.ID())
		if err != nil {
			return nil, err
		}
		isRestated, err := present.HasRestatementOf(c.Transaction.ID())
		if err != nil {
			return nil, err
		}
		if !hasRun && !isRestated {
			positions[c.Block] = append(positions[c.Block], c.Position)
		}
	}

	isInserted := map[string]bool{}
	for id, inBlock := range positions {
		b, err := l.History().Read(id)
		if err != nil {
			return nil, err
		}
		changes, err := l.Changes(b)
		if err != nil {
			return nil, err
		}
		for _, position := range inBlock {
			for _, c := range changes[position] {
				isInserted[string(c.Key)] = isInserted[string(c.Key)] || len(c.Old) == 0
			}
		}
	}
	return isInserted, nil
}

// RetakenKeys returns those of the lost inserts under whose state keys a head has other rows than the dropped head.
func RetakenKeys(l *ledger.Ledger, isLost map[string]bool, dropped, head objectstore.Hash) (map[string]bool, error) {
	earlier, err := l.History().Read(dropped)
	if err != nil {
		return nil, err
	}
	present, err := l.History().Read(head)
	if err != nil {
		return nil, err
	}
	then, now := prolly.Load(l.Nodes(), earlier.State), prolly.Load(l.Nodes(), present.State)

	retaken := map[string]bool{}
	for key, isInserted := range isLost {
		if !isInserted {
			continue
		}
		was, existed, err := then.Hash([]byte(key))
		if err != nil {
			return nil, err
		}
		is, exists, err := now.Hash([]byte(key))
		if err != nil {
			return nil, err
		}
		if existed && exists && was != is {
			retaken[key] = true
		}
	}
	return retaken, nil
}

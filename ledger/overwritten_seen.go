package ledger

import (
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
)

// seenBases tells how much of a merge's target the author of each transaction has seen. A call that is older than a merge from the target
// has not seen what that merge brought, even if a later merge into another branch has run it again.
type seenBases struct {
	ledger  *Ledger
	bases   []objectstore.Hash
	byBlock map[objectstore.Hash][]objectstore.Hash
}

// newSeenBases prepares the answers for a merge with these merge bases.
func (r *Ledger) newSeenBases(bases []objectstore.Hash) *seenBases {
	return &seenBases{ledger: r, bases: bases, byBlock: map[objectstore.Hash][]objectstore.Hash{}}
}

// by returns the newest blocks among the merge bases and their ancestors that the author of a transaction has seen.
func (s *seenBases) by(o merge.Outcome) ([]objectstore.Hash, error) {
	block, err := s.ledger.oldestExecution(o)
	if err != nil {
		return nil, err
	}
	if seen, isKnown := s.byBlock[block]; isKnown {
		return seen, nil
	}

	var seen []objectstore.Hash
	for _, base := range s.bases {
		list, err := s.ledger.history.MergeBases(block, base)
		if err != nil {
			return nil, err
		}
		seen = append(seen, list...)
	}
	s.byBlock[block] = seen
	return seen, nil
}

// oldestExecution returns the oldest block that lists the transaction of an outcome, among its source block and the ancestors of that.
func (r *Ledger) oldestExecution(o merge.Outcome) (objectstore.Hash, error) {
	source, err := r.history.Read(o.Block)
	if err != nil {
		return objectstore.Hash{}, err
	}
	if source.MergeRecord.IsZero() { // the transaction was signed for this block
		return o.Block, nil
	}
	places, err := r.unfiltered().BlocksOf(o.Verdict.Transaction)
	if err != nil {
		return objectstore.Hash{}, err
	}

	oldest := o.Block
	for _, place := range places {
		isWhole, err := r.history.Whole(place)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if !isWhole { // an ancestor of the source block would be whole
			continue
		}
		isOlder, err := r.history.IsAncestor(place, oldest)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if isOlder {
			oldest = place
		}
	}
	return oldest, nil
}

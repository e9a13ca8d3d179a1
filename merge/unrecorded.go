package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
)

// A restatement usually follows a picked block that excludes its original, and that verdict keeps the change from arriving twice. No block can
// have a verdict on a transaction whose block relies on dropped rights. Then only the restating transactions name their original.

// HasRestatementOf tells whether a transaction that restates another one is in effect on the target, with or without a verdict.
func (p *Past) HasRestatementOf(original objectstore.Hash) (bool, error) {
	list, err := p.restatingTransactions(original)
	return len(list) > 0, err
}

// restatingTransactions returns the transactions that restate an original, and are in effect on the target.
func (p *Past) restatingTransactions(original objectstore.Hash) (list []objectstore.Hash, err error) {
	if p.Restating == nil {
		return nil, nil
	}
	all, err := p.Restating(original)
	if err != nil {
		return nil, err
	}
	for _, tx := range all {
		counts, err := p.Counts(tx)
		if err != nil {
			return nil, lacking(err)
		}
		if counts {
			list = append(list, tx)
		}
	}
	return list, nil
}

// repeatsUnrecorded tells whether the target has the change of a pick through a restatement without a verdict, which the source has not seen.
func (p *Past) repeatsUnrecorded(pick Pick) (bool, error) {
	id := pick.Transaction.ID()
	original := id
	if claim, restates := pick.Transaction.Header().Restates(); restates {
		original = claim.Transaction
	}

	others, err := p.restatingTransactions(original)
	if err != nil || len(others) == 0 || slices.Contains(others, id) {
		return false, err
	}
	hasVerdict, err := p.HasRestated(original)
	if err != nil || hasVerdict {
		return false, err
	}

	for _, tx := range others {
		isSeen, err := p.countsAt(tx, pick.Block) // then it is another part of the same restatement, or a correction of it
		if err != nil {
			return false, lacking(err)
		}
		if !isSeen {
			return true, nil
		}
	}
	return false, nil
}

// findUnrecorded returns a finding if a replay has repeated a change for which repeatsUnrecorded holds. Otherwise it returns nil.
func (p *Planner) findUnrecorded(outcomes []Outcome) (*Finding, error) {
	for _, o := range outcomes {
		repeats, err := p.past.repeatsUnrecorded(Pick{Transaction: o.Transaction, Block: o.Block})
		if err != nil {
			return nil, err
		}
		if repeats {
			return &Finding{Kind: Orphaned, Text: p.terms.Target + " has a change of the source already, with another signature"}, nil
		}
	}
	return nil, nil
}

package history

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A restatement usually follows a picked block that excludes its original, and that verdict keeps the change from arriving twice, see
// restated.go. This file finds the restatements that have no such verdict. One cause is that the original's block relies on rights which
// the directory has dropped, as after the restore of a host, so that no block may name it. The other is that the original was still waiting
// in a clone, and is in no block at all.

// RepeatsUnrecorded tells whether the target has the change of a pick through a restatement without a verdict, which the source has not seen.
func (p *Past) RepeatsUnrecorded(pick model.Pick) (bool, error) {
	repeats, err := p.hasUnseenRestatement(pick.Transaction.ID(), pick)
	claim, restates := pick.Transaction.Header().Restates()
	if err != nil || repeats || !restates {
		return repeats, err
	}
	if isReplaced, err := p.hasReplacementOf(claim, pick); err != nil || isReplaced {
		return isReplaced, err
	}
	return p.hasUnseenRestatement(claim.Transaction, pick)
}

// hasUnseenRestatement is RepeatsUnrecorded for one original: the pick itself, or the transaction that it restates.
func (p *Past) hasUnseenRestatement(original objectstore.Hash, pick model.Pick) (bool, error) {
	others, err := p.restatingTransactions(original)
	if err != nil || len(others) == 0 || slices.Contains(others, pick.Transaction.ID()) {
		return false, err
	}
	hasVerdict, err := p.HasRestated(original)
	if err != nil || hasVerdict {
		return false, err
	}

	for _, tx := range others {
		isSeen, err := p.CountsAt(tx, pick.Block) // then it is another part of the same restatement, or a correction of it
		if err != nil {
			return false, Lacking(err)
		}
		if !isSeen {
			return true, nil
		}
	}
	return false, nil
}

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
			return nil, Lacking(err)
		}
		if counts {
			list = append(list, tx)
		}
	}
	return list, nil
}

// authorship is what a waiting transaction has in common with those that the plan of a push puts in its place.
type authorship struct {
	account  objectstore.Account
	created  int64
	contract string
}

// hasReplacementOf tells whether a pick restates a waiting transaction that has reached the target in another form already. That happens if
// a clone was copied, and both copies push the same waiting work. The replacement may not name its original, so it is recognised by its
// authorship.
func (p *Past) hasReplacementOf(original sqlcontract.Original, pick model.Pick) (bool, error) {
	h := pick.Transaction.Header()
	if original.Account != h.Account || p.Restating == nil {
		return false, nil
	}
	if places, err := p.Places(original.Transaction); err != nil || len(places) > 0 {
		return false, err
	}
	if p.authored == nil { // the first pick has seen the least of the target
		if err := p.readAuthored(pick.Block); err != nil {
			return false, Lacking(err)
		}
	}
	return p.authored[authorship{original.Account, original.Created, h.Contract}], nil
}

// readAuthored sets p.authored to the authorship of those transactions that the target has and a block lacks. It skips restatements and
// their originals, which are matched by their ids.
func (p *Past) readAuthored(block objectstore.Hash) error {
	own, err := NewEntries(p.History, p.Target, block)
	if err != nil {
		return err
	}
	p.authored = map[authorship]bool{}
	for _, c := range own {
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return err
		}
		namedBy, err := p.Restating(c.Transaction.ID()) // then it is another original of the same millisecond
		if err != nil {
			return err
		}
		if _, restates := h.Restates(); !restates && len(namedBy) == 0 {
			p.authored[authorship{h.Account, h.Created, h.Contract}] = true
		}
	}
	return nil
}

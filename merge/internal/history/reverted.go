package history

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A revert names the transactions that it undoes. If main and a branch have both reverted one payment, the merge must not refund it twice.
// And if the target never had the payment, its revert has nothing to undo. This file tells whether a transaction is reverted at a head,
// where a revert that was itself reverted does not count.

// Revertible tells whether a revert still has something to revert: each transaction that it names
// must have an effect on the target that was not reverted there. Comparing rows is not enough,
// because another call may have set the same values. Reverts on other branches do not count,
// because another machine may not have them.
func (p *Past) Revertible(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction) (bool, error) {
	if !t.Header().IsRevert() {
		return true, nil
	}
	named := t.Header().TakenBack()
	if len(named) > 1 {
		named = named[1:] // the first id is a block, the patch of a merge or a revert; its effect follows from the others
	}
	for _, tx := range named {
		call, err := p.Call(tx)
		if err != nil {
			return false, err
		}
		if counts, err := call.counts(s); !counts || err != nil {
			return false, err
		}
	}
	by, err := p.AlreadyReverted(named)
	return by.IsZero(), err
}

// counts tells whether the transaction is in effect on the target, including the block that s builds. For the patch of a merge, it is
// enough that the target's history lists it, because Revertible asks about the merged calls one by one.
func (c *PastCall) counts(s *sqlcontract.Session) (bool, error) {
	if len(c.Places) == 0 {
		return false, nil
	}
	isInHistory := false
	for id := range c.Places {
		isAncestor, err := c.History.IsAncestor(id, c.Target)
		if err != nil {
			return false, Lacking(err)
		}
		isInHistory = isInHistory || isAncestor
	}

	seen, status, _, err := s.Seen(c.Is.Once)
	if err != nil {
		return false, err
	}
	isInState := seen == c.Is.Transaction
	hasSucceeded := isInState && status == sqlcontract.StatusOK
	isListedPatch := c.Is.ofMerge && (isInHistory || isInState)
	if hasSucceeded || isListedPatch {
		return true, nil
	}

	e, err := c.At(c.Target)
	return !e.Block.IsZero(), err
}

// AlreadyReverted returns an active revert on the target that names one of the transactions or blocks which another revert names, or zero.
func (p *Past) AlreadyReverted(named []objectstore.Hash) (objectstore.Hash, error) {
	for _, id := range named {
		if by, err := p.RevertedBy(id, p.Target, named); !by.IsZero() || err != nil {
			return by, err
		}
	}
	return objectstore.Hash{}, nil
}

// CountReverted returns how many of the transactions that a revert undoes are reverted on the target, and how many it undoes.
func (p *Past) CountReverted(revert sqlcontract.Header) (reverted, all int, err error) {
	named := revert.TakenBack()
	if len(named) > 1 { // the first id is that of a block
		named = named[1:]
	}
	for _, id := range named {
		by, err := p.RevertedBy(id, p.Target, named)
		if err != nil {
			return 0, 0, err
		}
		if !by.IsZero() {
			reverted++
		}
	}
	return reverted, len(named), nil
}

// RevertedBy returns a revert that names id and is active at the block head, or zero. It ignores the reverts in except.
func (p *Past) RevertedBy(id, head objectstore.Hash, except []objectstore.Hash) (objectstore.Hash, error) {
	reverts, err := p.revertsOf(id)
	if err != nil {
		return objectstore.Hash{}, err
	}
	for _, revert := range reverts {
		if slices.Contains(except, revert.Is.Transaction) {
			continue
		}
		isActive, err := p.isActive(revert, head)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if isActive {
			return revert.Is.Transaction, nil
		}
	}
	return objectstore.Hash{}, nil
}

// isActive tells whether a revert is in effect at a head, and was not reverted there itself.
func (p *Past) isActive(revert *PastCall, head objectstore.Hash) (bool, error) {
	key := [2]objectstore.Hash{revert.Is.Transaction, head}
	if isActive, isKnown := p.activeReverts[key]; isKnown {
		return isActive, nil
	}

	execution, err := revert.At(head)
	if err != nil {
		return false, err
	}
	isActive := !execution.Block.IsZero()
	if isActive {
		undoneBy, err := p.RevertedBy(revert.Is.Transaction, head, nil)
		if err != nil {
			return false, err
		}
		isActive = undoneBy.IsZero()
	}

	if p.activeReverts == nil {
		p.activeReverts = map[[2]objectstore.Hash]bool{}
	}
	p.activeReverts[key] = isActive
	return isActive, nil
}

// revertsOf gives the reverts that name a transaction or block.
func (p *Past) revertsOf(id objectstore.Hash) ([]*PastCall, error) {
	ids, err := p.Reverts(id)
	if err != nil {
		return nil, err
	}
	var list []*PastCall
	for _, r := range ids {
		c, err := p.Call(r)
		if err != nil {
			return nil, err
		}
		if len(c.Places) == 0 {
			continue // its block was removed
		}
		if !slices.Contains(c.Is.reverts, id) {
			return nil, fmt.Errorf("revert %s should name %s, but does not", r.Short(), id.Short())
		}
		list = append(list, c)
	}
	return list, nil
}

// RevertOf returns the transactions that a revert names, or nil if c is not a revert.
func RevertOf(c Entry) ([]objectstore.Hash, error) {
	if c.Kind != sqlcontract.KindPatch || c.OfMerge {
		return nil, nil
	}
	h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
	if err != nil {
		return nil, fmt.Errorf("revert %s: %w", c.Transaction.ID().Short(), err)
	}
	return h.TakenBack(), nil
}

// RevertedOnlyOnTarget returns the block in which the target has reverted a transaction, its original, or any restatement of the original.
// It is zero if there is none, or if the source has reverted one of them too.
func (p *Past) RevertedOnlyOnTarget(id objectstore.Hash, h sqlcontract.Header, source objectstore.Hash) (block objectstore.Hash, err error) {
	forms := []objectstore.Hash{id}
	if original, restates := h.Restates(); restates {
		forms = append(forms, original.Transaction)
	}
	restatements, err := p.restatingTransactions(forms[len(forms)-1])
	if err != nil {
		return block, err
	}
	forms = append(forms, restatements...)

	revert, err := p.revertOfAny(forms, p.Target)
	if err != nil || revert.IsZero() {
		return block, err
	}
	onSource, err := p.revertOfAny(forms, source)
	if err != nil || !onSource.IsZero() {
		return block, err
	}
	block, _, err = p.Execution(revert)
	return block, err
}

// revertOfAny returns a revert of one of some transactions that is in effect at a block, or zero.
func (p *Past) revertOfAny(ids []objectstore.Hash, head objectstore.Hash) (objectstore.Hash, error) {
	for _, id := range ids {
		if by, err := p.RevertedBy(id, head, nil); err != nil || !by.IsZero() {
			return by, Lacking(err)
		}
	}
	return objectstore.Hash{}, nil
}

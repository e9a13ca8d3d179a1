package history

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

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

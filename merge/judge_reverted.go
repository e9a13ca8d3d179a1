package merge

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// After a cherry-pick, both sides have an edit. If the target reverts it, a merge does not bring it back, because it runs only once.
// The source still shows its change, so this file makes that a conflict.

// judgeReverted adds a finding if only the target has reverted an edit of a unit.
func (j *judge) judgeReverted(u *unit) error {
	for _, e := range u.steps {
		block, err := j.revertOnTarget(e)
		if err != nil {
			return err
		}
		if !block.IsZero() {
			text := "does not run again, because " + j.terms.Target + " has run it and reverted it. " +
				"To bring it back, revert " + block.Short() + " there"
			j.add(e, Finding{Kind: Omitted, Text: text, listed: j.terms.FirstRelease || j.terms.SecondRelease})
			return nil
		}
	}
	return nil
}

// revertOnTarget returns the block in which the target has reverted an edit, its original, or a restatement of that. It is zero if there is
// none, or if the source has reverted one of them too.
func (j *judge) revertOnTarget(e *step) (block objectstore.Hash, err error) {
	if j.terms.IsWaiting || !e.editsRows() && e.class != tracked {
		return block, nil
	}
	return j.revertOnlyHere(e.id, e.header, j.target.source)
}

// revertOnlyHere is revertOnTarget for any transaction of a source.
func (p *Past) revertOnlyHere(id objectstore.Hash, h sqlcontract.Header, source objectstore.Hash) (block objectstore.Hash, err error) {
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

// hasRevertedEdit tells whether only the target has reverted an edit among the candidates of a source.
func (p *Past) hasRevertedEdit(candidates []Candidate) (bool, error) {
	for _, c := range candidates {
		if !c.edits {
			continue
		}
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return false, err
		}
		revert, err := p.revertOnlyHere(c.Transaction.ID(), h, candidates[len(candidates)-1].Block)
		if err != nil {
			return false, err
		}
		if !revert.IsZero() {
			return true, nil
		}
	}
	return false, nil
}

// revertOfAny returns a revert of one of some transactions that is in effect at a block, or zero.
func (p *Past) revertOfAny(ids []objectstore.Hash, head objectstore.Hash) (objectstore.Hash, error) {
	for _, id := range ids {
		if by, err := p.revertedBy(id, head, nil); err != nil || !by.IsZero() {
			return by, lacking(err)
		}
	}
	return objectstore.Hash{}, nil
}

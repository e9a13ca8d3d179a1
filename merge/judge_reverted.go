package merge

import "github.com/aergo-git/aergo-git/objectstore"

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
			j.add(e, Finding{Kind: Omitted, Text: text, listed: j.terms.FirstRelease})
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
	forms := []objectstore.Hash{e.id}
	if original, restates := e.header.Restates(); restates {
		forms = append(forms, original.Transaction)
	}
	restatements, err := j.restatingTransactions(forms[len(forms)-1])
	if err != nil {
		return block, err
	}
	forms = append(forms, restatements...)

	revert, err := j.revertOfAny(forms, j.Target)
	if err != nil || revert.IsZero() {
		return block, err
	}
	onSource, err := j.revertOfAny(forms, j.target.source)
	if err != nil || !onSource.IsZero() {
		return block, err
	}
	block, _, err = j.Execution(revert)
	return block, err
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

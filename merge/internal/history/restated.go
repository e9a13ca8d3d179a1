package history

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A merge that restates an edit excludes it, and signs its merged change as a new transaction. So the verdict says "excluded", but the
// change has arrived. If the branch is merged a second time, or another branch has restated the same edit, the change must not arrive
// again. This file finds such edits by the receipts of picked blocks, starting at HasChangeOf.

// HasChangeOf tells whether the target has the change of an edit already, under another id. Either the target has restated the edit, or the
// edit is itself a restatement, and the target has its original or another restatement of that.
func (p *Past) HasChangeOf(edit model.Pick) (bool, error) {
	verdicts, err := p.Restatements(edit.Transaction.ID(), edit.Block)
	if err != nil {
		return false, err
	}
	if len(verdicts) > 0 {
		isLost, err := p.hasLostRestatement(edit.Transaction.ID())
		return !isLost, err
	}

	original, restates := edit.Transaction.Header().Restates()
	if !restates {
		return false, nil
	}
	repeatsChoice, err := p.CountsAt(original.Transaction, edit.Block)
	if err != nil {
		return false, err
	}
	if repeatsChoice { // its branch has the original too, so it only writes the values that somebody has chosen for that
		return p.hasChosenFor(original.Transaction)
	}
	if counts, err := p.Counts(original.Transaction); err != nil || counts {
		return counts, err
	}

	if verdicts, err = p.Restatements(original.Transaction, objectstore.Hash{}); err != nil {
		return false, err
	}
	for _, r := range verdicts {
		// A merge in parts can bring the verdict before the transaction that belongs to it.
		isOwn, err := p.History.IsAncestor(r.Block, edit.Block)
		if err != nil {
			return false, err
		}
		if !isOwn {
			return true, nil
		}
	}
	return false, nil
}

// hasLostRestatement tells whether an edit was restated on another branch, and the merge of that branch has excluded the result.
func (p *Past) hasLostRestatement(original objectstore.Hash) (isLost bool, err error) {
	if p.Restating == nil {
		return false, nil
	}
	all, err := p.Restating(original)
	if err != nil {
		return false, err
	}
	for _, tx := range all {
		if hasRun, err := p.HasRun(tx); err != nil || hasRun {
			return false, Lacking(err)
		}
		block, _, err := p.FirstExecution(tx)
		if err != nil {
			return false, err
		}
		if block.IsZero() || isLost {
			continue
		}
		if isLost, err = p.History.IsAncestor(block, p.Target); err != nil {
			return false, Lacking(err)
		}
	}
	return isLost, nil
}

// hasChosenFor tells whether the target has got a transaction only with the choices about its conflicts.
func (p *Past) hasChosenFor(tx objectstore.Hash) (bool, error) {
	list, err := p.Restatements(tx, objectstore.Hash{})
	hasChoices := func(r Restatement) bool { return r.Text == verdict.RestatedWithChoicesText }
	return slices.ContainsFunc(list, hasChoices), err
}

// HasRestated tells whether the change of a transaction has reached the target in another transaction.
func (p *Past) HasRestated(tx objectstore.Hash) (bool, error) {
	list, err := p.Restatements(tx, objectstore.Hash{})
	return len(list) > 0, err
}

// HasRestatedWhole tells whether all rows that a transaction inserted have reached the target with their keys, in another transaction.
func (p *Past) HasRestatedWhole(tx objectstore.Hash) (bool, error) {
	list, err := p.Restatements(tx, objectstore.Hash{})
	isWhole := func(r Restatement) bool {
		return r.Text != verdict.RestatedWithChoicesText && r.Text != verdict.RestatedIdleText
	}
	return slices.ContainsFunc(list, isWhole), err
}

// A Restatement is the verdict that a block has restated an edit.
type Restatement struct {
	Block objectstore.Hash
	Text  string
}

// Restatements returns the verdicts by which ancestors of the target have restated a transaction. ran may name a block in which the
// transaction is known to have succeeded, which saves reading it.
func (p *Past) Restatements(tx, ran objectstore.Hash) ([]Restatement, error) {
	places, err := p.Places(tx)
	if err != nil {
		return nil, err
	}
	var list []Restatement
	for _, place := range places {
		if place == ran {
			continue
		}
		texts, err := p.restatedBy(place)
		if err != nil {
			return nil, err
		}
		if text, ok := texts[tx]; ok {
			list = append(list, Restatement{place, text})
		}
	}
	return list, nil
}

// restatedBy is restatedIn for a block id, with a cache. It finds nothing unless the block is an ancestor of the target.
func (p *Past) restatedBy(block objectstore.Hash) (map[objectstore.Hash]string, error) {
	if texts, known := p.restated[block]; known {
		return texts, nil
	}
	texts, err := p.pickExclusions(block, verdict.Restated)
	if err != nil {
		return nil, err
	}
	if p.restated == nil {
		p.restated = map[objectstore.Hash]map[objectstore.Hash]string{}
	}
	p.restated[block] = texts
	return texts, nil
}

// Restates tells whether a block that head has and the target lacks has restated an edit.
func (p *Past) Restates(head objectstore.Hash) (found bool, err error) {
	err = p.EachMerge(head, p.Target, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := p.restatedIn(b, record)
		found = found || len(texts) > 0
		return err
	})
	return found, err
}

// RestatedInOrder returns the edits that a block has restated.
func (p *Past) RestatedInOrder(block objectstore.Hash) (list []objectstore.Hash, err error) {
	b, err := p.History.Read(block)
	if err != nil || b.MergeRecord.IsZero() {
		return nil, err
	}
	record, err := branch.ReadMergeRecord(p.Store, b.MergeRecord)
	if err != nil {
		return nil, err
	}
	texts, err := p.restatedIn(b, record)
	if err != nil {
		return nil, err
	}
	for _, v := range record.Verdicts {
		if _, isRestated := texts[v.Transaction]; isRestated {
			list = append(list, v.Transaction)
		}
	}
	return list, nil
}

// restatedIn returns the texts of the receipts of the edits that a block has restated, by transaction.
func (p *Past) restatedIn(b branch.Block, record branch.MergeRecord) (map[objectstore.Hash]string, error) {
	if record.Kind != branch.Picked {
		return nil, nil
	}
	return p.ExclusionsIn(b, record, verdict.Restated)
}

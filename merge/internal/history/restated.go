package history

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A restated edit is excluded by its verdict, but its change has arrived. So a later merge must bring neither the edit nor another
// restatement of it. This file finds such edits in the history.

// restatedIn returns the texts of the receipts of the edits that a block has restated, by transaction.
func (p *Past) restatedIn(b branch.Block, record branch.MergeRecord) (map[objectstore.Hash]string, error) {
	if record.Kind != branch.Picked {
		return nil, nil
	}
	return p.ExclusionsIn(b, record, verdict.Restated)
}

// ExclusionsIn returns the texts of some receipts of a block that excludes transactions, by transaction.
func (p *Past) ExclusionsIn(b branch.Block, record branch.MergeRecord, selects func(sqlcontract.Receipt) bool) (map[objectstore.Hash]string, error) {
	if !slices.ContainsFunc(record.Verdicts, func(v branch.Verdict) bool { return v.Code == branch.Excluded }) {
		return nil, nil
	}
	leaves, err := p.History.Leaves(b, objectstore.KindReceiptList)
	if err != nil {
		return nil, err
	}
	texts, adoptions := map[objectstore.Hash]string{}, AdoptionsOf(record)
	for _, leaf := range leaves {
		receipt, err := sqlcontract.DecodeReceipt(leaf)
		if err != nil {
			return nil, err
		}
		if receipt = adoptions.Explain(receipt); selects(receipt) {
			texts[receipt.Transaction] = receipt.Said.Text
		}
	}
	return texts, nil
}

// A Restatement is the verdict that a block has restated an edit.
type Restatement struct {
	Block objectstore.Hash
	Text  string
}

// Restatements returns the verdicts by which ancestors of the target have restated a transaction. It does not read the block ran, in
// which the transaction has succeeded. That may be zero.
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

// restatedBy is restatedIn for a block id, if that is an ancestor of the target.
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

// pickExclusions is ExclusionsIn for a block id, if that is a picked block and an ancestor of the target.
func (p *Past) pickExclusions(block objectstore.Hash, selects func(sqlcontract.Receipt) bool) (map[objectstore.Hash]string, error) {
	texts, err := p.readPickExclusions(block, selects)
	if errors.Is(err, objectstore.ErrNotFound) { // the block is archived, or was removed
		return nil, nil
	}
	return texts, err
}

func (p *Past) readPickExclusions(block objectstore.Hash, selects func(sqlcontract.Receipt) bool) (map[objectstore.Hash]string, error) {
	b, err := p.History.Read(block)
	if err != nil || b.MergeRecord.IsZero() || len(b.Parents) != 1 {
		return nil, err
	}
	if has, err := p.History.IsAncestor(block, p.Target); err != nil || !has {
		return nil, err
	}
	record, err := branch.ReadMergeRecord(p.Store, b.MergeRecord)
	if err != nil || record.Kind != branch.Picked {
		return nil, err
	}
	return p.ExclusionsIn(b, record, selects)
}

// HasRestated tells whether the change of a transaction has reached the target in another transaction.
func (p *Past) HasRestated(tx objectstore.Hash) (bool, error) {
	list, err := p.Restatements(tx, objectstore.Hash{})
	return len(list) > 0, err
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

// ExcludesWorkOfTarget tells whether a block that head has and the target lacks has excluded a transaction of the target, with one of some receipts.
func (p *Past) ExcludesWorkOfTarget(head objectstore.Hash, selects func(sqlcontract.Receipt) bool) (found bool, err error) {
	err = p.EachMerge(head, p.Target, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := p.ExclusionsIn(b, record, selects)
		if err != nil {
			return err
		}
		for tx := range texts {
			counts, err := p.Counts(tx)
			if err != nil {
				return err
			}
			found = found || counts
		}
		return nil
	})
	return found, err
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

// HasChangeOf tells whether the target has the change of an edit already, through its restatement or through the edit that it restates.
func (p *Past) HasChangeOf(edit model.Pick) (bool, error) {
	list, err := p.Restatements(edit.Transaction.ID(), edit.Block)
	if err != nil {
		return false, err
	}
	if len(list) > 0 {
		isLost, err := p.hasLostRestatement(edit.Transaction.ID())
		return !isLost, err
	}
	original, restates := edit.Transaction.Header().Restates()
	if !restates {
		return false, nil
	}
	corrects, err := p.CountsAt(original.Transaction, edit.Block)
	if err != nil {
		return false, err
	}
	if corrects { // it repeats a choice, see restoreChoices
		return p.hasChosenFor(original.Transaction)
	}
	if counts, err := p.Counts(original.Transaction); err != nil || counts {
		return counts, err
	}

	if list, err = p.Restatements(original.Transaction, objectstore.Hash{}); err != nil {
		return false, err
	}
	for _, r := range list {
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

// hasChosenFor tells whether the target has got a transaction only with the choices about its conflicts.
func (p *Past) hasChosenFor(tx objectstore.Hash) (bool, error) {
	list, err := p.Restatements(tx, objectstore.Hash{})
	hasChoices := func(r Restatement) bool { return r.Text == verdict.RestatedWithChoicesText }
	return slices.ContainsFunc(list, hasChoices), err
}

// HasRestatedWhole tells whether all rows that a transaction inserted have reached the target with their keys, in another transaction.
func (p *Past) HasRestatedWhole(tx objectstore.Hash) (bool, error) {
	list, err := p.Restatements(tx, objectstore.Hash{})
	isWhole := func(r Restatement) bool {
		return r.Text != verdict.RestatedWithChoicesText && r.Text != verdict.RestatedIdleText
	}
	return slices.ContainsFunc(list, isWhole), err
}

// HasPickExcluded tells whether a picked block of the target has excluded a transaction with one of some receipts.
func (p *Past) HasPickExcluded(tx objectstore.Hash, selects func(sqlcontract.Receipt) bool) (bool, error) {
	places, err := p.Places(tx)
	if err != nil {
		return false, err
	}
	for _, place := range places {
		texts, err := p.pickExclusions(place, selects)
		if err != nil {
			return false, err
		}
		if _, isExcluded := texts[tx]; isExcluded {
			return true, nil
		}
	}
	return false, nil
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

package history

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The verdict of a merge says only that a transaction is excluded, with an error code. Its receipt tells more, such as "restated" or "left
// out by choice". This file finds the exclusions whose receipts a caller selects.

// ExclusionsIn returns the texts of those receipts of a merge or picked block that selects accepts, by transaction. An adopted transaction
// counts with the text of its adoption. A block without exclusions gives nil.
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

package rejoin

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// originalOf returns the transaction in whose place one of a lost block has run, or zero. If that had run before the block, the later one
// has only corrected it, and is a change of its own.
func originalOf(l *ledger.Ledger, block branch.Block, t ledger.Body) (objectstore.Hash, error) {
	original, restates := t.Header.Restates()
	if !restates {
		return objectstore.Hash{}, nil
	}
	corrects, err := hasSucceededOn(l, original.Transaction, ledger.Branch{Head: block.Parents[0]}, ledger.Before)
	if err != nil || corrects {
		return objectstore.Hash{}, err
	}
	return original.Transaction, nil
}

// hasChange reports whether a branch has a lost change again, also in the branches that it has merged: its transaction, the original that
// this restates, or a restatement of either. original is the result of originalOf.
func hasChange(l *ledger.Ledger, b ledger.Branch, id, original objectstore.Hash) (bool, error) {
	past := l.PastOf(b.Head)
	for _, tx := range []objectstore.Hash{id, original} {
		if tx.IsZero() {
			continue
		}
		hasSucceeded, err := hasSucceededOn(l, tx, b, ledger.Before)
		if err != nil || hasSucceeded {
			return hasSucceeded, err
		}
		isRestated, err := past.HasRestatementOf(tx)
		if err != nil || isRestated {
			return isRestated, err
		}
		isSettled, err := past.HasRestated(tx) // a merge has found nothing to bring, as for a mistake and its revert
		if err != nil || isSettled {
			return isSettled, err
		}
	}
	return false, nil
}

// An ancestryTest reports whether a block belongs to the history of a head.
type ancestryTest func(h *branch.History, block, head objectstore.Hash) (bool, error)

// hasSucceededOn reports whether a block of a branch has run a transaction without an error. With ledger.Before as belongs, the blocks of merged
// branches count too. With ledger.OnLine, they do not.
func hasSucceededOn(l *ledger.Ledger, id objectstore.Hash, b ledger.Branch, belongs ancestryTest) (bool, error) {
	blocks, err := l.BlocksOf(id)
	if err != nil {
		return false, err
	}
	for _, blockID := range blocks {
		isOnBranch, err := belongs(l.History(), blockID, b.Head)
		if err != nil {
			return false, err
		}
		if !isOnBranch {
			continue
		}
		block, err := l.History().Read(blockID)
		if err != nil {
			return false, err
		}
		bodies, receipts, err := l.Bodies(block)
		if err != nil {
			return false, err
		}
		i := slices.IndexFunc(bodies, func(t ledger.Body) bool { return t.Id == id })
		if i >= 0 && receipts[i].Status == sqlcontract.StatusOK {
			return true, nil
		}
	}
	return false, nil
}

package rewind

import (
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Find resolves a block, a range A..B or a transaction in the history of target. since is the block before the first reverted one.
// position is that of the transaction in last, or -1 for whole blocks.
func Find(l *ledger.Ledger, rev, transaction string, target objectstore.Hash) (since, last branch.Block, position int, err error) {
	from, to, ranged := strings.Cut(rev, "..")
	switch {
	case !ranged:
		to = rev
	case from == "" || strings.HasPrefix(to, "."):
		return since, last, 0, ledger.BadRevision(rev, "write A..B with two dots, and name A")
	case transaction != "":
		return since, last, 0, fault.New(fault.InvalidChoice, "aergo revert --tx "+transaction, "a revert takes a range or one transaction, not both")
	case to == "":
		to = target.String()
	}
	if last, position, err = findTarget(l, to, transaction, target); err != nil {
		return since, last, 0, err
	}
	id := last.Parents[0]
	if ranged {
		if id, err = l.Resolve(from); err != nil {
			return since, last, 0, err
		}
	}
	if on, err := l.History().OnLine(id, last.Parents[0]); err != nil {
		return since, last, 0, err
	} else if !on {
		return since, last, 0, fault.New(fault.NothingToPick, "To list the blocks: aergo log "+to, "block %s does not come before block %s in its first-parent history", id.Short(), last.ID.Short())
	}
	since, err = l.History().Read(id)
	return since, last, position, err
}

// findTarget finds the block to revert, and the position of the transaction to revert in it; -1 means
// the whole block.
func findTarget(l *ledger.Ledger, rev, transaction string, target objectstore.Hash) (branch.Block, int, error) {
	position := -1
	var id objectstore.Hash
	var err error
	if rev != "" || transaction == "" {
		if id, err = l.Resolve(rev); err != nil {
			return branch.Block{}, 0, err
		}
	}
	if transaction != "" {
		tx, err := l.TransactionID(transaction)
		if err != nil {
			return branch.Block{}, 0, err
		}
		places, err := l.Appearances(tx)
		if err != nil {
			return branch.Block{}, 0, err
		}
		// Use the execution in this first-parent history. In another first-parent history the transaction may have changed other
		// rows.
		list, err := l.Nearest(places, target)
		if err != nil {
			return branch.Block{}, 0, err
		}
		for _, p := range list {
			ok := p.Block.ID == id
			if id.IsZero() || rev == "" {
				if ok, err = ranOn(l, p.Place, tx, target); err != nil {
					return branch.Block{}, 0, err
				}
			}
			if ok {
				id, position = p.Block.ID, p.Position
				break
			}
		}
		if position < 0 {
			return branch.Block{}, 0, fault.New(fault.NothingToPick, "aergo show "+tx.Short()+" lists the blocks with this transaction.", "transaction %s did not run in this block", tx.Short())
		}
	}
	b, err := l.History().Read(id)
	if err != nil {
		return b, 0, err
	}
	known, err := l.History().IsAncestor(id, target)
	if err == nil && !known {
		err = fault.New(fault.NothingToPick, "To list the blocks of the branch: aergo log", "there is nothing to revert, because block %s is not in the history of block %s", id.Short(), target.Short())
	}
	if err == nil && len(b.Parents) == 0 {
		err = fault.New(fault.NothingToPick, "", "block %s is the first block, which changed nothing, so there is nothing to revert", id.Short())
	}
	return b, position, err
}

// ranOn reports whether a transaction succeeded in a block below target.
func ranOn(l *ledger.Ledger, p branch.Place, tx, target objectstore.Hash) (bool, error) {
	if ok, err := l.History().IsAncestor(p.Block, target); !ok || err != nil {
		return false, err
	}
	b, err := l.History().Read(p.Block)
	if err != nil {
		return false, err
	}
	txs, receipts, err := l.Bodies(b)
	return err == nil && p.Position < len(txs) && txs[p.Position].Id == tx && receipts[p.Position].Status == sqlcontract.StatusOK, err
}

package waiting

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// AwaitsLostChanges reports whether a lost transaction neither waits in this replica, nor has come back with some verdict.
func AwaitsLostChanges(l *ledger.Ledger, lost LostBase) (bool, error) {
	candidates, err := merge.Candidates(l.History(), lost.Dropped, lost.Head)
	if err != nil {
		return false, err
	}
	isBack, err := transactionsSince(l, lost.Kept, lost.Head)
	if err != nil {
		return false, err
	}
	for _, step := range lost.All {
		for _, id := range slicesx.Map(step.Transactions, sqlcontract.Transaction.ID) {
			isBack[id] = true
		}
	}
	return slices.ContainsFunc(candidates, func(c merge.Candidate) bool { return !isBack[c.Transaction.ID()] }), nil
}

// transactionsSince returns the transactions that the blocks after a base list or restate.
func transactionsSince(l *ledger.Ledger, base, head objectstore.Hash) (map[objectstore.Hash]bool, error) {
	blocks, err := l.History().Only(head, base)
	if err != nil {
		return nil, err
	}
	isListed := map[objectstore.Hash]bool{}
	for _, id := range blocks {
		b, err := l.History().Read(id)
		if err != nil {
			return nil, err
		}
		bodies, _, err := l.Bodies(b)
		if err != nil {
			return nil, err
		}
		for _, t := range bodies {
			isListed[t.Id] = true
			if original, restates := t.Header.Restates(); restates {
				isListed[original.Transaction] = true
			}
		}
	}
	return isListed, nil
}

// A LostBase describes waiting work that was made on a head which its branch has dropped.
type LostBase struct {
	On                  branch.Record
	Dropped, Kept, Head objectstore.Hash // see LastKeptBlock
	Own                 []request.Step   // were made on the dropped head
	All                 []request.Step   // that wait, with the lost changes that are sent again
}

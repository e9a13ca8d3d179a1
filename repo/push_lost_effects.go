package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A waiting edit may have read what a restored server has lost, or need a lost schema. It must not overtake the merge of those changes.

// A lostBase describes waiting work that was made on a head which its branch has dropped.
type lostBase struct {
	on                  branch.Record
	dropped, kept, head objectstore.Hash // see lastKeptBlock
	own                 []request.Step   // were made on the dropped head
	all                 []request.Step   // that wait, with the lost changes that are sent again
}

// checkHasSameEffect fails if lost changes are still to be merged, and an edit would do something else without them.
func (r *Repository) checkHasSameEffect(ctx context.Context, lost lostBase) error {
	awaitsMerge, err := awaitsLostChanges(r.ledger, lost)
	if err != nil || !awaitsMerge {
		return err
	}
	meant, err := r.effectsOn(ctx, lost.on, lost.dropped, lost.own)
	if err != nil {
		return err
	}

	differing := slices.DeleteFunc(slices.Clone(lost.own), func(s request.Step) bool { return !isEditStep(s) })
	for _, base := range []objectstore.Hash{lost.kept, lost.head} {
		effects, err := r.effectsOn(ctx, lost.on, base, lost.all)
		if err != nil {
			return err
		}
		differing = slices.DeleteFunc(differing, func(s request.Step) bool { return areSameChanges(effects[s.ID], meant[s.ID]) })
	}
	if len(differing) > 0 {
		return lostChangeError(lost.on.Name, differing[0].ID)
	}
	return nil
}

// awaitsLostChanges reports whether a lost transaction neither waits in this replica, nor has come back with some verdict.
func awaitsLostChanges(l *ledger.Ledger, lost lostBase) (bool, error) {
	candidates, err := merge.Candidates(l.History(), lost.dropped, lost.head)
	if err != nil {
		return false, err
	}
	isBack, err := transactionsSince(l, lost.kept, lost.head)
	if err != nil {
		return false, err
	}
	for _, step := range lost.all {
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

// effectsOn runs steps on a base, and returns their changes by their ids.
func (r *Repository) effectsOn(
	ctx context.Context, rec branch.Record, base objectstore.Hash, steps []request.Step,
) (map[objectstore.Hash][]sqlcontract.RowChange, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	effects := map[objectstore.Hash][]sqlcontract.RowChange{}
	err := blocks.eachStep(ctx, rec, base, steps, func(step request.Step, _ branch.Block, changes []sqlcontract.RowChange) error {
		effects[step.ID] = changes
		return nil
	})
	return effects, err
}

func isEditStep(s request.Step) bool { return s.IsUnit || mayBeEdit(s.Transactions[0].Data) }

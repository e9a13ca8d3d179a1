package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A stage of a push's plan that ends before the present head has the conflicts of an outdated head. They show values that the branch no
// longer has, and they stay after their cause is gone. So a stage takes in the next steps if these owe nothing to the blocks between.

// maxJoinedStages bounds the time of a plan, because each comparison runs all earlier steps again.
const maxJoinedStages = 50

// nextStage is nextDraftedWork, together with the following steps that do the same on its base as on their own.
func (r *Repository) nextStage(ctx context.Context, by signer, head objectstore.Hash, from int) (work draftedWork, found bool, err error) {
	work, found, err = r.nextDraftedWork(by, head, from)
	if err != nil || !found {
		return work, false, err
	}
	for range maxJoinedStages {
		next, hasNext, err := r.nextDraftedWork(by, head, len(work.steps))
		if err != nil {
			return work, false, err
		}
		if !hasNext || next.base != work.onto {
			break
		}
		isIndependent, err := r.doesTheSameOn(ctx, by.record, work.base, next, len(work.steps))
		if err != nil {
			return work, false, err
		}
		if !isIndependent {
			break
		}
		next.base = work.base
		work = next
	}
	return work, true, nil
}

// doesTheSameOn reports whether the steps of some work, from the index first on, make the same changes on another base as on their own.
func (r *Repository) doesTheSameOn(ctx context.Context, rec branch.Record, other objectstore.Hash, work draftedWork, first int) (bool, error) {
	older, newer := work.steps[:first], work.steps[first:]
	hasRows, err := waiting.HasSignedRows(newer)
	if err != nil || hasRows {
		return false, err
	}
	own, succeeds, err := r.changesAfter(ctx, rec, work.base, older, newer)
	if err != nil || !succeeds {
		return false, err
	}
	there, succeeds, err := r.changesAfter(ctx, rec, other, older, newer)
	if err != nil || !succeeds {
		return false, err
	}
	return waiting.AreSameChanges(own, there), nil
}

// changesAfter returns what the newer steps do to the rows of users, when they follow the older ones on a base. The last block comes first.
func (r *Repository) changesAfter(
	ctx context.Context, rec branch.Record, base objectstore.Hash, older, newer []request.Step,
) (changes []sqlcontract.RowChange, succeeds bool, err error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	blocks.isForReads = true
	before, err := blocks.run(ctx, rec, base, older)
	if err != nil {
		return nil, false, err
	}
	blocks.omits = false
	last, err := blocks.run(ctx, rec, before.ID, newer)
	if err != nil || blocks.omits {
		return nil, false, err
	}

	changes, err = blocks.changesSince(before.ID, last)
	return changes, err == nil, err
}

// changesSince returns what the blocks after a base do to the rows of users. The last block comes first.
func (p *provisionalBlocks) changesSince(base objectstore.Hash, last branch.Block) (changes []sqlcontract.RowChange, err error) {
	l := p.r.ledger
	for last.ID != base {
		err := l.EachChange(last, func(_ int, rows []sqlcontract.RowChange) error {
			changes = append(changes, slices.DeleteFunc(slices.Clone(rows), waiting.IsOfSystem)...)
			return nil
		})
		if err != nil {
			return nil, err
		}
		if last, err = l.History().Read(last.Parents[0]); err != nil {
			return nil, err
		}
	}
	return changes, nil
}

package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
)

// An open transaction would fail if the head of its branch moved beneath it. So whatever moves a head, and is no transaction itself, waits for
// the writers of that branch and pauses them: a merge, the fetch and the plan of an exchange, and a planned push at its producer.

// pauseWriters begins an operation that moves the head of the signer's branch. If another replica makes the block, the writers pause only
// when it arrives. The operation uses the returned context, and calls resume at its end.
func (s signer) pauseWriters(ctx context.Context, isDryRun bool) (_ context.Context, resume func(), err error) {
	if isDryRun {
		return ctx, func() {}, nil
	}
	to, err := s.destination(withAnswer)
	if err != nil {
		return nil, nil, err
	}
	ctx, endTask := txlock.BeginTask(ctx)
	if to != toOwnBlock {
		return ctx, endTask, nil
	}

	endStep, err := s.r.locks.Pause(ctx, s.record.ID)
	if err != nil {
		endTask()
		return nil, nil, err
	}
	return ctx, func() {
		endStep()
		endTask()
	}, nil
}

// pauseMergeRequests keeps new entries out of the merge requests, so that the check of [Node.OnMerge] holds until the merge has its blocks.
// A task pauses that branch after all others.
func (r *Repository) pauseMergeRequests(ctx context.Context, into branch.Record) (endStep func(), err error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	_, takesRequests, err := state.Branch(into.ID)
	if err != nil || !takesRequests {
		return func() {}, err
	}
	requests, err := r.ledger.Record(branch.MergeRequests)
	if fault.Is(err, fault.NoSuchBranch) {
		return func() {}, nil
	}
	if err != nil {
		return nil, err
	}
	return r.locks.Pause(ctx, requests.ID)
}

// newLinkTask returns the task for one round of a link. A writer keeps its locks until the link has brought the producer's answer, so the link
// cannot wait for that one. Validators may need the link for any commit, and move their head without it too.
func (r *Repository) newLinkTask() *txlock.Task {
	hasValidator := func(id [32]byte) bool { return r.validators.Has(id) }
	return &txlock.Task{IsAwaited: r.outbox.hasWaiters, Exempts: hasValidator}
}

// settledWork is waitingWork for a reader. Between the fetch and the plan of an exchange, the work may not fit the head, and the reader
// would miss their own rows.
func (r *Repository) settledWork(ctx context.Context, revisions []string) ([]branchWork, error) {
	work, err := r.waitingWork(revisions)
	if err != nil {
		return nil, err
	}

	var settled []branchWork
	for _, w := range work {
		err := r.locks.ReadBetweenPauses(ctx, w.record.ID, func() (err error) {
			w.Queued, err = r.queued(w.record.ID)
			return err
		})
		if err != nil {
			return nil, err
		}
		if len(w.Steps) > 0 {
			settled = append(settled, w)
		}
	}
	return settled, nil
}

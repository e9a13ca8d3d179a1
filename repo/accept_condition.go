package repo

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// This file is the producer's side of a sync.Condition: planned work runs only on the head that its plan has seen. For the sender's side, see
// exchange.go.

// maxHold is how long a producer's other writers wait at most for a sender who plans again.
const maxHold = 10 * time.Second

// heldTurns has the tasks that pause a branch until the next push of their senders.
type heldTurns struct {
	tasks opaque.Map // a *txlock.Task for each turnHolder
}

type turnHolder struct {
	account objectstore.Account
	sender  objectstore.Hash
}

// take returns the task that was held for a sender, or else a new one.
func (h *heldTurns) take(holder turnHolder) (_ *txlock.Task, wasHeld bool) {
	if task, isHeld := opaque.MapOf(&h.tasks).LoadAndDelete(holder); isHeld {
		return task.(*txlock.Task), true
	}
	return new(txlock.Task), false
}

// hold keeps the pauses of a task for some time.
func (h *heldTurns) hold(holder turnHolder, task *txlock.Task, d time.Duration) {
	task.ResumeAfter(d)
	opaque.MapOf(&h.tasks).Store(holder, task)
	time.AfterFunc(d, func() { opaque.MapOf(&h.tasks).CompareAndDelete(holder, task) })
}

// withCondition returns a judge that also obeys the condition of a push.
func (ac *acceptor) withCondition(judge sync.Judge) sync.Judge {
	return func(ctx context.Context, list [][]byte, tell func([]sync.Verdict) error) error {
		condition, isConditional := sync.ConditionOf(ctx)
		if !isConditional {
			return judge(ctx, list, tell)
		}

		holder := turnHolder{ac.account, condition.Sender}
		task, wasHeld := ac.turns.take(holder)
		ctx = task.Context(ctx)
		if len(condition.Heads) == 0 || len(list) == 0 {
			task.Resume()
			defer task.Resume() // after a requested merge
			return judge(ctx, list, tell)
		}

		var verdicts []sync.Verdict // a slow reader must not prolong the pause
		err := ac.whileHeadsAre(ctx, condition, func() error {
			return judge(ctx, list, func(more []sync.Verdict) error {
				verdicts = append(verdicts, more...)
				return nil
			})
		})
		if fault.Is(err, fault.StaleBranch) && !wasHeld { // others go between two turns of one sender
			ac.turns.hold(holder, task, min(time.Duration(condition.HoldMillis)*time.Millisecond, maxHold))
			return err
		}

		task.Resume()
		if len(verdicts) > 0 {
			if err := tell(verdicts); err != nil {
				return err
			}
		}
		return err
	}
}

// whileHeadsAre calls run unless a head of a condition has moved. It pauses the writers of the branches that this server produces.
func (ac *acceptor) whileHeadsAre(ctx context.Context, condition sync.Condition, run func() error) error {
	rank := func(p sync.PlannedHead) int {
		if ac.ledger.SignedFor(p.Branch[:]).Name == branch.MergeRequests { // see pauseMergeRequests
			return 1
		}
		return 0
	}
	byBranch := func(a, b sync.PlannedHead) int {
		return cmp.Or(rank(a)-rank(b), bytes.Compare(a.Branch[:], b.Branch[:]))
	}
	hasMoved := false
	for _, p := range slices.SortedFunc(slices.Values(condition.Heads), byBranch) { // so two pushes never wait for each other
		mayWrite, produces, err := ac.rightsOn(p.Branch)
		if err != nil {
			return err
		}
		isChecked := produces || condition.ChecksOnArrival
		if !mayWrite || !isChecked {
			continue
		}

		if produces {
			endStep, err := ac.locks.Pause(ctx, p.Branch)
			if err != nil {
				return err
			}
			defer endStep()
		}
		head, err := branch.Head(ac.ledger.Store(), p.Branch)
		if err != nil {
			return err
		}
		hasMoved = hasMoved || head != p.Block
	}

	if hasMoved {
		return fault.New(fault.StaleBranch, "Fetch, and push again.", "nothing was written, because the branch has new blocks since the push was planned")
	}
	return run()
}

// rightsOn reports whether the client may write on a branch, and if so, whether this server alone makes its blocks.
func (ac *acceptor) rightsOn(id branch.ID) (mayWrite, produces bool, err error) {
	rec := ac.visible.SignedFor(id[:])
	if rec.Name == "" {
		return false, false, nil
	}
	state, err := ac.ledger.DD().Head()
	if err != nil {
		return false, false, err
	}
	err = ledger.May(state, dd.RightWrite, ac.account, rec)
	if ledger.IsDenial(err) {
		return false, false, nil
	}
	if err != nil {
		return false, false, err
	}

	produces, err = ac.produces(state, id[:])
	return true, produces, err
}

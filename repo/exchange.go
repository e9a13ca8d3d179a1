package repo

import (
	"context"
	"crypto"
	"crypto/rand"
	"errors"
	"slices"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// maxTries is how often an exchange plans and sends. Two tries are enough for a producer that holds the branch after the first.
const maxTries = 5

// checkedTries is how many tries have sync.Condition.ChecksOnArrival. If all had it, nothing would arrive at busy validators.
const checkedTries = 2

// An exchange takes the requests that wait in this replica to another one, for PushWork and for a link of Follow. Each try plans the work on
// the fetched head, and sends it on the condition that the head is still the same. For the producer's side, see accept_condition.go.
type exchange struct {
	r       *Repository
	key     crypto.Signer
	to      Target
	options PushOptions
	isLink  bool

	narrow  func(context.Context, *plannedPush) error // takes further requests out of a planned push
	refused refusalHandler

	releaseOutbox func()
	sender        objectstore.Hash // see sync.Condition
	holdsBranch   bool             // the producer may be holding a branch for the next try

	planned plannedPush // of the last try, with the findings of the earlier ones
	did     Pushed
	sent    []request.Status // the request of each of did.Answers
}

// beginExchange waits until nobody else plans or sends waiting work. The caller calls end.
func (r *Repository) beginExchange(ctx context.Context, key crypto.Signer, to Target, o PushOptions) (*exchange, error) {
	x := &exchange{r: r, key: key, to: to, options: o}
	rand.Read(x.sender[:]) // not from Options.Random, whose bytes decide the ids of transactions

	if err := x.takeOutbox(ctx); err != nil {
		return nil, err
	}
	if err := r.closeEmptyPushes(); err != nil {
		x.releaseOutbox()
		return nil, err
	}
	return x, nil
}

func (x *exchange) takeOutbox(ctx context.Context) error {
	release, err := x.r.outbox.takeTurn(ctx)
	if err != nil {
		return err
	}
	x.releaseOutbox = gosync.OnceFunc(release)
	return nil
}

// end lets the other senders go on, here and at the producer.
func (x *exchange) end(ctx context.Context) {
	x.releaseOutbox()
	if !x.holdsBranch {
		return
	}
	ctx, cancel := context.WithTimeout(sync.WithCondition(ctx, sync.Condition{Sender: x.sender}), txlock.Brief)
	defer cancel()
	_ = x.to.Push(ctx, nil, func(sync.Verdict) error { return nil }) // without this, the hold lapses by itself
}

// run plans and sends some stored requests. While others move the head first, it fetches and tries again.
func (x *exchange) run(ctx context.Context, ready []request.Status) error {
	for try := 1; ; try++ {
		began := time.Now()
		if err := x.plan(ctx, ready); err != nil {
			return err
		}
		txlock.TaskOf(ctx).Resume()
		if try > maxTries { // that plan only lets reads show the work on the new head
			busy := fault.New(fault.TooManyRequests, "Your changes keep waiting in this clone. Try again later.",
				"the changes were not delivered, because others have written first in each of %d tries", maxTries)
			return errors.Join(busy, x.completeAnswers())
		}

		hold := time.Duration(try) * (txlock.Brief + 2*time.Since(began))
		isOutdated, err := x.send(ctx, x.condition(try, hold))
		if err != nil || !isOutdated {
			return errors.Join(err, x.completeAnswers())
		}
		if ready, err = x.r.replica().ReadyToPush(x.key); err != nil {
			return err
		}
	}
}

// plan decides which of some requests the next try sends.
func (x *exchange) plan(ctx context.Context, ready []request.Status) error {
	offered := slices.Clone(ready)
	push, err := x.planOwnWork(ctx, ready)
	if err == nil {
		err = x.narrow(ctx, &push)
	}

	isAnswered := slicesx.Set(idsOf(x.sent))
	push.ready = slices.DeleteFunc(push.ready, func(st request.Status) bool { return isAnswered[st.ID] })
	push.keepFindings(x.planned, offered)
	x.planned = push
	return err
}

// send sends the planned requests, and fetches. isOutdated tells that edits still wait, because their plan has not seen the head that they
// met.
func (x *exchange) send(ctx context.Context, condition sync.Condition) (isOutdated bool, err error) {
	ready := x.planned.ready
	if len(ready) == 0 {
		return false, nil
	}
	if err := x.r.noteTried(x.planned.edits); err != nil {
		return false, err
	}

	did := Pushed{Fetched: x.did.Fetched}
	conditional := sync.WithCondition(ctx, condition)
	cut := x.r.deliver(conditional, x.to, ready, x.options.FetchOptions, &did, x.refused)
	x.did.Fetched = did.Fetched
	x.planned.hasArrived = len(did.Answers) > 0

	hasOtherWork := gosync.OnceValues(func() (bool, error) { return x.hasOtherWork(condition.Heads) })
	for i, a := range did.Answers {
		waitsAgain, err := x.needsNewPlan(ready[i], a, hasOtherWork)
		if err != nil {
			return false, errors.Join(cut, err)
		}
		if waitsAgain || isOutdated && lacksNeeded(a.Err) {
			isOutdated = true
			continue
		}
		x.did.Answers, x.sent = append(x.did.Answers, a), append(x.sent, ready[i])
	}

	x.holdsBranch = fault.Is(cut, fault.StaleBranch)
	if !x.holdsBranch {
		return isOutdated, cut
	}
	fetched, err := x.r.Fetch(ctx, x.to, x.options.FetchOptions)
	replicate.Accumulate(&x.did.Fetched, fetched)
	return true, err
}

// condition returns the condition of a try. Calls of actions need none, because their contracts judge them on any head.
// hold is the time that the next try may need.
func (x *exchange) condition(try int, hold time.Duration) sync.Condition {
	c := sync.Condition{Sender: x.sender, HoldMillis: uint32(min(hold, maxHold).Milliseconds()), ChecksOnArrival: try <= checkedTries}
	for _, st := range x.planned.ready {
		block, isPlanned := x.planned.edits[st.ID]
		head := sync.PlannedHead{Branch: st.Request.BranchID(), Block: block}
		if isPlanned && !slices.Contains(c.Heads, head) {
			c.Heads = append(c.Heads, head)
		}
	}
	return c
}

// needsNewPlan reports whether an edit may have failed only because its server ignores the condition, and has run other work first.
func (x *exchange) needsNewPlan(st request.Status, a Answer, hasOtherWork func() (bool, error)) (bool, error) {
	if a.isOvertaken {
		account, err := x.r.ledger.AccountFor(x.key)
		if err != nil {
			return false, err
		}
		return x.r.ledger.SignsFor(account, st.Account)
	}

	_, isPlanned := x.planned.edits[st.ID]
	concernsRows := errors.Is(a.Err, ErrRefused) || MeaningChanged(a.Err) || fault.Is(a.Err, fault.DeployOutdated)
	if !isPlanned || !concernsRows {
		return false, nil
	}
	return hasOtherWork()
}

// hasOtherWork reports whether one of some branches has got transactions since its plan, besides those of this try.
func (x *exchange) hasOtherWork(planned []sync.PlannedHead) (bool, error) {
	isOwn := map[objectstore.Hash]bool{}
	for _, st := range x.planned.ready {
		for _, t := range st.Request.Transactions() {
			isOwn[t.ID()] = true
		}
	}

	for _, since := range planned {
		head, err := branch.Head(x.r.ledger.Store(), since.Branch)
		if err != nil {
			return false, err
		}
		landed, err := merge.Candidates(x.r.ledger.History(), head, since.Block)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(landed, func(c merge.Candidate) bool { return !isOwn[c.Transaction.ID()] }) {
			return true, nil
		}
	}
	return false, nil
}

// completeAnswers refuses the edits that can never run now, and says in the other refusals if their requests stay here. It marks the answers
// to units, and removes their changes, which are only those of the last member.
func (x *exchange) completeAnswers() error {
	stranded, err := x.r.refuseStrandedAfter(x.sent, x.did.Answers)
	for i, st := range x.sent {
		a := &x.did.Answers[i]
		if st.Request.Kind == request.Unit {
			a.IsUnit, a.Changes = true, nil
		}
		isNotAdmitted := a.Err != nil && a.refusal != nil
		if why := stranded[st.ID]; why != nil {
			a.Err = why
		} else if isNotAdmitted && x.r.staysIfRefused(st.Request) {
			a.Err = staysError(a.Err, st.ID)
		}
	}
	return err
}

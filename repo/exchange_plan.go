package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
)

// This file decides what one try of an exchange sends.

// A plannedPush says which of the stored requests are to be sent.
type plannedPush struct {
	plans   []PlannedWork
	ready   []request.Status // to be sent, in order
	held    []request.Status // their plans keep them here
	failing []Answer         // to the held edits that would fail

	// edits has the planned edits among the ready requests, each with the head that its plan has seen.
	edits      map[objectstore.Hash]objectstore.Hash
	hasArrived bool // the other replica has answered some of the requests
}

// planOwnWork plans the key's work among the requests that are about to be sent.
func (x *exchange) planOwnWork(ctx context.Context, ready []request.Status) (push plannedPush, err error) {
	r, key := x.r, x.key
	hasRenewed, err := r.renewTeamSignatures(key)
	if err != nil {
		return push, err
	}
	if hasRenewed {
		if ready, err = r.replica().ReadyToPush(key); err != nil {
			return push, err
		}
	}
	if err := r.renewOvertaken(key, ready); err != nil {
		return push, err
	}
	ready, outdated, err := r.withoutReplaced(ready)
	if err != nil {
		return push, err
	}
	ready, unreviewed, err := r.withoutUnreviewed(ready)
	if err != nil {
		return push, err
	}
	ready, overwriting, err := r.withoutOverwriting(ctx, ready)
	if err != nil {
		return push, err
	}
	if ready, push.failing, err = r.withoutStranded(waiting.NewNeedLookup(r.ledger), ready); err != nil {
		return push, err
	}
	expired, err := r.expiredWork(key)
	if err != nil {
		return push, err
	}
	push.failing = slices.Concat(expired, outdated, unreviewed, overwriting, push.failing)
	signers, err := r.signersOfWork(key, ready)
	if err != nil {
		return push, err
	}
	for _, by := range signers {
		p, err := x.prepare(ctx, by)
		if err != nil {
			return push, err
		}
		push.plans = append(push.plans, p)
	}

	if slices.ContainsFunc(push.plans, func(p PlannedWork) bool { return p.restates }) {
		if ready, err = r.replica().ReadyToPush(key); err != nil {
			return push, err
		}
		isRefused := slicesx.Set(slicesx.Map(push.failing, func(a Answer) objectstore.Hash { return a.Summary.Transaction }))
		ready = slices.DeleteFunc(ready, func(st request.Status) bool { return isRefused[st.ID] })
	}
	if err := restoreLostOrder(r.ledger, ready); err != nil {
		return push, err
	}
	push.ready, push.edits = ready, map[objectstore.Hash]objectstore.Hash{}
	for i, by := range signers {
		if err := r.holdBack(ctx, by, &push.plans[i], &push); err != nil {
			return push, err
		}
	}
	return push, nil
}

// holdBack takes the signer's requests out of a push that their plan keeps here, and the edits that need those.
func (r *Repository) holdBack(ctx context.Context, by signer, p *PlannedWork, push *plannedPush) error {
	steps, err := r.unsentSteps(by)
	if err != nil {
		return err
	}
	isPlanned := map[objectstore.Hash]bool{}
	for _, step := range steps {
		for _, t := range step.Transactions {
			isPlanned[t.ID()] = true
		}
	}
	failing, err := r.failingEdits(ctx, by, steps, *p)
	if err != nil {
		return err
	}
	wasPlanned := slicesx.Map(push.ready, func(st request.Status) bool { return isPlanned[st.ID] }) // applyNeeds changes ids
	if p.Err == nil && !p.Target.IsZero() {
		err := r.applyNeeds(by, push.ready, isPlanned, failing)
		if isLocal := fault.Of(err) == nil || fault.IsLocalFailure(err); err != nil && isLocal {
			return err
		}
		p.Err = err
	}

	var ready []request.Status
	for i, st := range push.ready {
		a, fails := failing[st.ID]
		if fails {
			a.Summary = summaryOfRequest(r.ledger, st)
			push.failing = append(push.failing, a)
		}
		if fails || p.Err != nil && wasPlanned[i] {
			push.held = append(push.held, st)
			continue
		}

		ready = append(ready, st)
		if wasPlanned[i] && !p.Target.IsZero() && waiting.HasEdit(st.Request) && !r.outbox.isAwaited(st.ID) {
			push.edits[st.ID] = p.Target
		}
	}
	push.ready = ready
	return nil
}

// prepare plans the signer's work, and lets PushOptions.Resolve decide its conflicts.
func (x *exchange) prepare(ctx context.Context, by signer) (PlannedWork, error) {
	o := x.options
	for hasChosen := false; ; hasChosen = true {
		p, err := x.r.prepareWork(ctx, by)
		p.restates = p.restates || hasChosen
		if err == nil {
			err = x.r.noteShown(by.record.ID, p.MergeResult, x.isLink)
		}
		if err != nil || len(p.Conflicts) == 0 || o.Resolve == nil {
			return p, err
		}

		txlock.TaskOf(ctx).ResumeAfter(txlock.Brief) // the resolver may ask a person, or write

		x.releaseOutbox() // Settle takes that turn
		unresolved := o.Resolve(ctx, p)
		if err := x.takeOutbox(ctx); err != nil {
			return p, err
		}
		if unresolved != nil {
			p.Err, p.restates = unresolved, true // its choices may have replaced an earlier stage
			return p, nil
		}
	}
}

// keepFindings adds what the plan of an earlier try has found, and this one cannot find again, because that work was replaced or refused.
// offered has the requests of this try.
func (push *plannedPush) keepFindings(earlier plannedPush, offered []request.Status) {
	isJudgedAgain := slicesx.Set(idsOf(offered))
	for _, a := range push.failing {
		isJudgedAgain[a.Summary.Transaction] = true
	}
	for _, a := range earlier.failing {
		if !isJudgedAgain[a.Summary.Transaction] {
			push.failing = append(push.failing, a)
		}
	}

	for _, p := range earlier.plans {
		if p.Err != nil || !p.restates && !earlier.hasArrived {
			continue
		}
		i := slices.IndexFunc(push.plans, func(later PlannedWork) bool { return later.Branch == p.Branch && later.Err == nil })
		if i < 0 {
			push.plans = append(push.plans, p)
			continue
		}
		p.addStage(push.plans[i].MergeResult)
		p.Target = push.plans[i].Target
		push.plans[i] = p
	}
}

func idsOf(list []request.Status) []objectstore.Hash {
	return slicesx.Map(list, func(st request.Status) objectstore.Hash { return st.ID })
}

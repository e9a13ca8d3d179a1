package repo

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// An edit that comes from a peer may have waited on its way, so no plan has seen the head on which it would run. So its producer
// plans it like a contribution, and refuses it if it collides.

// isUnplannedEdit reports whether a request is such an edit, given the context in which it has arrived.
func (r *Repository) isUnplannedEdit(ctx context.Context, q request.Request) (bool, error) {
	condition, _ := sync.ConditionOf(ctx)
	if !sync.IsPeer(ctx) || len(condition.Heads) > 0 || q.Refused != nil || !waiting.IsEditRequest(q) {
		return false, nil
	}
	err := r.ledger.For(q.Account()).CheckUnrestricted("plan its changes") // the refusal would name hidden rows
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return false, nil
	}
	return err == nil, err
}

// storedPlanRule returns the rule for the stored requests that are run in a context.
func (r *Repository) storedPlanRule(ctx context.Context) planRule {
	return func(q request.Request) (bool, error) {
		isReceived, err := r.isReceived(q)
		if err != nil || isReceived {
			return isReceived, err
		}
		isRelayed, err := request.Relayed(r.ledger, q.ID())
		if err != nil || !isRelayed {
			return false, err
		}
		return r.isUnplannedEdit(ctx, q)
	}
}

// acceptPushed is acceptAll for the requests of a push.
func (ac *acceptor) acceptPushed(ctx context.Context, list []request.Request) ([]Answer, error) {
	if !sync.IsPeer(ctx) {
		return ac.acceptAll(ctx, list)
	}
	needsPlan := func(q request.Request) (bool, error) {
		isUnplanned, err := ac.isUnplannedEdit(ctx, q)
		if err != nil || !isUnplanned {
			return false, err
		}
		_, produces, err := ac.rightsOn(q.BranchID())
		return produces, err
	}
	accept := func(ctx context.Context, _ crypto.Signer, list []request.Request) ([]Answer, error) {
		return ac.acceptAll(ctx, list)
	}
	return runInParts(ctx, ac.key, list, ac.checkingContributions(needsPlan, accept))
}

// pauseForPeers keeps other writers off a branch until resume, because several peers may deliver colliding edits at once. The returned
// context may write.
func (r *Repository) pauseForPeers(ctx context.Context, id branch.ID) (_ context.Context, resume func(), err error) {
	if !sync.IsPeer(ctx) {
		return ctx, func() {}, nil
	}
	ctx, endTask := txlock.BeginTask(ctx)
	endStep, err := r.locks.Pause(ctx, id)
	if err != nil {
		endTask()
		return ctx, nil, err
	}
	return ctx, func() {
		endStep()
		endTask()
	}, nil
}

package repo

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// In the clone of a host, changes wait only while the host is unreachable. The next write sends them first, with the checks of a push.

// CatchUp does what a view of [Repository.Via] does before it sends a change to a host. It fetches, and sends the transactions of a key
// that wait here. It fails unless all of them are sent and succeed. Conflicts are then open, as after [Repository.PushWork].
func (r *Repository) CatchUp(ctx context.Context, key crypto.Signer) error {
	r = r.live()
	if err := r.admitWrite(ctx); err != nil {
		return err
	}

	_, err := r.sendWaiting(ctx, key)
	if _, isHeld := errors.AsType[heldWork](err); isHeld {
		return fmt.Errorf("nothing new was written, because your earlier changes come first: %w", err)
	}
	return err
}

// heldWork is the error of waiting work that a plan has kept here, or that the producer has refused.
type heldWork struct{ error }

func (h heldWork) Unwrap() error { return h.error }

// sendWaiting fetches, pushes the waiting work of a key to the origin, and returns the answers. own has the transactions of the change that
// sends the work, which reports them itself.
func (r *Repository) sendWaiting(ctx context.Context, key crypto.Signer, own ...objectstore.Hash) ([]Answer, error) {
	if err := r.Refresh(ctx); err != nil {
		return nil, err
	}
	isBehind, err := r.hasOwnWaiting(key)
	if err != nil || !isBehind || r.origin.Use == nil {
		return nil, err
	}

	var answers []Answer
	var plans []PlannedWork
	cut := r.origin.Use(func(to Target, o FetchOptions) (err error) {
		answers, plans, err = r.pushWithoutBlocks(ctx, key, to, o)
		return err
	})
	if tell := r.origin.CaughtUp; tell != nil {
		isOwn := func(a Answer) bool { return slices.Contains(own, a.Summary.Transaction) }
		tell(slices.DeleteFunc(slices.Clone(answers), isOwn), plans)
	}

	refusals := append(slicesx.Map(plans, func(p PlannedWork) error { return p.Err }), Pushed{Answers: answers}.Err())
	if err := errors.Join(refusals...); err != nil {
		return answers, heldWork{err}
	}
	if cut != nil {
		return answers, cut
	}

	isBehind, err = r.hasOwnWaiting(key)
	if err != nil || !isBehind {
		return answers, err
	}
	return answers, heldWork{fault.New(fault.StateConflict, "Send them, or see why they stay: aergo push", "changes still wait in this clone")}
}

// pushWithoutBlocks is pushWork for the transactions, and for the changes of the directory that they may need. It sends no blocks, because a
// write to one branch must not publish the user's drafts.
func (r *Repository) pushWithoutBlocks(ctx context.Context, key crypto.Signer, to Target, o FetchOptions) (_ []Answer, _ []PlannedWork, err error) {
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	x, err := r.beginExchange(ctx, key, to, PushOptions{FetchOptions: o})
	if err != nil {
		return nil, nil, err
	}
	defer x.end(ctx)

	x.refused = r.settleRefusedWork
	x.narrow = func(_ context.Context, push *plannedPush) error {
		push.ready = slices.DeleteFunc(push.ready, func(st request.Status) bool {
			return !st.Request.HasTransactions() && st.Request.Kind != request.Change
		})
		return nil
	}
	ready, err := r.replica().ReadyToPush(key)
	if err != nil {
		return nil, nil, err
	}
	err = x.run(ctx, ready)
	return append(x.did.Answers, x.planned.failing...), x.planned.plans, err
}

// sayHostIsUnreachable tells the user why a change for a host waits.
func (r *Repository) sayHostIsUnreachable() {
	if r.slow != nil {
		r.slow("The host is unreachable, so this command changes only your clone.")
	}
}

// hasOwnWaiting reports whether transactions of a key wait here for a push.
func (r *Repository) hasOwnWaiting(key crypto.Signer) (bool, error) {
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return false, err
	}
	found := errors.New("one waits") // a script asks before each statement, so the search must end early
	err = request.Each(r.ledger, func(_ objectstore.Hash, data []byte) error {
		q, err := request.Parse(data)
		if err != nil {
			return err
		}
		waits, err := waitsForPushOf(r.ledger, account, q)
		if err != nil || !waits {
			return err
		}
		return found
	})
	if errors.Is(err, found) {
		return true, nil
	}
	return false, err
}

// waitsForPushOf reports whether a stored request has transactions of an account that can run, and that no server has.
func waitsForPushOf(l *ledger.Ledger, account objectstore.Account, q request.Request) (bool, error) {
	if !q.HasTransactions() {
		return false, nil
	}
	if isSent, err := request.Sent(l, q.ID()); err != nil || isSent {
		return false, err
	}
	st, err := request.Look(l, q)
	if err != nil || !st.Ready {
		return false, err
	}
	return l.SignsFor(account, st.Account)
}

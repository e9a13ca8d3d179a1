package repo

import (
	"context"
	"crypto"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// maxWakeCalls is how many blocks a revocation asks of a branch. It needs more than one if a leader lacks the newest directory block.
const maxWakeCalls = 8

// UnpreparedRevocation is the error of a PrepareRevocation that cannot take its steps. It has changed nothing.
type UnpreparedRevocation struct{ Reason string }

func (e *UnpreparedRevocation) Error() string {
	return "the revocation cannot be prepared: " + e.Reason
}

// PrepareRevocation is change.Revocation with a result that cannot stop a branch, however long it travels. The caller delivers it.
//
// A revocation fixes the last valid block of a branch on which the account has been a producer or validator. Validators must not
// make a later block with the key's signature final, because nobody could drop or accept that block. So PrepareRevocation first
// delivers change.Suspension. Then it calls aergo_link.wake, which changes no row, until a final block names that change. No later
// block can have the signature, because a block never names an older directory block than its parent. Both steps go at once to the
// origin of a view of [Repository.Via], together with the changes that wait here. A branch in Revoking.Last gets neither step.
//
// If the steps cannot be taken from here, the error is an *UnpreparedRevocation. After any other error, calling it again continues with
// the step that is missing. If key is the revoked key, the error after the suspension is AG0506, and another key must continue.
func (r *Repository) PrepareRevocation(ctx context.Context, key crypto.Signer, i dd.Identity, w change.Revoking) (dd.RevokeKey, []change.Kept, error) {
	r = r.live()
	if err := r.admitWrite(ctx); err != nil {
		return dd.RevokeKey{}, nil, err
	}

	planned, kept, err := change.Revocation(r.ledger, i, w)
	if err != nil || len(change.StoppableBranches(kept)) == 0 {
		return planned, kept, err
	}

	origin := r.origin
	origin.Always = true
	sender := r.Via(origin)
	if err := sender.checkMayFinish(ctx, key, planned, kept); err != nil {
		return dd.RevokeKey{}, nil, err
	}
	if err := sender.suspend(ctx, key, planned); err != nil {
		return dd.RevokeKey{}, nil, err
	}
	if isRevokedBy(planned, key) {
		cause := fault.New(fault.KeyRotated, "", "the remaining steps cannot be signed with the key that they revoke")
		return dd.RevokeKey{}, nil, unfinishedRevocationError(i, "To finish it, run the same command again with a present key of "+i.Name+": --key KEY", cause)
	}
	return sender.planAfterSuspension(ctx, key, i, w)
}

// checkMayFinish fails if the account of a key could not take all steps of a revocation from here.
func (r *Repository) checkMayFinish(ctx context.Context, key crypto.Signer, planned dd.RevokeKey, kept []change.Kept) error {
	author, err := r.ledger.AccountFor(key)
	if err != nil {
		return err
	}
	if _, err := r.Ask(ctx, nil, Change{planned}, author); err != nil {
		return err
	}
	if len(planned.Key) == 0 && planned.Account == author {
		return &UnpreparedRevocation{"your own account would lose its keys before the revocation is signed"}
	}

	for _, name := range change.StoppableBranches(kept) {
		by, err := r.signer(key, name)
		if err != nil {
			return err
		}
		to, err := by.destination(atOnce)
		if err != nil {
			return err
		}
		if to == toWaiting {
			return &UnpreparedRevocation{"no validator runs here, and this replica has no server as its origin"}
		}
	}
	return nil
}

// suspend delivers the suspension of a revocation, unless the directory has it.
func (r *Repository) suspend(ctx context.Context, key crypto.Signer, planned dd.RevokeKey) error {
	suspension, err := change.Suspension(r.ledger, planned)
	if fault.Is(err, fault.StateConflict) {
		return &UnpreparedRevocation{fault.Of(err).What}
	}
	if err != nil || suspension == nil {
		return err
	}
	st, err := r.Ask(ctx, key, Change{suspension}, "")
	if err != nil {
		return err
	}
	if !st.Ready {
		return &UnpreparedRevocation{"other admins must sign a change of keys"}
	}

	answers, err := r.Deliver(ctx, key, nil, st.Request)
	if err == nil && answers[0].Waiting {
		err = fault.New(fault.OutcomeUnknown, "The directory's producer must run the request. For another machine write a file: aergo request sign "+st.ID.Short()+" -o FILE",
			"request %s waits in this replica", st.ID.Short())
	}
	cause := fault.Of(err)
	if cause == nil {
		return err
	}

	next := strings.TrimSpace(cause.Next + "\nThen run the same command again.")
	if isRevokedBy(planned, key) && ledger.IsDenial(err) {
		next = "A server that has the change no longer answers this key. Run the same command again with a new key of the account: --key KEY"
	}
	return fault.New(cause.ID, next, "the key may still sign, because the directory has not confirmed the change of keys that must precede the revocation: %w", err)
}

// isRevokedBy reports whether a revocation names a key.
func isRevokedBy(planned dd.RevokeKey, key crypto.Signer) bool {
	return keys.Same(keys.PublicLine(key, ""), planned.Key)
}

// planAfterSuspension plans a revocation when the heads of the branches with validators name its suspension.
func (r *Repository) planAfterSuspension(ctx context.Context, key crypto.Signer, i dd.Identity, w change.Revoking) (dd.RevokeKey, []change.Kept, error) {
	calls := map[string]int{}
	for {
		planned, kept, err := change.Revocation(r.ledger, i, w)
		if err != nil {
			return dd.RevokeKey{}, nil, unfinishedRevocationError(i, "To finish it, run the same command again.", err)
		}
		stoppable := change.StoppableBranches(kept)
		if len(stoppable) == 0 {
			return planned, kept, nil
		}

		name := stoppable[0]
		if err := r.wake(ctx, key, name, calls[name]); err != nil {
			next := fmt.Sprintf("To finish it, run the same command again when the validators of %[1]s are reachable.\n"+
				"If you cannot write to %[1]s from here, ask a writer for a block first, and fetch it: aergo call aergo_link.wake --branch %[1]s", name)
			return dd.RevokeKey{}, nil, unfinishedRevocationError(i, next, fmt.Errorf("no final block of %s names that change yet: %w", name, err))
		}
		calls[name]++
	}
}

// wake has the validators of a branch make a final block. earlier counts the blocks that have not helped.
func (r *Repository) wake(ctx context.Context, key crypto.Signer, name string, earlier int) error {
	if earlier == maxWakeCalls {
		return fault.New(fault.OutcomeUnknown, "", "the validators have made %d blocks without it, so they have not received it", earlier)
	}
	if earlier > 0 {
		notify.Sleep(ctx, validator.RoundTime)
	}

	res, err := r.Call(ctx, key, Call{Branch: name, Contract: sqlcontract.LinkContract, Action: "wake"})
	if err != nil || !res.Block.IsZero() {
		return err
	}
	if err := r.Drop(res.Transaction); err != nil {
		return err
	}
	return fault.New(fault.Unreachable, "", "no validator has answered this replica")
}

// unfinishedRevocationError explains a failure after the suspension. It keeps the code of the cause.
func unfinishedRevocationError(i dd.Identity, next string, cause error) error {
	const what = "the revocation is unfinished. The keys of %s were changed, so the old key can sign nothing new on a server that has this change. But %w"
	if f := fault.Of(cause); f != nil {
		return fault.New(f.ID, next, what, i.Name, cause)
	}
	return fmt.Errorf(what, i.Name, cause)
}

package cli

import (
	"errors"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// prepareRevocation takes the steps that must precede a revocation on a branch with validators, and returns its new plan.
func prepareRevocation(a *app, r *repo.Repository, i dd.Identity, w change.Revoking, planned dd.RevokeKey) (dd.RevokeKey, []change.Kept, error) {
	key, err := a.key()
	if err != nil {
		return dd.RevokeKey{}, nil, err
	}
	a.atOnce = true
	revocation, kept, stopped := r.Via(a.allowedOrigin()).PrepareRevocation(a.ctx, key, i, w)
	if stopped == nil {
		return revocation, kept, nil
	}
	if missing, ok := errors.AsType[*repo.SignaturesMissing](stopped); ok {
		if err := a.leave(r, "", missing.Request); err != nil {
			return dd.RevokeKey{}, nil, err
		}
		return dd.RevokeKey{}, nil, suspensionRequestedError()
	}

	isSuspended, err := hasSuspension(r, i, w)
	if err != nil || !isSuspended { // planning fails as it has for the steps, so stopped has that error
		return dd.RevokeKey{}, nil, stopped
	}
	if replacesOwnKey := a.signsWith(planned.Key) && w.Instead != ""; replacesOwnKey && !a.JSON {
		if err := useKey(a, r, a.cmd.String("replace")); err != nil {
			return dd.RevokeKey{}, nil, errors.Join(stopped, err)
		}
		if !a.signsWith(planned.Key) {
			return prepareRevocation(a, r, i, w, planned)
		}
	}

	a.changed = append(a.changed, planned) // the old key of a validator must not go on signing for tokens
	if err := a.followValidators(); err != nil {
		return dd.RevokeKey{}, nil, errors.Join(stopped, err)
	}
	return dd.RevokeKey{}, nil, stopped
}

// hasSuspension reports whether the directory has the change of keys that precedes a revocation.
func hasSuspension(r *repo.Repository, i dd.Identity, w change.Revoking) (bool, error) {
	planned, _, err := change.Revocation(r.Ledger(), i, w)
	if err != nil {
		return false, err
	}
	missing, err := change.Suspension(r.Ledger(), planned)
	return missing == nil, err
}

// requestSuspension is prepareRevocation after aergo request, which runs nothing. It writes the request for the next step, and fails
// because that is not the revocation yet. name is a branch that the revocation could stop.
func requestSuspension(a *app, r *repo.Repository, planned dd.RevokeKey, name string) error {
	key, author, err := a.asks()
	if err != nil {
		return err
	}
	if _, err := r.Ask(a.ctx, key, repo.Change{Change: planned}, author); err != nil { // no first step for a revocation that cannot run
		return err
	}

	suspension, err := change.Suspension(r.Ledger(), planned)
	if err != nil {
		return err
	}
	if suspension == nil {
		return fault.New(fault.NotFinal, "Have the validators make a block: aergo call aergo_link.wake --branch "+name+" --final\nThen run the same command again.",
			"the revocation cannot be requested yet, because no final block of %s names the account's change of keys", name)
	}

	if _, err := a.changeBy(r, key, author, suspension); err != nil {
		return err
	}
	return suspensionRequestedError()
}

func suspensionRequestedError() error {
	return fault.New(fault.SignaturesMissing, "When that request has run, run the same command again.",
		"the key is not revoked yet: on a branch with validators, the request that changes the account's keys must run first")
}

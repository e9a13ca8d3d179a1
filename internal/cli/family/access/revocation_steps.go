package access

import (
	"errors"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// secureRevocation returns the plan of a revocation that may stop a branch, after the steps that rule this out. Where these cannot be taken, it
// warns and returns the plan as it is, because a stolen key must be revocable in any case.
func secureRevocation(a *command.Context, r *repo.Repository, i dd.Identity, w change.Revoking) (dd.RevokeKey, []change.Kept, error) {
	planned, kept, err := change.Revocation(r.Ledger(), i, w)
	if err != nil {
		return planned, nil, err
	}
	if a.Request != nil {
		return planned, kept, confirmUnprepared(a, i, kept, "a request runs later")
	}

	prepared, keptNow, err := prepareRevocation(a, r, i, w, planned)
	if unprepared, ok := errors.AsType[*repo.UnpreparedRevocation](err); ok {
		a.AtOnce = false
		return planned, kept, confirmUnprepared(a, i, kept, unprepared.Reason)
	}
	if err == nil {
		sayLastBlocks(a, i, prepared, keptNow, false)
	}
	return prepared, keptNow, err
}

func confirmUnprepared(a *command.Context, i dd.Identity, kept []change.Kept, reason string) error {
	for _, name := range change.StoppableBranches(kept) {
		a.Warn("%[1]s has been a producer or validator of %[2]s, and this command cannot stop the key first: %[3]s. If a block with its signature becomes "+
			"final while the revocation travels, %[2]s stops for good. To rule that out, replace the key with aergo identity rotate, and wait for a new block of %[2]s.",
			human.Clean(i.Name), human.Clean(name), reason)
	}
	return a.Confirm("Revoke all the same?", "Repeat the command with --yes.")
}

// prepareRevocation takes the steps that must precede a revocation on a branch with validators, and returns its new plan.
func prepareRevocation(a *command.Context, r *repo.Repository, i dd.Identity, w change.Revoking, planned dd.RevokeKey) (dd.RevokeKey, []change.Kept, error) {
	key, err := a.Key()
	if err != nil {
		return dd.RevokeKey{}, nil, err
	}
	a.AtOnce = true
	revocation, kept, stopped := r.Via(sending.AllowedOrigin(a)).PrepareRevocation(a.Ctx, key, i, w)
	if stopped == nil {
		return revocation, kept, nil
	}

	isSuspended, err := hasSuspension(r, i, w)
	if err != nil || !isSuspended { // planning fails as it has for the steps, so stopped has that error
		return dd.RevokeKey{}, nil, stopped
	}
	if replacesOwnKey := signsWith(a, planned.Key) && w.Instead != ""; replacesOwnKey && !a.JSON {
		if err := useKey(a, r, a.Flags.String("replace")); err != nil {
			return dd.RevokeKey{}, nil, errors.Join(stopped, err)
		}
		if !signsWith(a, planned.Key) {
			return prepareRevocation(a, r, i, w, planned)
		}
	}

	a.Changed = append(a.Changed, planned) // the old key of a validator must not go on signing for tokens
	if err := rights.FollowValidators(a); err != nil {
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

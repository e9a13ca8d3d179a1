package rights

import (
	"crypto"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
)

// ServerTokens returns the tokens of this folder's server, with those that it shares with other validators.
func ServerTokens(a *command.Context, r *repo.Repository) *sharedtoken.Editor {
	var key crypto.Signer
	if a.DaemonTarget() != nil && a.DaemonTarget().Follower != nil {
		key = a.DaemonTarget().Follower.Key
	}
	return &sharedtoken.Editor{Server: daemon.Tokens(r, key)}
}

// RekeyAdvice says how to finish what FollowValidators could not do.
const RekeyAdvice = "For each token, as an admin on a server that has it: aergo token edit NAME --validators"

// shareTokensWithValidators moves the shared tokens to the present validators, after a command has changed these.
func shareTokensWithValidators(a *command.Context, r *repo.Repository, apply func(dd.Change) error) error {
	stale, err := StaleTokens(r)
	for i := 0; err == nil && i < len(stale); i++ { // all keys come first, because they lock a removed validator out
		err = apply(stale[i].Rekey)
	}
	if err != nil {
		return fault.New(fault.StateConflict, RekeyAdvice, "the validators have changed, but the earlier ones can still sign for tokens: %w", err)
	}
	editor := ServerTokens(a, r)
	for _, t := range stale {
		readable, err := editor.Reencrypt(t.Name, apply)
		if err != nil {
			return fault.New(fault.StateConflict, RekeyAdvice, "the validators have changed, but the new ones do not accept all tokens yet: %w", err)
		}
		a.Say("  Only the present producers of main can sign for the token %s. If a removed one may know its secret: aergo token edit %[1]s --new-secret", t.Name)
		if !readable {
			a.Say("  A new one accepts it after you run this on a server that has the token: aergo token edit %s --validators", t.Name)
		}
	}
	return nil
}

// StaleTokens returns the tokens that the directory marks as stale.
func StaleTokens(r *repo.Repository) ([]sharedtoken.StaleToken, error) {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	return sharedtoken.Stale(state)
}

package tokencmd

import (
	"crypto"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
)

// serverTokens returns the tokens of this folder's server, with those that it shares with other validators.
func (e Env) serverTokens(r *repo.Repository) *sharedtoken.Editor {
	var key crypto.Signer
	if e.Daemon != nil && e.Daemon.Follower != nil {
		key = e.Daemon.Follower.Key
	}
	return &sharedtoken.Editor{Server: daemon.Tokens(r, key)}
}

// shareToken gives a token's account the keys of the present validators. If others must sign first, it returns done.
func (e Env) shareToken(r *repo.Repository, store token.Store, t token.Token) (done bool, err error) {
	editor, ok := store.(*sharedtoken.Editor)
	if !ok {
		return false, fault.New(fault.InvalidArgument, "Leave out --validators.", "the tokens of this ledger are kept by its host")
	}
	if t.Hash == nil {
		return false, fault.New(fault.StateConflict, "aergo token new NAME", "the token %s is unfinished or revoked, or belongs to a hook", t.Name)
	}
	list, err := editor.KeyChanges(t)
	if err != nil {
		return false, err
	}
	editor.Share(t)
	return e.Changes(r, list)
}

// Publish writes the changes of a shared token to the directory. If that has only made a request, it returns done.
func (e Env) Publish(r *repo.Repository, store token.Store) (done bool, err error) {
	editor, ok := store.(*sharedtoken.Editor)
	if !ok {
		return false, nil
	}
	return editor.Publish(func(c dd.Change) (bool, error) { return e.Change(r, c) })
}

// sharedText says on which validators a token works, or is empty.
func sharedText(store token.Store, t token.Token) string {
	editor, ok := store.(*sharedtoken.Editor)
	if !ok {
		return ""
	}
	var minStake uint64
	state, err := editor.Directory()
	if err == nil {
		minStake, err = state.MinStake()
	}
	switch {
	case err != nil:
		return "may not work on other servers: " + err.Error()
	case t.Shared == nil && minStake > 0:
		return "works only on this server, because anybody can become a validator"
	case t.Shared == nil:
		return ""
	}
	switch list, err := editor.KeyChanges(t); {
	case err != nil:
		return "has the keys of earlier validators: " + err.Error()
	case len(list) > 0:
		return "has the keys of earlier validators: aergo token edit " + t.Name + " --validators"
	case minStake > 0:
		return "works on the validators of main that an admin has appointed, and on no candidate"
	}
	return "works on each validator of main"
}

// UnfinishedRevocation explains err if the validators have not confirmed the revocation of a shared token.
func UnfinishedRevocation(t token.Token, err error) error {
	if t.Shared != nil && fault.Is(err, fault.OutcomeUnknown) {
		return fault.New(fault.OutcomeUnknown, "Start the validators that are down, and run the command again: aergo token revoke "+t.Name,
			"the revocation is unfinished, so the token %s may still work: %w", t.Name, err)
	}
	return err
}

// rekeyAdvice says how to finish what FollowValidators could not do.
const rekeyAdvice = "For each token, as an admin on a server that has it: aergo token edit NAME --validators"

// FollowValidators moves the shared tokens to the present validators, after a command has changed these.
func (e Env) FollowValidators(r *repo.Repository, apply func(dd.Change) error) error {
	stale, err := staleTokens(r)
	for i := 0; err == nil && i < len(stale); i++ { // all keys come first, because they lock a removed validator out
		err = apply(stale[i].Rekey)
	}
	if err != nil {
		return fault.New(fault.StateConflict, rekeyAdvice, "the validators have changed, but the earlier ones can still sign for tokens: %w", err)
	}
	editor := e.serverTokens(r)
	for _, t := range stale {
		readable, err := editor.Reencrypt(t.Name, apply)
		if err != nil {
			return fault.New(fault.StateConflict, rekeyAdvice, "the validators have changed, but the new ones do not accept all tokens yet: %w", err)
		}
		e.Say("  Only the present producers of main can sign for the token %s. If a removed one may know its secret: aergo token edit %[1]s --new-secret", t.Name)
		if !readable {
			e.Say("  A new one accepts it after you run this on a server that has the token: aergo token edit %s --validators", t.Name)
		}
	}
	return nil
}

// CheckValidators fails if a shared token has the keys of earlier validators.
func CheckValidators(r *repo.Repository) error {
	stale, err := staleTokens(r)
	if err != nil || len(stale) == 0 {
		return err
	}
	names := slicesx.Map(stale, func(t sharedtoken.StaleToken) string { return t.Name })
	return fault.New(fault.StateConflict, rekeyAdvice, "earlier validators of main can still sign for %s, or new ones cannot yet", strings.Join(names, ", "))
}

func staleTokens(r *repo.Repository) ([]sharedtoken.StaleToken, error) {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	return sharedtoken.Stale(state)
}

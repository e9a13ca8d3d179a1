package access

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/repo"
)

// shareToken gives a token's account the keys of the present validators. If others must sign first, it returns done.
func shareToken(a *command.Context, r *repo.Repository, store token.Store, t token.Token) (done bool, err error) {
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
	return rights.Changes(a, r, list)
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

// unfinishedRevocation explains err if the validators have not confirmed the revocation of a shared token.
func unfinishedRevocation(t token.Token, err error) error {
	if t.Shared != nil && fault.Is(err, fault.OutcomeUnknown) {
		return fault.New(fault.OutcomeUnknown, "Start the validators that are down, and run the command again: aergo token revoke "+t.Name,
			"the revocation is unfinished, so the token %s may still work: %w", t.Name, err)
	}
	return err
}

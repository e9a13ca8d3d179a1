package tokencmd

import (
	"crypto"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/token"
	"github.com/aergo-git/aergo-git/repo"
)

// serverTokens returns the tokens of this folder's server, with those that it shares with other validators.
func (e Env) serverTokens(r *repo.Repository) token.Store {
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

// sharedText says where a shared token works, and is empty for any other.
func sharedText(store token.Store, t token.Token) string {
	editor, ok := store.(*sharedtoken.Editor)
	if !ok || t.Shared == nil {
		return ""
	}
	switch list, err := editor.KeyChanges(t); {
	case err != nil:
		return "has the keys of earlier validators: " + err.Error()
	case len(list) > 0:
		return "has the keys of earlier validators: aergo token edit " + t.Name + " --validators"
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

package serving

import (
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/repo"
)

// PublishTokens writes the changes of a shared token to the directory. If that has only made a request, it returns done.
func PublishTokens(a *command.Context, r *repo.Repository, store token.Store) (done bool, err error) {
	editor, ok := store.(*sharedtoken.Editor)
	if !ok {
		return false, nil
	}
	return editor.Publish(func(c dd.Change) (bool, error) { return rights.Change(a, r, c) })
}

// checkValidators fails if a shared token has the keys of earlier validators.
func checkValidators(r *repo.Repository) error {
	stale, err := rights.StaleTokens(r)
	if err != nil || len(stale) == 0 {
		return err
	}
	names := slicesx.Map(stale, func(t sharedtoken.StaleToken) string { return t.Name })
	return fault.New(fault.StateConflict, rights.RekeyAdvice, "earlier validators of main can still sign for %s, or new ones cannot yet", strings.Join(names, ", "))
}

package cli

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/stampcmd"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// stamps returns what the commands for stamps need.
func (a *app) stamps() stampcmd.Env {
	return stampcmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, InRepo: a.inRepo, Current: a.openCurrent, Key: a.key, Reader: a.reader, Source: a.source,
		Document: a.document, Absolute: a.absolutePath, ReadText: a.readText, WriteBinary: a.writeBinary,
		Run: a.runQuietly, AddHook: a.hooks().Add, AddToken: a.addToken,
		Address: func() (string, error) {
			if a.direct() {
				return a.hostedOrigin()
			} else if a.forwarded != nil {
				return a.forwarded.CloneAddress, nil
			}
			return "", nil
		},
	}
}

// runQuietly runs a call or a deploy, or lets it wait for its producer.
func (a *app) runQuietly(r *repo.Repository, what repo.RequestBody) (res repo.Result, err error) {
	key, err := a.key()
	if err != nil {
		return res, err
	}
	switch what := what.(type) {
	case repo.Call:
		res, err = r.Call(a.ctx, key, what)
	case repo.Deploy:
		res, err = r.Deploy(a.ctx, key, what.Branch, what.Contract, what.Source)
	}
	if a.waits(err) {
		_, res, err = a.callAhead(r, key, what)
	}
	return res, err
}

// addToken makes a token for one action, or gives such a token a new secret.
func (a *app) addToken(name, branch, action string) (account objectstore.Account, secret string, err error) {
	err = a.tokens().WithTokens(func(_ *ucli.Context, r *repo.Repository, store token.Store) error {
		t, err := token.Make(store, name)
		if err != nil {
			return err
		}
		if (t.Hash != nil || len(t.Calls) > 0) && !slices.Equal(t.Calls, []string{action}) {
			return fault.New(fault.AlreadyExists, "Choose another name.", "there is a token %s already", name)
		}
		if done, err := a.tokens().Admit(r, t, branch, true); done || err != nil {
			return err
		}
		if _, err := token.Allow(store, name, []string{action}); err != nil {
			return err
		}
		account = t.Account()
		if secret, err = token.Issue(store, name); err == nil {
			_, err = a.tokens().Publish(r, store)
		}
		return err
	})(a.cmd)
	return account, secret, err
}

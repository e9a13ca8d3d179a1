package vcs

import (
	"cmp"
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func requestReject(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if e, number, is := numbered(a, c.Args().First()); is {
		return e.Close(number, mergerequest.Refused)
	}
	if err := sending.RefreshIfHosted(a); err != nil {
		return err
	}
	st, err1 := keptRequest(a, r, c.Args().First())
	key, err2 := a.Key()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if st.Ran() {
		return st.Problem
	}
	if err := r.Reject(key, st.Request); err != nil {
		return err
	}
	if a.Unpushed = !places.Hosted(a); places.Hosted(a) {
		if err := hosts.WithOrigin(a, func(key crypto.Signer, to repo.Target, o repo.FetchOptions) error {
			_, err := r.PushRequests(a.Ctx, key, to, nil, o)
			return err
		}); err != nil {
			return err
		}
	}
	a.Done("Request %s of %s is rejected: %s", st.ID.Short(), a.Who(st.Account), human.Clean(st.Text(a.Who)))
	st, err := request.Look(r.Ledger(), st.Request)
	return cmp.Or(err, a.Document([]jsonview.Request{jsonview.RequestOf(st, a.Who)}))
}

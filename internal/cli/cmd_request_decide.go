package cli

import (
	"cmp"
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func requestReject(a *app, c *ucli.Context, r *repo.Repository) error {
	if e, number, is := a.numbered(c.Args().First()); is {
		return e.Close(number, mergerequest.Refused)
	}
	if err := a.refreshIfHosted(); err != nil {
		return err
	}
	st, err1 := a.keptRequest(r, c.Args().First())
	key, err2 := a.key()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if st.Ran() {
		return st.Problem
	}
	if err := r.Reject(key, st.Request); err != nil {
		return err
	}
	if a.unpushed = !a.hosted(); a.hosted() {
		if err := a.withOrigin(func(key crypto.Signer, to repo.Target, o repo.FetchOptions) error {
			_, err := r.PushRequests(a.ctx, key, to, nil, o)
			return err
		}); err != nil {
			return err
		}
	}
	a.Done("Request %s of %s is rejected: %s", st.ID.Short(), a.Who(st.Account), human.Clean(st.Text(a.Who)))
	st, err := request.Look(r.Ledger(), st.Request)
	return cmp.Or(err, a.document([]jsonview.Request{jsonview.RequestOf(st, a.Who)}))
}

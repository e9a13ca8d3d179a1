package merging

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// approvalsOfProducer is mergerequest.Book.Approvals for a command.
func (e Reviewer) approvalsOfProducer(into string, source objectstore.Hash) ([]objectstore.Account, error) {
	if places.Hosted(e.app) {
		return e.approvalsOnHost(into, source)
	}

	signers := []objectstore.Account{e.app.Account()}
	if t := e.app.DaemonTarget(); t != nil && t.Host != nil && t.Host.Key != nil {
		signers = append(signers, keys.Account(t.Host.Key))
	}
	return mergerequest.ApprovalsIfProducer(e.Ledger, signers...)(into, source)
}

// approvalsOnHost asks the origin, if that is a host of many ledgers.
func (e Reviewer) approvalsOnHost(into string, source objectstore.Hash) (accounts []objectstore.Account, err error) {
	host, err := sending.OriginHost(e.app)
	if err != nil {
		return nil, err
	}
	err = host.Ask(func(c *hosting.Client, place string) (err error) {
		accounts, err = hosting.OpApprovals.Do(e.Ctx, c, hosting.Merging{Place: place, Into: into, Source: source})
		if fault.Of(err) != nil { // the host is unreachable or older, or the user is no member
			e.Note("The host has not confirmed the approvals: %s", human.CleanLines(err.Error()))
			return mergerequest.ErrApprovalsUnknown
		}
		return err
	})
	if errors.Is(err, client.ErrCannotAsk) {
		return nil, mergerequest.ErrApprovalsUnknown
	}
	return accounts, err
}

package cli

import (
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// approvalsOfProducer is mergerequest.Book.Approvals for a command.
func (e reviewer) approvalsOfProducer(into string, source objectstore.Hash) ([]objectstore.Account, error) {
	if e.app.hosted() {
		return e.approvalsOnHost(into, source)
	}

	signers := []objectstore.Account{e.app.account()}
	if t := e.app.daemonTarget(); t != nil && t.Host != nil && t.Host.Key != nil {
		signers = append(signers, keys.Account(t.Host.Key))
	}
	return mergerequest.ApprovalsIfProducer(e.Ledger, signers...)(into, source)
}

// approvalsOnHost asks the origin, if that is a host of many ledgers.
func (e reviewer) approvalsOnHost(into string, source objectstore.Hash) ([]objectstore.Account, error) {
	origin, err := e.app.remoteOr("")
	if err != nil {
		return nil, err
	}
	address, err := sync.ParseAddress(origin)
	if err != nil {
		return nil, err
	}
	at, err := url.Parse(address.URL)
	if err != nil {
		return nil, err
	}
	place := strings.Trim(at.Path, "/")
	if !tenant.IsPlace(place) {
		return nil, mergerequest.ErrApprovalsUnknown
	}
	key, err := e.app.reader()
	if err != nil {
		return nil, err
	}
	if key == nil { // the host tells only its members
		return nil, mergerequest.ErrApprovalsUnknown
	}

	send, done := hosting.Dial(sync.Address{URL: at.Scheme + "://" + at.Host, Server: address.Server})
	defer done()
	accounts, err := hosting.OpApprovals.Do(e.Ctx, &hosting.Client{Send: send, Key: key}, hosting.Merging{Place: place, Into: into, Source: source})
	if fault.Of(err) != nil { // the host is unreachable or older, or the user is no member
		e.Note("The host has not confirmed the approvals: %s", human.CleanLines(err.Error()))
		return nil, mergerequest.ErrApprovalsUnknown
	}
	return accounts, err
}

package client

import (
	"context"
	"crypto"
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// A Host is the server at the address of a ledger, if that has many ledgers.
type Host struct {
	Ledger  *ledger.Ledger
	Address string        // of the ledger
	Key     crypto.Signer // of the member who asks; may be nil
}

// ErrCannotAsk means that there is nobody to answer a question for a host.
var ErrCannotAsk = errors.New("the origin is no host of many ledgers, or the user has no key")

// PlaceOnHost splits the address of a ledger into that of its host and OWNER/NAME. isOnHost is false if it has another form.
func PlaceOnHost(address sync.Address) (host sync.Address, place string, isOnHost bool) {
	at, err := url.Parse(address.URL)
	if err != nil {
		return host, "", false
	}
	place = strings.Trim(at.Path, "/")
	host = sync.Address{URL: at.Scheme + "://" + at.Host, Server: address.Server}
	return host, place, strings.Count(place, "/") == 1
}

// Ask runs a question about the ledger. It needs none of the user's files, so it also works in a daemon.
func (h Host) Ask(ask func(c *hosting.Client, place string) error) error {
	address, err := sync.ParseAddress(h.Address)
	if err != nil {
		return err
	}
	host, place, isOnHost := PlaceOnHost(address)
	_, isToken := h.Key.(sync.TokenHolder)
	if !isOnHost || h.Key == nil || isToken { // the host tells only members who log in with a key
		return ErrCannotAsk
	}

	send, done := hosting.Dial(host)
	defer done()
	return ask(&hosting.Client{Send: send, Key: h.Key}, place)
}

// LostApprovals returns those of some sent approvals that a host does not count for the ledger at a place.
func LostApprovals(ctx context.Context, c *hosting.Client, place string, sent []request.Status) (lost []request.Status, err error) {
	for _, st := range sent {
		counted, err := hosting.OpApprovals.Do(ctx, c, hosting.Merging{Place: place, Into: st.Branch, Source: st.Approval().Approval.Source})
		if err != nil {
			return nil, err
		}
		if !slices.Contains(counted, st.Account) {
			lost = append(lost, st)
		}
	}
	return lost, nil
}

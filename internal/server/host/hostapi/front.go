package hostapi

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

// List returns what the front page of a host shows to the holder of a key: their ledgers, and their name.
func (s *Service) List(owner string, key []byte) (hosting.Listing, error) {
	list, err := s.ledgers.List(owner, key)
	if err != nil {
		return list, err
	}
	i := slices.IndexFunc(list.Ledgers, func(l hosting.Ledger) bool { return l.Member })
	if i < 0 {
		list.Visitor = cmp.Or(list.Owners...) // the first admin has no organisation yet
		return list, nil
	}
	err = caller{Service: s, key: key}.member(list.Ledgers[i].Place, func(_ string, session *gateway.Session) error {
		list.Visitor = session.View.Ledger().Called(session.Account)
		return nil
	})
	isRefusal := fault.Of(err) != nil && !fault.IsLocalFailure(err)
	isDamage := err != nil && s.host != nil && s.host.IsDamaged(list.Ledgers[i].Place)
	if isRefusal || isDamage { // the quota, ban or damage of one ledger must not hide the others
		list.Visitor, err = "Account", nil
	}
	return list, err
}

// home returns the path of the first page for the caller.
func (c caller) home() (string, error) {
	if c.host != nil {
		return "/", nil
	}
	list, err := c.ledgers.List("", c.key)
	if len(list.Ledgers) == 0 {
		return "", err
	}
	return escaped("/" + list.Ledgers[0].Place + "/"), nil
}

// planLedger checks that the caller can create a ledger, and says whether its only key would be that of the browser.
func (c caller) planLedger(client *hosting.Client, place string) (pageResult, error) {
	if err := cmp.Or(hosting.CheckOrdinary(place), c.mayCreate(place)); err != nil {
		return pageResult{}, err
	}
	if exists, err := c.host.Exists(place); exists || err != nil {
		return pageResult{}, cmp.Or[error](err, fault.New(fault.AlreadyExists, "Choose another name.", "the ledger %s exists already", place))
	}
	has, err := client.HasSecondDevice(c.ctx, hosting.OwnerOf(place))
	return pageResult{NeedsRecovery: !has}, err
}

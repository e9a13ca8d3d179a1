package hostapi

import (
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/objectstore"
)

// approvals returns the accounts whose approvals of a merge the host has, to somebody who can read the merge requests and the target.
func (c caller) approvals(m hosting.Merging) (accounts []objectstore.Account, err error) {
	err = c.member(m.Place, func(_ string, s *gateway.Session) error {
		if _, err := mergerequest.Open(s.View); err != nil {
			return err
		}
		if _, err := s.View.Ledger().Branch(m.Into); err != nil {
			return err
		}
		accounts, err = mergerequest.StoredApprovals(s.Repository.Ledger(), m.Into, m.Source)
		return err
	})
	return accounts, err
}

package hostapi

import (
	"crypto/ed25519"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
)

// InviteFirstAdmin returns the one-time key for the first admin of a new host, or nil if the host is not new.
func (s *Service) InviteFirstAdmin() (ed25519.PrivateKey, error) {
	if _, err := s.invitations(hosting.FirstOwner); err != nil { // it deletes the old ones
		return nil, err
	}
	if isNew, err := s.host.IsNew(); !isNew {
		return nil, err
	}
	return s.inviteAdmin(false)
}

// InviteNewAdmin returns a one-time key whose holder replaces the first admin of the host. All earlier links for a first admin end.
func (s *Service) InviteNewAdmin() (ed25519.PrivateKey, error) {
	earlier, err := s.invitations(hosting.FirstOwner)
	if err != nil {
		return nil, err
	}
	for _, i := range earlier {
		if err := s.end(i); err != nil {
			return nil, err
		}
	}
	return s.inviteAdmin(true)
}

func (s *Service) inviteAdmin(replaces bool) (ed25519.PrivateKey, error) {
	_, once, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	signed, err := hosting.Invitation{Owner: hosting.FirstOwner, Invited: hosting.Invited{Role: dd.Admin, Expires: time.Now().Add(hosting.DefaultLife)}}.Sign(once)
	if err != nil {
		return nil, err
	}
	return once, s.store(hosting.FirstOwner, stored{SignedInvitation: signed, ReplacesAdmin: replaces})
}

// checkAdminLink fails for the link of a new host once that host has its first admin.
func (c caller) checkAdminLink(i stored) error {
	if i.ReplacesAdmin {
		return nil
	}
	isNew, err := c.host.IsNew()
	if err == nil && !isNew {
		return hosting.ErrInvitation
	}
	return err
}

// becomeAdmin makes the joiner the first admin. It reports false if somebody else was quicker.
func (c caller) becomeAdmin(i stored, j hosting.Joining) (won bool, err error) {
	admin := tenant.Admin{Name: j.Name, Account: keys.Account(keys.Public(j.Key))}
	if !i.ReplacesAdmin {
		return c.host.ClaimAdmin(admin)
	}

	if err := c.host.CheckNewAdmin(j.Name, j.Key); err != nil {
		return false, err
	}
	won, err = c.records.Claim(claimOf(i.record), j.Key)
	if !won {
		return false, err
	}
	err = c.host.ReplaceAdmin(admin)
	return err == nil, err
}

package gateway

import (
	"bytes"
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Session is one client's use of one ledger: for one HTTP request, or for one SQL connection.
type Session struct {
	Ledger
	Client  Client
	Account objectstore.Account // of the client; empty: anonymous
	View    *repo.Repository    // shows only what the account may read
	Member  bool                // the account has a role
	Hidden  bool                // the account may neither read nor call; only [Gateway.Enter] returns such a session

	CallsOnly bool // the account may call, but its View is empty

	// Slot is the slot that the client holds while it works in this session, or nil. A write releases it while it waits.
	Slot *Slot

	audience   Audience            // for Renew
	calls      bool                // the account may be a caller or a stranger on some branch
	renewedAt  objectstore.Hash    // the directory block of the last successful Renew
	keyAccount objectstore.Account // the own account of the key that it has checked
}

// Open starts a session on the ledger at the beginning of an escaped path, for an unrestricted reader. It also returns the
// rest of the path. The caller must close the session.
func (g *Gateway) Open(c Client, path string) (*Session, string, error) {
	return g.OpenFor(Unrestricted, c, path)
}

// OpenFor is Open for a wider audience.
func (g *Gateway) OpenFor(audience Audience, c Client, path string) (*Session, string, error) {
	s, rest, err := g.Enter(c, path)
	if err != nil {
		return nil, "", err
	}
	s.audience = audience
	if err := s.Check(audience); err != nil {
		s.Close()
		return nil, "", err
	}
	return s, rest, nil
}

// Enter is Open without [Session.Check]. It is for requests that carry their own signature.
func (g *Gateway) Enter(c Client, path string) (*Session, string, error) {
	l, rest, err := g.Find(path, c.Key)
	s := &Session{Ledger: l, Client: c, audience: Callers}
	if err == nil {
		err = s.identify()
	}
	if err != nil {
		s.Close()
		return nil, "", err
	}
	return s, rest, nil
}

// AttachFor is OpenFor for a ledger that the caller has open already.
func AttachFor(audience Audience, l Ledger, c Client) (*Session, error) {
	s := &Session{Ledger: l, Client: c, audience: audience}
	if err := s.identify(); err != nil {
		return nil, err
	}
	return s, s.Check(audience)
}

// identify finds the client's account and its rights in the newest directory block.
func (s *Session) identify() (err error) {
	s.Account, err = Identify(s.Repository, s.Client.Key)
	s.Client.Activity.Update(func(i *activity.Info) { i.Account, i.Ledger = string(s.Account), s.Dir() })
	if err != nil {
		return err
	}
	state, err := s.Repository.Ledger().DD().Head()
	if err == nil && s.Account != "" {
		s.Member, err = state.IsMember(s.Account)
	}
	if err == nil && s.Account != "" {
		s.calls, err = state.TakesCallsOf(s.Account)
	}
	if err != nil {
		return err
	}
	s.Client.Activity.UseShares(membudget.Owner{Name: s.Tenant, Member: s.Member}, s.Pause)

	err = ledger.MayRead(state, s.Account, nil)
	if ledger.IsDenial(err) {
		s.Hidden, s.CallsOnly = !s.calls, s.calls
	} else if err != nil {
		return err
	}
	if s.View == nil {
		s.View = s.As(s.Account)
	}
	return nil
}

// Renew repeats the checks of Open for a session that lasts longer than one request. c is the client as its credentials
// identify it now. The session must end if Renew fails: its account was banned, lost its roles, or no longer has this key.
func (s *Session) Renew(c Client) error {
	if s.Charge != nil { // first, because it reads what other hosts have written
		if err := s.Charge(); err != nil {
			return err
		}
	}
	state, err := s.Repository.Ledger().DD().Head()
	if err != nil {
		return err
	}
	at := state.Block().ID
	if at == s.renewedAt && bytes.Equal(c.Key, s.Client.Key) && c.Signed == nil { // these determine the account and its rights
		s.Client = c
		return cmp.Or(CheckBan(s.Dir(), s.Account, s.keyAccount), s.Check(s.audience))
	}
	now := Session{Ledger: s.Ledger, Client: c, View: s.View}
	if err := now.identify(); err != nil {
		return err
	}
	if now.Account != s.Account || now.CallsOnly && !s.CallsOnly { // it may have open queries
		return sync.Denied()
	}
	if err := now.Check(s.audience); err != nil {
		return err
	}
	s.Client, s.Member, s.CallsOnly, s.calls = c, now.Member, now.CallsOnly, now.calls
	if s.renewedAt, s.keyAccount = at, ""; c.Key != nil {
		s.keyAccount = keys.Account(keys.Public(c.Key))
	}
	return nil
}

// Close ends the session. The ledger stays open for other sessions.
func (s *Session) Close() {
	if s.Done != nil {
		s.Done()
	}
}

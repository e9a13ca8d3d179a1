package dd

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// A registrar's key is on an unattended server. So a registrar can only add people and revoke the roles that it granted. It
// cannot change an existing account's name, keys or other roles, or the account for which a key signs.

// mayEnroll is the rule of RightEnroll.
func (s State) mayEnroll(q Question, t target) error {
	if admin, err := s.holds(q.Account, t.name, Admin); admin || err != nil {
		return err
	}
	if err := s.need(q, t, Admin, Registrar); err != nil {
		return err
	}
	if q.By != "" && q.By != q.Account {
		return fault.New(fault.PermissionDenied, "Ask an admin to revoke it.", "%s may revoke only the roles that it has granted, and %s granted this role", s.who(q.Account), s.who(q.By))
	}
	// A role for an account without a name could change for whom a key signs (State.Signer).
	_, named, err := s.NameOf(q.Whom)
	if err == nil && !named {
		err = fault.New(fault.PermissionDenied, "Give the account a name first: aergo identity add NAME KEY", "%s may give roles only to accounts that have a name, and %s has none", s.who(q.Account), q.Whom)
	}
	return err
}

// mayName is the rule of RightName.
func (s State) mayName(q Question) error {
	everything := target{name: "*"}
	if admin, err := s.holds(q.Account, everything.name, Admin); admin || err != nil {
		return err
	}
	m, _, err := get[member](s, keyMember(q.Account))
	if err != nil {
		return err
	}
	if m.Registrar == 0 {
		return s.need(q, everything, Admin)
	}
	d, err := sign.ParseDescriptor(q.Keys)
	if err != nil {
		return err
	}
	account := object.Account(sign.AccountOf(d))
	part, err := s.takesPart(account)
	if err != nil {
		return err
	}
	_, changed, err := s.Keys(account)
	if err != nil {
		return err
	}
	if part || changed || d.Kind() != sign.KindKey {
		return fault.New(fault.PermissionDenied, "Ask an admin for: aergo identity add NAME KEY",
			"%s may name only new accounts, which have one key, no role and no earlier keys; %s is not such an account", s.who(q.Account), account)
	}
	return s.signsForNoOther(account, d.Keys()[0])
}

// overrules reports whether an admin repeats the grant of somebody who is now no admin, such as a registrar or a former admin. The grant
// then belongs to the admin, and a registrar cannot revoke it.
func (s State) overrules(by object.Account, given RoleRecord) (bool, error) {
	is, err := s.holds(by, given.Pattern, Admin)
	if !is || err != nil {
		return false, err
	}
	was, err := s.holds(given.By, given.Pattern, Admin)
	return !was, err
}

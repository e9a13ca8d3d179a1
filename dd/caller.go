package dd

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// keyCaller is the key of the number of an account's roles Caller. They are not in its member record, because every member may read
// the directory.
func keyCaller(a object.Account) []any { return []any{"caller", string(a)} }

// IsCaller reports whether an account has the role Caller on any branch.
func (s State) IsCaller(a object.Account) (bool, error) { return s.hasRecord(keyCaller(a)) }

// HasRole reports whether an account is a member or a caller.
func (s State) HasRole(a object.Account) (bool, error) {
	if member, err := s.IsMember(a); member || err != nil {
		return member, err
	}
	return s.IsCaller(a)
}

// countCaller returns the record that changes the number of an account's roles Caller.
func (s State) countCaller(a object.Account, change int64) (record, error) {
	n, _, err := get[int64](s, keyCaller(a))
	if n += change; n == 0 {
		return record{keyCaller(a), nil}, err
	}
	return record{keyCaller(a), n}, err
}

// mayCall is the rule of RightCall. Its denial names nobody, because the account may not be allowed to read the directory.
func (s State) mayCall(a object.Account, t target) error {
	if calls, err := s.calls(a, t); calls || err != nil {
		return err
	}
	return fault.New(fault.PermissionDenied, "Ask an admin for the role caller or writer. The role caller applies only to registered branches.",
		"you may not call actions on %s", t.name)
}

func (s State) calls(a object.Account, t target) (bool, error) {
	if writes, err := s.holds(a, t.name, Writer, Producer); writes || err != nil || t.branch == nil {
		return writes, err
	}
	if caller, err := s.IsCaller(a); !caller || err != nil {
		return false, err
	}
	for _, pattern := range covering(t.name) {
		if ok, err := s.hasRecord(keyRole(Caller, pattern, a)); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

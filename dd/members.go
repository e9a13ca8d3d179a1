package dd

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// IdentitiesFrom returns at most limit identities, sorted by name. It begins at a name, or at the next one if nobody has it.
func (s State) IdentitiesFrom(name string, limit int) ([]Identity, error) {
	from, err := encodeKey(keyIdentity(name))
	if err != nil {
		return nil, err
	}
	return firstFrom[Identity](s, "identity", from, limit)
}

// Unnamed returns the accounts that have a role but no name, sorted. It reads the keys of all members.
func (s State) Unnamed() ([]object.Account, error) {
	named, err := s.accountsWith("account")
	if err != nil {
		return nil, err
	}
	members, err1 := s.accountsWith("member")
	callers, err2 := s.accountsWith("caller")
	members = append(members, callers...)
	slices.Sort(members)
	return slices.DeleteFunc(slices.Compact(members), func(a object.Account) bool {
		_, found := slices.BinarySearch(named, a)
		return found
	}), errors.Join(err1, err2)
}

// accountsWith returns the accounts that have a record of a kind, sorted.
func (s State) accountsWith(kind string) (list []object.Account, err error) {
	prefix, err := encodeKey([]any{kind})
	if err != nil {
		return nil, err
	}
	err = s.values(prefix, wire.KeyPrefixEnd(prefix), func(key, _ []byte) error {
		parts, err := wire.DecodeKey(key)
		if err != nil {
			return err
		}
		account, ok := parts[len(parts)-1].(string)
		if !ok {
			return fmt.Errorf("directory record %q names no account", key)
		}
		list = append(list, object.Account(account))
		return nil
	})
	return list, err
}

// RolesOf returns the roles of some accounts, in the order of Roles. Within each role and pattern it jumps from one of these
// accounts to the next, so the other holders cost nothing.
func (s State) RolesOf(accounts ...object.Account) (list []RoleRecord, err error) {
	accounts = slices.Compact(slices.Sorted(slices.Values(accounts)))
	from, err := encodeKey([]any{"role"})
	for err == nil {
		var found []RoleRecord
		if found, err = firstFrom[RoleRecord](s, "role", from, 1); len(found) == 0 {
			break
		}
		r := found[0]
		next, wanted := slices.BinarySearch(accounts, r.Account)
		if wanted {
			list = append(list, r)
			next++
		}
		if next < len(accounts) {
			from, err = encodeKey(keyRole(r.Role, r.Pattern, accounts[next]))
		} else {
			from, err = encodeKey([]any{"role", string(r.Role), r.Pattern})
			from = wire.KeyPrefixEnd(from)
		}
	}
	return list, err
}

// firstFrom reads at most limit records of a kind, from an encoded key on.
func firstFrom[T any](s State, kind string, from []byte, limit int) (list []T, err error) {
	prefix, err := encodeKey([]any{kind})
	if err != nil || limit <= 0 {
		return nil, err
	}
	err = scanRange(s, from, wire.KeyPrefixEnd(prefix), func(value T) error {
		if list = append(list, value); len(list) == limit {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return list, nil
	}
	return list, err
}

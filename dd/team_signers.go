package dd

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// HeldBy returns the accounts that the team holds, and for which a key of a person signs. The caller must not change the result.
func (s State) HeldBy(person object.Account) ([]object.Account, error) {
	return remember(s, "held by", string(person), func() (held []object.Account, err error) {
		own, err := s.knownKeys(person)
		if err != nil || own.Threshold() != 1 {
			return nil, err
		}
		for _, key := range own.Holders() {
			accounts, err := s.accountsWithKey(key, sign.Descriptor.IsTeam)
			if err != nil {
				return nil, err
			}
			held = append(held, accounts...)
		}
		slices.Sort(held)
		return slices.Compact(held), nil
	})
}

// accountsWithKey returns the accounts whose present descriptor has a key, and matches.
func (s State) accountsWithKey(key []byte, matches func(sign.Descriptor) bool) (accounts []object.Account, err error) {
	err = scan(s, []any{"key", key}, func(account object.Account) error {
		d, err := s.knownKeys(account)
		if err == nil && matches(d) {
			accounts = append(accounts, account)
		}
		return err
	})
	return accounts, err
}

// SignedForTeam returns the person who has made a seal of an account that the team holds. It returns "" for any other seal, and
// verifies no signature.
func (s State) SignedForTeam(seal []byte) (object.Account, error) {
	key, isForTeam := sign.SoleSigner(seal)
	if !isForTeam {
		return "", nil
	}
	people, err := s.accountsWithKey(key, func(d sign.Descriptor) bool { return d.Threshold() == 1 })
	if err != nil {
		return "", err
	}
	if len(people) > 0 {
		return people[0], nil
	}

	alone, err := sign.KeyDescriptor(key)
	if err != nil {
		return "", err
	}
	return object.Account(sign.AccountOf(alone)), nil
}

// isHeldByAdmins reports whether the team holds an account, and only admins can sign for it. IsHeldByTeam does not prove that, because
// every account chooses its own keys.
func (s State) isHeldByAdmins(account object.Account) (bool, error) {
	d, err := s.knownKeys(account)
	if err != nil || !d.IsTeam() {
		return false, err
	}
	admins, err := s.TeamKeys()
	if err != nil {
		return false, err
	}
	for _, holder := range d.Holders() {
		if !slices.ContainsFunc(admins, func(key []byte) bool { return bytes.Equal(key, holder) }) {
			return false, nil
		}
	}
	return true, nil
}

// completeForTeam returns the signatures of a team's account with the one that everybody can make. That one is worth nothing by itself.
func (s State) completeForTeam(d sign.Descriptor, purpose sign.Purpose, id object.Hash, list []Signature) ([]Signature, error) {
	holders := d.Holders()
	first := slices.IndexFunc(list, func(sig Signature) bool {
		return slices.ContainsFunc(holders, func(key []byte) bool { return bytes.Equal(key, sig.Key) })
	})
	if first < 0 {
		return nil, nil
	}

	holder := list[first]
	both, err := d.Complete(purpose, s.Ledger(), id, holder.plain())
	if err != nil {
		return nil, err
	}
	common := both[1]
	return []Signature{holder, {Account: holder.Account, Scheme: common.Scheme, Key: common.Key, Bytes: common.Bytes}}, nil
}

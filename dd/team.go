package dd

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// The owner of a contract never changes, but its keys can. So the admins take over the contracts of a person who has left by holding that
// account: each of them can sign for it with their own key. In an older ledger they may also hold the account TeamName.
//
// All of this is a convention. Verifiers see only ordinary identities, keys and grants.

const (
	// TeamName is the name of the account that owns the admins' tables in an older ledger. It also begins the patterns of the team's grants.
	TeamName = "the-team"
	// editorPattern is the pattern of EditorGrant. No branch is meant.
	editorPattern = "the-team/editors"
	// MaxTeamKeys is how many keys a team descriptor has room for, beside its common key and a filler.
	MaxTeamKeys = 14
)

// EditorGrant returns the grant which says that an account may edit the team's tables.
func EditorGrant(account object.Account) Grant {
	return Grant{Role: Producer, Pattern: editorPattern, Account: account}
}

// IsHeldByTeam reports whether the admins sign for an account.
func (s State) IsHeldByTeam(account object.Account) (bool, error) {
	d, err := s.knownKeys(account)
	return d.IsTeam(), err
}

// knownKeys returns the present descriptor of an account, or the zero value if the directory does not know it.
func (s State) knownKeys(account object.Account) (sign.Descriptor, error) {
	data, err := s.Described(account)
	if err != nil || data == nil {
		return sign.Descriptor{}, err
	}
	return sign.ParseDescriptor(data)
}

// TeamAccounts returns the named accounts that the team holds, in the order of their names.
func (s State) TeamAccounts() (held []object.Account, err error) {
	identities, err := s.Identities()
	if err != nil {
		return nil, err
	}
	for _, i := range identities {
		isHeld, err := s.IsHeldByTeam(i.Account)
		if err != nil {
			return nil, err
		}
		_, isRevoked, err := s.Revoked(i.Account, nil)
		if err != nil {
			return nil, err
		}
		if isHeld && !isRevoked {
			held = append(held, i.Account)
		}
	}
	return held, nil
}

// TeamKeys returns the keys that are to sign for the team: each key with which an admin signs alone. It leaves out the accounts in except.
func (s State) TeamKeys(except ...object.Account) (keys [][]byte, err error) {
	admins, err := s.Admins()
	if err != nil {
		return nil, err
	}
	for _, admin := range admins {
		d, err := s.knownKeys(admin)
		if err != nil {
			return nil, err
		}
		if d.Threshold() == 1 && !slices.Contains(except, admin) {
			keys = append(keys, d.Holders()...)
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), nil
}

// HandToTeam returns the change after which exactly the TeamKeys sign for an account, or nil if they do already. The account's own keys are none
// of them, and neither are those of the accounts in except.
func (s State) HandToTeam(account object.Account, except ...object.Account) (Change, error) {
	keys, err := s.TeamKeys(append(slices.Clip(except), account)...)
	if err != nil {
		return nil, err
	}
	present, err := s.knownKeys(account)
	if err != nil {
		return nil, err
	}
	if present.IsTeam() && len(keys) > MaxTeamKeys { // no key can be added, but a former admin's must still go
		keys = slices.DeleteFunc(keys, func(key []byte) bool { return !present.Has(key) })
	}
	if present.IsTeam() && slices.EqualFunc(present.Holders(), keys, bytes.Equal) {
		return nil, nil
	}

	d, err := teamDescriptor(keys)
	if err != nil {
		return nil, err
	}
	wasUsed, err := s.Had(account, d.Bytes())
	if err != nil {
		return nil, err
	}
	if wasUsed {
		if d, err = sign.TeamDescriptor(append(keys, s.newFiller())...); err != nil {
			return nil, err
		}
	}
	return SetKeys{Account: account, Descriptor: d.Bytes()}, nil
}

// TeamChanges returns the changes after which exactly the TeamKeys sign for each account that the team holds.
func (s State) TeamChanges(except ...object.Account) (changes []Change, err error) {
	held, err := s.TeamAccounts()
	if err != nil {
		return nil, err
	}
	for _, account := range held {
		c, err := s.HandToTeam(account, except...)
		if err != nil {
			return nil, err
		}
		if c != nil {
			changes = append(changes, c)
		}
	}
	return changes, nil
}

func teamDescriptor(keys [][]byte) (sign.Descriptor, error) {
	if len(keys) == 0 {
		return sign.Descriptor{}, fault.New(fault.StateConflict, "First make somebody else an admin: aergo invite NAME --role admin", "no admin would be left to sign for the team")
	}
	if len(keys) > MaxTeamKeys {
		return sign.Descriptor{}, fault.New(fault.InvalidValue, "Remove devices that are no longer used, or have fewer admins.",
			"the admins have %d devices together, and at most %d can sign for the team", len(keys), MaxTeamKeys)
	}
	return sign.TeamDescriptor(keys...)
}

// newFiller returns a filler that differs from those of all other states.
func (s State) newFiller() []byte {
	return sign.NewFiller(func(attempt int) [32]byte { return sha256.Sum256(fmt.Appendf(nil, "%s/%d", s.Root(), attempt)) })
}

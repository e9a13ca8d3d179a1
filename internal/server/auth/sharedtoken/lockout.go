package sharedtoken

import (
	"crypto"

	"github.com/aergo-git/aergo-git/dd"
)

// A Lockout takes the keys of removed validators from a token. The token signs it itself, so it needs no admin.
// It adds no key: only admins share a token with a new validator.
type Lockout struct {
	Change dd.SetKeys
	Signer crypto.Signer
}

// Lockouts returns the lockouts that are due, for the tokens that this server can sign for.
func (s *Server) Lockouts() (list []Lockout, err error) {
	tokens, err := s.inDirectory()
	if err != nil || len(tokens) == 0 {
		return nil, err
	}
	state, err := s.Directory()
	if err != nil {
		return nil, err
	}
	validators, err := holderKeys(state)
	if err != nil {
		return nil, err
	}
	for _, t := range tokens {
		if t.Signer() == nil {
			continue
		}
		identity := dd.Identity{Name: t.Name, Account: t.Shared.Account, Descriptor: t.Shared.Descriptor}
		descriptor, err := remainingKeys(state, identity, validators)
		if err != nil {
			return nil, err
		}
		if descriptor != nil {
			list = append(list, Lockout{dd.SetKeys{Account: identity.Account, Descriptor: descriptor}, t.Signer()})
		}
	}
	return list, nil
}

// remainingKeys returns a token's next descriptor, for those validators that have a key in the present one.
// It returns nil if nobody else has a key, or if no key would remain.
func remainingKeys(state dd.State, identity dd.Identity, validators [][]byte) ([]byte, error) {
	if _, revoked, err := state.Revoked(identity.Account, nil); err != nil || revoked {
		return nil, err
	}
	present, changes, err := dd.PresentKeys(state, identity)
	if err != nil {
		return nil, err
	}
	var remaining [][]byte
	for _, validator := range validators {
		key, err := derivation{state.Ledger(), identity.Name, changes}.public(validator)
		if err != nil {
			return nil, err
		}
		if present.Has(key) {
			remaining = append(remaining, validator)
		}
	}
	if len(remaining) == 0 || len(remaining) == len(present.Keys()) {
		return nil, nil
	}
	next, err := derivation{state.Ledger(), identity.Name, changes + 1}.descriptor(remaining)
	return next.Bytes(), err
}

package sharedtoken

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// holders returns the accounts that should sign for the tokens in the directory: the listed validators and standbys of main, or the
// single producer that has replaced them.
func holders(state dd.State, main dd.Branch) []objectstore.Account {
	if p := main.Protection; p != nil && len(p.Council) > 0 {
		return slices.Concat(p.Council, p.Standbys)
	}
	return []objectstore.Account{cmp.Or(main.Producer, state.Owner())}
}

// holderKeys returns the keys from which those of the tokens are derived. It leaves out accounts without a name and the candidates of open
// elections, because a stranger must not act as a token.
func holderKeys(state dd.State) (public [][]byte, err error) {
	main, _, err := state.BranchNamed("main")
	if err != nil {
		return nil, err
	}
	for _, account := range holders(state, main) {
		data, err1 := state.Described(account)
		_, revoked, err2 := state.Revoked(account, nil)
		_, named, err3 := state.NameOf(account)
		candidate, err4 := state.IsNominated(account)
		if err := cmp.Or(err1, err2, err3, err4); err != nil {
			return nil, err
		}
		if revoked || !named || candidate {
			continue
		}
		descriptor, err := sign.ParseDescriptor(data)
		if err != nil {
			return nil, err
		}
		for _, key := range descriptor.Keys() {
			if descriptor.Threshold() == 1 && len(key) == ed25519.PublicKeySize && !contains(public, key) {
				public = append(public, key)
			}
		}
	}
	return public, nil
}

func keyChanges(state dd.State, identity dd.Identity, validators [][]byte) ([]dd.Change, error) {
	present, changes, err := dd.PresentKeys(state, identity)
	if err != nil {
		return nil, err
	}
	if wanted, err := (derivation{state.Ledger(), identity.Name, changes}).descriptor(validators); err != nil || bytes.Equal(wanted.Bytes(), present.Bytes()) {
		return nil, err
	}
	next, err := derivation{state.Ledger(), identity.Name, changes + 1}.descriptor(validators)
	return []dd.Change{dd.SetKeys{Account: identity.Account, Descriptor: next.Bytes()}}, err
}

// Affects reports whether a change of the directory can leave tokens with the keys of earlier validators.
func Affects(state dd.State, change dd.Change) (bool, error) {
	if tokens, err := state.Tokens(); err != nil || len(tokens) == 0 {
		return false, err
	}
	main, _, err := state.BranchNamed("main")
	switch c := change.(type) {
	case dd.ProtectBranch:
		return c.ID == main.ID, err
	case dd.BeginEpoch:
		return c.Branch == main.ID, err
	case dd.SetKeys:
		return slices.Contains(holders(state, main), c.Account), err
	case dd.RevokeKey:
		return slices.Contains(holders(state, main), c.Account), err
	}
	return false, err
}

// A StaleToken has other keys than those of the present validators.
type StaleToken struct {
	Name  string
	Rekey dd.Change // gives it the right keys
}

// Stale lists the stale tokens. It needs no private key, so it works on any replica.
func Stale(state dd.State) (list []StaleToken, err error) {
	tokens, err := state.Tokens()
	if err != nil || len(tokens) == 0 {
		return nil, err
	}
	validators, err := holderKeys(state)
	if err != nil {
		return nil, err
	}
	for _, t := range tokens {
		identity, known, err1 := state.Identity(t.Name)
		_, revoked, err2 := state.Revoked(identity.Account, nil)
		if err := cmp.Or(err1, err2); err != nil {
			return nil, err
		}
		if !known || revoked {
			continue
		}
		changes, err := keyChanges(state, identity, validators)
		if err != nil {
			return nil, err
		}
		for _, change := range changes {
			list = append(list, StaleToken{t.Name, change})
		}
	}
	return list, nil
}

// Reencrypt passes to apply the settings of a token, encrypted for the present validators. It returns false if this server cannot read them.
func (e *Editor) Reencrypt(name string, apply func(dd.Change) error) (bool, error) {
	shared, err := e.inDirectory()
	t := find(shared, name)
	if err != nil || t == nil {
		return false, err
	}
	settings, err := e.encrypt(*t)
	if err != nil {
		return false, err
	}
	return true, apply(dd.SetToken{Name: name, Settings: settings})
}

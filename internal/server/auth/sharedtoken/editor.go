package sharedtoken

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Editor is the token.Store of a command that changes one token. A token of the folder is saved at once. The changes of a shared
// token are collected until Publish, because an admin must sign them.
type Editor struct {
	*Server
	draft   *token.Token
	deleted bool // Publish deletes the token of the draft
}

// Load implements token.Store.
func (e *Editor) Load() ([]token.Token, error) {
	list, err := e.all()
	if e.draft != nil {
		list = replace(list, *e.draft)
	}
	return list, err
}

// Save implements token.Store.
func (e *Editor) Save(list []token.Token, changed string) error {
	before, err := e.Load()
	if err != nil {
		return err
	}
	switch old, now := find(before, changed), find(list, changed); {
	case old == nil || old.Shared == nil:
		return e.Folder.Save(slices.DeleteFunc(slices.Clone(list), func(t token.Token) bool { return t.Shared != nil }), changed)
	case now == nil:
		e.draft, e.deleted = old, true
	default:
		e.draft = now
	}
	return nil
}

// Publish passes the changed token, if it is a shared one, to apply. That returns waiting if the change has only become a request.
func (e *Editor) Publish(apply func(dd.Change) (waiting bool, err error)) (waiting bool, err error) {
	if e.draft == nil {
		return false, nil
	}
	change := dd.SetToken{Name: e.draft.Name}
	if !e.deleted {
		if change.Settings, err = e.encrypt(*e.draft); err != nil {
			return false, err
		}
	}
	if waiting, err := apply(change); waiting || err != nil {
		return waiting, err
	}
	e.draft, e.deleted = nil, false
	if local, err := e.Folder.Load(); err != nil || find(local, change.Name) == nil {
		return false, err
	}
	return false, token.Remove(e.Folder, change.Name)
}

func (e *Editor) encrypt(t token.Token) ([]byte, error) {
	state, err := e.Directory()
	if err != nil {
		return nil, err
	}
	holders, err := holderKeys(state)
	if err == nil && len(holders) == 0 { // the token can no longer be shared
		holders, err = e.publicKeys()
	}
	if err != nil {
		return nil, err
	}
	t.Key = nil
	data, err := json.Marshal(t)
	if err != nil {
		return nil, err
	}
	return agefile.Encrypt(data, slicesx.Map(holders, func(key []byte) string { return keys.PublicLine(keys.Public(key), "") }))
}

func (e *Editor) publicKeys() ([][]byte, error) {
	own, err := e.privateKeys()
	return slicesx.Map(own, func(key ed25519.PrivateKey) []byte { return key.Public().(ed25519.PublicKey) }), err
}

// validators returns the directory, and the keys of main's validators and standbys. There are none on engine 1, and none if anybody can
// stand for election, because a stranger must not act as a token.
func (e *Editor) validators() (state dd.State, public [][]byte, err error) {
	if state, err = e.Directory(); err != nil {
		return state, nil, err
	}
	if engine, err := state.Engine(); err != nil || engine < 2 {
		return state, nil, err
	}
	if stake, err := state.MinStake(); err != nil || stake > 0 {
		return state, nil, err
	}
	main, _, err := state.BranchNamed("main")
	if err != nil || main.Protection == nil || len(main.Protection.Council) == 0 {
		return state, nil, err
	}
	public, err = holderKeys(state)
	return state, public, err
}

func contains(list [][]byte, key []byte) bool {
	return slices.ContainsFunc(list, func(k []byte) bool { return bytes.Equal(k, key) })
}

// descriptor returns the keys of a token's account for some validators.
func (d derivation) descriptor(validators [][]byte) (_ sign.Descriptor, err error) {
	derived := make([][]byte, len(validators))
	for i, validator := range validators {
		if derived[i], err = d.public(validator); err != nil {
			return sign.Descriptor{}, err
		}
	}
	descriptor, err := sign.MofNDescriptor(1, derived...)
	if err != nil {
		return descriptor, fault.New(fault.InvalidArgument, "Make a token on each server: aergo token new NAME --local", "the %d keys of the validators cannot share a token: %w", len(validators), err)
	}
	return descriptor, nil
}

// Begin drafts a shared token, if this server is a validator and has no token with the name.
func (e *Editor) Begin(name string) error {
	if list, err := e.Load(); err != nil || find(list, name) != nil {
		return err
	}
	state, validators, err := e.validators()
	if err != nil || len(validators) == 0 {
		return err
	}
	if own, err := e.publicKeys(); err != nil || !slices.ContainsFunc(own, func(key []byte) bool { return contains(validators, key) }) {
		return err
	}
	descriptor, err := derivation{state.Ledger(), name, 0}.descriptor(validators)
	if err != nil {
		return err
	}
	e.draft = &token.Token{Name: name, Calls: []string{}, Shared: &token.Shared{Account: objectstore.Account(sign.AccountOf(descriptor)), Descriptor: descriptor.Bytes()}}
	return nil
}

// KeyChanges returns what gives a token's account exactly the keys of the present validators: one change, or none.
func (e *Editor) KeyChanges(t token.Token) ([]dd.Change, error) {
	state, validators, err := e.validators()
	if err == nil && t.Shared != nil {
		validators, err = holderKeys(state)
	}
	if err != nil {
		return nil, err
	}
	if len(validators) == 0 {
		return nil, fault.New(fault.StateConflict, "aergo help branch protect", "a token can be shared only if main has validators, no stranger can stand for election, and the ledger has engine 2")
	}
	identity, known, err := state.Identity(t.Name)
	if err != nil {
		return nil, err
	}
	if !known || identity.Account != t.Account() {
		return nil, fault.New(fault.StateConflict, "", "the directory does not have the account of the token %s", t.Name)
	}
	return keyChanges(state, identity, validators)
}

// Share drafts a token as a shared one. Apply its KeyChanges first.
func (e *Editor) Share(t token.Token) {
	t.Shared = &token.Shared{Account: t.Account()}
	e.draft = &t
}

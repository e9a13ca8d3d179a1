// Package sharedtoken lets one token work on all validators of main.
//
// The token's account has one key for each validator and standby, and any one of them can sign. The token's settings are in the
// directory, encrypted for these servers, so an edit or a revocation reaches them like any change of rights. A [Server] reads such
// tokens beside those of its folder, and an [Editor] changes both kinds. docs/formats/directory.md specifies the keys and the settings.
package sharedtoken

import (
	"crypto"
	"crypto/ed25519"
	"encoding/json"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Server has the tokens of one server. It is safe for concurrent use.
type Server struct {
	Folder    token.Store
	Directory func() (dd.State, error)
	// Keys returns the keys with which the server may be a validator. It is not called for a ledger that never had validators.
	Keys func() ([]crypto.Signer, error)

	mu     sync.Mutex // guards root and shared
	root   objectstore.Hash
	shared []token.Token // of the directory state with that root

	opened memo.Map[string, settings] // by their ciphertext, because few changes of the directory concern tokens
}

// settings are a decrypted token, and the key of this server that has decrypted it.
type settings struct {
	token token.Token
	key   ed25519.PrivateKey // nil if the token is not for this server
}

// Load returns the tokens for which the server can sign. Callers share the list, so none may change it.
func (s *Server) Load() ([]token.Token, error) {
	list, err := s.all()
	keyless := func(t token.Token) bool { return t.Signer() == nil }
	if slices.ContainsFunc(list, keyless) {
		list = slices.DeleteFunc(slices.Clone(list), keyless)
	}
	return list, err
}

// all returns the tokens that the server can read. One in the directory hides one with its name in the folder.
func (s *Server) all() ([]token.Token, error) {
	local, err := s.Folder.Load()
	if err != nil {
		return nil, err
	}
	shared, err := s.inDirectory()
	if err != nil {
		return nil, err
	}
	return replace(local, shared...), nil
}

// replace returns a list with more tokens, in place of those with their names.
func replace(list []token.Token, more ...token.Token) []token.Token {
	if len(more) == 0 {
		return list
	}
	return append(slices.DeleteFunc(slices.Clone(list), func(t token.Token) bool { return find(more, t.Name) != nil }), more...)
}

func find(list []token.Token, name string) *token.Token {
	for i := range list {
		if list[i].Name == name {
			return &list[i]
		}
	}
	return nil
}

func (s *Server) inDirectory() ([]token.Token, error) {
	state, err := s.Directory()
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if state.Root() == s.root {
		return s.shared, nil
	}
	records, err := state.Tokens()
	if err != nil {
		return nil, err
	}
	var shared []token.Token
	for _, record := range records {
		opened, err := s.opened.Do(string(record.Settings), func() (settings, error) { return s.decrypt(record.Settings) })
		if err != nil {
			return nil, err
		}
		if opened.key == nil {
			continue
		}
		t := opened.token
		t.Name, t.Key = record.Name, nil
		if t.Shared, err = accountOf(state, t.Name, opened.key); err != nil {
			return nil, err
		}
		shared = append(shared, t)
	}
	s.root, s.shared = state.Root(), shared
	return shared, nil
}

// decrypt opens the settings of a token. Invalid ones count as those for another server: they must not stop all other tokens.
func (s *Server) decrypt(file []byte) (settings, error) {
	own, err := s.privateKeys()
	for _, key := range own {
		identity, err := agefile.IdentityOf(key)
		if err != nil {
			return settings{}, err
		}
		var t token.Token
		if data, err := agefile.Decrypt(file, identity); err == nil && json.Unmarshal(data, &t) == nil {
			return settings{t, key}, nil
		}
	}
	return settings{}, err
}

// privateKeys returns those of the server's keys that are not in an agent.
func (s *Server) privateKeys() (own []ed25519.PrivateKey, err error) {
	all, err := s.Keys()
	for _, key := range all {
		if private, ok := key.(ed25519.PrivateKey); ok {
			own = append(own, private)
		}
	}
	return own, err
}

// accountOf returns the account of a token, and the key that a validator has in it, if any.
func accountOf(state dd.State, name string, validator ed25519.PrivateKey) (*token.Shared, error) {
	identity, known, err := state.Identity(name)
	if err != nil || !known {
		return &token.Shared{}, err
	}
	present, changes, err := dd.PresentKeys(state, identity)
	if err != nil {
		return nil, err
	}
	shared := &token.Shared{Account: identity.Account, Descriptor: identity.Descriptor}
	if key := (derivation{state.Ledger(), name, changes}).private(validator); present.Has(key.public) {
		shared.Key = key
	}
	return shared, nil
}

package token

import (
	"crypto"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Shared takes the place of Token.Key in a token that works on several servers. See package sharedtoken.
type Shared struct {
	Account    objectstore.Account
	Descriptor []byte        // the account's first
	Key        crypto.Signer // of this server; nil if the account has none for it
}

// Account returns the account for which the token signs.
func (t Token) Account() objectstore.Account {
	if t.Shared != nil {
		return t.Shared.Account
	}
	return keys.Account(t.Key)
}

// Descriptor returns the keys with which the account is entered in the directory.
func (t Token) Descriptor() ([]byte, error) {
	if t.Shared != nil {
		return t.Shared.Descriptor, nil
	}
	descriptor, _, err := keys.Descriptor(keys.PublicLine(t.Key, ""))
	return descriptor, err
}

// Signer returns the key with which this server signs for the token, or nil.
func (t Token) Signer() crypto.Signer {
	switch {
	case t.Shared != nil:
		return t.Shared.Key
	case t.Key != nil:
		return t.Key
	}
	return nil
}

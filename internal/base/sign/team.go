package sign

import (
	"crypto/ed25519"
	"crypto/sha256"
	"slices"
	"sync"
)

// A key can sign alone for only one account, so an account that several people hold cannot simply list their keys. Its descriptor asks for two
// signatures instead, and also lists a key whose private half is public. Each of the people then needs only their own key, of any kind, and the
// seal shows who has signed.

// commonKey returns the private key that everybody has.
var commonKey = sync.OnceValue(func() ed25519.PrivateKey {
	seed := sha256.Sum256([]byte("aergo-git team key 1"))
	return ed25519.NewKeyFromSeed(seed[:])
})

func commonPublicKey() []byte { return commonKey().Public().(ed25519.PublicKey) }

// TeamDescriptor returns the descriptor with which each of some keys can sign, although it is the key of another account.
func TeamDescriptor(keys ...[]byte) (Descriptor, error) {
	return MofNDescriptor(2, append(slices.Clip(keys), commonPublicKey())...)
}

// IsTeam reports whether d is a TeamDescriptor.
func (d Descriptor) IsTeam() bool { return d.threshold == 2 && d.has(commonPublicKey()) }

// Holders returns the keys with which somebody can sign. It leaves out fillers, and the key that everybody has.
func (d Descriptor) Holders() [][]byte {
	isNobodys := func(key []byte) bool { return IsFiller(key) || slices.Equal(key, commonPublicKey()) }
	return slices.DeleteFunc(d.Keys(), isNobodys)
}

// Complete adds to the signature of one holder the second one that a TeamDescriptor needs. It returns any other signatures as they are.
func (d Descriptor) Complete(p Purpose, ledger, hash [32]byte, signatures ...Signature) ([]Signature, error) {
	if len(signatures) != 1 || !d.IsTeam() {
		return signatures, nil
	}
	second, err := Sign(commonKey(), p, ledger, hash)
	if err != nil {
		return nil, err
	}
	return []Signature{signatures[0], second}, nil
}

// SoleSigner returns the key of the one person who has made a seal, or nil if it has the signatures of several or is damaged. isForTeam
// tells whether they have signed with a TeamDescriptor. It verifies nothing.
func SoleSigner(seal []byte) (key []byte, isForTeam bool) {
	s, err := ParseSeal(seal)
	if err != nil {
		return nil, false
	}
	if len(s.Signatures) == 1 {
		return s.Signatures[0].Key, false
	}

	common := slices.IndexFunc(s.Signatures, func(sig Signature) bool { return slices.Equal(sig.Key, commonPublicKey()) })
	if len(s.Signatures) != 2 || common < 0 {
		return nil, false
	}
	return s.Signatures[1-common].Key, true
}

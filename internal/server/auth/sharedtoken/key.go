package sharedtoken

import (
	"crypto"
	"crypto/ed25519"
	"crypto/sha512"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"filippo.io/edwards25519"

	"github.com/aergo-git/aergo-git/objectstore"
)

// derivation derives a token's keys from those of the validators, in the manner of BIP 32's public derivation: it adds a hash to the
// private scalar, and that multiple of the base point to the public key. So an admin can list the key of a validator that is offline.
type derivation struct {
	ledger  objectstore.Hash
	name    string
	changes uint64 // of the account's keys; an account cannot return to keys that it had
}

func hashToScalar(parts ...[]byte) *edwards25519.Scalar {
	sum := sha512.Sum512(slices.Concat(parts...))
	scalar, _ := edwards25519.NewScalar().SetUniformBytes(sum[:]) // it fails only for another length
	return scalar
}

func (d derivation) offset(validator []byte) *edwards25519.Scalar {
	return hashToScalar([]byte("aergo-git token key 1\n"), d.ledger[:], validator, binary.BigEndian.AppendUint64(nil, d.changes), []byte(d.name))
}

// public returns the key with which a validator signs for the token.
func (d derivation) public(validator []byte) ([]byte, error) {
	point, err := new(edwards25519.Point).SetBytes(validator)
	if err != nil {
		return nil, err
	}
	return point.Add(point, new(edwards25519.Point).ScalarBaseMult(d.offset(validator))).Bytes(), nil
}

// private returns the private half of that key.
func (d derivation) private(validator ed25519.PrivateKey) *derivedKey {
	expanded := sha512.Sum512(validator.Seed())
	scalar, _ := edwards25519.NewScalar().SetBytesWithClamping(expanded[:32]) // it fails only for another length
	scalar.Add(scalar, d.offset(validator.Public().(ed25519.PublicKey)))
	public := new(edwards25519.Point).ScalarBaseMult(scalar).Bytes()
	return &derivedKey{scalar, public, sha512.Sum512(slices.Concat([]byte("aergo-git token nonce 1\n"), expanded[32:], public))}
}

// derivedKey is an Ed25519 key without a seed. Its scalar reveals the validator's key, so it is never stored.
type derivedKey struct {
	scalar *edwards25519.Scalar
	public ed25519.PublicKey
	prefix [sha512.Size]byte // for nonces; one nonce under two related keys would reveal both
}

func (k *derivedKey) Public() crypto.PublicKey { return k.public }

// Sign implements crypto.Signer, by RFC 8032, section 5.1.6.
func (k *derivedKey) Sign(_ io.Reader, message []byte, options crypto.SignerOpts) ([]byte, error) {
	if options.HashFunc() != 0 {
		return nil, errors.New("the key of a token signs only whole messages")
	}
	nonce := hashToScalar(k.prefix[:], message)
	commitment := new(edwards25519.Point).ScalarBaseMult(nonce).Bytes()
	challenge := hashToScalar(commitment, k.public, message)
	return slices.Concat(commitment, edwards25519.NewScalar().MultiplyAdd(challenge, k.scalar, nonce).Bytes()), nil
}

package sharedtoken

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"encoding/hex"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

// The standard library judges the signatures, by the key that an admin computes without any secret.
func TestDerivedKeys(t *testing.T) {
	message, seen := []byte("sell tea"), map[string]bool{}
	for seed := range byte(20) {
		validator := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, ed25519.SeedSize))
		seen[string(ed25519.Sign(validator, message)[:32])] = true
		for _, d := range []derivation{{name: "till"}, {name: "kiosk"}, {name: "till", changes: 1}, {name: "till", ledger: objectstore.Hash{1}}} {
			public, err := d.public(validator.Public().(ed25519.PublicKey))
			if err != nil {
				t.Fatal(err)
			}
			signature, err := d.private(validator).Sign(nil, message, crypto.Hash(0))
			if err != nil || !ed25519.Verify(public, message, signature) {
				t.Fatalf("%v: the signature is not valid: %v", d, err)
			}
			nonce := string(signature[:32])
			if seen[string(public)] || seen[nonce] {
				t.Errorf("%v: a key or a nonce is used twice", d)
			}
			seen[string(public)], seen[nonce] = true, true
		}
	}
}

// The vector of docs/formats/directory.md.
func TestKeyVector(t *testing.T) {
	key := derivation{name: "till", changes: 1}.private(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if got := hex.EncodeToString(key.public); got != "64c2d00333c9e616ddb54df7716eb22cb34cad4a1772ca17440d5c27172fedb2" {
		t.Errorf("the format has changed: %s", got)
	}
}

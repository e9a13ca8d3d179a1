package keys_test

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
)

// TestDamagedKeyFile flips a bit in each byte of a key. Load must refuse the file, or return a key whose signatures are valid.
func TestDamagedKeyFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	key, err := keys.New(nil)
	if err == nil {
		err = keys.Save(path, key, "alice", nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	whole, _ := pem.Decode(text)
	for i := range whole.Bytes {
		bad := pem.Block{Type: whole.Type, Bytes: bytes.Clone(whole.Bytes)}
		bad.Bytes[i] ^= 1
		if err := os.WriteFile(path, pem.EncodeToMemory(&bad), 0o600); err != nil {
			t.Fatal(err)
		}
		loaded, err := keys.Load(path, nil)
		if err != nil {
			continue
		}
		signature, err := loaded.Sign(nil, text, crypto.Hash(0))
		if err != nil || keys.Account(loaded) != keys.Account(key) || !ed25519.Verify(key.Public().(ed25519.PublicKey), text, signature) {
			t.Fatalf("with a flipped bit in byte %d, the key loads and signs wrongly: %v", i, err)
		}
	}
}

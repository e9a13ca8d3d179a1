package gitstore

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"slices"

	"filippo.io/age"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// A dataKey encrypts all files of a store and hides their ids. The store has it as an age file, so a reader's own key is needed once.
// A nil *dataKey leaves everything as it is.
type dataKey struct {
	Secret     [32]byte `cbor:"1,keyasint"`
	Recipients []string `cbor:"2,keyasint"`
}

func newDataKey(recipients []string) *dataKey {
	k := &dataKey{}
	rand.Read(k.Secret[:])
	return k.with(recipients)
}

// with returns the same key for further recipients.
func (k *dataKey) with(recipients []string) *dataKey {
	more := &dataKey{Secret: k.Secret, Recipients: slices.Clone(k.Recipients)}
	for _, line := range recipients {
		isKnown := slices.ContainsFunc(more.Recipients, func(known string) bool { return agefile.SameRecipient(known, line) })
		if !isKnown {
			more.Recipients = append(more.Recipients, line)
		}
	}
	return more
}

func (k *dataKey) encode() ([]byte, error) {
	plain, err := wire.Marshal(k)
	if err != nil {
		return nil, err
	}
	return agefile.Encrypt(plain, k.Recipients)
}

func decodeDataKey(file []byte, identity age.Identity) (*dataKey, error) {
	if identity == nil {
		return nil, ErrEncrypted
	}
	plain, err := agefile.Decrypt(file, identity)
	if agefile.IsWrongKey(err) {
		return nil, fault.New(fault.CannotDecrypt, "Name the key of a recipient: --decrypt-with KEY\nOr ask a recipient to add your public key: aergo push --recipient KEY",
			"the ledger in the Git repository is encrypted for other keys than yours")
	}
	if fault.Of(err) != nil {
		return nil, err
	}
	if err != nil {
		return nil, Invalid("its key cannot be decrypted: %v", err)
	}
	k := &dataKey{}
	if err := wire.Unmarshal(plain, k); err != nil {
		return nil, Invalid("its key cannot be read: %v", err)
	}
	return k, nil
}

// ErrEncrypted is the error of an encrypted store that was opened without an identity.
var ErrEncrypted = fault.New(fault.CannotDecrypt, "To send the ledger there: aergo push. For readable commits, use another repository.",
	"the ledger in the Git repository is encrypted")

// derive returns a value that only a holder of the key can compute. No purpose or path has a zero byte.
func (k *dataKey) derive(purpose string, data []byte) [sha256.Size]byte {
	mac := hmac.New(sha256.New, k.Secret[:])
	mac.Write([]byte(purpose + "\x00"))
	mac.Write(data)
	return [sha256.Size]byte(mac.Sum(nil))
}

func (k *dataKey) hide(name Name) [32]byte {
	if k == nil {
		return name.ID
	}
	return k.derive("name "+name.Folder, name.ID[:])
}

// seal encrypts the piece at a path. The nonce follows from both, so an unchanged piece stays the same blob, and is not sent again.
func (k *dataKey) seal(path string, plain []byte) ([]byte, error) {
	if k == nil {
		return plain, nil
	}
	secret := k.derive("content", nil)
	cipher, err := chacha20poly1305.NewX(secret[:])
	if err != nil {
		return nil, err
	}
	derived := k.derive("nonce "+path, plain)
	nonce := derived[:cipher.NonceSize()]
	return cipher.Seal(slices.Clone(nonce), nonce, plain, []byte(path)), nil
}

func (k *dataKey) open(path string, sealed []byte) ([]byte, error) {
	if k == nil {
		return sealed, nil
	}
	secret := k.derive("content", nil)
	cipher, err := chacha20poly1305.NewX(secret[:])
	if err != nil {
		return nil, err
	}
	if len(sealed) < cipher.NonceSize() {
		return nil, Invalid("%s is cut off", path)
	}
	plain, err := cipher.Open(nil, sealed[:cipher.NonceSize()], sealed[cipher.NonceSize():], []byte(path))
	if err != nil {
		return nil, Invalid("%s was changed by somebody without the key", path)
	}
	return plain, nil
}

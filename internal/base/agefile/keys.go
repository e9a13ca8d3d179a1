// Package agefile writes and reads files in the age format (https://age-encryption.org/v1), with the keys that ledgers use and with
// errors that say what to do. A recipient is a line of text: an SSH public key, or an age recipient that begins with age1.
package agefile

//lint:file-ignore SA1019 age deprecates the keys that are not post-quantum, but the keys of a ledger are Ed25519.

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/rsa"
	"errors"
	"fmt"
	"strings"
	"sync"

	"filippo.io/age"
	"filippo.io/age/agessh"
	"golang.org/x/crypto/ssh"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// maxRecipients keeps the header of a file small. A reader tries each of them.
const maxRecipients = 100

func parseRecipient(line string) (r age.Recipient, err error) {
	switch line = strings.TrimSpace(line); {
	case strings.ContainsAny(line, "\r\n"): // the SSH parser would ignore all lines but one
		return nil, fault.New(fault.InvalidValue, "Name each recipient separately.", "a recipient is one line with one public key")
	case strings.HasPrefix(line, "age1pq1"):
		r, err = age.ParseHybridRecipient(line)
	case strings.HasPrefix(line, "age1"):
		r, err = age.ParseX25519Recipient(line)
	default:
		r, err = agessh.ParseRecipient(line)
	}
	if err != nil {
		return nil, fault.New(fault.InvalidValue, "Use a public key that begins with ssh-ed25519, ssh-rsa or age1. Hardware keys and age plugins are not supported.", "nothing can be encrypted for this key: %w", err)
	}
	return r, nil
}

// IsPublicKey reports whether a text is an SSH public key of any type, or has the form of an age recipient. Encrypt may still refuse it.
func IsPublicKey(text string) bool {
	_, _, _, _, err := ssh.ParseAuthorizedKey([]byte(text))
	return err == nil || strings.HasPrefix(text, "age1")
}

// SameRecipient reports whether two lines have the same key. The comment of an SSH key does not count.
func SameRecipient(a, b string) bool { return withoutComment(a) == withoutComment(b) }

func withoutComment(line string) string {
	fields := strings.Fields(line)
	return strings.Join(fields[:min(2, len(fields))], " ")
}

// IdentityOf returns the identity that decrypts with a signing key. That needs the private key itself.
func IdentityOf(key crypto.Signer) (age.Identity, error) {
	private, ok := key.(ed25519.PrivateKey)
	if !ok {
		return nil, fault.New(fault.CannotDecrypt, "Use a key file.", "a key in an agent or a device can sign, but cannot decrypt")
	}
	return agessh.NewEd25519Identity(private)
}

// ParseIdentities reads the output of age-keygen, or a private SSH key without a passphrase.
func ParseIdentities(file []byte) ([]age.Identity, error) {
	if bytes.HasPrefix(file, []byte("-----BEGIN")) {
		identity, err := agessh.ParseIdentity(file)
		return []age.Identity{identity}, err
	}
	return age.ParseIdentities(bytes.NewReader(file))
}

// IsLockedRSA reports whether a file is an RSA private key with a passphrase, in the format of OpenSSH or of ssh-keygen -m PEM.
func IsLockedRSA(file []byte) bool {
	_, err := ssh.ParseRawPrivateKey(file)
	locked, ok := errors.AsType[*ssh.PassphraseMissingError](err)
	if !ok {
		return false
	}
	if locked.PublicKey == nil { // the PEM format hides it
		return bytes.Contains(file, []byte("BEGIN RSA PRIVATE KEY"))
	}
	return locked.PublicKey.Type() == ssh.KeyAlgoRSA
}

// UnlockRSA returns the identity in a file for which IsLockedRSA is true.
func UnlockRSA(file, passphrase []byte) (age.Identity, error) {
	key, err := ssh.ParseRawPrivateKeyWithPassphrase(file, passphrase)
	if err != nil {
		return nil, err
	}
	private, ok := key.(*rsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("it is a %T, and not an RSA key", key)
	}
	return agessh.NewRSAIdentity(private)
}

// IdentityFunc is an age.Identity that a function implements.
type IdentityFunc func([]*age.Stanza) (fileKey []byte, err error)

// Unwrap implements age.Identity.
func (f IdentityFunc) Unwrap(stanzas []*age.Stanza) ([]byte, error) { return f(stanzas) }

// Lazy returns an identity that loads its keys when a file first needs them, because that may ask for a passphrase.
func Lazy(load func() ([]age.Identity, error)) age.Identity {
	load = sync.OnceValues(load)
	return IdentityFunc(func(stanzas []*age.Stanza) ([]byte, error) {
		if len(stanzas) == 1 && stanzas[0].Type == "scrypt" {
			return nil, fault.New(fault.CannotDecrypt, "Decrypt it first: age -d -o PLAIN FILE", "the file is encrypted with a passphrase, and not for a key")
		}

		identities, err := load()
		if err != nil {
			return nil, err
		}
		for _, identity := range identities {
			if fileKey, err := identity.Unwrap(stanzas); !IsWrongKey(err) {
				return fileKey, err
			}
		}
		return nil, age.ErrIncorrectIdentity
	})
}

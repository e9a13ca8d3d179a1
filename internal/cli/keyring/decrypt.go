package keyring

import (
	"errors"
	"io"
	"os"
	"strings"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
)

// maxIdentityFile is far more than any key needs. The user may name a large file by mistake.
const maxIdentityFile = 1 << 20

// Identity implements Keyring.
func (f *Local) Identity(name string) age.Identity {
	return agefile.Lazy(func() ([]age.Identity, error) {
		identities, err := f.identities(name)
		if err != nil {
			return nil, fault.New(fault.CannotDecrypt, "Name the file with the private key of a recipient: --decrypt-with KEY. If it has a passphrase, use a terminal or --passphrase-file FILE.",
				"the key %s cannot decrypt: %w", name, err)
		}
		return identities, nil
	})
}

func (f *Local) identities(name string) ([]age.Identity, error) {
	if strings.HasPrefix(name, AgentPrefix) {
		return nil, errors.New("ssh-agent can only sign")
	}
	path, err := f.File(name)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxIdentityFile))
	if err != nil {
		return nil, err
	}
	if identities, err := agefile.ParseIdentities(data); err == nil {
		return identities, nil
	}

	passphrase := f.Passphrase("Passphrase of key " + name + ": ")
	if agefile.IsLockedRSA(data) {
		return unlockRSA(data, passphrase)
	}
	key, err := keys.Load(path, passphrase)
	if err != nil {
		return nil, err
	}
	identity, err := agefile.IdentityOf(key)
	return []age.Identity{identity}, err
}

// unlockRSA reads a key that decrypts, but that package keys refuses because it cannot sign for an account.
func unlockRSA(file []byte, passphrase func() ([]byte, error)) ([]age.Identity, error) {
	if passphrase == nil {
		return nil, errors.New("it has a passphrase, but there is no terminal to ask for it")
	}
	phrase, err := passphrase()
	if err != nil {
		return nil, err
	}
	identity, err := agefile.UnlockRSA(file, phrase)
	if err != nil {
		return nil, err
	}
	return []age.Identity{identity}, nil
}

// RecipientLine implements Keyring.
func (f *Local) RecipientLine(given string) (string, error) {
	// If there is no such file, the text is a key itself, or PublicLine reports what is missing.
	if text, err := f.readPublicFile(given); err == nil && agefile.IsPublicKey(text) {
		return text, nil
	}
	if agefile.IsPublicKey(given) {
		return given, nil
	}
	return f.PublicLine(given)
}

// readPublicFile returns the text of a .pub file, whatever the type of its key.
func (f *Local) readPublicFile(given string) (string, error) {
	path, err := f.pathWithoutPub(given)
	if err != nil {
		return "", err
	}
	text, err := os.ReadFile(path + ".pub")
	return strings.TrimSpace(string(text)), err
}

// OwnRecipient implements Keyring.
func (f *Local) OwnRecipient(name string) (string, error) {
	key, err := f.Find(name)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(key.Path); err != nil {
		return "", fault.New(fault.CannotDecrypt, "Name another key: --recipient KEY", "you could not decrypt with %s, because the file of its private key is not here, and ssh-agent can only sign", name)
	}
	return key.Line, nil
}

// Recipients returns the public keys for which to encrypt. Each is given as for Keyring.RecipientLine.
func Recipients(r Keyring, given []string) (lines []string, err error) {
	for _, line := range given {
		if strings.HasPrefix(line, "AGE-SECRET-KEY-") {
			return nil, fault.New(fault.InvalidValue, "age-keygen -y prints its public key.", "a recipient must be a public key, but this is a private one")
		}
		if line, err = r.RecipientLine(line); err != nil {
			return nil, err
		}
		lines = append(lines, strings.TrimSpace(line))
	}
	if len(lines) > 0 {
		_, err = agefile.Encrypt(nil, lines) // fail before anything is written
	}
	return lines, err
}

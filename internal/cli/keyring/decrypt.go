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
	key, err := keys.Load(path, f.Passphrase("Passphrase of key "+name+": "))
	if err != nil {
		return nil, err
	}
	identity, err := agefile.IdentityOf(key)
	return []age.Identity{identity}, err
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

// Recipients returns the public keys for which to encrypt. Each is given as for Keyring.PublicLine, or as an age recipient.
func Recipients(r Keyring, given []string) (lines []string, err error) {
	for _, line := range given {
		if strings.HasPrefix(line, "AGE-SECRET-KEY-") {
			return nil, fault.New(fault.InvalidValue, "age-keygen -y prints its public key.", "a recipient must be a public key, but this is a private one")
		}
		if !strings.HasPrefix(line, "age1") {
			if line, err = r.PublicLine(line); err != nil {
				return nil, err
			}
		}
		lines = append(lines, strings.TrimSpace(line))
	}
	if len(lines) > 0 {
		_, err = agefile.Encrypt(nil, lines) // fail before anything is written
	}
	return lines, err
}

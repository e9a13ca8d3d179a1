package cli

import (
	"cmp"
	"crypto"
	"errors"
	"io/fs"
	"os"
	"strings"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Local returns the keys of this process. In a daemon these are not the user's keys, which are in a.keyring.
func (a *app) keyFiles() *keyring.Local {
	return &keyring.Local{Env: a.env, Path: a.path, Passphrase: a.passphrase}
}

// chosenKey returns the name or path of the key to sign with: --key, or else AERGO_KEY, the
// repository's default key, the user's only key, or "default".
func (a *app) chosenKey() string {
	if a.repo != nil {
		return a.chosenKeyIn(a.repo.Dir())
	}
	return a.chosenKeyIn("")
}

// ledgerKeyName is chosenKey, also before the command has opened its repository. A clone has none yet.
func (a *app) ledgerKeyName() string {
	if a.repo == nil && a.cmd.Command.Name != "clone" {
		if dir, err := a.findLedger(); err == nil {
			return a.chosenKeyIn(dir)
		}
	}
	return a.chosenKey()
}

// decrypter returns the key that decrypts bundles and stores. It is loaded only if one is encrypted.
func (a *app) decrypter() age.Identity {
	return a.keyring.Identity(cmp.Or(a.cmd.String("decrypt-with"), a.ledgerKeyName()))
}

// namedKey returns the key that a token in the address of a clone, --key or AERGO_KEY names, or "".
func (a *app) namedKey() string {
	if a.tokenKey != "" {
		return a.tokenKey
	}
	if a.cmd != nil && a.cmd.String("key") != "" {
		return a.cmd.String("key")
	}
	return a.env("AERGO_KEY")
}

// chosenKeyIn is chosenKey for the repository in dir. dir is "" outside of a repository.
func (a *app) chosenKeyIn(dir string) string {
	if k := a.namedKey(); k != "" {
		return k
	}
	if dir != "" {
		if b, err := os.ReadFile(recordedKey(dir)); err == nil {
			if k := strings.TrimSpace(string(b)); k != "" {
				return k
			}
		}
	}
	if list := a.keyring.List(); len(list) == 1 && a.keyring.Known(keyring.Default).Line == "" {
		return list[0].Name
	}
	return keyring.Default
}

// recordedKey returns the file with the name of a repository's default key.
func recordedKey(dir string) string { return metadir.Path(dir, "key") }

// key opens the key to sign with. It asks for a passphrase once.
func (a *app) key() (crypto.Signer, error) {
	if a.repo != nil && a.namedKey() == "" { // chosenKey would go on to another key
		if _, err := os.ReadFile(recordedKey(a.repo.Dir())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fault.New(fault.FileAccess, "", "the name of this folder's key cannot be read: %w", err)
		}
	}
	name := a.chosenKey()
	if key := a.keyed[name]; key != nil {
		return key, nil
	}
	key, err := a.keyring.Open(name)
	if err == nil {
		if a.keyed == nil {
			a.keyed = map[string]crypto.Signer{}
		}
		a.keyed[name] = key
		a.trackKey(key)
	}
	return key, err
}

// account returns the account of the chosen key, or "" if the key must be unlocked first.
func (a *app) account() objectstore.Account {
	k := a.keyring.Known(a.chosenKey())
	if k.Line == "" {
		return ""
	}
	if a.repo != nil { // the key may have been added to an older account
		if account := a.accountOfLine(k.Line); account != "" {
			return account
		}
	}
	return k.Account
}

// accountOfLine returns the account for which a key signs in this ledger. line is the public line
// of the key. If line is not a key, the result is "".
func (a *app) accountOfLine(line string) objectstore.Account {
	pub, _, err := sign.ParsePublicKey(line)
	if err != nil {
		return ""
	}
	account, err := a.repo.Ledger().AccountFor(keys.Public(pub))
	if err != nil {
		return ""
	}
	return account
}

// reader returns the key for reading a ledger, or nil if the user has no key. Only public ledgers can be read without a key.
func (a *app) reader() (crypto.Signer, error) {
	key, err := a.key()
	if fault.Is(err, fault.NoSuchKey) && a.cmd.String("key") == "" {
		return nil, nil
	}
	return key, err
}

// keyOrNew opens the key to sign with. It makes that key if the user has none of its name.
func (a *app) keyOrNew() (crypto.Signer, error) {
	if key, err := a.reader(); key != nil || err != nil {
		return key, err
	}
	made, err := a.keyFiles().Create(a.chosenKey(), nil)
	if err != nil {
		return nil, err
	}
	a.Done("Key %s made, account %s", made.Name, made.Account)
	return a.key()
}

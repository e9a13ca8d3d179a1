package command

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Local returns the keys of this process. In a daemon these are not the user's keys, which are in a.keyring.
func (a *Context) KeyFiles() *keyring.Local {
	return &keyring.Local{Env: a.Env, Path: a.Path, Passphrase: a.Passphrase}
}

// ChosenKey returns the name or path of the key to sign with: --key, or else AERGO_KEY, the
// repository's default key, the user's only key, or "default".
func (a *Context) ChosenKey() string {
	if a.Repo != nil {
		return a.ChosenKeyIn(a.Repo.Dir())
	}
	return a.ChosenKeyIn("")
}

// LedgerKeyName is ChosenKey, also before the command has opened its repository. A clone has none yet.
func (a *Context) LedgerKeyName() string {
	if a.Repo == nil && a.Flags.Command.Name != "clone" {
		if dir, err := a.FindLedger(); err == nil {
			return a.ChosenKeyIn(dir)
		}
	}
	return a.ChosenKey()
}

// Decrypter returns the key that decrypts bundles and stores. It is loaded only if one is encrypted.
func (a *Context) Decrypter() age.Identity {
	return a.Keyring.Identity(cmp.Or(a.Flags.String("decrypt-with"), a.LedgerKeyName()))
}

// NamedKey returns the key that a token in the address of a clone, --key or AERGO_KEY names, or "".
func (a *Context) NamedKey() string {
	if a.TokenKey != "" {
		return a.TokenKey
	}
	if a.Flags != nil && a.Flags.String("key") != "" {
		return a.Flags.String("key")
	}
	return a.Env("AERGO_KEY")
}

// ChosenKeyIn is ChosenKey for the repository in dir. dir is "" outside of a repository.
func (a *Context) ChosenKeyIn(dir string) string {
	if k := a.NamedKey(); k != "" {
		return k
	}
	if dir != "" {
		if b, err := os.ReadFile(RecordedKey(dir)); err == nil {
			if k := strings.TrimSpace(string(b)); k != "" {
				return k
			}
		}
	}
	if list := a.Keyring.List(); len(list) == 1 && a.Keyring.Known(keyring.Default).Line == "" {
		return list[0].Name
	}
	return keyring.Default
}

// RecordedKey returns the file with the name of a repository's default key.
func RecordedKey(dir string) string { return metadir.Path(dir, "key") }

// Key opens the key to sign with. It asks for a passphrase once.
func (a *Context) Key() (crypto.Signer, error) {
	if a.Repo != nil && a.NamedKey() == "" { // ChosenKey would go on to another key
		if _, err := os.ReadFile(RecordedKey(a.Repo.Dir())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fault.New(fault.FileAccess, "", "the name of this folder's key cannot be read: %w", err)
		}
	}
	name := a.ChosenKey()
	if key := a.keyed[name]; key != nil {
		return key, nil
	}
	key, err := a.Keyring.Open(name)
	if err == nil {
		if a.keyed == nil {
			a.keyed = map[string]crypto.Signer{}
		}
		a.keyed[name] = key
		a.trackKey(key)
	}
	return key, err
}

// Account returns the account of the chosen key, or "" if the key must be unlocked first.
func (a *Context) Account() objectstore.Account {
	k := a.Keyring.Known(a.ChosenKey())
	if k.Line == "" {
		return ""
	}
	if a.Repo != nil { // the key may have been added to an older account
		if account := a.accountOfLine(k.Line); account != "" {
			return account
		}
	}
	return k.Account
}

// accountOfLine returns the account for which a key signs in this ledger. line is the public line
// of the key. If line is not a key, the result is "".
func (a *Context) accountOfLine(line string) objectstore.Account {
	pub, _, err := sign.ParsePublicKey(line)
	if err != nil {
		return ""
	}
	account, err := a.Repo.Ledger().AccountFor(keys.Public(pub))
	if err != nil {
		return ""
	}
	return account
}

// Reader returns the key for reading a ledger, or nil if the user has no key. Only public ledgers can be read without a key.
func (a *Context) Reader() (crypto.Signer, error) {
	key, err := a.Key()
	if fault.Is(err, fault.NoSuchKey) && a.Flags.String("key") == "" {
		return nil, nil
	}
	return key, err
}

// KeyOrNew opens the key to sign with. It makes that key if the user has none of its name.
func (a *Context) KeyOrNew() (crypto.Signer, error) {
	if key, err := a.Reader(); key != nil || err != nil {
		return key, err
	}
	made, err := a.KeyFiles().Create(a.ChosenKey(), nil)
	if err != nil {
		return nil, err
	}
	a.Done("Key %s made, account %s", made.Name, made.Account)
	return a.Key()
}

// RecordKey stores the name of the key that the repository uses.
func (a *Context) RecordKey(dir string) error {
	name := a.ChosenKey()
	path, err := a.KeyFiles().File(name)
	if err != nil {
		return err
	}
	if folder, err := a.KeyFiles().Folder(); !strings.HasPrefix(name, keyring.AgentPrefix) && (err != nil || path != filepath.Join(folder, name)) { // the key is a file outside of the key folder
		if name, err = filepath.Abs(path); err != nil {
			return fmt.Errorf("finding the key %s: %w", name, err)
		}
	}
	if err := atomicfile.Replace(RecordedKey(dir), []byte(name+"\n"), 0o644); err != nil {
		return fmt.Errorf("recording the key's name: %w", err)
	}
	return nil
}

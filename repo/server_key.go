package repo

import (
	"crypto"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
)

// MachineKey returns the key that belongs to the folder of a repository, not to a person. It
// creates the key if there is none. Clients recognize the server by this key. If the owner has
// appointed its account (change.Appoint), it makes the blocks, see Options.Sealer.
func MachineKey(dir string) (crypto.Signer, error) { return folderKey(dir, "machine") }

// RegistrarKey returns the key with which a server enrolls people who log in (Node.Enroll). It creates the key
// if there is none. An admin gives its account the role registrar.
func RegistrarKey(dir string) (crypto.Signer, error) { return folderKey(dir, "registrar") }

// folderKey returns a key of a folder, and creates it if there is none. Of several callers that create it at once, all get the
// key of the first.
func folderKey(dir, name string) (crypto.Signer, error) {
	path := filepath.Join(dir, metaDir, name)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return keys.Load(path, nil)
	}

	key, err := keys.New(nil)
	if err != nil {
		return nil, err
	}
	err = keys.Save(path, key, name, nil)
	if fault.Is(err, fault.AlreadyExists) {
		return keys.Load(path, nil)
	}
	return key, err
}

package keyring

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
)

// loginPrefix begins the name of a file in the key folder that has the address of a Git repository with its login.
const loginPrefix = "git-login-"

func loginFile(address string) string {
	sum := sha256.Sum256([]byte(tracking.SourceOf(address)))
	return loginPrefix + hex.EncodeToString(sum[:6])
}

// SaveLogin implements Keyring.
func (f *Local) SaveLogin(address string) error {
	path, err := f.newFile(loginFile(address))
	if err != nil {
		return err
	}
	if err := atomicfile.Replace(path, []byte(address+"\n"), 0o600); err != nil {
		return fmt.Errorf("writing the login for %s: %w", tracking.WithoutLogin(address), err)
	}
	return nil
}

// WithLogin implements Keyring.
func (f *Local) WithLogin(address string) (string, error) {
	dir, noFolder := f.Folder()
	if noFolder != nil || tracking.WithoutLogin(address) != address {
		return address, nil
	}
	saved, err := os.ReadFile(filepath.Join(dir, loginFile(address)))
	if errors.Is(err, fs.ErrNotExist) {
		return address, nil
	}
	if err != nil {
		return "", fmt.Errorf("reading the login for %s: %w", address, err)
	}
	return strings.TrimSpace(string(saved)), nil
}

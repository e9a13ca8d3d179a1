package keyring

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/gitignore"
)

// newFile returns the path for a secret in the key folder, which it creates if that is missing.
func (f *Local) newFile(name string) (string, error) {
	dir, err := f.Folder()
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		if err := gitignore.MakeFolder(dir); err != nil {
			return "", fmt.Errorf("making the key folder: %w", err)
		}
	}
	path := filepath.Join(dir, name)
	return path, gitignore.File(path)
}

// ignoreInGit keeps the secrets of a key folder out of Git. AERGO_KEYS may name a folder that has other files of the user too.
func (f *Local) ignoreInGit(dir string) error {
	if f.Env("AERGO_KEYS") == "" {
		return gitignore.Folder(dir)
	}
	entries, _ := os.ReadDir(dir) // Git cannot read it either
	for _, entry := range entries {
		name, isKey := strings.CutSuffix(entry.Name(), ".pub")
		if !isKey && !strings.HasPrefix(name, tokenPrefix) && !strings.HasPrefix(name, loginPrefix) {
			continue
		}
		if err := gitignore.File(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

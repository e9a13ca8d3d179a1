package host

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/durable"
	"github.com/aergo-git/aergo-git/objectstore"
)

// bannedFile returns the file that lists the banned accounts, one on each line.
func bannedFile(dir string) string { return filepath.Join(dir, ".aergo", "banned") }

// Banned lists the accounts that a repository neither asks nor answers.
func Banned(dir string) (list []objectstore.Account, err error) {
	data, err := durable.Read(bannedFile(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("reading who is banned: %w", err)
	}
	for who := range strings.FieldsSeq(string(data)) {
		list = append(list, objectstore.Account(who))
	}
	return list, nil
}

// Ban replaces that list.
func Ban(dir string, list []objectstore.Account) error {
	var text strings.Builder
	for _, who := range list {
		text.WriteString(string(who) + "\n")
	}
	if err := durable.Replace(bannedFile(dir), []byte(text.String()), 0o644); err != nil {
		return fmt.Errorf("noting who is banned: %w", err)
	}
	return nil
}

// Bars tells whether a repository has banned the holder of a key. If the list cannot be read, everybody counts as banned.
func Bars(dir string, key []byte) bool {
	list, err := Banned(dir)
	return err != nil || len(list) > 0 && slices.Contains(list, accountOf(key))
}

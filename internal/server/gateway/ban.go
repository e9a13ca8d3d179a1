package gateway

import (
	"crypto"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// bans has the files that list the banned accounts, one on each line.
var bans = atomicfile.Cache[[]objectstore.Account]{Name: ".aergo/banned", Parse: func(data []byte) (list []objectstore.Account, _ error) {
	for who := range strings.FieldsSeq(string(data)) {
		list = append(list, objectstore.Account(who))
	}
	return list, nil
}}

// Banned lists the accounts that the repository in dir has banned.
func Banned(dir string) (list []objectstore.Account, err error) {
	if dir == "" { // a repository in memory
		return nil, nil
	}
	if list, err = bans.Load(dir); err != nil {
		return nil, fmt.Errorf("reading the list of banned accounts: %w", err)
	}
	return slices.Clone(list), nil
}

// Ban replaces that list.
func Ban(dir string, list []objectstore.Account) error {
	var text strings.Builder
	for _, who := range list {
		text.WriteString(string(who) + "\n")
	}
	if err := bans.Replace(dir, []byte(text.String()), 0o644); err != nil {
		return fmt.Errorf("saving the list of banned accounts: %w", err)
	}
	return nil
}

// CheckBan fails with [sync.Denied] if the repository in dir has banned one of the accounts. It also fails if the list cannot
// be read.
func CheckBan(dir string, accounts ...objectstore.Account) error {
	banned, err := Banned(dir)
	if slices.ContainsFunc(accounts, func(a objectstore.Account) bool { return slices.Contains(banned, a) }) {
		return sync.Denied()
	}
	return err
}

// Identify returns the account for which a key signs in a ledger; it is empty for a nil key. It fails if that account is banned,
// so a ban covers all keys of an account. It also fails if the key's own account is banned.
func Identify(r *repo.Repository, key []byte) (objectstore.Account, error) {
	if key == nil {
		return "", nil
	}
	signer := crypto.Signer(keys.Public(key))
	account, err := r.Ledger().AccountFor(signer)
	if err != nil {
		return "", err
	}
	return account, CheckBan(r.Dir(), account, keys.Account(signer))
}

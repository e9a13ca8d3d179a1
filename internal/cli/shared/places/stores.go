package places

import (
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// StoreAddress returns the address of a store as the ledger notes it: a folder becomes an absolute path.
func StoreAddress(a *command.Context, given string) (string, error) {
	if strings.Contains(given, "://") {
		return given, nil
	}
	address, err := filepath.Abs(a.Path(given))
	if err != nil {
		return "", fmt.Errorf("finding %s: %w", given, err)
	}
	return address, nil
}

// IsStore tells whether a source of clone is a store, not a server or the folder of a ledger.
func IsStore(a *command.Context, given string) bool {
	if strings.HasPrefix(given, "s3://") {
		return !IsBucketBundle(given)
	}
	info, err := os.Stat(filepath.Join(a.Path(given), "base"))
	_, none := os.Stat(filepath.Join(a.Path(given), ".aergo"))
	return err == nil && info.IsDir() && none != nil
}

// GoodStore checks a store. It makes a folder that does not exist.
func GoodStore(a *command.Context, address string) error {
	b, err := bucket.Open(address)
	if folder, ok := b.(bucket.Folder); ok && err == nil {
		err = os.MkdirAll(string(folder), 0o700)
	}
	if err == nil {
		err = bucket.Check(a.Ctx, b)
	}
	return err
}

// Attach checks a store and attaches it to the ledger in dir.
func Attach(a *command.Context, dir, given string, behind bool, recipients []string) (address string, err error) {
	if address, err = StoreAddress(a, given); err != nil {
		return "", err
	}
	key, err := a.Key()
	if err != nil {
		return "", err
	}
	if err := GoodStore(a, address); err != nil {
		return "", err
	}
	a.Repo, err = repo.Attach(dir, repo.BucketConfig{Address: address, Behind: behind}, key, repo.Options{Bucket: bucket.Open, Recipients: recipients})
	return address, err
}

// TakeAdvice is for a ledger whose directory has validators.
const TakeAdvice = "An admin or a validator of the directory can run aergo store take with their own key."

// Taker returns the key that authorizes this machine to write: the user's key or the machine's key.
func Taker(a *command.Context, r *repo.Repository) (key crypto.Signer, err error) {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	may, err := state.Standbys()
	if err != nil {
		return nil, err
	}
	may = append(slices.Clone(may), state.Producer())
	if state.HasValidators() { // there is no producer, and no standby
		if may, err = state.Admins(); err != nil {
			return nil, err
		}
		may = append(may, state.Validators()...)
	}
	user, failed := a.Key()
	if failed == nil {
		if as, err := r.Ledger().AccountFor(user); err == nil && slices.Contains(may, as) {
			return user, nil
		}
	}
	machine, err := repo.MachineKey(r.Dir())
	if err != nil {
		return nil, err
	}
	if slices.Contains(may, keys.Account(machine)) {
		return machine, nil
	}
	next := "Run this on the machine that writes the ledger now, or with the owner's key: aergo store standby '" + keys.PublicLine(machine, "") + "'"
	if state.HasValidators() {
		next = TakeAdvice
	}
	return nil, fault.New(fault.PermissionDenied, next, "neither your key nor this machine may write the ledger to its store (its bucket in object storage)")
}

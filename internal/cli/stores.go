package cli

import (
	"cmp"
	"crypto"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// storeAddress returns the address of a store as the ledger notes it: a folder becomes an absolute path.
func (a *app) storeAddress(given string) (string, error) {
	if strings.Contains(given, "://") {
		return given, nil
	}
	address, err := filepath.Abs(a.path(given))
	if err != nil {
		return "", fmt.Errorf("finding %s: %w", given, err)
	}
	return address, nil
}

// isStore tells whether a source of clone is a store, not a server or the folder of a ledger.
func (a *app) isStore(given string) bool {
	if strings.HasPrefix(given, "s3://") {
		return !isBucketBundle(given)
	}
	info, err := os.Stat(filepath.Join(a.path(given), "base"))
	_, none := os.Stat(filepath.Join(a.path(given), ".aergo"))
	return err == nil && info.IsDir() && none != nil
}

// goodStore checks a store. It makes a folder that does not exist.
func (a *app) goodStore(address string) error {
	b, err := bucket.Open(address)
	if folder, ok := b.(bucket.Folder); ok && err == nil {
		err = os.MkdirAll(string(folder), 0o700)
	}
	if err == nil {
		err = bucket.Check(a.ctx, b)
	}
	return err
}

// attach checks a store and attaches it to the ledger in dir.
func (a *app) attach(dir, given string, behind bool, recipients []string) (address string, err error) {
	if address, err = a.storeAddress(given); err != nil {
		return "", err
	}
	key, err := a.key()
	if err != nil {
		return "", err
	}
	if err := a.goodStore(address); err != nil {
		return "", err
	}
	a.repo, err = repo.Attach(dir, repo.BucketConfig{Address: address, Behind: behind}, key, repo.Options{Bucket: bucket.Open, Recipients: recipients})
	return address, err
}

// cloneStore makes a copy of a ledger from its store.
func (a *app) cloneStore(c *ucli.Context) error {
	address, err := a.storeAddress(c.Args().First())
	if err != nil {
		return err
	}
	id, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	key, err := a.reader()
	if err != nil {
		return err
	}
	given := cmp.Or(c.Args().Get(1), path.Base(filepath.ToSlash(address)))
	r, err := repo.Restore(a.path(given), repo.BucketConfig{Address: address}, id, repo.Options{Bucket: bucket.Open, Identities: []age.Identity{a.decrypter()}})
	if err != nil {
		return err
	}
	a.repo = r
	if key != nil {
		if err := a.recordKey(r.Dir()); err != nil {
			return err
		}
	}
	machine, err := repo.MachineKey(r.Dir())
	if err != nil {
		return err
	}
	a.Done("Ledger %s copied from %s into %s.  id %s", r.Ledger().ID().Short(), address, given, jsonview.ID(r.Ledger().ID()))
	if id.IsZero() {
		a.Say("  Ask somebody you trust for the id of the ledger, and compare it.")
	}
	a.Say("  This replica follows the machine that writes the ledger. To write here instead: aergo store take")
	if state, err := r.Ledger().DD().Head(); err != nil {
		return err
	} else if state.HasValidators() {
		a.Say("  %s", takeAdvice)
	} else if _, err := a.taker(r); err != nil {
		a.Say("  For that, this machine must be a standby. The owner must run this on the machine that writes the ledger now:")
		a.Say("  aergo store standby '%s'", keys.PublicLine(machine, ""))
	}
	return a.document(map[string]any{"ledger": jsonview.ID(r.Ledger().ID()), "dir": r.Dir(), "machine": keys.PublicLine(machine, "")})
}

// takeAdvice is for a ledger whose directory has validators.
const takeAdvice = "An admin or a validator of the directory can run aergo store take with their own key."

// taker returns the key that authorizes this machine to write: the user's key or the machine's key.
func (a *app) taker(r *repo.Repository) (key crypto.Signer, err error) {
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
	user, failed := a.key()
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
		next = takeAdvice
	}
	return nil, fault.New(fault.PermissionDenied, next, "neither your key nor this machine may write the ledger to its store (its bucket in object storage)")
}

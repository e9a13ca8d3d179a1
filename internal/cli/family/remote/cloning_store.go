package remote

import (
	"cmp"
	"path"
	"path/filepath"

	"filippo.io/age"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// cloneStore makes a copy of a ledger from its store.
func cloneStore(a *command.Context, c *ucli.Context) error {
	address, err := places.StoreAddress(a, c.Args().First())
	if err != nil {
		return err
	}
	id, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	key, err := a.Reader()
	if err != nil {
		return err
	}
	given := cmp.Or(c.Args().Get(1), path.Base(filepath.ToSlash(address)))
	r, err := repo.Restore(a.Path(given), repo.BucketConfig{Address: address}, id, repo.Options{Bucket: bucket.Open, Identities: []age.Identity{a.Decrypter()}})
	if err != nil {
		return err
	}
	a.Repo = r
	if key != nil {
		if err := a.RecordKey(r.Dir()); err != nil {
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
		a.Say("  %s", places.TakeAdvice)
	} else if _, err := places.Taker(a, r); err != nil {
		a.Say("  For that, this machine must be a standby. The owner must run this on the machine that writes the ledger now:")
		a.Say("  aergo store standby '%s'", keys.PublicLine(machine, ""))
	}
	return a.Document(map[string]any{"ledger": jsonview.ID(r.Ledger().ID()), "dir": r.Dir(), "machine": keys.PublicLine(machine, "")})
}

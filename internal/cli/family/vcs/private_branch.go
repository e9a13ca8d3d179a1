package vcs

import (
	"crypto"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// initPrivate makes a private branch of the ledger that --origin names.
func initPrivate(a *command.Context, c *ucli.Context, dir string, key crypto.Signer, o repo.Options) (r *repo.Repository, taken *repo.Copied, err error) {
	origin := c.String("origin")
	if strings.HasPrefix(origin, "http://") || strings.HasPrefix(origin, "https://") {
		return nil, nil, fault.New(fault.InvalidFlagValue, "Clone the ledger first: aergo clone "+human.ShellWord(origin)+" DIR. Then: aergo init NAME --origin DIR",
			"--origin takes the folder of a ledger, not the address of a server")
	}

	from := places.ParseFrom(a.Path(origin))
	from.Final = c.Bool("final")
	if h, err := flags.Ledger(c); err != nil {
		return nil, nil, err
	} else if !h.IsZero() {
		from.Ledger = &h
	}
	var did repo.Copied
	err = places.FromOrigin(a, from, key, func(from repo.From) (err error) {
		r, did, err = repo.InitPrivate(a.Ctx, dir, key, from, o)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	a.Repo = r
	if from.Path, err = filepath.Abs(from.Path); err == nil {
		err = client.SetRemotes(a.Repo, []tracking.Remote{{Name: tracking.Origin, Address: from.Path}})
	}
	return r, &did, err
}

// sayTaken prints from which origin a private branch was made, and what was verified.
func sayTaken(a *command.Context, t repo.Copied, name string, known bool) {
	v := t.Verification
	executed := human.Plural(v.Transactions, "transaction")
	if t.Executed {
		executed = human.Plural(v.Executed, "transaction") + " re-executed"
	}
	a.Done("Private branch %s of ledger %s, from block %s (number %d).  id %s", name, t.Ledger.Short(), t.Block.Short(), t.Number, jsonview.ID(a.Repo.Ledger().ID()))
	a.Say("  verified: %s, %s, %s", human.Plural(v.Blocks, "block"), human.Plural(v.Signatures, "signature"), executed)
	if !t.Public {
		a.Say("  The origin is private. You can read it because your key has a role there; anybody who gets this private branch can read the origin's data.")
	}
	if sending.NotExecuted(a, v); !t.Executed && v.Incomplete() == nil {
		a.Say("  The origin's history is long, so only its states and signatures were verified. To execute all transactions again: aergo verify --full")
	}
	if !known {
		a.Say("  Ask somebody you trust for the id of the origin's ledger. It must be %s", jsonview.ID(t.Ledger))
	}
}

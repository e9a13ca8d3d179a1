package vcs

import (
	"errors"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// resumeHost is aergo branch restore in the folder of a host. It does not accept lost blocks or moved heads, which must be decided for each ledger.
func resumeHost(a *command.Context, c *ucli.Context, f tenant.Folder) error {
	if !c.Bool("all") || c.NArg() > 0 {
		return fault.New(fault.InvalidArgument, "For all ledgers: aergo branch restore --all. For one: aergo -C OWNER/NAME branch restore --all", "in the folder of a host, this command needs --all and takes no name")
	}
	if err := serving.RefuseFlags(c, "the command writes to each ledger", "read-only"); err != nil {
		return err
	}
	ledgers, err := serving.LedgersOf(f)
	if err != nil {
		return err
	}

	var continued []*serving.LedgerResult
	for _, l := range ledgers {
		l.Fail(f.Use(l.Path, repo.Options{}, func(r *repo.Repository) error {
			l.Ledger = jsonview.ID(r.Ledger().ID())
			isCopy, err := f.IsSecondCopy(l.Place, r.Ledger().ID())
			if err != nil {
				return err
			}
			if isCopy { // two replicas with one key would contradict each other
				a.Note("%s is only stored, because the host makes the blocks of that ledger under another name.", l.Place)
				return nil
			}
			continued = append(continued, l)
			return resumeBranches(r)
		}))
		if err := a.Ctx.Err(); err != nil {
			return err
		}
	}

	a.Done("The host continues %s from the blocks that it has.", serving.CountLedgers(continued))
	if err := a.Document(map[string]any{"host": f.Root, "ledgers": ledgers}); err != nil {
		return err
	}
	return serving.FailedLedgers(ledgers, "cannot continue")
}

func resumeBranches(r *repo.Repository) error {
	records, err := branch.Branches(r.Ledger().Store())
	if err != nil {
		return err
	}
	for _, rec := range records {
		_, _, err := r.RestoreHead(string(rec.Name))
		_, hasMadeBlock := errors.AsType[*objectstore.ConflictError](err) // so the branch continues already
		if err != nil && !hasMadeBlock {
			return err
		}
	}
	return nil
}

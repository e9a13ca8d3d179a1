package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

type hostVerificationJSON struct {
	Host     string           `json:"host"`
	OK       bool             `json:"ok"`
	Ledgers  []*ledgerResult  `json:"ledgers"`
	Problems []health.Problem `json:"problems"`
}

// verifyHost is aergo verify in the folder of a host.
func verifyHost(a *app, c *ucli.Context, f tenant.Folder) error {
	if err := refuseOtherFlags(c, "it applies to one ledger, so run the command in the folder OWNER/NAME", "full", "accept-erased", "accept-archived"); err != nil {
		return err
	}
	if err := checkGapFlags(c); err != nil {
		return err
	}
	ledgers, err := ledgersOf(f)
	if err != nil {
		return err
	}

	var lines [][]string
	for _, l := range ledgers {
		l.fail(f.Use(l.path, repo.Options{Moved: true, ReadOnly: true, Untouched: c.Bool("read-only")}, func(r *repo.Repository) error {
			return a.verifyHosted(c, r, l)
		}))
		if err := a.ctx.Err(); err != nil {
			return err
		}
		if l.failure == nil {
			lines = append(lines, []string{"  " + l.name(), human.Plural(l.Verification.Blocks, "block"), human.Plural(l.Verification.Transactions, "transaction")})
		}
	}
	problems, err := hostProblems(a, f)
	if err != nil {
		return err
	}

	failed := failedLedgers(ledgers, "could not be verified")
	if err := a.document(hostVerificationJSON{f.Root, failed == nil, ledgers, problems}); err != nil {
		return err
	}
	a.Columns(lines)
	a.Columns(hostProblemLines(a, problems))
	if failed != nil {
		return failed
	}
	a.Done("%s verified.", countLedgers(ledgers))
	if !c.Bool("full") {
		a.Next("to execute every transaction again: aergo verify --full")
	}
	return nil
}

// verifyHosted verifies a ledger of a host with its stamps, and fills in its result.
func (a *app) verifyHosted(c *ucli.Context, r *repo.Repository, l *ledgerResult) error {
	l.Ledger = jsonview.ID(r.Ledger().ID())
	report, err := a.verifyAcceptingGaps(c, r, c.Bool("full"))
	if err != nil {
		return err
	}
	if _, err := checkStamps(a, c, r); err != nil {
		return err
	}

	l.Verification = new(jsonview.VerificationOf(r.Ledger().ID(), report, c.Bool("full")))
	l.Verification.OK = true
	return nil
}

// verifyAcceptingGaps verifies a ledger. If it executes the transactions, it accepts the gaps that the flags of gapFlags name.
func (a *app) verifyAcceptingGaps(c *ucli.Context, r *repo.Repository, isFull bool) (audit.Report, error) {
	report, err := a.verifyWithProgress(r, isFull)
	if isFull && (err == nil || fault.Is(err, audit.IncompleteCode)) {
		_, err = a.acceptGaps(c, r.Ledger(), report)
	}
	return report, err
}

func (a *app) verifyWithProgress(r *repo.Repository, isFull bool) (audit.Report, error) {
	bar := a.Progress("blocks", -1)
	defer bar.End()
	return r.Verify(a.ctx, audit.Options{Full: isFull, Progress: bar.Set})
}

package proof

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

type hostVerificationJSON struct {
	Host     string                  `json:"host"`
	OK       bool                    `json:"ok"`
	Ledgers  []*serving.LedgerResult `json:"ledgers"`
	Problems []health.Problem        `json:"problems"`
}

// verifyHost is aergo verify in the folder of a host.
func verifyHost(a *command.Context, c *ucli.Context, f tenant.Folder) error {
	if err := serving.RefuseOtherFlags(c, "it applies to one ledger, so run the command in the folder OWNER/NAME", "full", "accept-erased", "accept-archived", "accept-missing-files"); err != nil {
		return err
	}
	if err := checkGapFlags(c); err != nil {
		return err
	}
	ledgers, err := serving.LedgersOf(f)
	if err != nil {
		return err
	}

	var lines [][]string
	for _, l := range ledgers {
		l.Fail(f.Use(l.Path, repo.Options{Moved: true, ReadOnly: true, Untouched: c.Bool("read-only")}, func(r *repo.Repository) error {
			return verifyHosted(a, c, r, l)
		}))
		if err := a.Ctx.Err(); err != nil {
			return err
		}
		if l.Failure == nil {
			lines = append(lines, []string{"  " + l.Name(), human.Plural(l.Verification.Blocks, "block"), human.Plural(l.Verification.Transactions, "transaction")})
		}
	}
	problems, err := serving.HostProblems(a, f)
	if err != nil {
		return err
	}

	failed := serving.FailedLedgers(ledgers, "could not be verified")
	if err := a.Document(hostVerificationJSON{f.Root, failed == nil, ledgers, problems}); err != nil {
		return err
	}
	a.Columns(lines)
	a.Columns(serving.HostProblemLines(a, problems))
	if failed != nil {
		return failed
	}
	a.Done("%s verified.", serving.CountLedgers(ledgers))
	if !c.Bool("full") {
		a.Next("to execute every transaction again: aergo verify --full")
	}
	return nil
}

// verifyHosted verifies a ledger of a host with its stamps, and fills in its result.
func verifyHosted(a *command.Context, c *ucli.Context, r *repo.Repository, l *serving.LedgerResult) error {
	l.Ledger = jsonview.ID(r.Ledger().ID())
	report, err := serving.VerifyAcceptingGaps(a, c, r, c.Bool("full"))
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

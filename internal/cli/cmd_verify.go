package cli

import (
	"cmp"
	"fmt"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/auditreport"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) verifyCommand() *ucli.Command {
	return &ucli.Command{
		Name: "verify", Usage: "verify the whole ledger", Category: "trust",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "full", Usage: "execute every transaction again"},
			&ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"},
			&ucli.StringFlag{Name: "report", Usage: "write a signed report to `FILE`"},
		},
		Action: a.verify,
	}
}

func (a *app) verify(c *ucli.Context) error {
	r, err := a.openWith(repo.Options{Moved: true, ReadOnly: true})
	if err != nil {
		a.unopened(c.String("report"), err)
		return err
	}
	expected, err := a.expectedLedger(c)
	if err != nil {
		return err
	}
	if *expected != r.Ledger().ID() {
		return otherLedger(r, *expected)
	}
	var out *signedReport
	if file := c.String("report"); file != "" { // open the report before the long verification, because this can fail or ask for a passphrase
		if out, err = a.newReport(file); err != nil {
			return err
		}
	}
	bar := a.Progress("blocks", -1)
	report, failed := r.Verify(a.ctx, audit.Options{Full: c.Bool("full"), Activity: out != nil, Progress: bar.Set})
	bar.End()
	if out != nil && a.ctx.Err() == nil {
		err = out.write(auditreport.Text(r.Ledger(), auditreport.Verification{
			Found: report, Failed: failed, Full: c.Bool("full"), Known: c.String("ledger") != "",
			Program: fmt.Sprintf("%s, engine %d", build(), thisVersion().Engine), Key: out.key, File: filepath.Base(out.path),
		}))
	}
	if failed != nil && !fault.Is(failed, audit.IncompleteCode) {
		a.reported(out, err)
		return failed
	}
	if err != nil {
		return err
	}
	if a.JSON {
		j := jsonview.VerificationOf(r.Ledger().ID(), report, c.Bool("full"))
		j.Report = c.String("report")
		return cmp.Or(a.emit(j), failed)
	}
	executed := human.Plural(report.Transactions, "transaction")
	if c.Bool("full") {
		executed = human.Plural(report.Executed, "transaction") + " re-executed"
	}
	say := a.Done
	if failed != nil {
		say = a.Say
	}
	say("%s, %s, %s, %s of change, %s.", human.Plural(report.Blocks, "block"), human.Plural(report.Signatures, "signature"),
		executed, human.Plural(int(report.Rows), "row"), human.Plural(report.DirBlocks, "directory block"))
	for _, line := range auditreport.Skipped(report) {
		a.Say("  %s", line)
	}
	if len(report.Liars) > 0 {
		a.Say("  Proven: %s signed two conflicting votes as a validator (equivocation). No final block was lost.", a.WhoAll(report.Liars))
	}
	if report.Unchecked > 0 {
		a.Say("  The tables below .aergo/work were not checked, because of --read-only. Queries with --read-only do not use them.")
		a.Next("before other queries: aergo verify")
	}
	a.unusual(report.Notices, true)
	if out != nil {
		a.Done("Report in %s, signature in %s.sig.", out.name, out.name)
	}
	if !c.Bool("full") {
		a.Next("to execute every transaction again: aergo verify --full")
	}
	return failed
}

func otherLedger(r *repo.Repository, expected fmt.Stringer) error {
	return fault.New(fault.BadSignature, "aergo status shows the ledger of this folder.", "this folder holds ledger %s, not %s, the ledger that you asked for", r.Ledger().ID(), expected)
}

// notExecuted warns that blocks have arrived which should have been executed again, and were not.
func (a *app) notExecuted(r audit.Report) {
	if r.Unexecuted > 0 {
		a.Note("  %s executed again only in part, because arguments or rows were erased. The results of the other calls may be wrong.", human.Plural(r.Unexecuted, "block"))
	}
	if r.WithoutGas > 0 {
		a.Note("  The gas of %s was not recomputed, because this program was built with another SQLite: aergo explain AG0940", human.Plural(r.WithoutGas, "block"))
	}
	if r.WithoutEVM > 0 {
		a.Note("  %s not executed again, because this machine lacks the EVM module. The results of all calls in them may be wrong.", human.Plural(r.WithoutEVM, "block"))
		a.Note("  Install it (aergo explain AG0446), then run: aergo verify --full")
	}
}

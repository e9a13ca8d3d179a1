package proof

import (
	"cmp"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/auditreport"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/witness"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

func VerifyCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "verify", Usage: "verify the whole ledger", Category: "trust",
		Flags: append([]ucli.Flag{
			&ucli.BoolFlag{Name: "full", Usage: "execute every transaction again, and read the contents of all files"},
			&ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"},
			&ucli.StringFlag{Name: "report", Usage: "write a signed report to `FILE`: .html, .xlsx or text"},
			&ucli.StringFlag{Name: "since", Usage: "begin the report after revision `REV`, or at a time: yesterday, 2026-11-01"},
			&ucli.StringFlag{Name: "until", Usage: "end the report with revision `REV`, or with a day or time"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "report on branch `B`, not the current one"},
			&ucli.StringFlag{Name: "check", Usage: "recompute the report in `FILE`, and compare"},
		}, append(places.GapFlags(), verifyStampFlags()...)...),
		Action:   serving.OrInHost(a, a.Action(runVerify), serving.WithStore(verifyHost)),
		Everyday: 16, ActsOnServer: true,
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{TextNamespace: sign.FileNamespace, LogsIn: c.String("witness") != ""}
		},
		ExtraArgument: func(c *ucli.Context) error {
			return fault.New(fault.InvalidArgument, "aergo -C FOLDER verify · aergo bundle verify FILE · aergo proof verify FILE",
				"unexpected argument %q: verify checks the ledger of the current folder", c.Args().First())
		},
		Description: `Verifies every block's signature, rights and content, and recomputes every state from the changed
rows. With --report FILE, your signature of the report goes to FILE.sig. In the folder of a host,
it verifies all ledgers.

A report in FILE.html or FILE.xlsx covers a period of one branch, with old and new values, and
--check recomputes it in any clone. Any other name gives a text about the whole replica.

aergo verify exits with status 6 on failure. With --full, the status is 1 if no error was found but
the check is incomplete, because data was erased, or the replica lacks old transactions or the
contents of files. For a regular check, --accept-erased, --accept-archived and --accept-missing-files
make that a success. The status is also 1 if you name witnesses, and none of them has stamped the
history.`,
	}
}

type verifyJSON struct {
	jsonview.Verification
	places.AcceptedJSON
	witness.Check
	Checked *checkedJSON `json:"checked,omitempty"`
}

func runVerify(a *command.Context, c *ucli.Context) error {
	if err := checkGapFlags(c); err != nil {
		return err
	}
	selection := auditreport.Selection{Branch: c.String("branch"), Since: c.String("since"), Until: c.String("until")}
	if selection != (auditreport.Selection{}) && auditreport.FormatOf(c.String("report")) == nil {
		return fault.New(fault.InvalidArgument, "Add --report FILE.html or --report FILE.xlsx.", "--since, --until and --branch select the period of a report in HTML or a workbook")
	}
	r, err := a.OpenWith(repo.Options{Moved: true, ReadOnly: true})
	if err != nil {
		verifyUnopened(a, c.String("report"), err)
		return err
	}
	expected, err := a.KnownLedger(c)
	if err != nil {
		return err
	}
	if expected != r.Ledger().ID() {
		return serving.OtherLedgerError(r, expected)
	}
	var out *signedReport
	if file := c.String("report"); file != "" { // open the report before the long verification, because this can fail or ask for a passphrase
		if out, err = newReport(a, file); err != nil {
			return err
		}
		if err := out.choose(r.Ledger(), selection); err != nil {
			return err
		}
	}
	given, err := openChecked(a, c)
	if err != nil {
		return err
	}
	bar := a.Progress("blocks", -1)
	report, failed := r.Verify(a.Ctx, audit.Options{Full: c.Bool("full"), Activity: out != nil && (out.format == nil || a.JSON), Progress: bar.Set})
	bar.End()
	var stamps witness.Check
	if failed == nil || fault.Is(failed, audit.IncompleteCode) {
		if stamps, err = checkStamps(a, c, r); fault.Is(err, fault.HistoryRewritten) {
			failed, err = err, nil
		} else if err != nil { // it is no verdict on the ledger
			return err
		}
	}
	verdict, accepted := failed, audit.Accepted{} // the signed report says what is unproven, even if the user accepts that
	if c.Bool("full") && (failed == nil || fault.Is(failed, audit.IncompleteCode)) {
		accepted, failed = places.AcceptGaps(a, c, r.Ledger(), report)
	}
	if failed == nil && !stamps.Trust.Nobody() && !anyVerified(stamps.Findings) {
		failed = fault.New(audit.IncompleteCode, "To see the stamps: aergo stamp list. To check the ledger alone, name no witness.",
			"the verification is not complete: no witness that you trust has stamped this history")
	}
	if out != nil && a.Ctx.Err() == nil {
		err = out.write(out.content(a.Ctx, r.Ledger(), auditreport.Verification{
			Found: report, Stamps: stamps.Findings, Failed: cmp.Or(failed, verdict), Full: c.Bool("full"), Known: c.String("ledger") != "",
			Program: command.ProgramText(), Key: out.key, File: filepath.Base(out.path),
		}))
	}
	if failed != nil && !fault.Is(failed, audit.IncompleteCode) {
		verifyReported(a, out, err)
		return failed
	}
	if err != nil {
		return err
	}
	checked, err := checkReport(a, r.Ledger(), c.String("check"), given)
	if err != nil {
		return err
	}
	if a.JSON {
		j := jsonview.VerificationOf(r.Ledger().ID(), report, c.Bool("full"))
		j.OK, j.Report = failed == nil, c.String("report")
		return cmp.Or(a.Emit(verifyJSON{j, places.AcceptedOf(accepted), stamps, checked}), failed)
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
	elsewhere, err := ledger.FilesElsewhere(r.Ledger(), r.Files().Lacks)
	if err != nil {
		return err
	}
	if len(elsewhere) > 0 && !c.Bool("full") {
		a.Say("  The contents of %s are not in this replica. To check the copies of the peers: aergo peers copies", human.Plural(len(elsewhere), "file"))
	}
	places.SayAcceptedGaps(a, accepted)
	sayCheckedStamps(a, stamps)
	if len(report.Liars) > 0 {
		a.Say("  Proven: %s signed two conflicting votes as a validator (equivocation). No final block was lost.", a.WhoAll(report.Liars))
	}
	if report.Unchecked > 0 {
		a.Say("  The tables below .aergo/work were not checked, because of --read-only. Queries with --read-only do not use them.")
		a.Next("before other queries: aergo verify")
	}
	serving.Unusual(a, report.Notices, true)
	sayChecked(a, checked)
	if out != nil {
		a.Done("Report in %s, signature in %s.sig.", out.name, out.name)
	}
	if !c.Bool("full") {
		a.Next("to execute every transaction again: aergo verify --full")
	}
	return failed
}

// checkGapFlags fails for a flag of GapFlags without --full.
func checkGapFlags(c *ucli.Context) error {
	acceptsGaps := c.Bool("accept-erased") || c.Bool("accept-archived") || c.Bool("accept-missing-files")
	if acceptsGaps && !c.Bool("full") {
		return fault.New(fault.InvalidArgument, "Add --full.", "only a full verification has gaps to accept")
	}
	return nil
}

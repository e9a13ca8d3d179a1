package history

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/logview"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func ShowCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "show", Usage: "show a block or a transaction", ArgsUsage: "[REV|TRANSACTION]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "trace", Usage: "execute the transaction again even if it takes long"},
			&ucli.BoolFlag{Name: "no-trace", Usage: "do not execute the transaction again"},
		},
		Action: a.InRepo(runShow), ShowsWaiting: true,
		Completes: cmdline.Revisions,
		Description: `For a block, prints who has changed what, its transactions, and the first changed rows.
For a transaction, prints the call, result, changed rows, events, and each statement's effect and
cost. The statement details require a replay, which is skipped if slow, unless you add --trace.`,
	}
}

func runShow(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if c.Bool("trace") && c.Bool("no-trace") {
		return fault.New(fault.UnknownFlag, "", "--trace and --no-trace cannot be used together")
	}
	name := c.Args().First()
	block, err := r.Ledger().Block(name)
	if err == nil {
		return showBlock(a, block)
	}
	if fault.ExitStatus(err) != 3 {
		return err
	}
	tx, txErr := r.Ledger().Transaction(name)
	switch {
	case txErr == nil:
		return showTransaction(a, c, r, tx)
	case fault.ExitStatus(txErr) == 3 && suggest.ForeignCommand("aergo show", name) != nil: // show tables
		return suggest.ForeignCommand("aergo show", name)
	case fault.ExitStatus(txErr) == 3:
		next := "To list blocks and their transactions: aergo log"
		if _, notNumber := strconv.ParseUint(name, 10, 53); notNumber == nil {
			next = fault.Of(err).Next
		}
		return fault.New(fault.NoSuchRevision, next, "there is no branch, tag, block or transaction %q", name)
	}
	return txErr
}

func showBlock(a *command.Context, b ledger.BlockInfo) error {
	var m repo.MergeResult
	unknown := "" // why the overwritten values are not listed
	if b.Merge != nil {
		m.Merged = *b.Merge
		var err error
		if m.Overwritten, err = a.Repo.Ledger().CompareMerge(b.ID, b.Merge.Verdicts); fault.Is(err, branch.ShallowCode) {
			unknown = err.Error()
		} else if err != nil && !errors.Is(err, wire.ErrErased) {
			return err
		}
	}
	if a.JSON {
		j := jsonview.BlockOf(b)
		if b.Merge != nil {
			var err error
			j.Merge.OverwrittenUnknown = unknown
			if j.Merge.Overwritten, err = a.Merges().OverwrittenRecords(m); err != nil {
				return err
			}
		}
		return a.Emit(j)
	}
	changes, err := changeLines(a, b.ID)
	if err != nil {
		return err
	}
	lines := append([][]string{{"block", jsonview.ID(b.ID)}}, changes...)
	lines = append(lines,
		[]string{"number", strconv.FormatUint(b.Number, 10) + " on " + human.Clean(b.Branch)},
		[]string{"time", a.Date(b.Time)},
		[]string{"producer", a.WhoFull(b.Producer)},
	)
	for _, p := range b.Parents {
		lines = append(lines, []string{"parent", jsonview.ID(p)})
	}
	lines = append(lines, []string{"state", jsonview.ID(b.State)}, []string{"directory", jsonview.ID(b.Directory)})
	if b.Shallow {
		a.Columns(lines)
		a.Say("  %s, not in this replica%s: aergo fetch --unshallow", human.Plural(b.Transactions, "transaction"), command.ArchivesText(a.Repo.Ledger()))
		return nil
	}
	a.Columns(append(lines, []string{"rows", strconv.FormatUint(b.Rows, 10) + " changed"}))
	a.SayMessage("", b.Message)
	a.Merges().SchemaLines(b.Schema)
	if b.Merge != nil {
		a.Say("merge %s: %s", b.Merge.Kind, verdictCounts(*b.Merge))
		if len(b.Parents) > 1 && len(b.Merge.Verdicts) == 0 && b.Merge.Patch.IsZero() {
			a.Say("  This block only joins the histories. Restated edits are in the blocks before it: aergo log -v %s", b.ID.Short())
		}
		if len(b.Merge.Approved) > 0 {
			a.Say("  approved by %s", a.Merges().Approvers(b.Merge.Approved))
		}
		a.Merges().Receipts(*b.Merge)
		if !b.Merge.Patch.IsZero() {
			a.Say("  %s  patch by %s: %s chosen", b.Merge.Patch.Short(), a.Who(b.Producer), human.Plural(len(b.Merge.Chosen), "cell"))
		}
		a.Chosen(b.Merge.Chosen)
		if unknown != "" {
			a.Say("  This replica cannot tell which values were overwritten: %s.", human.CleanLines(unknown))
		}
		if err := a.Merges().RowsOfBlock(b.Parents[0], b.ID, m.Overwritten); err != nil {
			return err
		}
		return a.Merges().Overwritten(m, "This "+map[bool]string{true: "cherry-pick", false: "merge"}[len(b.Parents) == 1]+" overwrote", b.Branch, "aergo show "+b.ID.Short()+" --json")
	}
	for _, c := range b.Calls {
		a.Say("  %s  %s", c.Transaction.Short(), a.CallLine(c, b.Producer))
		if c.Message != b.Message {
			a.SayMessage("  ", c.Message)
		}
	}
	if len(b.Parents) == 0 {
		return nil
	}
	return a.Merges().RowsOfBlock(b.Parents[0], b.ID, nil)
}

// changeLines says who has done what in a block.
func changeLines(a *command.Context, block objectstore.Hash) (lines [][]string, err error) {
	log, err := logview.New(a.Ctx, &a.Printer, a.Repo, false)
	if err != nil {
		return nil, err
	}
	sentences, err := log.Describe(block)
	if err != nil {
		return nil, err
	}
	for _, s := range sentences {
		s.Message = "" // it is printed in full
		lines = append(lines, []string{"change", strings.TrimSpace(s.Person + " " + logview.Text(s))})
	}
	return lines, nil
}

// verdictCounts counts the verdicts of a merge block. It counts restated transactions apart from the excluded ones.
func verdictCounts(m ledger.Merged) string {
	restated := 0
	for _, v := range m.Verdicts {
		if v.Restated {
			restated++
		}
	}
	text := fmt.Sprintf("%d included, %d excluded", m.Included, m.Excluded-restated)
	if restated > 0 {
		text += fmt.Sprintf(", %d restated", restated)
	}
	return text
}

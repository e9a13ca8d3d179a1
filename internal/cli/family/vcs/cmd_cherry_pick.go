package vcs

import (
	"cmp"
	"fmt"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func CherryPickCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "cherry-pick", Usage: "apply selected transactions of another branch to this one", ArgsUsage: "[REV|A..B]", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringSliceFlag{Name: "tx", Usage: "pick transaction `ID`"},
			&ucli.StringFlag{Name: "contract", Usage: "pick calls and deploys of contract `C`"},
			&ucli.StringFlag{Name: "author", Usage: "pick transactions that `WHO` signed"},
			&ucli.StringFlag{Name: "into", Usage: "pick into branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
			&ucli.BoolFlag{Name: "allow-empty", Usage: "make the block even if all transactions are excluded"},
			&ucli.BoolFlag{Name: "disclose", Usage: "pick even if this shows transactions or hidden data to accounts that cannot read them now"},
			&ucli.BoolFlag{Name: "skip-changed", Usage: "leave out calls whose meaning has changed since they were made"},
			flags.Careful(),
			flags.Adopt(),
			flags.AllowChanged(),
		},
		Action:       a.Action(runCherryPick),
		TakesMessage: true, Completes: cmdline.Revisions, Copies: cmdline.MustFollow,
		Rights: places.Connects,
		Description: `Replays selected transactions on this branch, in one new block:
- REV: the successful transactions of that block, or of a branch's head
- A..B: the transactions of B that are not in A; ..B compares with this branch
- REV with --contract or --author: the matching transactions of REV that this branch lacks
- --tx ID: single transactions, in the given order

If a cherry-picked transaction fails, it is left out, and the exit status is 1. If all fail, no
block is created. Transactions that already ran on this branch are skipped, but you can retry one
that a merge left out.`,
	}
}

func runCherryPick(a *command.Context, c *ucli.Context) error {
	rev := c.Args().First()
	o := repo.PickOptions{Into: c.String("into"), Transactions: c.StringSlice("tx"), Contract: c.String("contract"),
		DryRun: c.Bool("dry-run"), Empty: c.Bool("allow-empty"), Disclose: c.Bool("disclose"), SkipChanged: c.Bool("skip-changed"),
		Adopt: c.Bool("adopt")}
	if o.SkipChanged && c.Bool("allow-changed") {
		return fault.New(fault.InvalidChoice, "aergo cherry-pick ..SRC --skip-changed", "--skip-changed cannot be used with --allow-changed")
	}
	if rev == "" && len(o.Transactions) == 0 {
		return fault.New(fault.InvalidArgument, "aergo cherry-pick eu", "cherry-pick needs a revision, or --tx ID")
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	if who := c.String("author"); who != "" {
		if o.Author, err = a.AccountOf(who); err != nil {
			return err
		}
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	into := cmp.Or(o.Into, r.Ledger().Current())
	if !o.DryRun {
		source := lastOfRange(rev) // with --tx alone, the current branch
		if err := sending.PrepareToMerge(a, r, source, into); err != nil {
			return err
		}
	}
	r = sending.Sending(a, r)
	r = flags.View(c, r)
	m, err := r.CherryPick(a.Ctx, key, rev, o)
	if !o.DryRun {
		m, err = sending.AnswerConflicts(a, r, into, m, err)
	}
	if err != nil {
		return merging.ShowStop(a, m, jsonview.MergeOf(m), merging.WithRetryAdvice(a, a.BranchError(r, rev, err), lastOfRange(rev), into))
	}
	return pickedLines(a, m, into, o.DryRun)
}

// lastOfRange returns B for A..B, and otherwise the revision.
func lastOfRange(rev string) string {
	if _, last, isRange := strings.Cut(rev, ".."); isRange {
		return last
	}
	return rev
}

func pickedLines(a *command.Context, m repo.MergeResult, into string, dry bool) error {
	if len(m.Conflicts) > 0 {
		a.Status = 1
	}
	if !dry {
		a.NoteMerge(m)
	}
	a.Merges().Uncovered(m, dry)
	if dry {
		m.Joined = nil // no file is written
	}
	if a.JSON {
		return merging.EmitMerge(a, m, into)
	}
	if len(m.Conflicts) > 0 {
		a.Merges().ConflictLines(m.Conflicts)
		a.Say("Dry run, this would happen: %s.", mergeview.WouldBe(m))
		return nil
	}
	m = a.Merges().WithRows(m)
	if dry {
		a.Merges().Changes(m, nil, "the same command with --json")
	}
	a.Merges().Arrived(m)
	a.Merges().ShortVerdicts(m)
	for _, c := range m.Skipped {
		a.Say("  %s by %s  skipped: %s", human.Clean(c.Text), a.Who(c.Account), mergeview.Reason(c))
	}
	does, all := "This cherry-pick overwrites", "aergo diff "+m.Target.Short()+" "+m.Block.Short()
	if m.Block.IsZero() {
		does, all = "This cherry-pick would overwrite", "the same command with --json"
	}
	if err := a.Merges().Overwritten(m, does, into, all); err != nil {
		return err
	}
	switch {
	case dry:
		a.Say("Dry run, this would happen: %s%s.", mergeview.Tally(m), left(m))
	case m.Block.IsZero() && len(m.Skipped) > 0:
		a.Say("All changes were skipped or excluded, so no block was made.")
	case m.Block.IsZero():
		a.Say("All changes were excluded, so no block was made.")
	default:
		a.Merges().DoneVerdicts("Block "+m.Block.Short(), into, m)
	}
	if client.ExcludesForSigner(m) && !a.Flags.Bool("adopt") {
		a.Say("If you trust the work whose signer may not write here, you can sign it yourself: add --adopt.")
	}
	_, err := merging.Joined(a, m, into)
	return err
}

// left describes how many transactions a dry run did not compute.
func left(m repo.MergeResult) string {
	if m.Left == 0 {
		return ""
	}
	return fmt.Sprintf(" in the first block; %d more would follow in later blocks", m.Left)
}

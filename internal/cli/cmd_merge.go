package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) mergeCommand() *ucli.Command {
	return &ucli.Command{
		Name: "merge", Usage: "merge another branch into this one", ArgsUsage: "SRC | --abort | --continue", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "into", Usage: "merge into branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "automatic", Usage: "replay the source's transactions, regardless of the branch's merge policy"},
			&ucli.BoolFlag{Name: "consistent", Usage: "merge three-way, cell by cell, regardless of the branch's merge policy"},
			&ucli.BoolFlag{Name: "disclose", Usage: "merge even if this shows the source to accounts that cannot read it now"},
			&ucli.BoolFlag{Name: "dry-run", Aliases: []string{"preview"}, Usage: "show what would happen, and change nothing"},
			&ucli.BoolFlag{Name: "abort", Usage: "abort a merge that has open conflicts"},
			&ucli.BoolFlag{Name: "continue", Usage: "complete a merge whose conflicts are all resolved"},
			&ucli.BoolFlag{Name: "no-ff", Usage: "make a merge block even if a fast-forward is possible"},
			&ucli.BoolFlag{Name: "strict", Usage: "exclude transactions whose effect on this branch would differ from their effect on SRC"},
		},
		Action: a.merge,
	}
}

func (a *app) merge(c *ucli.Context) error {
	if c.Bool("abort") || c.Bool("continue") {
		return a.endMerge(c)
	}
	if c.Bool("automatic") && c.Bool("consistent") || c.Bool("strict") && c.Bool("consistent") {
		return fault.New(fault.InvalidChoice, "aergo merge SRC --consistent", "--consistent cannot be used with --automatic or --strict")
	}
	if c.Args().First() == "" {
		return fault.New(fault.InvalidArgument, "aergo merge SRC", "the name of the branch to merge is empty")
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	source, into := c.Args().First(), cmp.Or(c.String("into"), r.Ledger().Current())
	o := repo.MergeOptions{
		Into: into, NoFF: c.Bool("no-ff") || a.message != "", Strict: c.Bool("strict"),
		Consistent: c.Bool("consistent"), Automatic: c.Bool("automatic"), Disclose: c.Bool("disclose"),
	}
	if c.Bool("dry-run") {
		return a.preview(r, source, o)
	}
	if a.request != nil {
		return a.branchError(r, source, a.ask(r, repo.Merge{Source: source, MergeOptions: o}))
	}
	return a.mergeFrom(r, source, o)
}

// mergeFrom merges a branch into o.Into and prints the result.
func (a *app) mergeFrom(r *repo.Repository, source string, o repo.MergeOptions) error {
	into := o.Into
	key, err := a.key()
	if err != nil {
		return err
	}
	o.Keep = true
	m, err := r.Merge(a.ctx, key, source, o)
	if fault.Is(err, fault.ExcludedCallsLost) {
		a.takenBack(m, into)
		question := fmt.Sprintf("%s of %s will be undone. Continue?", human.Plural(len(m.TakenBack), "call"), into)
		if err := a.confirm(question, "aergo merge "+human.ShellWord(source)+" --into "+human.ShellWord(into)+" --consistent --yes"); err != nil {
			return err
		}
		o.Keep = false
		m, err = r.Merge(a.ctx, key, source, o)
	}
	if err != nil {
		return a.branchError(r, source, a.askProducer(err, "merge "+human.ShellWord(source)))
	}
	a.mergeNotes(m, source, false)
	if m.Kind == "consistent" {
		return a.byCells(m, into)
	}
	if a.JSON {
		return a.emitMerge(m, into)
	}
	a.shortVerdicts(m)
	if err := a.overwritten(m, "This merge overwrites", into, "aergo diff "+m.Target.Short()+" "+m.Block.Short()); err != nil {
		return err
	}
	switch {
	case m.Kind == "up to date":
		a.Say("%s already has all blocks of %s.", into, source)
	case m.Kind == "fast-forward":
		a.Done("%s moved to block %s of %s (fast-forward).", into, m.Source.Short(), source)
	default:
		what := "Merge block " + m.Block.Short()
		if m.Blocks > 1 {
			what = fmt.Sprintf("%d merge blocks, the last one %s,", m.Blocks, m.Block.Short())
		}
		a.doneVerdicts(what, into, m)
	}
	_, err = a.joined(m, into)
	return err
}

// doneVerdicts prints how many transactions the block of a merge or cherry-pick has included.
func (a *app) doneVerdicts(block, into string, m repo.MergeResult) {
	tail := ""
	if m.Excluded > 0 {
		tail = " Excluded transactions changed nothing here."
	}
	a.Done("%s on %s: %d included, %d excluded.%s", block, into, m.Included, m.Excluded, tail)
}

// emitMerge prints a completed merge as JSON.
func (a *app) emitMerge(m repo.MergeResult, into string) error {
	j := jsonview.MergeOf(m)
	var err error
	if j.Joined, err = a.joined(m, into); err != nil {
		return err
	}
	if j.Overwritten, err = a.overwrittenRecords(m); err != nil {
		return err
	}
	return a.emit(j)
}

// mergeNotes prints what the user may not expect: the policy that chose the kind of merge,
// approvals, and who can read the source after it.
func (a *app) mergeNotes(m repo.MergeResult, source string, dry bool) {
	if how := map[string]string{"automatic": "Automatic", "consistent": "Consistent merge (by cell)"}[m.Kind]; m.Policy != "" && how != "" {
		a.Say("%s, by the policy of branch %s.", how, m.Policy)
	}
	if m.Missing > 0 {
		a.Say("Needs %s more: aergo approve %s", human.Plural(m.Missing, "approval"), source)
	} else if len(m.Approved) > 0 {
		a.Say("Approved by %s.", a.approvers(m.Approved))
	}
	if len(m.Shown) == 0 {
		return
	}
	names := slicesx.Map(m.Shown, a.Who)
	if who := strings.Join(names, ", "); dry {
		a.Say("This merge would show %s to %s, who cannot read it now. To allow that add --disclose.", source, who)
	} else {
		a.Say("This merge shows %s to %s, who could not read it before.", source, who)
	}
}

// shortVerdicts prints the first verdicts of a merge, and counts the rest.
func (a *app) shortVerdicts(m repo.MergeResult) {
	defer a.renumbered(m.Verdicts)
	if len(m.Verdicts) <= maxVerdicts {
		a.verdicts(m)
		return
	}
	rest := m.Verdicts[maxVerdicts:]
	m.Verdicts = m.Verdicts[:maxVerdicts]
	a.verdicts(m)
	counts := map[string]int{}
	for _, v := range rest {
		what := jsonview.VerdictWord(v)
		if what == "different" {
			what = "included, with another effect"
		}
		if v.Code != "" {
			what += " [" + v.Code + "]"
		}
		counts[what]++
	}
	parts := slicesx.Map(slices.Sorted(maps.Keys(counts)), func(what string) string { return fmt.Sprintf("%d %s", counts[what], what) })
	a.Say("  … and %d more: %s", len(rest), strings.Join(parts, ", "))
	if !m.Block.IsZero() {
		a.Next("to list all: aergo show %s", m.Block.Short())
	} else {
		a.Say("  After the merge, aergo show BLOCK lists all of them.")
	}
}

// renumbered warns if a call added other numbered rows than on its branch, and later calls were included. Their
// arguments still have the keys that the rows had there, and merge.Guard does not know a reference that the schema does not show.
func (a *app) renumbered(list []ledger.Verdict) {
	numbered := func(row ledger.RowDiff) bool {
		return row.Old == nil && slices.ContainsFunc(row.Key, func(v any) bool { _, ok := v.(int64); return ok })
	}
	i := slices.IndexFunc(list, func(v ledger.Verdict) bool { return v.Different && slices.ContainsFunc(v.Changes, numbered) })
	if i >= 0 && slices.ContainsFunc(list[i+1:], func(v ledger.Verdict) bool { return v.Included }) {
		a.Say("Check the calls after %s: it adds other rows here than on its source branch. If these rows get different keys here, later calls may refer to the wrong rows.", human.Clean(list[i].Text))
	}
}

// verdicts prints for each transaction of a merge whether it was included.
func (a *app) verdicts(m repo.MergeResult) {
	a.Columns(slicesx.Map(m.Verdicts, func(v ledger.Verdict) []string { return []string{"  " + human.Clean(v.Text), verdictText(v)} }))
}

func verdictText(v ledger.Verdict) string {
	switch {
	case !v.Included:
		return "excluded: " + reason(v.CallSummary)
	case v.Different:
		return "included, with another effect than on its branch"
	}
	return "included"
}

// receipts prints the verdicts of an existing merge block, with the gas, the changed rows and the
// source block of each transaction.
func (a *app) receipts(m ledger.Merged) {
	for _, v := range m.Verdicts {
		a.Say("  %s  %s", v.Transaction.Short(), human.Clean(v.Text))
		a.SayMessage("         ", v.Message)
		a.Say("           %s", verdictText(v))
		a.Say("           by %s, from block %s, %s, gas %d", a.Who(v.Account), v.From.Short(), human.Plural(int(v.Changed), "row"), v.Gas)
	}
}

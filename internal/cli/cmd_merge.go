package cli

import (
	"cmp"
	"crypto"
	"fmt"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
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
			&ucli.BoolFlag{Name: "disclose", Usage: "merge even if this shows the source or hidden data to accounts that cannot read it now"},
			&ucli.BoolFlag{Name: "dry-run", Aliases: []string{"preview"}, Usage: "show what would happen, and change nothing"},
			&ucli.BoolFlag{Name: "abort", Usage: "abort a merge that has open conflicts"},
			&ucli.BoolFlag{Name: "continue", Usage: "complete a merge whose conflicts are all resolved"},
			&ucli.BoolFlag{Name: "no-ff", Usage: "make a merge block even if a fast-forward is possible"},
			&ucli.BoolFlag{Name: "ff-only", Usage: "fail unless the merge is a fast-forward"},
			&ucli.BoolFlag{Name: "squash", Usage: "bring the net change of SRC as one transaction: --consistent with --no-ff"},
			&ucli.BoolFlag{Name: "all-or-nothing", Usage: "fail, and merge nothing, if a transaction would be excluded"},
			&ucli.BoolFlag{Name: "strict", Usage: "exclude transactions whose effect on this branch would differ from their effect on SRC"},
			flags.Careful(),
			flags.AllowChanged(),
		},
		Action: a.merge,
	}
}

func (a *app) merge(c *ucli.Context) error {
	if c.Bool("abort") || c.Bool("continue") {
		return a.endMerge(c)
	}
	for _, flag := range []string{"consistent", "squash"} {
		if c.Bool(flag) && (c.Bool("automatic") || c.Bool("strict")) {
			return fault.New(fault.InvalidChoice, "aergo merge SRC --"+flag, "--%s cannot be used with --automatic or --strict", flag)
		}
	}
	noFF := c.Bool("no-ff") || c.Bool("squash") || a.message != ""
	if noFF && c.Bool("ff-only") {
		return fault.New(fault.InvalidChoice, "aergo merge SRC --ff-only", "--ff-only makes no block, so it cannot be used with --no-ff, --squash or a message")
	}
	if c.Args().First() == "" {
		return fault.New(fault.InvalidArgument, "aergo merge SRC", "the name of the branch to merge is empty")
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	if a.request != nil && c.Bool("allow-changed") {
		return fault.New(fault.InvalidChoice, "Leave it out. The producer can run: aergo submit FILE --allow-changed", "--allow-changed cannot be requested")
	}
	r = flags.View(c, r)
	source, into := c.Args().First(), cmp.Or(c.String("into"), r.Ledger().Current())
	o := repo.MergeOptions{
		Into: into, NoFF: noFF, FFOnly: c.Bool("ff-only"), AllOrNothing: c.Bool("all-or-nothing"), Strict: c.Bool("strict"),
		Consistent: c.Bool("consistent") || c.Bool("squash"), Automatic: c.Bool("automatic"), Disclose: c.Bool("disclose"), Careful: c.Bool("careful"),
	}
	if c.Bool("dry-run") {
		return a.preview(r, source, o)
	}
	if a.request != nil {
		return a.requestMerge(r, source, o)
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
	o.Keep, o.Brief = true, !a.JSON
	if a.asksAboutLosses() {
		if err := a.confirmLosses(a.tryMerge(r, key, source, o), into); err != nil {
			return err
		}
	}
	m, err := r.Merge(a.ctx, key, source, o)
	if fault.Is(err, fault.NotProducer) && a.hosted() {
		return a.mergeOnHost(source, o, err)
	}
	if fault.Is(err, fault.ExcludedCallsLost) {
		a.merges().TakenBack(m, into)
		question := fmt.Sprintf("%s of %s will be undone. Continue?", human.Plural(len(m.TakenBack), "call"), into)
		if err := a.confirm(question, "aergo merge "+human.ShellWord(source)+" --into "+human.ShellWord(into)+" --consistent --yes"); err != nil {
			return err
		}
		o.Keep = false
		m, err = r.Merge(a.ctx, key, source, o)
	}
	if err != nil {
		command := "merge " + human.ShellWord(source)
		if o.Careful {
			command += " --careful"
		}
		return a.showStop(m, a.branchError(r, source, a.askProducer(err, command)))
	}
	return a.merged(m, source, into)
}

// tryMerge returns the dry run of a merge. The result is empty if that fails, because the merge itself then reports the error.
func (a *app) tryMerge(r *repo.Repository, key crypto.Signer, source string, o repo.MergeOptions) repo.MergeResult {
	o.DryRun = true
	tried, err := r.Merge(a.ctx, key, source, o)
	if fault.Is(err, fault.NotProducer) { // a host may make the merge
		tried, err = r.Merge(a.ctx, nil, source, o)
	}
	if err != nil {
		return repo.MergeResult{}
	}
	return tried
}

// merged prints the result of a merge.
func (a *app) merged(m repo.MergeResult, source, into string) (err error) {
	a.merges().Notes(m, source, false)
	if m.Kind == "consistent" {
		return a.byCells(m, into)
	}
	if a.JSON {
		return a.emitMerge(m, into)
	}
	a.merges().ShortVerdicts(m)
	older := into
	if m.Restarted {
		older = source
	}
	if err := a.merges().Overwritten(m, "This merge overwrites", older, "aergo diff "+m.Target.Short()+" "+m.Block.Short()); err != nil {
		return err
	}
	switch {
	case m.Kind == "up to date":
		a.Say("%s already has all blocks of %s.", into, source)
	case m.Kind == "fast-forward":
		a.Done("%s moved to block %s of %s (fast-forward).", into, m.Block.Short(), source)
	case m.Restarted:
		a.Done("Merge block %s on %s, whose own calls now follow those of %s: %d included, %d excluded.", m.Block.Short(), into, source, m.Included, m.Excluded)
		a.merges().Losses(m, true)
	default:
		what := "Merge block " + m.Block.Short()
		if slices.ContainsFunc(m.Verdicts, func(v ledger.Verdict) bool { return v.Restated }) {
			what = fmt.Sprintf("Merge block %s, after the restated edits,", m.Block.Short())
		} else if m.Blocks > 1 {
			what = fmt.Sprintf("%d merge blocks, the last one %s,", m.Blocks, m.Block.Short())
		}
		a.merges().DoneVerdicts(what, into, m)
	}
	_, err = a.joined(m, into)
	return err
}

// emitMerge prints a completed merge as JSON.
func (a *app) emitMerge(m repo.MergeResult, into string) error {
	j := jsonview.MergeOf(m)
	var err error
	if j.Joined, err = a.joined(m, into); err != nil {
		return err
	}
	if j.Overwritten, err = a.merges().OverwrittenRecords(m); err != nil {
		return err
	}
	return a.emit(j)
}

package vcs

import (
	"crypto"
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func RebaseCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "rebase", Usage: "replay a branch on top of another branch", ArgsUsage: "UPSTREAM", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "into", Usage: "rebase branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
			flags.Careful(),
			flags.AllowChanged(),
			flags.DropCalls(),
		},
		Action:       a.Action(runRebase),
		TakesMessage: true, Completes: cmdline.Branch, Copies: cmdline.MustFollow,
		Description: `Moves a branch to the head of the branch UPSTREAM, and replays the calls that UPSTREAM lacks. If
some of the branch's calls fail there, or failed when it was merged, a rebase asks whether to
drop them, or needs --drop-calls. main and protected branches cannot be rebased.

If the branch is pushed or registered, or has resolved conflicts or erased calls, the rebase makes
one merge block on top of UPSTREAM, so you can push it as usual.`,
	}
}

func runRebase(a *command.Context, c *ucli.Context) error {
	r, key, err := a.OpenSigning()
	if err != nil {
		return err
	}
	r = flags.View(c, r)
	upstream := c.Args().First()
	if !c.Bool("dry-run") {
		if err := sending.RequireBlocks(a, r, upstream); err != nil {
			return err
		}
	}
	o := repo.RebaseOptions{Into: c.String("into"), DryRun: true}
	res, err := r.RebaseWith(a.Ctx, key, upstream, o)
	if err != nil {
		return a.BranchError(r, upstream, err)
	}
	stops := len(res.Conflicts) > 0
	if !a.JSON && !stops {
		a.Merges().Verdicts(res.MergeResult)
		if err := a.Merges().Overwritten(res.MergeResult, "This rebase would overwrite", upstream, "aergo rebase "+human.ShellWord(upstream)+" --dry-run --json"); err != nil {
			return err
		}
	}
	if !c.Bool("dry-run") && (res.From != res.To || stops) {
		if err := confirmRebase(a, res, upstream); err != nil {
			return err
		}
		o.DryRun = false
		res, err = rebase(a, r, key, upstream, o)
		if err != nil {
			return merging.ShowStop(a, res.MergeResult, jsonview.RebaseOf(res), err)
		}
		a.NoteMerge(res.MergeResult)
	}
	stops = len(res.Conflicts) > 0
	if stops {
		a.Status = 1
	}
	switch {
	case a.JSON:
		j := jsonview.RebaseOf(res)
		if j.Merge.Overwritten, err = a.Merges().OverwrittenRecords(res.MergeResult); err != nil {
			return err
		}
		if !c.Bool("dry-run") {
			if j.Merge.Joined, err = merging.Joined(a, res.MergeResult, res.Branch); err != nil {
				return err
			}
		}
		return a.Emit(j)
	case stops:
		a.Merges().ConflictLines(res.Conflicts)
		a.Say("Dry run, this would happen: %s.", mergeview.WouldBe(res.MergeResult))
		return nil
	case res.Kind == "up to date":
		a.Say("%s already starts from the head of %s.", res.Branch, upstream)
		return nil
	}
	what := fmt.Sprintf("%s now starts from block %s of %s", res.Branch, res.Target.Short(), upstream)
	if len(res.Verdicts) > 0 {
		what += ": " + mergeview.Tally(res.MergeResult)
	}
	if c.Bool("dry-run") {
		a.Say("Dry run, this would happen: %s.", what)
		return nil
	}
	a.Done("%s.", what)
	a.Merges().Notes(res.MergeResult, upstream, false)
	a.Say("The old head was %s. To keep it under another name: aergo branch NAME %s", res.From.Short(), res.From.Short())
	_, err = merging.Joined(a, res.MergeResult, res.Branch)
	return err
}

// rebase makes the rebase, and follows the setting merge.careful if that has conflicts.
func rebase(a *command.Context, r *repo.Repository, key crypto.Signer, upstream string, o repo.RebaseOptions) (repo.RebaseResult, error) {
	res, stop := r.RebaseWith(a.Ctx, key, upstream, o)
	if len(res.Conflicts) == 0 {
		return res, stop
	}
	answered, err := sending.AnswerConflicts(a, r, o.Into, res.MergeResult, stop)
	res.MergeResult = answered
	if err != nil {
		return res, err
	}
	res.To, err = r.Ledger().Resolve(res.Branch)
	return res, err
}

// confirmRebase asks before a rebase undoes calls of the branch.
func confirmRebase(a *command.Context, tried repo.RebaseResult, upstream string) error {
	if len(tried.Conflicts) > 0 || tried.Excluded == 0 {
		return nil
	}
	loss := fmt.Sprintf("%s of %s will be undone", human.Plural(tried.Excluded, "call"), tried.Branch)
	next := "To accept that: aergo rebase " + human.ShellWord(upstream) + " --into " + human.ShellWord(tried.Branch) + " --drop-calls"
	return a.AcceptLoss(loss, "drop-calls", next)
}

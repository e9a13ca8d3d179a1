package cli

import (
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
)

func (a *app) rebaseCommand() *ucli.Command {
	return &ucli.Command{
		Name: "rebase", Usage: "replay a branch on top of another branch", ArgsUsage: "UPSTREAM", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "into", Usage: "rebase branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
			flags.AllowChanged(),
		},
		Action: a.rebase,
	}
}

func (a *app) rebase(c *ucli.Context) error {
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	r = flags.View(c, r)
	upstream, into := c.Args().First(), c.String("into")
	res, err := r.Rebase(a.ctx, key, upstream, into, true)
	if err != nil {
		return a.branchError(r, upstream, err)
	}
	if !a.JSON {
		a.merges().Verdicts(res.MergeResult)
		if err := a.merges().Overwritten(res.MergeResult, "This rebase would overwrite", upstream, "aergo rebase "+human.ShellWord(upstream)+" --dry-run --json"); err != nil {
			return err
		}
	}
	if !c.Bool("dry-run") && res.From != res.To {
		if res.Excluded > 0 {
			question := fmt.Sprintf("%s of %s will be undone. Continue?", human.Plural(res.Excluded, "call"), res.Branch)
			if err := a.confirm(question, "aergo rebase "+human.ShellWord(upstream)+" --into "+human.ShellWord(res.Branch)+" --yes"); err != nil {
				return err
			}
		}
		if res, err = r.Rebase(a.ctx, key, upstream, into, false); err != nil {
			return err
		}
	}
	switch {
	case a.JSON:
		j := jsonview.RebaseOf(res)
		if j.Merge.Overwritten, err = a.merges().OverwrittenRecords(res.MergeResult); err != nil {
			return err
		}
		if !c.Bool("dry-run") {
			if j.Merge.Joined, err = a.joined(res.MergeResult, res.Branch); err != nil {
				return err
			}
		}
		return a.emit(j)
	case res.Kind == "up to date":
		a.Say("%s already starts from the head of %s.", res.Branch, upstream)
		return nil
	}
	what := fmt.Sprintf("%s now starts from block %s of %s", res.Branch, res.Target.Short(), upstream)
	if len(res.Verdicts) > 0 {
		what += fmt.Sprintf(": %d included, %d excluded", res.Included, res.Excluded)
	}
	if c.Bool("dry-run") {
		a.Say("Dry run, this would happen: %s.", what)
		return nil
	}
	a.Done("%s.", what)
	a.merges().Notes(res.MergeResult, upstream, false)
	a.Say("The old head was %s. To keep it under another name: aergo branch NAME %s", res.From.Short(), res.From.Short())
	_, err = a.joined(res.MergeResult, res.Branch)
	return err
}

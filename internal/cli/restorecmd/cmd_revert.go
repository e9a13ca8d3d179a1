package restorecmd

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// RevertCommand returns aergo revert.
func (a Env) RevertCommand() *ucli.Command {
	return &ucli.Command{
		Name: "revert", Usage: "undo the changes of blocks or a transaction with a new block", ArgsUsage: "[REV] | A..B", Category: "history",
		Flags: withCommonFlags(&ucli.StringFlag{Name: "tx", Usage: "revert only transaction `ID`"}),
		Action: func(c *ucli.Context) error {
			if c.NArg() == 0 && c.String("tx") == "" {
				return fault.New(fault.InvalidArgument, "aergo revert main", "revert needs a revision, or --tx ID")
			}
			r, key, err := a.open()
			if err != nil {
				return err
			}
			rev := c.Args().First()
			res, err := r.Revert(a.Ctx, key, rev, repo.RevertOptions{Into: c.String("into"), Transaction: c.String("tx"), DryRun: c.Bool("dry-run"), Brief: !a.JSON})
			if err != nil {
				return a.BranchError(r, rev, err)
			}
			return a.reverted(res, rev, cmp.Or(c.String("into"), r.Ledger().Current()), c.Bool("dry-run"))
		},
	}
}

func (a Env) reverted(res repo.RevertResult, rev, into string, dry bool) error {
	if len(res.Conflicts) > 0 {
		*a.Status = 1
	}
	if a.JSON {
		return a.Emit(jsonview.RevertOf(res))
	}
	if len(res.Conflicts) > 0 {
		a.Merges().ConflictLines(res.Conflicts)
		a.Say("%s: these rows were changed later, or the contract does not allow the old values. No block was made.", human.Plural(len(res.Conflicts), "conflict"))
		return nil
	}
	if len(res.Changes) < res.Counts.Rows() {
		a.firstRows(res.Changes, res.Counts)
	} else {
		a.Merges().DiffLines(res.Changes)
	}
	if dry {
		a.Say("Dry run, this would happen: %s.", human.CountSummary(res.Counts))
		return nil
	}
	what := res.Of.Short()
	if strings.Contains(rev, "..") {
		what = res.Since.Short() + ".." + what
	}
	if res.Block.IsZero() {
		a.Done("Reverted %s in this replica of %s: %s.", what, into, human.CountSummary(res.Counts))
		a.NextPush()
		return nil
	}
	a.Done("Reverted %s in block %s on %s: %s.", what, res.Block.Short(), into, human.CountSummary(res.Counts))
	return nil
}

package cli

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) revertCommand() *ucli.Command {
	return &ucli.Command{
		Name: "revert", Usage: "undo the changes of blocks or a transaction with a new block", ArgsUsage: "[REV] | A..B", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "tx", Usage: "revert only transaction `ID`"},
			&ucli.StringFlag{Name: "into", Usage: "on branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
		},
		Action: func(c *ucli.Context) error {
			if c.NArg() == 0 && c.String("tx") == "" {
				return fault.New(fault.InvalidArgument, "aergo revert main", "revert needs a revision, or --tx ID")
			}
			r, key, err := a.openSigning()
			if err != nil {
				return err
			}
			rev := c.Args().First()
			if a.pushes() {
				r = r.Ahead()
			}
			res, err := r.Revert(a.ctx, key, rev, repo.RevertOptions{Into: c.String("into"), Transaction: c.String("tx"), DryRun: c.Bool("dry-run")})
			if err != nil {
				return a.branchError(r, rev, err)
			}
			return a.reverted(res, cmp.Or(c.String("into"), r.Ledger().Current()), c.Bool("dry-run"))
		},
	}
}

func (a *app) reverted(res repo.RevertResult, into string, dry bool) error {
	if len(res.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		return a.emit(jsonview.RevertOf(res))
	}
	if len(res.Conflicts) > 0 {
		a.merges().ConflictLines(res.Conflicts)
		a.Say("%s: these rows were changed later, or the contract does not allow the old values. No block was made.", human.Plural(len(res.Conflicts), "conflict"))
		return nil
	}
	a.merges().DiffLines(res.Changes)
	if dry {
		a.Say("Dry run, this would happen: %s.", human.ChangeSummary(res.Changes))
		return nil
	}
	what := res.Of.Short()
	if strings.Contains(a.cmd.Args().First(), "..") {
		what = res.Since.Short() + ".." + what
	}
	if res.Block.IsZero() {
		a.Done("Reverted %s in this replica of %s: %s.", what, into, human.ChangeSummary(res.Changes))
		a.nextPush()
		return nil
	}
	a.Done("Reverted %s in block %s on %s: %s.", what, res.Block.Short(), into, human.ChangeSummary(res.Changes))
	return nil
}

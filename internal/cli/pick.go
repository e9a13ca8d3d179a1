package cli

import (
	"cmp"
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) cherryPickCommand() *ucli.Command {
	return &ucli.Command{
		Name: "cherry-pick", Usage: "run chosen transactions of another branch on this one", ArgsUsage: "[REV|A..B]", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringSliceFlag{Name: "tx", Usage: "pick transaction `ID`"},
			&ucli.StringFlag{Name: "contract", Usage: "pick calls and deploys of contract `C`"},
			&ucli.StringFlag{Name: "author", Usage: "pick transactions that `WHO` signed"},
			&ucli.StringFlag{Name: "into", Usage: "pick into branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
			&ucli.BoolFlag{Name: "allow-empty", Usage: "make the block even if all transactions are excluded"},
			&ucli.BoolFlag{Name: "disclose", Usage: "pick even if this shows transactions to accounts that cannot read them now"},
			&ucli.BoolFlag{Name: "skip-changed", Usage: "leave out calls whose meaning has changed since they were made"},
			allowChangedFlag(),
		},
		Action: a.cherryPick,
	}
}

func allowChangedFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "allow-changed", Usage: "run calls even if their meaning has changed since they were made"}
}

// allowChanged returns the view of a repository that --allow-changed asks for.
func allowChanged(c *ucli.Context, r *repo.Repository) *repo.Repository {
	if c.Bool("allow-changed") {
		return r.AllowChanged()
	}
	return r
}

func (a *app) cherryPick(c *ucli.Context) error {
	rev := c.Args().First()
	o := repo.PickOptions{Into: c.String("into"), Transactions: c.StringSlice("tx"), Contract: c.String("contract"),
		DryRun: c.Bool("dry-run"), Empty: c.Bool("allow-empty"), Disclose: c.Bool("disclose"), SkipChanged: c.Bool("skip-changed")}
	if o.SkipChanged && c.Bool("allow-changed") {
		return fault.New(fault.InvalidChoice, "aergo cherry-pick ..SRC --skip-changed", "--skip-changed cannot be used with --allow-changed")
	}
	if rev == "" && len(o.Transactions) == 0 {
		return fault.New(fault.InvalidArgument, "aergo cherry-pick eu", "cherry-pick needs a revision, or --tx ID")
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	if who := c.String("author"); who != "" {
		if o.Author, err = a.accountOf(who); err != nil {
			return err
		}
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	m, err := allowChanged(c, r).CherryPick(a.ctx, key, rev, o)
	if err != nil {
		return a.branchError(r, rev, err)
	}
	return a.pickedLines(m, cmp.Or(o.Into, r.Ledger().Current()), o.DryRun)
}

func (a *app) pickedLines(m repo.MergeResult, into string, dry bool) error {
	if m.Excluded > 0 {
		a.status = 1
	}
	if dry {
		m.Joined = nil // no file is written
	}
	if a.JSON {
		return a.emitMerge(m, into)
	}
	a.verdicts(m)
	for _, c := range m.Skipped {
		a.Say("  %s by %s  skipped: %s", human.Clean(c.Text), a.Who(c.Account), reason(c))
	}
	does, all := "This cherry-pick overwrites", "aergo diff "+m.Target.Short()+" "+m.Block.Short()
	if m.Block.IsZero() {
		does, all = "This cherry-pick would overwrite", "the same command with --json"
	}
	if err := a.overwritten(m, does, into, all); err != nil {
		return err
	}
	switch {
	case dry:
		a.Say("Dry run, this would happen: %d included, %d excluded%s.", m.Included, m.Excluded, left(m))
	case m.Block.IsZero() && len(m.Skipped) > 0:
		a.Say("All transactions were skipped or excluded, so no block was made.")
	case m.Block.IsZero():
		a.Say("All transactions were excluded, so no block was made.")
	default:
		a.doneVerdicts("Block "+m.Block.Short(), into, m)
	}
	_, err := a.joined(m, into)
	return err
}

// left describes how many transactions a dry run did not compute.
func left(m repo.MergeResult) string {
	if m.Left == 0 {
		return ""
	}
	return fmt.Sprintf(" in the first block; %d more would follow in later blocks", m.Left)
}

func (a *app) revertCommand() *ucli.Command {
	return &ucli.Command{
		Name: "revert", Usage: "undo the changes of a block or transaction with a new block", ArgsUsage: "[REV]", Category: "history",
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
		a.conflictLines(res.Conflicts)
		a.Say("%s: these rows were changed later, or the contract does not allow the old values. No block was made.", human.Plural(len(res.Conflicts), "conflict"))
		return nil
	}
	a.diffLines(res.Changes)
	if dry {
		a.Say("Dry run, this would happen: %s.", human.ChangeSummary(res.Changes))
		return nil
	}
	if res.Block.IsZero() {
		a.Done("Reverted %s in this copy of %s: %s.", res.Of.Short(), into, human.ChangeSummary(res.Changes))
		a.nextPush()
		return nil
	}
	a.Done("Reverted %s in block %s on %s: %s.", res.Of.Short(), res.Block.Short(), into, human.ChangeSummary(res.Changes))
	return nil
}

func (a *app) undoCommand() *ucli.Command {
	return &ucli.Command{
		Name: "undo", Usage: "remove your newest blocks from a branch", ArgsUsage: "[N|REV]", Category: "history",
		Flags: []ucli.Flag{&ucli.StringFlag{Name: "into", Usage: "on branch `B`, not the current one"}},
		Action: func(c *ucli.Context) error {
			n, rev := 1, ""
			if text := c.Args().First(); text != "" {
				if _, err := fmt.Sscanf(text, "%d", &n); err != nil || fmt.Sprint(n) != text || len(text) > 6 {
					n, rev = 0, text
				}
			}
			r, key, err := a.openSigning()
			if err != nil {
				return err
			}
			if done, err := a.undoWaiting(r, c.String("into"), n); done || err != nil {
				return err
			}
			res, err := r.Undo(a.ctx, key, c.String("into"), n, rev)
			if err != nil {
				return err
			}
			a.undone(res)
			a.Done("The head of %s is now block %s; before it was %s. To bring the blocks back: aergo branch NAME %s", res.Branch, res.To.Short(), res.From.Short(), res.From.Short())
			return a.document(jsonview.UndoOf(res))
		},
	}
}

// undone lists removed blocks with their transactions.
func (a *app) undone(res repo.UndoResult) {
	for _, e := range res.Undone {
		a.Say("  block %s", e.ID.Short())
		for _, c := range e.Calls {
			a.Say("    %s  %s", c.Transaction.Short(), a.callLine(c, e.Producer))
		}
	}
}

func (a *app) rebaseCommand() *ucli.Command {
	return &ucli.Command{
		Name: "rebase", Usage: "restart a branch from the head of another branch", ArgsUsage: "UPSTREAM", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "into", Usage: "rebase branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
		},
		Action: a.rebase,
	}
}

func (a *app) rebase(c *ucli.Context) error {
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	upstream, into := c.Args().First(), c.String("into")
	res, err := r.Rebase(a.ctx, key, upstream, into, true)
	if err != nil {
		return a.branchError(r, upstream, err)
	}
	if !a.JSON {
		a.verdicts(res.MergeResult)
		if err := a.overwritten(res.MergeResult, "This rebase would overwrite", upstream, "aergo rebase "+human.ShellWord(upstream)+" --dry-run --json"); err != nil {
			return err
		}
	}
	if !c.Bool("dry-run") && res.From != res.To {
		if res.Excluded > 0 {
			question := fmt.Sprintf("%s of %s will no longer count. Continue?", human.Plural(res.Excluded, "call"), res.Branch)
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
		if j.Merge.Overwritten, err = a.overwrittenRecords(res.MergeResult); err != nil {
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
	a.Say("The old head was %s. To keep it under another name: aergo branch NAME %s", res.From.Short(), res.From.Short())
	_, err = a.joined(res.MergeResult, res.Branch)
	return err
}

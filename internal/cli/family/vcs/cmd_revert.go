package vcs

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func RevertCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "revert", Usage: "undo the changes of blocks or a transaction with a new block", ArgsUsage: "[REV] | A..B", Category: "history",
		Flags: append(withRestoreFlags(&ucli.StringFlag{Name: "tx", Usage: "revert only transaction `ID`"}),
			&ucli.BoolFlag{Name: "keep-schema", Usage: "revert the rows of a block that has also changed a schema"}),
		Action:       a.Action(runRevert),
		TakesMessage: true, Completes: cmdline.Revisions, Copies: cmdline.MustFollow,
		Description: `Undoes the rows of an earlier change, which is one line of aergo log. Any block of an import or
another large change stands for all of it. The tables and columns that an import has made stay.
A..B reverts the blocks of B that are not in A. All of a revert takes effect, or nothing.

If a cell has changed again since the block that you revert, aergo revert reports a conflict and
creates no block. A counter column (MERGE RULE DELTA) is an exception: the reverted change is
subtracted from its current value.

Reverting a merge undoes all of its changes. Merging the branch again does not restore them; revert
the revert instead. If a merge has changed a contract, --keep-schema reverts its rows, and prints the
statements that drop its new tables and columns. If it has converted values, as when an import has
widened a column, use aergo restore.

In a tracked SQLite file, a revert follows its rows through a VACUUM, a rename or a merge that has
renumbered them. It also undoes a schema change. It stops if it would drop values that were written
later, or break a foreign key, view, trigger or index.

Whoever may write the rows with SQL can revert them, as an ordinary edit. A table with a trigger or a
FILE column needs the contract's owner, or for each changed column the role named in its RESOLVE ROLE
clause.`,
	}
}

func runRevert(a *command.Context, c *ucli.Context) error {
	if c.NArg() == 0 && c.String("tx") == "" {
		return fault.New(fault.InvalidArgument, "aergo revert main", "revert needs a revision, or --tx ID")
	}
	r, key, err := openForRestoring(a)
	if err != nil {
		return err
	}

	rev := c.Args().First()
	o := repo.RevertOptions{Into: c.String("into"), Transaction: c.String("tx"), DryRun: c.Bool("dry-run"), Brief: !a.JSON, KeepSchema: c.Bool("keep-schema")}
	pinned, err := fetchBeforeRevert(a, r, rev, o)
	if err != nil {
		return a.BranchError(r, rev, err)
	}
	res, err := r.Revert(a.Ctx, key, pinned, o)
	if err != nil && o.Transaction == "" {
		err = withSchemaAdvice(r.Ledger(), res, rev, err)
	}
	if err != nil {
		return a.BranchError(r, rev, err)
	}
	if err := sayReverted(a, res, rev, cmp.Or(o.Into, r.Ledger().Current()), o.DryRun); err != nil || !o.KeepSchema || len(res.Conflicts) > 0 {
		return err
	}

	advice, err := schemaAdvice(r.Ledger(), res)
	if advice != "" {
		a.Note("The schema stays. %s", advice)
	}
	return err
}

// fetchBeforeRevert fetches if the revert goes to a host at once, so that it is planned on the newest rows. It returns the revision with the
// blocks that it has named before, because HEAD must not come to mean a colleague's change.
func fetchBeforeRevert(a *command.Context, r *repo.Repository, rev string, o repo.RevertOptions) (string, error) {
	into := cmp.Or(o.Into, r.Ledger().Current())
	if !hosts.Direct(a) || client.Produces(r, a.Account(), into) || a.HasWaiting(into) { // a fetch would replace the provisional blocks
		return rev, nil
	}

	from, to, isRange := strings.Cut(rev, "..")
	if strings.HasPrefix(to, ".") { // the revert says what is wrong with A...B
		return rev, nil
	}
	pinned, err := client.PinRevision(r, from)
	if err != nil {
		return "", err
	}
	if isRange {
		last, err := client.PinRevision(r, cmp.Or(to, into))
		if err != nil {
			return "", err
		}
		pinned += ".." + last
	}
	return pinned, rights.RefreshForWrite(a)
}

func sayReverted(a *command.Context, res repo.RevertResult, rev, into string, dry bool) error {
	if len(res.Conflicts) > 0 {
		a.Status = 1
	}
	if a.JSON {
		return a.Emit(jsonview.RevertOf(res))
	}
	if len(res.Conflicts) > 0 {
		a.Merges().ConflictLines(res.Conflicts)
		a.Say("%s: these rows were changed later, or the schema does not allow the old values. No block was made.", human.Plural(len(res.Conflicts), "conflict"))
		a.Note("Revert the later changes first, or edit the rows yourself. A merge can be such a change, if it has replaced a parent row.")
		return nil
	}
	a.Merges().Reverted(res.Changes, res.Counts, allRowsCommand(res.Block, dry))
	for _, name := range res.Altered {
		a.Say("~ schema of %s", human.Clean(name))
	}
	if dry {
		a.Say("Dry run, this would happen: %s.", human.CountSummary(res.Counts))
		return nil
	}
	what := res.Of.Short()
	if strings.Contains(rev, "..") || res.IsInParts {
		what = res.Since.Short() + ".." + what
	}
	if res.IsImport {
		what = "the import " + what
	}
	if res.Block.IsZero() {
		a.Done("Reverted %s in this replica of %s: %s.", what, into, human.CountSummary(res.Counts))
		sending.NextPush(a)
		return nil
	}
	a.Done("Reverted %s in block %s on %s: %s.", what, res.Block.Short(), into, human.CountSummary(res.Counts))
	return nil
}

// allRowsCommand returns the command that lists all rows of a revert. block is zero unless it has made one.
func allRowsCommand(block objectstore.Hash, dry bool) string {
	switch {
	case dry:
		return "the same command with --json"
	case block.IsZero():
		return "aergo diff"
	}
	return "aergo log -p -n 1 " + block.Short()
}

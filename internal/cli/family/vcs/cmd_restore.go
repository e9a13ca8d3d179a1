package vcs

import (
	"cmp"
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func RestoreCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "restore", Usage: "bring rows back to a time or block, with a new block", ArgsUsage: "REV [CONTRACT|TABLE…]", Category: "history",
		Flags: append(withRestoreFlags(&ucli.BoolFlag{Name: "deleted", Usage: "only bring back deleted rows, and keep all present ones"}),
			&ucli.BoolFlag{Name: "in-parts", Usage: "give validators more rows than fit one block in parts, which stay after a failure"}),
		Action:       a.Action(runRestore),
		TakesMessage: true, Rights: sending.Fetches, Completes: cmdline.Revisions, Copies: cmdline.MustFollow,
		Description: `Gives the rows of a branch the values that they had at REV, which is a block, a tag or a time. It
shows the changes, asks, and signs a new block. Name contracts or tables to leave all others alone.
TABLE is CONTRACT.TABLE, or only the table's name if no other contract has it. With --deleted, the
rows that were written since REV stay, too.

A clone fetches first, and main~1 stays the block that it was before. If the origin cannot be
reached, the command says so, and undoes only the changes that the clone has.

History, code, roles, and newer tables and columns stay. A dropped table is created again. A table
that was migrated or has lost a column is restored only if you name it.

You need the same rights as for aergo revert. Constraints, APPEND ONLY and OWNER MAY NOT hold. In a
tracked SQLite file, it stops if it would break a foreign key, view, trigger or index.`,
	}
}

func runRestore(a *command.Context, c *ucli.Context) error {
	rev := c.Args().First()
	if rev == "" {
		return fault.New(fault.InvalidArgument, "aergo restore main~1 --dry-run", "restore needs a time or a block")
	}
	r, key, err := openForRestoring(a)
	if err != nil {
		return err
	}
	dry := c.Bool("dry-run")
	o := repo.RestoreOptions{Into: cmp.Or(c.String("into"), r.Ledger().Current()), Only: c.Args().Tail(), Deleted: c.Bool("deleted"), DryRun: dry || !c.Bool("yes")}
	o.InParts = c.Bool("in-parts")
	if rev, err = fetchBeforeRestore(a, r, rev, o.Into); err != nil {
		return err
	}
	if o.Only, err = restoredNames(r, rev, o); err != nil {
		return err
	}
	res, err := r.RestoreRows(a.Ctx, key, rev, o)
	if fault.Is(err, fault.NoSuchObject) && strings.Contains(rev, ".") { // a table, or a file as in Git
		return fault.New(fault.NoSuchObject, "Name the time or block first: aergo restore REV CONTRACT.TABLE", "%w", err)
	}
	if fault.Is(err, fault.ForeignKeyViolation) && len(o.Only) > 0 {
		return fault.New(fault.ForeignKeyViolation, "If a foreign key connects these rows with another table, name that too, or the whole contract.", "%w", err)
	}
	if err != nil {
		return withFlagsOfRestore(a, err, o.Into, dry)
	}
	previewRestore(a, res, o.Into)
	if o.DryRun && !dry && changesText(res) && len(res.Conflicts) == 0 {
		if err := a.Confirm("Restore them?", confirmedRestore(res, o)); err != nil {
			return err
		}
		o.DryRun, o.Effect = false, res.Effect
		if res, err = r.RestoreRows(a.Ctx, key, res.To.ID.String(), o); err != nil {
			return err
		}
	}
	if !dry && len(res.Conflicts) == 0 {
		for _, rows := range res.Missing {
			a.LeftUndone("%s", human.Clean(rows))
		}
	}
	return sayRestored(a, res, o)
}

// fetchBeforeRestore fetches if another replica makes the blocks of a branch, because a restore undoes only the changes that it sees.
// It returns the revision to restore.
func fetchBeforeRestore(a *command.Context, r *repo.Repository, rev, into string) (_ string, err error) {
	if !places.HasServer(a) || client.Produces(r, a.Account(), into) {
		return rev, nil
	}

	countsFromHead := strings.ContainsAny(rev, "~^") && !strings.ContainsAny(rev, "@#")
	if countsFromHead { // a time is not pinned, because the fetch may bring its block
		pinned, isWaiting, err := client.PinInPresent(a.Ctx, r, rev, into)
		if err != nil || isWaiting { // no fetched block comes after a waiting change
			return rev, err
		}
		rev = pinned
	}
	_, err = sending.TryFetchFirst(a)
	return rev, err
}

// withFlagsOfRestore completes advice that ends with another restore, so that this keeps the branch and stays a dry run.
func withFlagsOfRestore(a *command.Context, err error, into string, isDryRun bool) error {
	if !fault.Advises(err, fault.RestoreOthers) {
		return err
	}
	f := fault.Of(err)
	next := f.Next + merging.IntoFlag(a, into)
	if isDryRun {
		next += " --dry-run"
	}
	return fault.New(f.ID, next, "%s", f.What)
}

// restoredNames adds the contract to each table in o.Only that lacks it. A contract of that name comes first. The restore reports
// the names that mean nothing.
func restoredNames(r *repo.Repository, rev string, o repo.RestoreOptions) ([]string, error) {
	revs := []string{o.Into}
	if _, err := r.Ledger().Resolve(rev); err == nil { // otherwise it names a block only on o.Into, or the restore fails
		revs = append(revs, rev)
	}

	names := slices.Clone(o.Only)
	for i, name := range names {
		isContractAt := func(rev string) bool {
			_, _, err := r.Ledger().Contract(rev, strings.ToLower(name))
			return err == nil
		}
		if strings.Contains(name, ".") || slices.ContainsFunc(revs, isContractAt) {
			continue
		}
		table, err := command.OnlyTableNamed(r, name, revs...)
		if err != nil {
			return nil, err
		}
		names[i] = cmp.Or(table, name)
	}
	return names, nil
}

func changesText(res repo.RestoreResult) bool { return len(res.Counts)+len(res.Created) > 0 }

// confirmedRestore returns the command that makes a restore without a question.
func confirmedRestore(res repo.RestoreResult, o repo.RestoreOptions) string {
	words := append([]string{"aergo", "restore", res.To.ID.Short()}, o.Only...)
	if o.Deleted {
		words = append(words, "--deleted")
	}
	if o.InParts {
		words = append(words, "--in-parts")
	}
	return strings.Join(slicesx.Map(append(words, "--into", o.Into, "--yes"), human.ShellWord), " ")
}

func previewRestore(a *command.Context, res repo.RestoreResult, into string) {
	a.Say("Back to block #%d %s of %s, %s: %s.", res.To.Number, res.To.ID.Short(), into, a.Date(time.UnixMilli(res.To.Time)), human.CountSummary(res.Counts))
	for _, table := range res.Created {
		a.Say("+ table %s, with its indexes and triggers", human.Clean(table))
	}
	a.Merges().Reverted(res.Changes, res.Counts, "aergo diff "+human.ShellWord(into)+" "+res.To.ID.Short())
	for _, note := range res.Notes {
		a.Say("%s", human.Clean(note))
	}
}

func sayRestored(a *command.Context, res repo.RestoreResult, o repo.RestoreOptions) error {
	if len(res.Conflicts) > 0 {
		a.Status = 1
	}
	switch rows := human.Plural(res.Counts.Rows(), "row"); {
	case a.JSON:
		return a.Emit(jsonview.RestoreOf(res))
	case len(res.Conflicts) > 0:
		a.Merges().ConflictLines(res.Conflicts)
		a.Say("%s: the old rows do not fit the other rows, or the present contract. No block was made.", human.Plural(len(res.Conflicts), "conflict"))
	case !changesText(res):
		a.Say("There is nothing to restore.")
	case o.DryRun && res.InParts:
		a.Say("Dry run: nothing was changed. So many rows need several blocks, and their constraints are checked only then.")
	case o.DryRun:
		a.Say("Dry run: nothing was changed.")
	case res.Block.IsZero():
		a.Done("Restored %s in this replica of %s.", rows, o.Into)
		sending.NextPush(a)
	default:
		a.Done("Restored %s in block %s on %s. The block before the restore is %s.", rows, res.Block.Short(), o.Into, res.Target.Short())
	}
	return nil
}

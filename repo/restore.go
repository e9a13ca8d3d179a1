package repo

import (
	"cmp"
	"context"
	"crypto"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/rewind"
)

// RestoreOptions choose the rows to restore, and the branch.
type RestoreOptions struct {
	Into    string           // branch; empty: the current one
	Only    []string         // names of the form CONTRACT or CONTRACT.TABLE; empty: all
	Deleted bool             // only bring back the rows that are missing, and keep all present ones
	DryRun  bool             // write nothing
	InParts bool             // validators may get many rows in parts, which take effect one by one
	Effect  objectstore.Hash // if set, fail unless the changes are those of the dry run with this Effect
}

// RestoreResult is the result of RestoreRows, or of its dry run.
type RestoreResult struct {
	To     branch.Block     // whose rows come back
	Target objectstore.Hash // head before the restore
	Block  objectstore.Hash // the last new one; zero if none was made, or if the transactions wait for Push
	Effect objectstore.Hash // identifies the changes

	Counts    ledger.ChangeCounts
	Changes   []ledger.RowDiff // the first 10,000
	Created   []string         // the dropped tables that come back, as CONTRACT.TABLE
	Notes     []string         // sentences about what stays as it is
	Missing   []string         // the Notes about rows that do not come back, so that the restore is incomplete
	Conflicts []Conflict       // the declarations that the rows would break; then nothing was changed
	InParts   bool             // it takes several blocks, whose constraints a dry run does not check
}

// RestoreRows gives the rows of a branch the values that they had at an earlier revision of it, with new signed transactions. History, code,
// roles and newer tables stay. A dropped table is created again, and erased values do not come back.
//
// It needs the rights of [Repository.Revert], or for a plain database those of a writer, and removes no row of an APPEND ONLY table. It fails
// with AG0724 if the old rows do not fit a table. If a table was migrated or has lost a column, Only must have its name.
// It also fails with AG0724 if the file of a plain database would get a broken foreign key, view, trigger or index, or if a restored row would
// refer to a number that a newer row has taken.
//
// All of it takes effect, or nothing. Validators refuse more rows than fit one block (AG0723), except with InParts. After a failure in
// parts, the same call restores the rest.
func (r *Repository) RestoreRows(ctx context.Context, key crypto.Signer, rev string, o RestoreOptions) (res RestoreResult, err error) {
	r = r.live()
	if err := r.admitWriteUnless(ctx, o.DryRun, &o.Into); err != nil {
		return res, err
	}

	present, err := r.Present(ctx, o.Into)
	if err != nil {
		return res, err
	}
	if res.To, err = blockOn(present.ledger, o.Into, rev); err != nil {
		return res, err
	}
	r = r.WithMessage(cmp.Or(r.message, fmt.Sprintf("Restore rows of block #%d %s", res.To.Number, res.To.ID.Short())))
	w := rewinder{dryRun: o.DryRun, maySplit: o.InParts, makePlan: func(d *draft) (*rewind.Plan, error) {
		res.Target = d.Parent().ID
		return d.planRestore(ctx, res.To, o)
	}}
	if w.signer, err = r.unrestrictedSigner(key, o.Into, "restore rows"); err == nil {
		err = w.run(ctx)
	}
	if res.Block = w.block; err == nil {
		res.Effect, res.Counts, res.Changes, res.Created, res.Notes = w.plan.Digest(), w.plan.Counts, w.plan.Changes, w.plan.Created, w.plan.Notes
		res.Missing = w.plan.Missing
		res.Conflicts, res.InParts = w.violations, w.inParts()
	}
	return res, err
}

// blockOn resolves a revision. A time or a number without a name belongs to the given branch.
func blockOn(l *ledger.Ledger, name, rev string) (branch.Block, error) {
	if _, _, err := l.Period(rev); err == nil {
		rev = "@" + rev
	}
	if strings.IndexAny(rev, "@#") == 0 {
		rev = name + rev
	}
	id, err := l.Resolve(rev)
	if err != nil {
		return branch.Block{}, err
	}
	return l.History().Read(id)
}

func (d *draft) planRestore(ctx context.Context, to branch.Block, o RestoreOptions) (*rewind.Plan, error) {
	l := d.r.ledger
	if on, err := l.History().OnLine(to.ID, d.Parent().ID); err != nil {
		return nil, err
	} else if !on {
		return nil, fault.New(fault.NothingToPick, "To list its blocks: aergo log "+string(d.record.Name), "block %s is not in the first-parent history of %s", to.ID.Short(), d.record.Name)
	}
	plan, err := rewind.Restore(ctx, l, d.Parent(), to, rewind.Scope{Names: o.Only, Deleted: o.Deleted}, briefRows)
	if err == nil && !o.Effect.IsZero() && o.Effect != plan.Digest() {
		err = fault.New(fault.BranchChanged, "Run the command again. With --yes, it restores the rows whatever has changed.", "nothing was restored, because the rows have changed since the preview")
	}
	return plan, err
}

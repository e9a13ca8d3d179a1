package repo

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A fast-forward moves the head of a branch to a block of another branch. The results of earlier
// calls stay valid only if the old head is on the first-parent history of the new head. Merge checks
// this before it moves a head. Verify checks it for each block in a first-parent history that was made on another
// branch.

// mayFastForward reports whether the draft's branch can move to a source. The head of the branch must
// be in the source's first-parent history, and the newest directory must allow the new blocks on the branch.
func (d *draft) mayFastForward(source objectstore.Hash, o runningMerge) (bool, error) {
	r := d.r
	if ok, err := r.ledger.History().OnLine(d.Parent().ID, source); !ok || err != nil {
		return false, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	in, err := audit.ClaimsOf(r.ledger.History(), d.Parent().ID, source, r.ledger.ID(), d.record)
	if err == nil {
		err = in.Allowed(state, func(s dd.State, right dd.Right, a objectstore.Account, rec branch.Record) error {
			return dd.Decide(s, ledger.Question(right, a, rec))
		})
	}
	if ledger.IsDenial(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	hasFormer, err := d.hasFormerEditorsWork(source, o.Adopt)
	return !hasFormer, err
}

// fastForward moves the head to the source of a merge. A dry run lists the rows that this changes instead.
func (d *draft) fastForward(ctx context.Context, res *MergeResult, dryRun bool) error {
	l := d.r.ledger
	if res.Kind, res.Block = "fast-forward", res.Source; dryRun {
		schema, err := l.DiffSchema(res.Target.String(), res.Source.String())
		if err != nil {
			return err
		}
		res.Schema = schema
		return l.Diff(ctx, res.Target.String(), res.Source.String(), func(row ledger.RowDiff) error {
			d.listRows(res, row)
			return nil
		})
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return l.Store().Update(func(b objectstore.Batch) error {
		return errors.Join(branch.Advance(b, d.record.ID, res.Target, res.Source), l.LogMove(b, d.record, ledger.MoveFastForward, res.Target, res.Source, d.Time()))
	})
}

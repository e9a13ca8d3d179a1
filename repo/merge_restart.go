package repo

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// On engine 2 a branch can restart at the head of its upstream without losing a block. It makes the merge of its old head into the
// upstream's head, as its own block. So its calls run in the order in which they will land, and whoever has the old head can follow.

// update is a merge with MergeOptions.Update. name is the revision of upstream. done is false if the source has to be merged in the usual way.
func (r *Repository) update(ctx context.Context, by signer, name string, upstream objectstore.Hash, o runningMerge) (res MergeResult, done bool, err error) {
	head, err := branch.Head(r.ledger.Store(), by.record.ID)
	if err != nil {
		return res, false, err
	}
	if has, err := r.ledger.History().IsAncestor(upstream, head); has || err != nil || o.Consistent || o.Strict || o.FFOnly {
		return res, false, err
	}
	if may, err := r.mayRestart(by); !may || err != nil {
		return res, false, err
	}
	if err = r.mayRebase(by, upstream, o); err == nil {
		res, err = r.restart(ctx, by, upstream, o)
	}
	if err == nil {
		return res, true, r.concludePlan(ctx, by, res, upstream, openPlan{Operation: opUpdate, Upstream: name}, o)
	}

	// A merge in the other direction is no answer to a loss that the plan has found, and would ignore the choices for it.
	isLoss := res.restates && !fault.Is(err, fault.NotRebasable) || o.resolved.needRestating()
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) && !isLoss {
		return res, false, nil
	}
	return res, true, err
}

// mayRestart tells whether the engine allows a restart. The calls of a scratch branch cannot run in a merge.
func (r *Repository) mayRestart(by signer) (bool, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	engine, err := state.Engine()
	return engine >= 2 && !by.record.Scratch, err
}

// restart begins a branch again at upstream. The result has the verdicts about the branch's own calls.
func (r *Repository) restart(ctx context.Context, by signer, upstream objectstore.Hash, o runningMerge) (MergeResult, error) {
	head, err := branch.Head(r.ledger.Store(), by.record.ID)
	if err != nil {
		return MergeResult{}, err
	}
	shown, err := checkNewReaders(r.ledger, upstream, by.record, o.Disclose || o.DryRun)
	if err != nil {
		return MergeResult{}, err
	}
	o.onto, o.restarts = upstream, true
	o.NoFF = true
	res, err := r.mergePlanned(ctx, by, head, "", r.ledger.Now(), o)
	if res.Restarted, res.Shown = true, shown; err == nil && (len(res.Conflicts) > 0 && !res.restates || res.Kind == upToDate) {
		err = fault.New(fault.NotRebasable, "Merge the upstream into the branch instead: aergo merge "+upstream.Short()+" --into "+string(by.record.Name)+" --consistent",
			"%s, and a consistent merge has %s", res.ByCellBecause, openConflicts(res.Conflicts))
	}
	return res, err
}

// restartAt makes the draft, whose parent is the upstream, the new beginning of its branch. merged tells that the upstream has all blocks
// of the branch, so that the head only moves.
func (d *draft) restartAt(ctx context.Context, merged bool, res *MergeResult, o runningMerge) (err error) {
	if d.Head() != res.Source {
		return fault.New(fault.BranchChanged, "Run the command again.", "branch %s got another block meanwhile", d.record.Name)
	}
	old := d.record
	d.record.From, res.head = d.Parent().ID, d.Head()
	var lost MergeResult
	if err := d.addLostCalls(old.From, nil, &lost); err != nil {
		return err
	}
	if merged {
		if res.Kind, res.Block = "fast-forward", res.Target; !o.DryRun {
			err = d.moveToParent(old)
		}
	} else if err = d.admitSource(ctx, res, o); err == nil {
		d.AlsoWrite(func(b objectstore.Batch) error { return d.begin(b, old, d.Sealed()) })
		err = d.mergeSource(ctx, res, o)
	}
	for _, v := range lost.Verdicts { // the upstream has excluded these earlier
		if !slices.ContainsFunc(res.Verdicts, func(x ledger.Verdict) bool { return x.Transaction == v.Transaction }) {
			res.Add(v)
		}
	}
	return err
}

// moveToParent restarts the branch at the draft's parent without making a block. old is its record until now.
func (d *draft) moveToParent(old branch.Record) error {
	return d.r.ledger.Store().Update(func(b objectstore.Batch) error {
		return errors.Join(branch.Advance(b, old.ID, d.Head(), d.Parent().ID), d.begin(b, old, d.Parent()))
	})
}

// begin adds to a batch that the branch begins at d.record.From, and has a new head. old is its record until now.
func (d *draft) begin(b objectstore.Batch, old branch.Record, head branch.Block) error {
	l := d.r.ledger
	if err := branch.SetFrom(b, l.Store(), old.Name, d.record.From); err != nil {
		return err
	}
	if err := l.LogMove(b, old, ledger.MoveRebase, d.Head(), d.record.From, d.Time()); err != nil {
		return err
	}
	registered, err := d.registered()
	if registered && err == nil { // others know the old beginning
		_, _, err = d.r.publish(b, d.sealer, d.record, head, d.r.ledger.Now())
	}
	return err
}

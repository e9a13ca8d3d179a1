package repo

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file runs a merge.Script. Its picked blocks and the ordinary blocks with the restated edits follow one another, and a merge ends
// with a merge block that only makes the source an ancestor. The head moves once, after the last block.

// restateMerge brings a source by restating. first is the result of its replay so far.
func (r *Repository) restateMerge(ctx context.Context, by signer, first MergeResult, at time.Time, o runningMerge) (MergeResult, error) {
	if !o.DryRun {
		release, err := by.lockBranch(ctx, nil)
		if err != nil {
			return first, err
		}
		defer release()
	}
	res, script, err := r.planRestating(ctx, by, first, nil, at, o)
	if err != nil || o.DryRun {
		return res, err
	}
	target, err := r.ledger.Branch(string(by.record.Name))
	if err != nil {
		return res, err
	}
	protected := target.Protection != nil // so it takes restated edits only through a merge
	if !o.restarts && !o.resumes {
		preview := o
		preview.DryRun = true
		if err := r.checkMayRestate(ctx, by, res, preview); err != nil {
			return first.withoutOutcomes(), err
		}
	}
	if len(res.Conflicts) > 0 {
		return res, nil
	}
	if protected {
		return r.restateAndLand(ctx, by, res, o)
	}

	series := restatedSeries{signer: by, merge: o, head: res.head, at: at}
	last, err := series.store(ctx, script, &res)
	if err != nil {
		return res, err
	}
	o.onto = last // a restarted branch begins here, because verifiers look for its old head only in the next block
	o.planned, o.contained, o.NoFF, o.AllOrNothing = res.head, objectstore.Hash{}, true, false
	joined, err := r.mergePart(ctx, by, res.Source, "", at, o)
	res.Block, res.Blocks = joined.Block, res.Blocks+1
	return res, err
}

// planRestating decides about each transaction, without signing anything. picks is nil for a merge of first.Source. The result is that of the
// whole merge, or has its conflicts.
func (r *Repository) planRestating(ctx context.Context, by signer, first MergeResult, picks []merge.Pick, at time.Time, o runningMerge) (MergeResult, merge.Script, error) {
	res := first.withoutOutcomes()
	by.preview = true
	d, err := r.beginOnto(by, at, commit.Pick, o.onto)
	if err != nil {
		return res, merge.Script{}, err
	}
	defer d.Abort()
	d.ChargeTo(ctx)
	res.Target, res.head = d.Parent().ID, d.Head()

	if picks == nil {
		if picks, err = d.candidatePicks(res.Source); err != nil {
			return res, merge.Script{}, err
		}
	}
	_, planner, err := d.plannedPast(res.Source, o)
	if err != nil {
		return res, merge.Script{}, err
	}
	in := merge.Restating{Picks: picks, Branch: by.record.ID, Ledger: r.ledger.ID(), Choices: o.resolved.cells, Units: o.resolved.units}
	in.FollowsSource = o.followsSource
	if len(by.choosers) > 0 {
		d.account, d.state = by.choosers[0], cmp.Or(d.state, d.Parent().State)
		d.newOwners = map[string]objectstore.Account{} // completeRestated fills it
		in.Signer, in.Complete = d.account, d.completeRestated
	}
	script, err := planner.Restate(ctx, d.Session(), in)
	if err != nil {
		return res, script, err
	}
	res.Adopted, res.isReviewed = countAdopted(script.Adopted), o.isReviewed
	if err := d.checkAdopted(res.Adopted, res.Source, o); err != nil {
		return res, script, err
	}
	if err := d.checkRestatedEditors(script, res.Source, o); err != nil {
		return res, script, err
	}
	err = d.describeScript(script, &res, o)
	return res, script, err
}

// withoutOutcomes returns what remains true of a result if the source is brought in another way.
func (m MergeResult) withoutOutcomes() MergeResult {
	return MergeResult{
		Merged: ledger.Merged{Kind: m.Kind, Source: m.Source, Target: m.Target, Bases: m.Bases, Approved: m.Approved},
		Policy: m.Policy, Void: m.Void, Missing: m.Missing, Authors: m.Authors, Shown: m.Shown, Uncovered: m.Uncovered,
		reasons: m.reasons, planned: true, restates: true,
	}
}

// candidatePicks returns the transactions of a source that the draft lacks, or has only picked.
func (d *draft) candidatePicks(source objectstore.Hash) ([]merge.Pick, error) {
	offered, err := d.offeredBy(source)
	if err != nil {
		return nil, err
	}
	return d.verifyPicks(offered, false)
}

// offeredBy is candidatePicks without the check of the signatures.
func (d *draft) offeredBy(source objectstore.Hash) ([]chosenTx, error) {
	candidates, err := merge.Candidates(d.r.ledger.History(), source, d.Parent().ID)
	return slicesx.Map(candidates, func(c merge.Candidate) chosenTx { return chosenTx{c.Transaction, c.Block} }), err
}

// completeRestated adds what a restated edit needs on the signer's branch.
func (s signer) completeRestated(q *sqlcontract.Request) error {
	if data, ok := q.Args[sqlcontract.RowsArg].([]byte); ok {
		q.GasLimit = rowsCall(q.Contract, data).GasLimit
	}
	if err := s.chooseAccount(q); err != nil {
		return err
	}
	isNewTable, err := s.r.ledger.MakesTeamTable(s.state, *q)
	if err != nil {
		return err
	}
	if isNewTable {
		s.noteNewOwner(*q)
	}

	err = s.markProposal(q)
	if fault.Is(err, fault.NotDeployed) { // the source has deployed the contract
		return nil
	}
	return err
}

// describeScript adds the verdicts of a script to a result, and either its conflicts or its changes.
func (d *draft) describeScript(script merge.Script, res *MergeResult, o runningMerge) error {
	l, err := d.addVerdicts(script.Outcomes, res)
	if err != nil {
		return err
	}
	if len(script.Findings) > 0 && !script.Findings[0].AboutEdit() {
		return d.r.stopError(d.detour(merge.Decision{Findings: script.Findings}, res), d.signer, res.Source, nil, o)
	}
	if len(script.Findings) > 0 {
		return d.addFindings(script, res, o.restarts || o.rebases)
	}

	replayed := slices.Clone(script.Outcomes)
	for i := range replayed {
		if replayed[i].Restated && !replayed[i].Adopted { // it overwrites only what somebody has chosen
			replayed[i].Code = branch.Excluded
		}
	}
	if res.Overwritten, err = d.r.ledger.OverwrittenAgain(res.Bases, res.Target, d.Time(), l, replayed); err != nil {
		return err
	}
	ledger.Compared(res.Verdicts, replayed)
	res.NewRowids = script.Renumbered
	if !o.DryRun {
		return nil
	}
	res.effect = merge.Effect{Rows: merge.Net(script.Outcomes), State: d.Parent().State, Time: d.Time()}
	return d.listChanges(res, res.effect.Rows, l.Across(len(script.Outcomes)))
}

// restatePicks brings the transactions of a cherry-pick or a rebase by restating. moved adds its writes to the batch that moves the head.
func (r *Repository) restatePicks(ctx context.Context, by signer, first MergeResult, picks []merge.Pick, o runningMerge, moved func(*draft, objectstore.Batch) error) (MergeResult, error) {
	if !o.DryRun {
		release, err := by.lockBranch(ctx, nil)
		if err != nil {
			return first, err
		}
		defer release()
	}
	at := r.ledger.Now()
	res, script, err := r.planRestating(ctx, by, first, picks, at, o)
	hasNoEffect := res.Included == 0 && !o.rebases && len(o.resolved.units) == 0
	if err != nil || o.DryRun || len(res.Conflicts) > 0 || hasNoEffect {
		return res, err
	}

	series := restatedSeries{signer: by, merge: o, head: res.head, at: at}
	last, err := series.store(ctx, script, &res)
	if err != nil {
		return res, err
	}
	d, err := series.begin(commit.Pick, last)
	if err != nil {
		return res, err
	}
	defer d.Abort()
	res.Block = last
	return res, r.ledger.Store().Update(func(b objectstore.Batch) error {
		if err := branch.Advance(b, by.record.ID, res.head, last); err != nil {
			return err
		}
		return moved(d, b)
	})
}

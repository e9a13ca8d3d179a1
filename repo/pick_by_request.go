package repo

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// Validators make a cherry-pick on request, if they can replay it in one block. Any other cherry-pick for another producer is made on a side
// branch, which is then merged.

// maxRequestedPicks is the number of transactions that the request for a cherry-pick can name.
const maxRequestedPicks = request.MaxMerge / 2 / objectstore.HashSize

// cherryPickByRequest is CherryPick for another producer.
func (r *Repository) cherryPickByRequest(ctx context.Context, to courier, by signer, rev string, o PickOptions) (MergeResult, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return MergeResult{}, err
	}
	ask, err := r.requestSigner(state, by.account, o.Into)
	if err != nil {
		return MergeResult{}, err
	}
	dry := o
	dry.DryRun = true
	res, err := r.cherryPick(ctx, ask, rev, dry)
	if err != nil || o.DryRun {
		return res, err
	}
	if err := r.checkRequestedPick(res, by, o); err != nil {
		return res, err
	}

	isSimple := !res.restates && !r.allowChanged && res.Left == 0 && len(res.Verdicts) <= maxRequestedPicks
	switch {
	case len(res.Conflicts) > 0:
		return res, r.openRequestedPick(ctx, ask, res, o)
	case res.Included == 0 && res.Left == 0 && !o.Empty:
		return res, nil
	case res.Included == 0 && res.Left == 0:
		return res, fault.New(fault.InvalidChoice, "Leave --allow-empty out.", "--allow-empty is not possible, because %s makes the blocks of %s", to.producerNoun(), by.record.Name)
	case isSimple && to.takesPicks():
		return r.requestPick(ctx, by, res)
	}
	return r.pickBeside(ctx, to, by, res, func(side signer) (MergeResult, error) {
		return r.pickChosen(ctx, side, res.picked, o.forRevision(rev), startMerge(MergeOptions{Disclose: true, Adopt: o.Adopt}))
	})
}

// checkRequestedPick makes the checks that the dry run of a cherry-pick leaves out.
func (r *Repository) checkRequestedPick(res MergeResult, by signer, o PickOptions) error {
	if _, err := disclosedByPicks(r.ledger, res.picked, by.record, o.Disclose); err != nil {
		return err
	}
	if err := checkUncovered(res.Uncovered, o.Disclose); err != nil {
		return err
	}
	if err := checkNoOpenMerge(r.ledger, by.record); err != nil {
		return err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	return mayRequestMerge(state, by.account, by.record)
}

// openRequestedPick opens the conflicts of a cherry-pick. It always returns an error.
func (r *Repository) openRequestedPick(ctx context.Context, ask signer, res MergeResult, o PickOptions) error {
	source := res.picked[len(res.picked)-1].block
	if err := r.noteAskedMerge(ask.record.ID, askedMerge{Source: source}); err != nil {
		return err
	}
	return r.concludePlan(ctx, ask, res, source, pickPlan(res.picked), startMerge(MergeOptions{Disclose: o.Disclose, Adopt: o.Adopt}))
}

// requestPick asks the validators for the cherry-pick of a dry run.
func (r *Repository) requestPick(ctx context.Context, by signer, res MergeResult) (MergeResult, error) {
	m := request.Merging{
		Version: 1, Ledger: r.ledger.ID(), Branch: by.record.ID, Target: res.Target, Account: by.account, Created: r.ledger.Now().UnixMilli(),
		Disclose: len(res.Shown)+len(res.Uncovered) > 0, Message: r.message,
	}
	for _, v := range res.Verdicts {
		m.Picks = append(m.Picks, v.Transaction)
	}
	data, err := wire.Marshal(m)
	if err != nil {
		return res, err
	}
	st, err := request.Sign(r.ledger, by.key, request.New(request.Merge, data), by.account)
	if err != nil {
		return res, err
	}
	if err := st.Whole(r.ledger); err != nil {
		return res, err
	}

	done, err := r.submitMerge(ctx, st)
	done.Skipped = res.Skipped
	return done, err
}

// pickBeside lets pick work on a new side branch at the target of a dry run, and requests the merge of that branch.
func (r *Repository) pickBeside(ctx context.Context, to courier, by signer, dry MergeResult, pick func(side signer) (MergeResult, error)) (MergeResult, error) {
	side, err := r.createSideBranch(by.key, by, dry)
	if err != nil {
		return dry, err
	}
	res, err := pick(side)
	if err == nil && len(res.Conflicts) > 0 {
		err = changedMeanwhile(by)
	}
	if err != nil || res.Block.IsZero() {
		return res, errors.Join(err, r.pipeline.RemoveBranch(side.record))
	}

	landing := landingOptions(startMerge(MergeOptions{Into: string(by.record.Name)}))
	landed, err := r.requestMerge(ctx, to, by, Merge{Source: res.Block.String(), MergeOptions: landing.MergeOptions, Choices: []request.Choice{}})
	if fault.Is(err, fault.RequestDone) { // the choices have left nothing to bring
		res.Block = objectstore.Hash{}
		return res, r.pipeline.RemoveBranch(side.record)
	}
	if err != nil {
		return res, err
	}
	if landed.Excluded > 0 { // the target has moved meanwhile
		return landed, nil
	}
	res.Block, res.Shown, res.Uncovered = landed.Block, dry.Shown, dry.Uncovered
	return res, nil
}

// continuePickBeside completes the open cherry-pick of the signer's branch, whose conflicts are all resolved.
func (r *Repository) continuePickBeside(ctx context.Context, to courier, by signer) (MergeResult, error) {
	plan, _, err := r.resumed(by, true)
	if err != nil {
		return MergeResult{}, err
	}
	var dry MergeResult
	if dry.Target, err = r.ledger.Resolve(string(by.record.Name)); err != nil {
		return dry, err
	}

	plan.Disclose = true // the side branch shows nothing to others
	res, err := r.pickBeside(ctx, to, by, dry, func(side signer) (MergeResult, error) { return r.runPlan(ctx, side, plan, false) })
	if err != nil {
		return res, err
	}
	return res, r.closePlan(by.record.ID)
}

package repo

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
)

// A merge into a branch with a validator set is a signed request that goes to all of them. The leader of a round
// makes the block, the other validators compute it again and vote, and the answer is read from the final block.

// checkApprovals returns AG0551 if a merge lacks approvals here.
func (r *Repository) checkApprovals(by signer, st request.Status) error {
	head, err := branch.Head(r.ledger.Store(), by.record.ID)
	if err != nil {
		return err
	}
	ask, err := r.previewSigner(st.Branch)
	if err != nil {
		return err
	}
	ask.choosers, ask.round = []objectstore.Account{st.Account}, &validator.BlockContext{Parent: head}
	d, err := r.begin(ask, r.ledger.Now(), commit.ReplayMerge)
	if err != nil {
		return err
	}
	defer d.Abort()
	kind := branch.Automatic
	if st.Merging().ByCell {
		kind = branch.Consistent
	}
	_, _, err = d.checkProtection(kind, st.Merging().Source)
	return err
}

// submitMerge stores a merge or a cherry-pick for all validators of its branch, and returns its answer.
func (r *Repository) submitMerge(ctx context.Context, st request.Status) (MergeResult, error) {
	since, err := branch.Head(r.ledger.Store(), st.Merging().Branch)
	if err == nil {
		r.validators.ForgetRefusals(st.Request)
		err = r.storeNewRequest(st.Request)
	}
	if err != nil {
		return MergeResult{}, err
	}
	soon, cancel := context.WithCancel(ctx)
	defer cancel()
	timeout := time.AfterFunc(finalityTimeout, cancel)
	defer timeout.Stop()
	res, done, err := r.awaitMerge(soon, st, since, func() { timeout.Reset(finalityTimeout) })
	if err == nil && !done {
		err = fault.New(fault.OutcomeUnknown, "aergo status shows which validators do not answer. The request is stored, and they merge when enough of them answer again.", "the validators of %s have not agreed on the merge in %v", st.Branch, finalityTimeout)
	}
	return res, err
}

// awaitMerge waits until the final blocks after since complete a requested merge or cherry-pick, and returns
// its result. done is false if ctx ends first. It calls progress whenever the validators make progress.
func (r *Repository) awaitMerge(ctx context.Context, st request.Status, since objectstore.Hash, progress func()) (res MergeResult, done bool, err error) {
	m := st.Merging()
	res = MergeResult{Merged: ledger.Merged{Kind: upToDate, Source: m.Source, Target: since}}
	done, err = r.validators.Await(ctx, st.ID, func(refusal error) (done bool, err error) {
		head, err := branch.Head(r.ledger.Store(), m.Branch)
		if err != nil {
			return false, err
		}
		blocks, err := blocksOfRequest(r.ledger, st, since, head)
		if err != nil {
			return false, err
		}
		for _, b := range blocks {
			part, err := r.recomputeMerge(context.WithoutCancel(ctx), st, b)
			if err != nil {
				return false, err
			}
			if done = len(m.Picks) > 0; res.Blocks == 0 {
				res = part
			} else {
				res.addPart(part)
			}
		}
		if since = head; len(m.Picks) == 0 {
			if done, err = r.ledger.History().IsAncestor(m.Source, head); err != nil {
				return false, err
			}
			done = done || fault.Is(refusal, fault.RequestDone) // the rest of the source changes nothing
		}
		switch {
		case done:
			res.Source, res.Part = m.Source, objectstore.Hash{}
		case refusal != nil:
			return true, refusal
		case len(blocks) > 0 || r.validators.Checking(m.Branch, m.Source):
			progress()
		}
		return done, nil
	})
	return res, done, err
}

// blocksOfRequest returns the blocks in the range (after, last] that were made for a request, oldest first.
func blocksOfRequest(l *ledger.Ledger, st request.Status, after, last objectstore.Hash) (list []branch.Block, err error) {
	for id := last; id != after; {
		b, err := l.History().Read(id)
		if err != nil || len(b.Parents) == 0 {
			return nil, err
		}
		if !b.MergeRecord.IsZero() {
			rec, err := branch.ReadMergeRecord(l.Store(), b.MergeRecord)
			if err != nil {
				return nil, err
			}
			if request.New(request.Merge, rec.Request).ID() == st.ID {
				list = append(list, b)
			}
		}
		id = b.Parents[0]
	}
	slices.Reverse(list)
	return list, nil
}

// recomputeMerge computes a merge block again, because the block does not record all fields of a MergeResult.
func (r *Repository) recomputeMerge(ctx context.Context, st request.Status, b branch.Block) (res MergeResult, err error) {
	info, err := r.ledger.Block(b.ID.String())
	if err != nil {
		return res, err
	}
	by, err := r.previewSigner(st.Branch)
	if err != nil {
		return res, err
	}
	by.choosers, by.mergeRequest, by.round = []objectstore.Account{st.Account}, &st, &validator.BlockContext{Parent: b.Parents[0]}
	m, at := st.Merging(), time.UnixMilli(b.Time)
	if len(m.Picks) > 0 {
		res, err = r.runRequestedPick(ctx, by, m, at)
	} else {
		o := optionsOf(m)
		o.NoFF, o.DryRun = true, true
		if o.planned, err = branch.Head(r.ledger.Store(), by.record.ID); err != nil { // the block is final, so there is nothing to decide
			return res, err
		}
		res, err = r.mergePart(ctx, by, info.Merge.Source, "", at, o)
	}
	if fault.IsLocalFailure(err) {
		return res, err
	}
	if err != nil || res.Included != info.Merge.Included || res.Excluded != info.Merge.Excluded { // the directory has changed since
		res = MergeResult{Merged: *info.Merge}
	}
	res.Block, res.Blocks, res.Approved, res.Missing = b.ID, 1, info.Merge.Approved, 0
	return res, nil
}

// proposeMerge makes the next block of a requested merge or cherry-pick, in the signer's round. It fails with
// AG0705 if the merge changes nothing.
func (r *Repository) proposeMerge(ctx context.Context, by signer, st request.Status) (objectstore.Hash, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return objectstore.Hash{}, err
	}
	m := st.Merging()
	if err := mayRequestMerge(state, st.Account, by.record); err != nil {
		return objectstore.Hash{}, err
	}
	by.choosers, by.mergeRequest = []objectstore.Account{st.Account}, &st
	if len(m.Picks) > 0 {
		res, err := r.runRequestedPick(ctx, by, m, r.ledger.Now())
		return res.Block, err
	}
	// The replica that accepted the request has checked who may read the source: only that replica knows its branch names.
	o := optionsOf(m)
	o.NoFF, o.Disclose = true, true
	res, err := r.mergePlanned(ctx, by, m.Source, "", r.ledger.Now(), o)
	if err == nil {
		err = checkChoicesCurrent(res, st)
	}
	if err == nil && res.Block.IsZero() {
		err = fault.New(fault.RequestDone, "", "branch %s already has all that block %s would bring, so there is nothing to merge", st.Branch, m.Source.Short())
	}
	return res.Block, err
}

// checkNoOverwrite checks what only the requester could allow in a proposed merge by cell, and did not: that a choice replaces a
// value which the requester has not seen, or that the merge discards a call.
func checkNoOverwrite(l *ledger.Ledger, state dd.State, b branch.Block, rec branch.MergeRecord) error {
	m, err := request.VerifyMerging(state, rec.Request, rec.RequestSeal)
	if err != nil {
		return err
	}
	txs, _, err := l.Bodies(b)
	if err != nil || len(txs) == 0 {
		return cmp.Or(err, errors.New("it has no patch"))
	}
	choices, err := merge.ChoicesOf(txs[len(txs)-1].Args)
	if err != nil {
		return err
	}
	parent, err := l.History().Read(b.Parents[0])
	if err != nil {
		return err
	}
	if changed, err := audit.StaleChoices(l, l.History(), m.Target, parent.ID, choices); err != nil || len(changed) > 0 {
		return cmp.Or(err, errors.New("a cell has changed since the requester made a choice for it"))
	}
	tree, err := l.TreeOf(parent.State)
	if err != nil {
		return err
	}
	defer tree.Close()
	if lost, err := l.TakenBack(tree, rec.Source, parent.ID); err != nil || len(lost) > 0 {
		return cmp.Or(err, errors.New("it undoes calls of the branch"))
	}
	return nil
}

func pickTooLargeError(rec branch.Record) error {
	return fault.New(fault.MergeTooLarge, "Pick fewer at once: aergo cherry-pick --tx ID", "the transactions are too many for one block, and a validator set makes only one block of a cherry-pick into %s", rec.Name)
}

// runRequestedPick runs the transactions of a requested cherry-pick in one block. For a preview it does not store the block.
func (r *Repository) runRequestedPick(ctx context.Context, by signer, m request.Merging, at time.Time) (MergeResult, error) {
	d, err := r.begin(by, at, commit.Pick)
	if err != nil {
		return MergeResult{}, err
	}
	defer d.Abort()
	res := MergeResult{Merged: ledger.Merged{Kind: branch.Picked.String(), Target: d.Parent().ID}, Blocks: 1}
	if _, _, err := d.checkProtection(branch.Picked, objectstore.Hash{}); err != nil {
		return res, err
	}
	ids := make([]string, len(m.Picks))
	for i, id := range m.Picks {
		ids[i] = id.String()
	}
	chosen, err := findTransactions(r.ledger, ids, objectstore.Hash{}, true)
	if err != nil {
		return res, err
	}
	picks, err := d.verifyPicks(chosen, false)
	if err != nil {
		return res, err
	}
	advice := "Pick these calls into a new branch with --skip-changed or --allow-changed, and merge that branch."
	o := runningMerge{mergePurpose: mergePurpose{requested: true}}
	record, err := d.pick(ctx, picks, &res, o, advice)
	if other, ok := errors.AsType[*detour](err); ok {
		err = r.stopError(other, by, objectstore.Hash{}, nil, o)
	}
	switch {
	case err != nil || by.preview:
		return res, err
	case len(record.Verdicts) < len(picks):
		return res, pickTooLargeError(by.record)
	case res.Included == 0:
		first := res.Verdicts[0]
		return res, fault.New(first.Code, "To see why: aergo cherry-pick --dry-run", "all transactions were excluded meanwhile, so no block was made: %s", first.Text)
	}
	if err := d.acceptProposals(&record, &MergeResult{}, false); err != nil {
		return MergeResult{}, err
	}
	block, err := d.finish(ctx, &record)
	res.Block = block.ID
	return res, err
}

// awaitMergeIfValidating returns the answer to a merge that waits here for the validators of its branch.
func (r *Repository) awaitMergeIfValidating(ctx context.Context, q request.Request, a Answer) (Answer, error) {
	st, err := request.Look(r.ledger, q)
	if err != nil || !st.Ready {
		return a, err
	}
	if bft, err := r.validates(st.Merging().Branch); err != nil || !bft {
		return a, err
	}
	if _, missing, err := request.Approved(r.ledger, st.Branch, st.Merging().Source, st.Account); err != nil || missing > 0 {
		return a, err
	}
	since, err := branch.Head(r.ledger.Store(), st.Merging().Branch)
	if err != nil {
		return a, err
	}
	res, done, err := r.awaitMerge(ctx, st, since, func() {})
	if fault.Of(err) != nil {
		return Answer{Err: err}, nil
	}
	if err == nil && done {
		a = Answer{Merge: &res, Summary: ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(r.ledger.Called)}}
		a.Block, a.Branch = res.Block, st.Branch
	}
	return a, err
}

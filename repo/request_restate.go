package repo

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/request"
)

// Only a person can sign restated edits, and a producer, a validator set or a protected branch takes them only through a merge. So the merging
// account restates on a side branch of its own, which begins at the head of the target. A plain merge of that branch brings the source.
//
// The side branch makes its blocks readable for the producer while the request waits. Each replica deletes it when the target has them.

// IsSideBranch tells whether a name is that of a branch on which a merge into a target restates its source.
func IsSideBranch(name, target string) bool {
	return strings.HasPrefix(name, target+replicate.SideMark)
}

// needsSideBranch tells whether another producer can bring a planned merge only from a side branch.
func (m MergeResult) needsSideBranch() bool { return m.restates || m.isAllowed }

// rebaseAdvice is the way to restate that needs no right on the target. It ends a sentence about the author of the source.
func rebaseAdvice(target branch.Name) string {
	return fmt.Sprintf("run on the source: aergo rebase %s, and push it.", target)
}

// restateForReviewers turns a planned merge by cell into a restating one, if it has a value of neither side that colleagues must approve.
// Their clones can fetch a side branch, but not the choices of a request.
func (m Merge) restateForReviewers(
	ctx context.Context, r *Repository, by signer, res MergeResult, o runningMerge,
) (MergeResult, runningMerge, error) {
	setsValue := slices.ContainsFunc(o.resolved.cells, func(c merge.Choice) bool { return c.Take == merge.Value })
	if !setsValue || res.restates || len(res.Conflicts) > 0 || m.shown == nil {
		return res, o, nil
	}
	target, err := r.ledger.Branch(string(by.record.Name))
	if err != nil || target.Protection == nil || target.Protection.Approvals == 0 {
		return res, o, err
	}

	restating := o
	restating.resolved.areForReviewers = true
	restated, err := r.merge(ctx, by, res.Source.String(), restating)
	if err != nil || len(restated.Conflicts) > 0 {
		return res, o, err
	}
	return restated, restating, nil
}

// checkMayRestate fails if a plan has conflicts only because its account may not write the tables. Leaving these edits out would lose them for
// no reason.
func (r *Repository) checkMayRestate(ctx context.Context, by signer, res MergeResult, o runningMerge) error {
	if !slices.ContainsFunc(res.Conflicts, func(c Conflict) bool { return len(c.Unit) > 0 }) {
		return nil
	}
	owners, err := r.previewSigner(string(by.record.Name)) // a preview assumes that the owner of each contract signs
	if err != nil {
		return err
	}
	byOwners, err := r.mergeBlock(ctx, owners, res.Source, "", o)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(byOwners.Conflicts, Conflict.breaksReference) { // they would merge by cell, and stop too
		return nil
	}

	needsRights := func(c Conflict) bool {
		isSame := func(other Conflict) bool {
			return len(other.Unit) > 0 && other.Unit[0].Transaction == c.Unit[0].Transaction
		}
		return len(c.Unit) > 0 && !slices.ContainsFunc(byOwners.Conflicts, isSame)
	}
	i := slices.IndexFunc(res.Conflicts, needsRights)
	if i < 0 {
		return nil
	}
	contract := res.Conflicts[i].Contract
	if len(res.Adopted) > 0 {
		return fault.New(fault.ReplayDiffers, "The owner of "+contract+" can make this merge. Or the author can sign the work again on its branch: aergo request open",
			"nothing was merged, because you cannot sign work on %s in its author's place:\n  %s", contract, res.Conflicts[i].Text)
	}
	return fault.New(fault.ReplayDiffers, "The owner of "+contract+" can make this merge. Or the author can "+rebaseAdvice(by.record.Name),
		"nothing was merged: a replay would lose edits of %s, "+
			"and restating them needs a right that you lack, to write its tables or to deploy it:\n  %s",
		contract, firstLines(res.reasons))
}

// restateAndLand restates a source beside the signer's branch, and merges the result into that branch.
func (r *Repository) restateAndLand(ctx context.Context, by signer, planned MergeResult, o runningMerge) (MergeResult, error) {
	side, err := r.restateBeside(ctx, by.key, planned, o)
	if err != nil {
		return planned, err
	}

	// The landing must be a mere replay. Restating it again would wait for the lock that the caller holds.
	landing := landingOptions(o)
	trial := landing
	trial.DryRun = true
	tried, err := r.mergePlanned(ctx, by, side, "", r.ledger.Now(), trial)
	if err == nil && (tried.restates || len(tried.Conflicts) > 0) {
		err = unlandedError(by, planned, tried)
	}
	if err != nil {
		return planned, errors.Join(err, r.dropSideBranch(by.account, side))
	}

	landed, err := r.mergePlanned(ctx, by, side, "", r.ledger.Now(), landing)
	if fault.Is(err, fault.ApprovalsMissing) {
		next := fmt.Sprintf("Ask a colleague for: aergo approve %[1]s --into %[2]s. Then: aergo merge %[1]s --into %[2]s", side.Short(), by.record.Name)
		return planned, fault.New(fault.ApprovalsMissing, next, "you have signed the changes again in block %s, and %w", side.Short(), err)
	}
	if err == nil && !landed.Part.IsZero() {
		landed, err = r.mergeRest(ctx, by, landed, "", r.ledger.Now(), landing)
	}
	planned.Block, planned.Blocks, planned.Proposals = landed.Block, landed.Blocks, landed.Proposals
	return planned, errors.Join(err, r.dropSideBranch(by.account, side))
}

// landingOptions returns the options for the merge of a side branch. The plan has checked who may read the source.
func landingOptions(o runningMerge) runningMerge {
	return startMerge(MergeOptions{Into: o.Into, Automatic: true, NoFF: true, Disclose: true, Brief: o.Brief})
}

// restateForRequest restates a source beside the signer's branch, and returns the preview of the merge that lands it.
func (r *Repository) restateForRequest(ctx context.Context, key crypto.Signer, by signer, planned MergeResult, o runningMerge) (MergeResult, runningMerge, error) {
	if err := r.checkNotReadOnlyView(); err != nil {
		return planned, o, err
	}
	if err := r.ledger.CheckRead(by.choosers[0], planned.Source); err != nil { // the account can read its side branch, which will have the source
		return planned, o, err
	}
	side, err := r.restateBeside(ctx, key, planned, o)
	if err != nil {
		return planned, o, err
	}

	landing := landingOptions(o)
	landing.DryRun, landing.Keep = true, true
	by.r = r.guarded()
	res, err := by.r.mergeBlock(ctx, by, side, "", landing)
	if err == nil && (res.restates || len(res.Conflicts) > 0) {
		err = unlandedError(by, planned, res)
	}
	if err != nil {
		return res, landing, errors.Join(err, r.dropSideBranch(by.choosers[0], side))
	}
	return res, landing, nil
}

// unlandedError is the error for a side branch whose own merge would be more than a replay.
func unlandedError(by signer, planned, landing MergeResult) error {
	if landing.Target != planned.Target {
		return changedMeanwhile(by)
	}
	return fault.New(fault.ReplayDiffers, "Run aergo merge --abort, merge again, and leave that transaction out. Then make its change again if it is still needed.",
		"nothing was merged, because the producer of %s would stop again at a transaction that you have accepted", by.record.Name)
}

// restateBeside makes the planned merge on a new side branch of the key, and returns the head of that branch.
func (r *Repository) restateBeside(ctx context.Context, key crypto.Signer, planned MergeResult, o runningMerge) (head objectstore.Hash, err error) {
	creator, err := r.signer(key, o.Into)
	if err != nil {
		return head, err
	}
	side, err := r.createSideBranch(key, creator, planned)
	if err != nil {
		return head, err
	}

	side.brief = true
	o.Into, o.DryRun, o.Disclose, o.isReviewed = string(side.record.Name), false, true, planned.isReviewed
	var res MergeResult
	if planned.isAllowed {
		res, err = r.mergeAllowed(ctx, side, planned, o)
	} else {
		res, err = r.restateMerge(ctx, side, planned, r.ledger.Now(), o)
	}
	if err == nil && len(res.Conflicts) > 0 {
		err = changedMeanwhile(creator)
	}
	if fault.Is(err, fault.ProposalNotAccepted) {
		next := "The owner of the contract can make this merge. Or the author can " + rebaseAdvice(creator.record.Name) +
			" The owner must then approve it."
		err = fault.New(fault.ProposalNotAccepted, next, "nothing was merged: a replay would lose edits, and you cannot restate them: %s", fault.Of(err).What)
	}
	if err != nil {
		return head, errors.Join(err, r.pipeline.RemoveBranch(side.record))
	}
	return res.Block, nil
}

// createSideBranch returns the signer for a new side branch on which a planned merge is restated.
func (r *Repository) createSideBranch(key crypto.Signer, creator signer, planned MergeResult) (signer, error) {
	side, err := r.newSideBranch(key, creator, planned.Target)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return signer{}, fault.New(fault.ReplayDiffers, "The author can "+rebaseAdvice(creator.record.Name)+" Then merge it.",
			"nothing was merged: a replay would lose edits, and you cannot create a branch on which to restate them (%s):\n  %s", fault.Of(err).What, firstLines(planned.reasons))
	}
	side.landsOn = &creator.record
	return side, err
}

// newSideBranch returns the signer for a new side branch of the creator's branch, which begins at a block.
func (r *Repository) newSideBranch(key crypto.Signer, creator signer, from objectstore.Hash) (signer, error) {
	var number [4]byte
	if _, err := io.ReadFull(r.random, number[:]); err != nil {
		return signer{}, fmt.Errorf("reading randomness for a branch: %w", err)
	}
	name := fmt.Sprintf("%s%s%x", creator.record.Name, replicate.SideMark, number)

	if _, err := r.createBranch(name, from.String(), creator, branch.Record{}); err != nil {
		return signer{}, err
	}
	return r.signer(key, name)
}

// A sideBranch has restated edits that wait for their merge.
type sideBranch struct {
	branch.Record
	head   objectstore.Hash
	target string
}

// sideBranches lists the side branches of this replica, except one that somebody has switched to or registered.
func sideBranches(l *ledger.Ledger) ([]sideBranch, error) {
	records, err := branch.Branches(l.Store())
	if err != nil {
		return nil, err
	}

	var list []sideBranch
	for _, rec := range records {
		target, _, isSide := strings.Cut(string(rec.Name), replicate.SideMark)
		if !isSide {
			continue
		}
		b, err := l.Branch(string(rec.Name))
		if err != nil {
			return nil, err
		}
		isFilled := !b.Head.IsZero() && b.Head != rec.From
		if isFilled && !b.Registered && b.Name != l.Current() {
			list = append(list, sideBranch{rec, b.Head, target})
		}
	}
	return list, nil
}

// dropSideBranch deletes the side branch of an account that has a certain head, if there is one.
func (r *Repository) dropSideBranch(creator objectstore.Account, head objectstore.Hash) error {
	list, err := sideBranches(r.ledger)
	if err != nil {
		return err
	}
	for _, side := range list {
		if side.Creator == creator && side.head == head {
			return r.pipeline.RemoveBranch(side.Record)
		}
	}
	return nil
}

// dropLandedSideBranches deletes the side branches that their targets have merged.
func (r *Repository) dropLandedSideBranches() error {
	list, err := sideBranches(r.ledger)
	if err != nil {
		return err
	}
	for _, side := range list {
		target, err := r.ledger.Branch(side.target)
		if fault.Is(err, fault.NoSuchBranch) {
			continue
		}
		if err != nil {
			return err
		}
		hasLanded, err := r.ledger.History().IsAncestor(side.head, target.Head)
		if err != nil {
			return err
		}
		if !hasLanded {
			continue
		}
		if err := r.pipeline.RemoveBranch(side.Record); err != nil {
			return err
		}
	}
	return nil
}

// dropSideBranchOf deletes the side branch whose merge a request asks for, if the same account has made both.
func (r *Repository) dropSideBranchOf(st request.Status) error {
	if st.Request.Kind != request.Merge {
		return nil
	}
	return r.dropSideBranch(st.Account, st.Merging().Source)
}

// dropSideBranchOfStored is dropSideBranchOf for a stored request.
func (r *Repository) dropSideBranchOfStored(id objectstore.Hash) error {
	q, err := request.Stored(r.ledger, id)
	if fault.IsLocalFailure(err) {
		return err
	}
	if err != nil || q.Kind != request.Merge {
		return nil //nolint:nilerr // a request that is missing or cannot be read names no branch
	}
	st, err := request.Look(r.ledger, q)
	if err != nil {
		return err
	}
	return r.dropSideBranchOf(st)
}

// dropSideBranchesAfter deletes the side branches of the pushed requests that the other replica has run or refused.
func (r *Repository) dropSideBranchesAfter(pushed []request.Status, answers []Answer) error {
	for i, a := range answers {
		if a.Waiting {
			continue
		}
		if err := r.dropSideBranchOf(pushed[i]); err != nil {
			return err
		}
	}
	return nil
}

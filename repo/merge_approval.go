package repo

import (
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// An approval is of the rows that a merge changes on the head that its approver saw. The producer computes that merge again, and counts
// the approval only if the real merge has the same effect.

// reviewed has the effect that each approver of a merge saw, or nil if the merge was impossible then.
type reviewed map[objectstore.Account]*merge.Effect

// review computes the effects that the approvers of a source saw. at is the time of the real merge, so that both write the same times.
// The result is nil if the branch needs no approvals, or if an earlier part of this merge has checked them.
func (r *Repository) review(ctx context.Context, by signer, source objectstore.Hash, at time.Time, o MergeOptions) (reviewed, error) {
	if !by.onto.IsZero() {
		return nil, nil
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	approvals, _, err := request.ApprovalsToRecord(r.ledger, state, by.record.ID, source, "")
	if err != nil || len(approvals) == 0 {
		return nil, err
	}
	head, err := branch.Head(r.ledger.Store(), by.record.ID)
	if err != nil {
		return nil, err
	}
	if begun, err := r.partlyMerged(source, head); begun || err != nil {
		return nil, err
	}
	effects, byHead := reviewed{}, map[objectstore.Hash]*merge.Effect{}
	for _, a := range approvals {
		seen, err := r.headSeen(a.Approval, head)
		if _, known := byHead[seen]; err == nil && !known && !seen.IsZero() {
			byHead[seen], err = r.effectOn(ctx, by, seen, source, at, o)
		}
		if err != nil {
			return nil, err
		}
		effects[a.Approval.Account] = byHead[seen]
	}
	return effects, nil
}

// partlyMerged tells whether the last merge before a head has brought a part of a source.
func (r *Repository) partlyMerged(source, head objectstore.Hash) (bool, error) {
	for b, err := range r.ledger.History().Merges(head) {
		if err != nil {
			return false, err
		}
		record, err := branch.ReadMergeRecord(r.ledger.Store(), b.MergeRecord)
		return record.Asked == source, err
	}
	return false, nil
}

// headSeen returns the head of the target that an approver saw, or zero if the branch does not have it. An approval of engine 1 does not
// name it, so its time decides.
func (r *Repository) headSeen(a dd.Approval, head objectstore.Hash) (objectstore.Hash, error) {
	if a.Target.IsZero() {
		seen, err := r.ledger.History().AtTime(head, a.Created)
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // the approval is older than the ledger
			return objectstore.Hash{}, nil
		}
		return seen, err
	}
	if on, err := ledger.OnLine(r.ledger.History(), a.Target, head); !on {
		return objectstore.Hash{}, err
	}
	return a.Target, nil
}

// effectOn computes what the preview of a merge showed on an earlier head, or nil. If that preview had no result, because of conflicts or
// for another reason, it computes a merge of the kind that o asks for. Of its choices only those count that take a side in a conflict,
// because the approver has seen no other values.
func (r *Repository) effectOn(ctx context.Context, by signer, head, source objectstore.Hash, at time.Time, o MergeOptions) (*merge.Effect, error) {
	viewer, err := r.previewSigner(string(by.record.Name))
	if err != nil {
		return nil, err
	}
	viewer.onto, viewer.choosers = head, by.choosers
	name := source.String()
	if b, err := r.ledger.History().Read(source); err == nil {
		name = string(r.ledger.SignedFor(b.Branch[:]).Name)
	}
	usual, _, err := r.applyMergePolicy(MergeOptions{DryRun: true, NoFF: true}, name, by.record)
	if err != nil {
		return nil, err
	}
	sides := slices.DeleteFunc(slices.Clone(o.choices), func(c merge.Choice) bool { return c.Take != merge.Ours && c.Take != merge.Theirs })
	asked := MergeOptions{DryRun: true, NoFF: true, Consistent: o.Consistent, Strict: o.Strict, choices: sides, choicesAt: head}
	for _, try := range []MergeOptions{usual, asked} {
		res, err := r.mergeExactly(ctx, viewer, source, "", at, try)
		if err == nil && len(res.Conflicts) == 0 {
			return &res.effect, nil
		}
		if err != nil && (fault.Of(err) == nil || fault.IsLocalFailure(err)) {
			return nil, err
		}
	}
	return nil, nil
}

// voidApprovals removes the approvals of another effect than that of the draft.
func (d *draft) voidApprovals() error {
	if d.reviewed == nil || d.effect == nil {
		return nil
	}
	past, err := d.past()
	d.approvals.list = slices.DeleteFunc(d.approvals.list, func(a dd.SignedApproval) bool {
		same := false
		if seen := d.reviewed[a.Approval.Account]; seen != nil && err == nil {
			same, err = past.SameEffect(d.Session(), d.effect.Rows, *seen)
		}
		if !same {
			d.approvals.void = append(d.approvals.void, a.Approval.Account)
		}
		return !same
	})
	return err
}

package repo

import (
	"context"
	"crypto/sha256"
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
func (r *Repository) review(ctx context.Context, by signer, source objectstore.Hash, at time.Time, o runningMerge) (reviewed, error) {
	if !o.onto.IsZero() {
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
	if begun, err := partlyMerged(r.ledger, source, head); begun || err != nil {
		return nil, err
	}
	asked, err := unusualRequests(r.ledger, by.record, source, o.running)
	if err != nil {
		return nil, err
	}
	effects, known := reviewed{}, map[branch.Review]*merge.Effect{}
	for _, a := range approvals {
		st, found := requestSeen(a.Approval, asked)
		seen := branch.Review{Request: st.ID}
		if seen.Target, err = headSeen(r.ledger, a.Approval, head); err != nil {
			return nil, err
		}
		if !found || seen.Target.IsZero() {
			continue
		}
		if _, ok := known[seen]; !ok {
			if known[seen], err = r.effectOn(ctx, by, seen.Target, source, st, at, o); err != nil {
				return nil, err
			}
		}
		effects[a.Approval.Account] = known[seen]
	}
	return effects, nil
}

// usualMerge returns the options of a preview for which nobody has named a kind.
func usualMerge(l *ledger.Ledger, target branch.Record, source objectstore.Hash) (runningMerge, error) {
	b, err := l.History().Read(source)
	if err != nil {
		return runningMerge{}, err
	}
	o, _, err := applyMergePolicy(l, startMerge(MergeOptions{DryRun: true, NoFF: true}), string(l.SignedFor(b.Branch[:]).Name), target)
	return o, err
}

// unusualRequests returns the requests that ask for another merge of a source than the usual one, the oldest first. They are the stored
// ones and running, which may be nil.
func unusualRequests(l *ledger.Ledger, target branch.Record, source objectstore.Hash, running *request.Status) ([]request.Status, error) {
	usual, err := usualMerge(l, target, source)
	if err != nil {
		return nil, err
	}
	list, err := request.Merges(l, target.ID)
	if running != nil {
		list = append(list, *running)
	}
	return slices.DeleteFunc(list, func(st request.Status) bool {
		m := st.Merging()
		return m.Source != source || m.ByCell == usual.Consistent && !m.Strict && len(m.Choices) == 0
	}), err
}

// underReview returns what an approver of a source sees now.
func underReview(l *ledger.Ledger, target branch.Record, source objectstore.Hash) (seen branch.Review, err error) {
	asked, err := unusualRequests(l, target, source, nil)
	if err != nil {
		return seen, err
	}
	if len(asked) > 0 {
		seen.Request = asked[len(asked)-1].ID
	}
	seen.Target, err = branch.Head(l.Store(), target.ID)
	return seen, err
}

// previewRequested computes the merge that is under review.
func (r *Repository) previewRequested(ctx context.Context, viewer signer, source string, o runningMerge) (MergeResult, error) {
	from, err := r.ledger.Resolve(source)
	if err != nil {
		return MergeResult{}, err
	}
	asked, err := unusualRequests(r.ledger, viewer.record, from, nil)
	if err != nil {
		return MergeResult{}, err
	}
	if len(asked) == 0 {
		return r.merge(ctx, viewer, source, o)
	}
	st := asked[len(asked)-1]
	viewer.choosers = []objectstore.Account{st.Account}
	res, err := r.mergeBlock(ctx, viewer, from, "", previewOf(st))
	if res.Request = st.ID; err == nil {
		err = checkChoicesCurrent(res, st)
	}
	return res, err
}

func previewOf(st request.Status) runningMerge {
	o := optionsOf(st.Merging())
	o.DryRun, o.NoFF = true, true
	return o
}

// usualReview is another name for the usual merge, which stored approvals can have in the place of a request.
var usualReview = objectstore.Hash(sha256.Sum256([]byte("aergo-git careful merge")))

// requestSeen returns the request that an approver saw, which is empty for the usual merge. found is false if the request is gone. An
// approval of engine 1 does not name it, so its time decides.
func requestSeen(a dd.Approval, asked []request.Status) (st request.Status, found bool) {
	for _, st := range slices.Backward(asked) {
		if st.ID == a.Request || a.Target.IsZero() && st.Merging().Created <= a.Created {
			return st, true
		}
	}
	return request.Status{}, a.Request.IsZero() || a.Request == usualReview
}

// partlyMerged tells whether the last merge before a head has brought a part of a source.
func partlyMerged(l *ledger.Ledger, source, head objectstore.Hash) (bool, error) {
	for b, err := range l.History().Merges(head) {
		if err != nil {
			return false, err
		}
		record, err := branch.ReadMergeRecord(l.Store(), b.MergeRecord)
		return record.Asked == source, err
	}
	return false, nil
}

// headSeen returns the head of the target that an approver saw, or zero if the branch does not have it. An approval of engine 1 does not
// name it, so its time decides.
func headSeen(l *ledger.Ledger, a dd.Approval, head objectstore.Hash) (objectstore.Hash, error) {
	if a.Target.IsZero() {
		seen, err := l.History().AtTime(head, a.Created)
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // the approval is older than the ledger
			return objectstore.Hash{}, nil
		}
		return seen, err
	}
	if on, err := ledger.OnLine(l.History(), a.Target, head); !on {
		return objectstore.Hash{}, err
	}
	return a.Target, nil
}

// effectOn computes what the preview of a request, or of the usual merge, showed on an earlier head, or nil. If the usual merge had no
// result, because of conflicts or for another reason, it computes a merge of the kind that o asks for. Of its choices only those count
// that take a side in a conflict, because the approver has seen no other values.
func (r *Repository) effectOn(ctx context.Context, by signer, head, source objectstore.Hash, st request.Status, at time.Time, o runningMerge) (*merge.Effect, error) {
	viewer, err := r.previewSigner(string(by.record.Name))
	if err != nil {
		return nil, err
	}
	viewer.choosers, viewer.brief = by.choosers, true
	usual, err := usualMerge(r.ledger, by.record, source)
	if err != nil {
		return nil, err
	}
	sides := slices.DeleteFunc(slices.Clone(o.choices), func(c merge.Choice) bool { return c.Take != merge.Ours && c.Take != merge.Theirs })
	asked := startMerge(MergeOptions{DryRun: true, NoFF: true, Consistent: o.Consistent, Strict: o.Strict})
	asked.choices, asked.choicesAt = sides, head
	tries := []runningMerge{usual, asked}
	if !st.ID.IsZero() {
		tries, viewer.choosers = []runningMerge{previewOf(st)}, []objectstore.Account{st.Account}
	}
	for _, try := range tries {
		try.onto, try.forReview, try.isReviewed = head, true, o.isReviewed
		res, err := r.mergePlanned(ctx, viewer, source, "", at, try)
		if err == nil && len(res.Conflicts)+len(res.unused) == 0 {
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

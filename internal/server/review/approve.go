package review

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/repo"
)

// An Approval approves the rows that a request changes.
type Approval struct {
	Request mergerequest.Request

	by   Participant
	seen Seen
}

// ApprovalOptions say how an approval is made.
type ApprovalOptions struct {
	// Confirm can refuse the approval before anything is signed. It may be nil.
	Confirm func(mergerequest.Review) error
}

// Approve checks that the participant may approve a request.
func (p Participant) Approve(ctx context.Context, number int64, seen Seen) (Approval, error) {
	q, err := p.find(ctx, number, mergerequest.Approved, seen)
	return Approval{Request: q, by: p, seen: seen}, err
}

// Run gives the approval to the producer of the target, and lists it in the request. If a merge was only waiting for it, Run also records
// that merge.
func (a Approval) Run(ctx context.Context, o ApprovalOptions) (Report, error) {
	p, q := a.by, a.Request
	v, err := p.review(ctx, q, a.seen)
	if err != nil {
		return Report{}, err
	}
	if o.Confirm != nil {
		if err := o.Confirm(v); err != nil {
			return Report{}, err
		}
	}

	approval := a.seen.approvalOf(v.Preview, q.Into)
	if err := p.route.approve(ctx, approval); err != nil {
		return Report{}, err
	}
	report, err := p.step(q.Number, q.Approval(approval.Effect)).Run(ctx)
	if fault.Is(err, fault.MergeRequestClosed) {
		return report, err
	}
	if err != nil {
		return report, fmt.Errorf("your approval is stored and valid, but the merge request does not list it yet: %w", err)
	}
	report.Review = v

	if report.Request.State != string(mergerequest.Merged) {
		return report, nil
	}
	report.HasReleased, err = mergerequest.MergeRestsOn(p.route.view().Ledger(), v.Preview.Source, q.Into, p.account)
	if err != nil {
		return report, err
	}
	return p.recordMerge(ctx, report)
}

// ApproveBlock approves a merge that has no request.
func (p Participant) ApproveBlock(ctx context.Context, what repo.ApprovePreview) error {
	return p.route.approve(ctx, what)
}

// approvalOf returns the approval of the rows that the participant has seen, or else of those of a preview.
func (s Seen) approvalOf(preview repo.MergeResult, into string) repo.ApprovePreview {
	approval := repo.ApprovePreview{
		Approve: repo.Approve{Source: preview.Source.String(), Into: into},
		Review:  s.Review,
	}
	if s.Target.IsZero() {
		approval.Review = branch.Review{Target: preview.Target, Request: preview.Request, Effect: preview.Effect}
	}
	return approval
}

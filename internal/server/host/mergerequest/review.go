package mergerequest

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Review is what the merge of an open request would do now.
type Review struct {
	Preview repo.MergeResult
	Problem error  // why there is no preview, or nil
	Waiting error  // why the merge must wait for changes that colleagues have sent or have asked for, or nil
	Message string // for the merge

	Approved []objectstore.Account
	Void     []objectstore.Account // have approved an earlier block, or other rows
	Lapsed   []objectstore.Account // have approved these rows, but the producer does not count that
	Needed   int                   // approvals that the target's protection demands

	isRequired bool // the target requires review
}

// Review computes the merge of a request, and sorts its approvals.
func (b *Book) Review(ctx context.Context, q Request) (v Review, err error) {
	if q.Into == "" || q.Source == "" {
		v.Problem = fault.New(fault.NoSuchBranch, "", "its target was deleted, or you cannot read it")
		return v, nil
	}
	subject, since, err := b.Subject(ctx, q)
	if err != nil {
		return v, err
	}
	v.Preview, err = b.preview(ctx, subject, q.Into)
	if err != nil && (fault.Of(err) == nil || fault.Local(err)) {
		return v, err
	}
	v.Problem = err
	if fault.Is(err, fault.NoSuchObject) && subject == q.Source {
		next := "Run aergo fetch. If the host lacks the block too, as after a restore, the author runs on the branch: aergo request open"
		v.Problem = fault.New(fault.NoSuchObject, next, "%w", err)
	}
	if v.Problem == nil && q.IsOpen() {
		all, err := b.requestsInto(ctx, q.Into)
		if err != nil {
			return v, err
		}
		v.Problem = b.checkNotBuiltOnRefused(all, hashOf(q.Source))
		if v.Problem != nil && !fault.Is(v.Problem, fault.MergeRequestClosed) {
			return v, v.Problem
		}
	}
	if v.Problem == nil {
		v.Waiting = cmp.Or(checkNothingWaits(b.l, hashOf(q.Source), q.Into), b.checkNoObjection(q))
	}
	if v.Waiting != nil && !fault.Is(v.Waiting, fault.StateConflict) {
		return v, v.Waiting
	}
	for _, e := range q.lastReviews() {
		switch {
		case e.Kind != Approved:
		case e.Time.Before(since): // it is not of the side branch
		case e.Source == q.Source && e.Effect == jsonview.ID(v.Preview.Effect) && !slices.Contains(v.Preview.Void, e.Author):
			v.Approved = append(v.Approved, e.Author)
		default:
			v.Void = append(v.Void, e.Author)
		}
	}
	v.Lapsed, err = b.lapsed(q, v.Preview.Source, v.Approved)
	if err != nil {
		return v, err
	}
	v.Approved = without(v.Approved, v.Lapsed)

	state, err := b.l.DD().Head()
	if err != nil {
		return v, err
	}
	v.Message = fmt.Sprintf("Merge request %d: %s", q.Number, q.Title)
	if v.isRequired, err = state.RequiresReview(q.target); err != nil {
		return v, err
	}
	known, _, err := state.Branch(q.target)
	if known.Protection != nil {
		v.Needed = int(known.Protection.Approvals)
	}
	// Only the producer has the approvals themselves, so the preview of another replica lacks them.
	v.Preview.Approved, v.Preview.Void, v.Preview.Missing = v.Approved, v.Void, v.missingApprovals()
	for i := range v.Preview.Proposals {
		p := &v.Preview.Proposals[i]
		for _, account := range v.Approved {
			accepts, failed := b.accepts(v, *p, account)
			if err = cmp.Or(err, failed); accepts {
				p.AcceptedBy = account
			}
		}
	}
	return v, err
}

// missingApprovals counts for the change that has the fewest, because no author's approval counts for their own.
func (v Review) missingApprovals() int {
	approvals := len(v.Approved)
	if slices.ContainsFunc(v.Approved, v.IsAuthor) {
		approvals--
	}
	return max(0, v.Needed-approvals)
}

// IsAuthor reports whether the target requires review, and an account has made one of the changes.
func (v Review) IsAuthor(account objectstore.Account) bool {
	return slices.Contains(v.Preview.Authors, account)
}

// preview computes the merge that is under review. If the target has changed a cell since somebody chose its value, the review has the
// conflicts again, so that they can be resolved anew.
func (b *Book) preview(ctx context.Context, source, into string) (repo.MergeResult, error) {
	o := repo.MergeOptions{Into: into, DryRun: true, NoFF: true, AsRequested: true}
	asked, err := b.r.Merge(ctx, nil, source, o)
	if !fault.Is(err, fault.MergeRequestOutdated) {
		return asked, err
	}

	o.AsRequested = false
	usual, failed := b.r.Merge(ctx, nil, source, o)
	if failed != nil || len(usual.Conflicts) > 0 {
		return usual, failed
	}
	return asked, err
}

// TakesChoices reports whether an account can store choices for the conflicts before the merge, so that reviewers see the rows that follow
// from them. They are stored as a request for the merge. That waits only for approvals, or if the account does not decide.
func (v Review) TakesChoices(decides bool) bool {
	return len(v.Preview.Conflicts) > 0 && !Restates(v.Preview) && (v.Needed > 0 || !decides)
}

// TakesApprovals reports whether an approval would help now. With open conflicts it does only as the review that a branch requires, which
// is of the source, and not of the merged rows.
func (v Review) TakesApprovals() bool {
	if len(v.Preview.Conflicts) == 0 {
		return true
	}
	return v.isRequired && v.Needed == 0
}

// restatesFirst reports whether the merge signs the edits again before their approval, see Book.Subject.
func (v Review) restatesFirst() bool {
	return Restates(v.Preview) && (len(v.Preview.Adopted) > 0 || v.isRequired)
}

// Restates reports whether the merge of a preview must sign edits anew, at once or after its conflicts are resolved.
func Restates(preview repo.MergeResult) bool {
	hasPlanConflicts := len(preview.Conflicts) > 0 && preview.Kind != branch.Consistent.String()
	return hasPlanConflicts || slices.ContainsFunc(preview.Verdicts, func(v ledger.Verdict) bool { return v.Restated })
}

// accepts reports whether the approval of an account covers a proposal.
func (b *Book) accepts(v Review, p repo.Proposal, account objectstore.Account) (bool, error) {
	found, err1 := b.l.Find(p.Transaction)
	target, err2 := b.l.History().Read(v.Preview.Target)
	if err := cmp.Or(err1, err2); err != nil {
		return false, err
	}
	accepting, err := b.l.AcceptingAccount(target.State, found.Header, account)
	return accepting != "", err
}

// MayMerge fails unless an account can merge a request now. It must approve the proposals while it does.
func (b *Book) MayMerge(q Request, v Review, by objectstore.Account) error {
	if err := cmp.Or(b.May(q, Merged, by), v.Problem, v.Waiting); err != nil {
		return err
	}
	rebase := fmt.Sprintf("Ask %s to run on %s: aergo rebase %s, and to push it. Then have it approved.", b.l.Called(q.Author), q.From, q.Into)
	ask := fmt.Sprintf("aergo request approve %d", q.Number)
	others := slices.DeleteFunc(slices.Clone(v.Approved), func(a objectstore.Account) bool { return a == by })
	if len(others) < v.Needed && !v.restatesFirst() {
		next := "Ask a colleague for: " + ask
		if len(v.Void) > 0 {
			next = "An earlier approval no longer counts, because the merge would now have another result. " + next
		}
		if len(v.Preview.Conflicts) > 0 && v.Preview.ByCellBecause != "" { // an approval of the replay is not one of the choices
			next = "It has conflicts, which the page of the request shows. Resolve them there. Or: " + rebase
		}
		return fault.New(fault.ApprovalsMissing, next, "a merge into %s needs %s besides yours, and has %d", q.Into, human.Plural(v.Needed, "approval"), len(others))
	}
	if v.isRequired && v.Needed == 0 && by == q.Author && len(others) == 0 {
		return fault.New(fault.ApprovalsMissing, "Ask a colleague for: "+ask, "%s requires review, and nobody has approved your merge request", q.Into)
	}
	for _, p := range v.Preview.Proposals {
		if accepts, err := b.accepts(v, p, by); err != nil {
			return err
		} else if !accepts && p.AcceptedBy == "" {
			return fault.New(fault.ProposalNotAccepted, "Ask "+b.l.ApproverOf(p.Contract, p.Owner)+" for: "+ask,
				"%s is a proposal, which needs the approval of %s", p.Text, b.l.ApproverOf(p.Contract, p.Owner))
		}
	}
	return nil
}

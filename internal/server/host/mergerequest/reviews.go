package mergerequest

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A reviewer approves a request, asks for changes, or withdraws either. Only their last review counts, and only for the block that it names.
//
// The contract cannot change, so the latter two are comments whose path is KIND:BLOCK. No row has such a path, and older programs show them
// as comments.

func (k Kind) isReview() bool { return k == Approved || k == ChangesRequested || k == ReviewWithdrawn }

// decodeReview turns a comment that stands for a review into that review.
func (e *Entry) decodeReview() {
	kind, source, _ := strings.Cut(e.Row, ":")
	if e.Kind == Commented && (Kind(kind) == ChangesRequested || Kind(kind) == ReviewWithdrawn) {
		e.Kind, e.Row, e.Source = Kind(kind), "", jsonview.ID(hashOf(source))
	}
}

func (q Request) reviewCall(kind Kind, text string) repo.Call {
	return call("comment", map[string]any{"number": q.Number, "body": text, "path": string(kind) + ":" + q.Source})
}

// RequestChanges returns the call with which a reviewer asks for changes. It replaces their approval.
func (q Request) RequestChanges(text string) (repo.Call, error) {
	if strings.TrimSpace(text) == "" {
		return repo.Call{}, fault.New(fault.InvalidArgument, "Say what should change.", "a request for changes needs a text")
	}
	return q.reviewCall(ChangesRequested, text), nil
}

// WithdrawReview returns the call with which a reviewer withdraws their approval, or their request for changes.
func (q Request) WithdrawReview(by objectstore.Account) (repo.Call, error) {
	switch q.LastReviewOf(by).Kind {
	case Approved:
		return q.reviewCall(ReviewWithdrawn, "The approval is withdrawn."), nil
	case ChangesRequested:
		return q.reviewCall(ReviewWithdrawn, "The request for changes is withdrawn."), nil
	}
	return repo.Call{}, fault.New(fault.StateConflict, "", "you have no review of merge request %d to withdraw", q.Number)
}

// lastReviews returns the last review of each reviewer, the newest first. The request must come from Book.Get.
func (q Request) lastReviews() (reviews []Entry) {
	for _, e := range slices.Backward(q.Entries) {
		isReplaced := slices.ContainsFunc(reviews, func(later Entry) bool { return later.Author == e.Author })
		if e.Kind.isReview() && !isReplaced {
			reviews = append(reviews, e)
		}
	}
	return reviews
}

// LastReviewOf returns the last review of an account, or the zero value.
func (q Request) LastReviewOf(account objectstore.Account) Entry {
	return slicesx.Find(q.lastReviews(), func(e Entry) bool { return e.Author == account })
}

// Reviewers returns the accounts whose last review has a kind, and is about the present source.
func (q Request) Reviewers(kind Kind) (accounts []objectstore.Account) {
	for _, e := range q.lastReviews() {
		if e.Kind == kind && e.Source == q.Source {
			accounts = append(accounts, e.Author)
		}
	}
	return accounts
}

// checkNoObjection fails if the target of a request needs reviews, and a reviewer has asked for changes.
func (b *Book) checkNoObjection(q Request) error {
	objectors, err := b.withRight(q, q.Reviewers(ChangesRequested))
	if err != nil || len(objectors) == 0 {
		return err
	}
	target, err := b.l.Branch(q.Into)
	if err != nil {
		return err
	}
	if !target.RequiresReview {
		return nil
	}
	who := b.l.Called(objectors[0])
	next := fmt.Sprintf("Edit the branch %s. Or ask %s for: aergo request approve %d", q.From, who, q.Number)
	return fault.New(fault.StateConflict, next, "%s has asked for changes of merge request %d", who, q.Number)
}

// withRight returns those of some accounts that may still review a request.
func (b *Book) withRight(q Request, reviewers []objectstore.Account) ([]objectstore.Account, error) {
	former, err := b.withoutRight(q, reviewers)
	return without(reviewers, former), err
}

// applyReviews prepares the merge of a block by the reviews of the open requests for it. all has the requests into the target.
func (b *Book) applyReviews(ctx context.Context, all []Request, merged objectstore.Hash, into string) error {
	source, _, err := b.beforeRestating(merged, into)
	if err != nil {
		return err
	}
	for _, listed := range all {
		if !listed.hasAskedFor(source) {
			continue
		}
		q, err := b.Get(ctx, listed.Number)
		if err != nil {
			return err
		}
		if err := b.dropWithdrawnApprovals(q, source, merged); err != nil {
			return err
		}
		if !q.IsOpen() {
			continue
		}
		if err := b.checkNoObjection(q); err != nil {
			return err
		}
	}
	return nil
}

// dropWithdrawnApprovals deletes this replica's approvals of some blocks, if their signers have withdrawn them since. The signature of
// an approval stays valid, and it may be sent again, so this runs before each merge.
func (b *Book) dropWithdrawnApprovals(q Request, blocks ...objectstore.Hash) error {
	for _, review := range q.lastReviews() {
		if review.Kind == Approved {
			continue
		}
		for _, block := range blocks {
			if err := request.DropApproval(b.l, q.target, block, review.Author, review.Time); err != nil {
				return err
			}
		}
	}
	return nil
}

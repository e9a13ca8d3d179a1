package review

import (
	"context"
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A Participant is an account that opens, reviews or decides merge requests.
type Participant struct {
	account     objectstore.Account
	route       route
	keepsMerges bool // the producer stores a merge until it has its approvals
}

// A route is the way from a participant to the producers: from a clone, or inside a server.
type route interface {
	// view returns the repository as the participant can read it now.
	view() *repo.Repository
	// book returns the merge requests of that view.
	book() (*mergerequest.Book, error)
	// call signs and delivers a call, after the blocks of some branches. It fails if the call is refused.
	call(ctx context.Context, call repo.Call, branches []string) (repo.Answer, error)
	// approve signs and delivers an approval.
	approve(ctx context.Context, what repo.ApprovePreview) error
	// resume continues an earlier merge of the participant that has restated the request. It returns the block if that completes it.
	resume(ctx context.Context, m reviewedMerge) (objectstore.Hash, error)
	// merge has the producer make a merge.
	merge(ctx context.Context, m reviewedMerge) (result repo.MergeResult, waits bool, err error)
}

// Seen is what the participant has reviewed. A step is refused if the request has changed since. Zero fields are not compared.
type Seen struct {
	Source  string           // of the request
	Subject objectstore.Hash // the source of its preview, see mergerequest.Book.Subject
	Into    string

	// Review identifies the rows of the preview. If it has no target, the present preview counts.
	branch.Review
}

// A Report says what a step has done. It is also valid beside an error.
type Report struct {
	// Request is as the ledger has it after the step. It is empty if the entry of a new request waits.
	Request mergerequest.Request
	// Entry is the producer's response to the call that records the step.
	Entry repo.Answer
	// Waits tells that the step is signed, and needs the producer or further approvals.
	Waits bool

	// Only an approval and a merge set the following fields.
	Review      mergerequest.Review // as it was before the step
	IsMerged    bool                // the target has the request now
	HasReleased bool                // the merge rests on the approval
	Merge       repo.MergeResult    // of a merge that the participant has decided
	Recorded    []mergerequest.Step // by [Participant.CatchUp] after the merge
}

var errOutdated = fault.New(fault.MergeRequestOutdated, "Load it again, and review its rows.",
	"nothing was signed, because the branch has changed since you reviewed it")

// find returns a request, if the participant may add an entry of a kind to it, and if it is still as they have seen it.
func (p Participant) find(ctx context.Context, number int64, kind mergerequest.Kind, seen Seen) (none mergerequest.Request, err error) {
	book, err := p.route.book()
	if err != nil {
		return none, err
	}
	q, err := book.Get(ctx, number)
	if err != nil {
		return none, err
	}
	if err := book.May(q, kind, p.account); err != nil {
		return none, err
	}

	if seen.Source != "" && seen.Source != q.Source {
		next := fmt.Sprintf("Nothing was signed. Review it again: aergo request show %d", number)
		return none, fault.New(fault.MergeRequestOutdated, next, "merge request %d was updated since you fetched it", number)
	}
	if seen.Into != "" && seen.Into != q.Into {
		return none, errOutdated
	}
	if seen.Subject.IsZero() {
		return q, nil
	}
	subject, _, err := book.Subject(ctx, q)
	if err != nil {
		return none, err
	}
	if subject != seen.Subject.String() {
		return none, errOutdated
	}
	return q, nil
}

// stored returns a request as the ledger has it now.
func (p Participant) stored(ctx context.Context, number int64) (mergerequest.Request, error) {
	book, err := p.route.book()
	if err != nil {
		return mergerequest.Request{}, err
	}
	return book.Get(ctx, number)
}

// review computes what the merge of a request would do. It fails if there is no preview.
func (p Participant) review(ctx context.Context, q mergerequest.Request, seen Seen) (none mergerequest.Review, err error) {
	book, err := p.route.book()
	if err != nil {
		return none, err
	}
	v, err := book.Review(ctx, q)
	if err != nil {
		return none, err
	}
	if v.Problem != nil {
		return none, v.Problem
	}
	if !seen.Subject.IsZero() && seen.Subject != v.Preview.Source {
		return none, errOutdated
	}
	return v, nil
}

// signWithOwners signs a request. An approval comes after those that the account gives with it as the owner of contracts.
func signWithOwners(ctx context.Context, r *repo.Repository, key crypto.Signer, what repo.RequestBody) ([]request.Status, error) {
	signed, err := r.Ask(ctx, key, what, "")
	if err != nil {
		return nil, err
	}
	return r.WithOwnersApprovals(ctx, key, signed)
}

package repo

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// withoutUnreviewed takes the work out of a push that has waited for a branch which now requires review, and returns the answers to it. That work
// is stored as refused, so that its author can make it again on another branch.
func (r *Repository) withoutUnreviewed(ready []request.Status) (rest []request.Status, refused []Answer, err error) {
	for _, st := range ready {
		isUnreviewed, err := r.waitsUnreviewed(st)
		if err != nil {
			return nil, nil, err
		}
		if !isUnreviewed {
			rest = append(rest, st)
			continue
		}

		why := fault.New(fault.ReviewRequired, "It stays in this clone. To move it to a new branch: aergo switch -c NAME. Then ask for its review: aergo request open",
			"%s requires review, so it changes only by the merge of a branch", st.Branch)
		a, err := r.keepAsRefused(st, why)
		if err != nil {
			return nil, nil, err
		}
		refused = append(refused, a)
	}
	return rest, refused, nil
}

// keepAsRefused stores why a request is not sent, and returns the answer to it.
func (r *Repository) keepAsRefused(st request.Status, why error) (Answer, error) {
	err := r.pipeline.Update(func(b objectstore.Batch) error { return request.Refuse(r.ledger, b, st.ID, request.RefusalOf(why)) })
	return Answer{Summary: summaryOfRequest(r.ledger, st), Err: why}, err
}

// waitsUnreviewed tells whether a request needs a review, no server has it, and its author does not await the producer's answer.
func (r *Repository) waitsUnreviewed(st request.Status) (bool, error) {
	if !st.Request.HasTransactions() || r.outbox.isAwaited(st.ID) {
		return false, nil
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}

	for _, t := range st.Request.Transactions() {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return false, err
		}
		on := r.ledger.SignedFor(h.Branch).ID
		isNeeded, err := needsReview(state, on, h)
		if err != nil {
			return false, err
		}
		if isNeeded {
			return r.isOnlyHere(on, st.ID)
		}
	}
	return false, nil
}

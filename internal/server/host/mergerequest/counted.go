package mergerequest

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// An entry only tells the readers of a request about an approval. The signed approval that a merge needs is in no block: the producer
// of the target stores it. The producer lacks it after a restore from a bundle, and ignores it once its key or its right is gone.

// ErrApprovalsUnknown is the error of Book.Approvals if the producer cannot be asked.
var ErrApprovalsUnknown = errors.New("the approvals of the producer are not known")

// StoredApprovals returns the accounts of which a replica has a valid approval for the merge of a block into a branch.
func StoredApprovals(l *ledger.Ledger, into string, source objectstore.Hash) ([]objectstore.Account, error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	target, err := l.Record(into)
	if err != nil {
		return nil, err
	}
	list, err := request.PersonalApprovals(l, state, target.ID, source)
	return slicesx.Map(list, func(a dd.SignedApproval) objectstore.Account { return a.Approval.Account }), err
}

// ApprovalsIfProducer is Book.Approvals for a replica that makes its blocks as one of some accounts.
func ApprovalsIfProducer(l *ledger.Ledger, accounts ...objectstore.Account) func(string, objectstore.Hash) ([]objectstore.Account, error) {
	return func(into string, source objectstore.Hash) ([]objectstore.Account, error) {
		state, err := l.DD().Head()
		if err != nil {
			return nil, err
		}
		target, err := l.Record(into)
		if err != nil {
			return nil, err
		}
		known, isRegistered, err := state.Branch(target.ID)
		if err != nil {
			return nil, err
		}
		if !isRegistered || known.Together() || !slices.Contains(accounts, known.Producer) {
			return nil, ErrApprovalsUnknown
		}
		return StoredApprovals(l, into, source)
	}
}

// MergeRestsOn reports whether the block that has merged a source into a branch records an approval that an account has signed.
func MergeRestsOn(l *ledger.Ledger, source objectstore.Hash, into string, approver objectstore.Account) (bool, error) {
	target, err := l.Record(into)
	if err != nil {
		return false, err
	}
	landing, err := landingOf(l, target.ID, source)
	if err != nil || landing.MergeRecord.IsZero() {
		return false, err
	}
	record, err := branch.ReadMergeRecord(l.Store(), landing.MergeRecord)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(record.Approvals, func(a branch.Approval) bool { return a.Account == approver }) {
		return true, nil
	}

	acceptance, err := record.Acceptance()
	if err != nil {
		return false, err
	}
	for _, data := range acceptance.Approvals {
		signed, err := dd.DecodeApproval(data)
		if err != nil {
			return false, err
		}
		if isOwn, err := l.SignsFor(approver, signed.Approval.Account); err != nil || isOwn {
			return isOwn, err
		}
	}
	return false, nil
}

// lapsed returns those of the approvers of a source whose approvals the producer of the target does not count.
func (b *Book) lapsed(q Request, source objectstore.Hash, approvers []objectstore.Account) ([]objectstore.Account, error) {
	if len(approvers) == 0 {
		return nil, nil
	}
	if b.Approvals == nil {
		return b.withoutRight(q, approvers)
	}

	counted, err := b.Approvals(q.Into, source)
	if errors.Is(err, ErrApprovalsUnknown) {
		return b.withoutRight(q, approvers)
	}
	if err != nil {
		return nil, err
	}
	return without(approvers, counted), nil
}

// withoutRight returns the accounts that may no longer approve a request.
func (b *Book) withoutRight(q Request, approvers []objectstore.Account) (list []objectstore.Account, err error) {
	state, err := b.l.DD().Head()
	if err != nil {
		return nil, err
	}
	for _, account := range approvers {
		refusal := dd.Decide(state, dd.Question{Account: account, Right: dd.RightApprove, Branch: q.target})
		if refusal != nil && fault.Of(refusal) == nil {
			return nil, refusal
		}
		if refusal != nil {
			list = append(list, account)
		}
	}
	return list, nil
}

func without(all, some []objectstore.Account) []objectstore.Account {
	return slices.DeleteFunc(slices.Clone(all), func(a objectstore.Account) bool { return slices.Contains(some, a) })
}

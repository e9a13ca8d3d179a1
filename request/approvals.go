package request

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// KeptApproval is the statement of an account that a block may be merged into a branch.
type KeptApproval struct {
	Branch  string // name of the target branch
	Source  objectstore.Hash
	Account objectstore.Account
	Created time.Time
}

// approvalPrefix + branch id in hex + "/" + source in hex + "/" + account =>
// dd.SignedApproval
const approvalPrefix = "approval/"

// ApprovalsRef returns the prefix of the refs with the approvals for a branch.
func ApprovalsRef(id branch.ID) string { return approvalPrefix + id.String() + "/" }

// ApprovalRef returns the name of the ref with an account's approval. For an empty account it returns the prefix for the source.
func ApprovalRef(id branch.ID, source objectstore.Hash, account objectstore.Account) string {
	return ApprovalsRef(id) + source.String() + "/" + string(account)
}

// DescribeApproval returns the content of an approval. It does not verify the approval.
func DescribeApproval(state dd.State, a dd.SignedApproval) (KeptApproval, error) {
	known, _, err := state.Branch(a.Approval.Branch)
	return KeptApproval{Branch: known.Name, Source: a.Approval.Source, Account: a.Approval.Account, Created: time.UnixMilli(a.Approval.Created).UTC()}, err
}

// Approvals returns the stored approvals of a source for a branch that are valid at a state of
// the directory, sorted by account. It skips invalid approvals, for example of an account that lost
// its role.
func Approvals(l *ledger.Ledger, state dd.State, id branch.ID, source objectstore.Hash) ([]dd.SignedApproval, error) {
	var list []dd.SignedApproval
	err := l.Store().Refs(ApprovalRef(id, source, ""), func(_ string, data []byte) error {
		a, err := dd.DecodeApproval(data)
		if err != nil || a.Approval.Branch != id || a.Approval.Source != source {
			return nil //nolint:nilerr // made by another version or another program, so it does not count
		}
		if err := dd.VerifyApproval(state, a); fault.Of(err) != nil {
			return nil
		} else if err != nil {
			return err
		}
		list = append(list, a)
		return nil
	})
	slices.SortFunc(list, func(x, y dd.SignedApproval) int {
		return strings.Compare(string(x.Approval.Account), string(y.Approval.Account))
	})
	list = slices.CompactFunc(list, func(x, y dd.SignedApproval) bool { return x.Approval.Account == y.Approval.Account })
	return list, err
}

// PersonalApprovals is Approvals without those of accounts that the team holds. These only accept proposals: whoever has signed one has
// an account of their own, and must not count twice.
func PersonalApprovals(l *ledger.Ledger, state dd.State, id branch.ID, source objectstore.Hash) (personal []dd.SignedApproval, err error) {
	all, err := Approvals(l, state, id, source)
	if err != nil {
		return nil, err
	}
	for _, a := range all {
		isHeld, err := state.IsHeldByTeam(a.Approval.Account)
		if err != nil {
			return nil, err
		}
		if !isHeld {
			personal = append(personal, a)
		}
	}
	return personal, nil
}

// Approved returns the accounts that approved merging source into a branch (empty: the current one), and the number
// of missing approvals if asks requests the merge. The approvals of asks and of a single producer do not count.
func Approved(l *ledger.Ledger, into string, source objectstore.Hash, asks objectstore.Account) (by []objectstore.Account, missing int, err error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, 0, err
	}
	rec, err := l.Record(into)
	if err != nil {
		return nil, 0, err
	}
	known, _, err := state.Branch(rec.ID)
	if err != nil || known.Protection == nil || known.Protection.Approvals == 0 {
		return nil, 0, err
	}
	missing = int(known.Protection.Approvals)
	kept, err := PersonalApprovals(l, state, rec.ID, source)
	for _, a := range kept {
		if by = append(by, a.Approval.Account); a.Approval.Account != asks && (a.Approval.Account != known.Producer || known.Together()) {
			missing--
		}
	}
	return by, max(missing, 0), err
}

// ApprovalsToRecord returns the approvals that a merge block of a producer must record: none if the branch
// requires none, and otherwise at most MaxApprovals, without the producer's own. own tells whether
// the producer has approved, too.
func ApprovalsToRecord(l *ledger.Ledger, state dd.State, id branch.ID, source objectstore.Hash, producer objectstore.Account) (list []dd.SignedApproval, own bool, err error) {
	p, err := state.Protection(id)
	if err != nil || p == nil || p.Approvals == 0 {
		return nil, false, err
	}
	kept, err := PersonalApprovals(l, state, id, source)
	if err != nil {
		return nil, false, err
	}
	for _, a := range kept {
		if a.Approval.Account == producer {
			own = true
		} else if len(list) < branch.MaxApprovals {
			list = append(list, a)
		}
	}
	return list, own, nil
}

// ApprovalsBy returns the stored approvals of an account that count and whose source is not
// merged yet.
func ApprovalsBy(l *ledger.Ledger, account objectstore.Account) ([]KeptApproval, error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	var list []KeptApproval
	err = l.Store().Refs(approvalPrefix, func(_ string, data []byte) error {
		a, err := dd.DecodeApproval(data)
		if err != nil || a.Approval.Account != account {
			return nil //nolint:nilerr // of another account, or unreadable
		}
		if err := dd.VerifyApproval(state, a); err != nil {
			if fault.Of(err) != nil {
				return nil
			}
			return err
		}
		head, err := branch.Head(l.Store(), a.Approval.Branch)
		if err == nil {
			var merged bool
			if merged, err = l.History().IsAncestor(a.Approval.Source, head); merged {
				return nil
			}
		}
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return err
		}
		one, err := DescribeApproval(state, a)
		list = append(list, one)
		return err
	})
	return list, err
}

// DropApproval deletes the stored approval of an account for the merge of a source into a branch, unless it was made after a time.
func DropApproval(l *ledger.Ledger, id branch.ID, source objectstore.Hash, account objectstore.Account, until time.Time) error {
	name := ApprovalRef(id, source, account)
	data, err := l.Store().Ref(name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if a, err := dd.DecodeApproval(data); err == nil && a.Approval.Created > until.UnixMilli() { // an unreadable one never counts
		return nil
	}
	return l.Store().Update(func(b objectstore.Batch) error { return objectstore.ReplaceRef(b, l.Store(), name, nil) })
}

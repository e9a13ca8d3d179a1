package review

import (
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// An approval is in no block until its merge is made. So the clone that has sent it to a host keeps it, in case the host loses it.

// refSentApproval, with the ids of a branch and of the approved block and with an account, is a ref that has the request.
const refSentApproval = "sent-approval/"

// keepApprovals stores the approvals among some requests.
func keepApprovals(l *ledger.Ledger, sent []request.Request) error {
	for _, q := range sent {
		if q.Kind != request.Approval {
			continue
		}
		st, err := request.Look(l, q)
		if err != nil {
			return err
		}
		data, err := q.Bytes()
		if err != nil {
			return err
		}
		approval := st.Approval().Approval
		name := fmt.Sprintf("%s%s/%s/%s", refSentApproval, approval.Branch, approval.Source, approval.Account)
		if err := replaceRef(l, name, data); err != nil {
			return err
		}
	}
	return nil
}

// SentApprovals returns the kept approvals of an account whose merge can still be made. It forgets those that are of no more use.
func SentApprovals(l *ledger.Ledger, by objectstore.Account) ([]request.Status, error) {
	kept := map[string][]byte{}
	err := l.Store().Refs(refSentApproval, func(name string, data []byte) error {
		kept[name] = slices.Clone(data)
		return nil
	})
	if err != nil {
		return nil, err
	}

	var open []request.Status
	for name, data := range kept {
		st, isOpen, err := readSentApproval(l, data)
		if err == nil && !isOpen {
			err = replaceRef(l, name, nil)
		}
		if err != nil {
			return nil, err
		}
		if isOpen && st.Account == by {
			open = append(open, st)
		}
	}
	return open, nil
}

func readSentApproval(l *ledger.Ledger, data []byte) (st request.Status, isOpen bool, err error) {
	q, err := request.Parse(data)
	if err != nil {
		return st, false, err
	}
	st, err = request.Look(l, q)
	hasExpired := time.Since(st.Created).Milliseconds() > dd.MaxOperationLife
	if err != nil || !st.Ready || hasExpired {
		return st, false, err
	}

	approval := st.Approval().Approval
	head, err := branch.Head(l.Store(), approval.Branch)
	if err != nil {
		return st, false, err
	}
	isMerged, err := l.History().IsAncestor(approval.Source, head)
	return st, !isMerged, err
}

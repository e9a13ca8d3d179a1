package cli

import (
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// An approval is in no block until its merge is made. So the clone that has sent it to a host keeps it, in case the host loses it.

// refSentApproval, with the ids of a branch and of the approved block and with an account, is a ref that has the request.
const refSentApproval = "sent-approval/"

// keepApprovals stores the approvals among the requests that the host has accepted.
func (a *app) keepApprovals(sent []request.Request) error {
	l := a.repo.Ledger()
	for _, q := range sent {
		if q.Kind != request.Approval || !a.hosted() {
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
		if err := a.setSentApproval(st.Approval().Approval, data); err != nil {
			return err
		}
	}
	return nil
}

// setSentApproval stores the request with an approval, or forgets it if data is nil.
func (a *app) setSentApproval(approval dd.Approval, data []byte) error {
	return a.setRef(fmt.Sprintf("%s%s/%s/%s", refSentApproval, approval.Branch, approval.Source, approval.Account), data)
}

func (a *app) setRef(name string, value []byte) error {
	store := a.repo.Ledger().Store()
	return store.Update(func(b objectstore.Batch) error { return objectstore.ReplaceRef(b, store, name, value) })
}

// openApprovals returns the user's kept approvals whose merge can still be made, and forgets those that are of no more use.
func (a *app) openApprovals() ([]request.Status, error) {
	kept := map[string][]byte{}
	err := a.repo.Ledger().Store().Refs(refSentApproval, func(name string, data []byte) error {
		kept[name] = slices.Clone(data)
		return nil
	})
	if err != nil {
		return nil, err
	}

	var open []request.Status
	for name, data := range kept {
		st, isOpen, err := a.readSentApproval(data)
		if err == nil && !isOpen {
			err = a.setRef(name, nil)
		}
		if err != nil {
			return nil, err
		}
		if isOpen && st.Account == a.account() {
			open = append(open, st)
		}
	}
	return open, nil
}

func (a *app) readSentApproval(data []byte) (st request.Status, isOpen bool, err error) {
	l := a.repo.Ledger()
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

// resendApprovals gives the host the user's open approvals that it lacks.
func (a *app) resendApprovals() error {
	open, err := a.openApprovals()
	if err != nil || len(open) == 0 {
		return err
	}
	var lacking []request.Status
	err = a.withOwnHost(func(s hostSession) error {
		for _, st := range open {
			counted, err := hosting.OpApprovals.Do(a.ctx, s.Client, hosting.Merging{Place: s.Path(), Into: st.Branch, Source: st.Approval().Approval.Source})
			if err != nil {
				return err
			}
			if !slices.Contains(counted, st.Account) {
				lacking = append(lacking, st)
			}
		}
		return nil
	})
	cannotTell := fault.Is(err, fault.InvalidArgument) || fault.Is(err, fault.NoSuchBranch) // it is older, or shows the user no merge requests
	if cannotTell {
		return nil
	}
	if err != nil {
		return err
	}

	for _, st := range lacking {
		source := st.Approval().Approval.Source.Short()
		if _, err := a.deliver(nil, st); err != nil {
			return fmt.Errorf("the host lacks your approval of block %s: %w", source, err)
		}
		a.warnOfHost("The host had lost your approval of block %s, and has it back.", source)
	}
	return nil
}

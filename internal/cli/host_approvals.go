package cli

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/request"
)

// resendApprovals gives the host the user's open approvals that it lacks.
func (a *app) resendApprovals() error {
	open, err := review.SentApprovals(a.repo.Ledger(), a.account())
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

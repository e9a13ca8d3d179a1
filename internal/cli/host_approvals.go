package cli

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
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
	err = a.withOwnHost(func(s hostSession) (err error) {
		lacking, err = client.LostApprovals(a.ctx, s.Client, s.Path(), open)
		return err
	})
	if fault.Is(err, fault.InvalidArgument) || fault.Is(err, fault.NoSuchBranch) { // the host is older, or shows the user no merge requests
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

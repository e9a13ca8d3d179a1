package hosts

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/request"
)

// ResendApprovals gives the host the user's open approvals that it lacks.
func ResendApprovals(a *command.Context) error {
	open, err := review.SentApprovals(a.Repo.Ledger(), a.Account())
	if err != nil || len(open) == 0 {
		return err
	}
	var lacking []request.Status
	err = WithOwnHost(a, func(s HostSession) (err error) {
		lacking, err = client.LostApprovals(a.Ctx, s.Client, s.Path(), open)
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
		if _, err := Deliver(a, nil, st); err != nil {
			return fmt.Errorf("the host lacks your approval of block %s: %w", source, err)
		}
		WarnOfHost(a, "The host had lost your approval of block %s, and has it back.", source)
	}
	return nil
}

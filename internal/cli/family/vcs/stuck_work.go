package vcs

import (
	"cmp"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// aergo switch -c takes stuck work along to the new branch. Without the origin's refusal, only its author can decide to move it, with
// aergo request redo BRANCH.

type stuckWork struct {
	client.StuckWork
	from string // its branch, and why it cannot go there
}

// findStuckWork returns the user's stuck work on a branch. undelivered is the result of DeliverFirst, and is returned unless that work explains it.
func findStuckWork(a *command.Context, r *repo.Repository, on string, undelivered error) (stuckWork, error) {
	if _, isDenied := errors.AsType[sending.DeniedDelivery](undelivered); isDenied {
		work, err := client.DeniedWork(r.Ledger(), a.Account(), on)
		if err != nil || len(work.Requests) == 0 {
			return stuckWork{}, cmp.Or(err, undelivered)
		}
		return stuckWork{work, on + ", because the origin refuses you"}, nil
	}

	work, err := client.UnreviewedWork(r.Ledger(), a.Account(), on)
	if err != nil {
		return stuckWork{}, err
	}
	if undelivered != nil && (len(work.Requests) == 0 || sending.HasOwnWaiting(a, on)) {
		return stuckWork{}, withMoveAdvice(undelivered, on)
	}
	return stuckWork{work, on + ", which requires review"}, nil
}

// withMoveAdvice adds to the error of DeliverFirst how to move the waiting changes of a branch without a server.
func withMoveAdvice(undelivered error, on string) error {
	if !fault.Is(undelivered, fault.StateConflict) {
		return undelivered
	}
	return fault.New(fault.StateConflict, fault.Of(undelivered).Next+"\n"+moveAllAdvice(on), "%w", undelivered)
}

// moveStuckWork makes some work again on another branch.
func moveStuckWork(a *command.Context, r *repo.Repository, work stuckWork, to string) error {
	if len(work.Requests) == 0 {
		return nil
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	moved, err := work.Move(a.Ctx, sending.Sending(a, r), key, to)
	for _, change := range moved {
		if change.IsOnServer {
			a.Note(serverHasRequest, change.ID.Short())
		}
		a.Note("Moved from %s: %s", work.from, human.Clean(change.Text(a.Who)))
	}
	return err
}

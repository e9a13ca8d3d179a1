package cli

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// aergo switch -c takes stuck work along to the new branch. Without the origin's refusal, only its author can decide to move it, with
// aergo request redo BRANCH.

type stuckWork struct {
	client.StuckWork
	from string // its branch, and why it cannot go there
}

// findStuckWork returns the user's stuck work on a branch. undelivered is the result of deliverFirst, and is returned unless that work explains it.
func (a *app) findStuckWork(r *repo.Repository, on string, undelivered error) (stuckWork, error) {
	if _, isDenied := errors.AsType[deniedDelivery](undelivered); isDenied {
		work, err := client.DeniedWork(r.Ledger(), a.account(), on)
		if err != nil || len(work.Requests) == 0 {
			return stuckWork{}, cmp.Or(err, undelivered)
		}
		return stuckWork{work, on + ", because the origin refuses you"}, nil
	}

	work, err := client.UnreviewedWork(r.Ledger(), a.account(), on)
	if err != nil {
		return stuckWork{}, err
	}
	if undelivered != nil && (len(work.Requests) == 0 || a.hasOwnWaiting(on)) {
		return stuckWork{}, withMoveAdvice(undelivered, on)
	}
	return stuckWork{work, on + ", which requires review"}, nil
}

// withMoveAdvice adds to the error of deliverFirst how to move the waiting changes of a branch without a server.
func withMoveAdvice(undelivered error, on string) error {
	if !fault.Is(undelivered, fault.StateConflict) {
		return undelivered
	}
	return fault.New(fault.StateConflict, fault.Of(undelivered).Next+"\n"+moveAllAdvice(on), "%w", undelivered)
}

// moveStuckWork makes some work again on another branch.
func (a *app) moveStuckWork(r *repo.Repository, work stuckWork, to string) error {
	if len(work.Requests) == 0 {
		return nil
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	moved, err := work.Move(a.ctx, a.sending(r), key, to)
	for _, change := range moved {
		if change.IsOnServer {
			a.Note(serverHasRequest, change.ID.Short())
		}
		a.Note("Moved from %s: %s", work.from, human.Clean(change.Text(a.Who)))
	}
	return err
}

// withHandOverAdvice adds to the error of a denied push how somebody who has left can pass on their waiting changes.
func withHandOverAdvice(r *repo.Repository, err error) error {
	hasWork := slices.ContainsFunc(keptIn(r), func(st request.Status) bool { return st.Request.HasTransactions() })
	if !fault.Is(err, fault.PermissionDenied) || !hasWork {
		return err
	}
	next := fault.Of(err).Next + "\nIf you have been removed, move your waiting changes to a branch, and give an admin the file: " +
		"aergo switch -c NAME, then: aergo bundle create FILE"
	return fault.New(fault.PermissionDenied, strings.TrimSpace(next), "%w", err)
}

package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Some waiting changes can never reach their branch: it requires review, or their author has been removed. aergo switch
// -c takes them along to the new branch, which somebody else can merge. Without the origin's refusal, only their author
// can decide that, with aergo request redo BRANCH.

// stuckWork has such changes, oldest first.
type stuckWork struct {
	requests []request.Status
	branch   string // for which they wait
	from     string // their branch, and why they cannot go there
}

// findStuckWork returns the user's stuck work on a branch. undelivered is the result of deliverFirst, and is returned unless that work explains it.
func (a *app) findStuckWork(r *repo.Repository, on string, undelivered error) (stuckWork, error) {
	own := slices.DeleteFunc(keptIn(r), func(st request.Status) bool { return st.Branch != on || !a.signsFor(st.Account) })
	if _, isDenied := errors.AsType[deniedDelivery](undelivered); isDenied {
		return findDeniedWork(r, own, on, undelivered)
	}

	unreviewed := slices.DeleteFunc(own, func(st request.Status) bool { return !fault.Is(st.Problem, fault.ReviewRequired) })
	if undelivered != nil && (len(unreviewed) == 0 || a.hasOwnWaiting(on)) {
		return stuckWork{}, withMoveAdvice(undelivered, on)
	}
	return stuckWork{unreviewed, on, on + ", which requires review"}, nil
}

// withMoveAdvice adds to the error of deliverFirst how to move the waiting changes of a branch without a server.
func withMoveAdvice(undelivered error, on string) error {
	if !fault.Is(undelivered, fault.StateConflict) {
		return undelivered
	}
	return fault.New(fault.StateConflict, fault.Of(undelivered).Next+"\n"+moveAllAdvice(on), "%w", undelivered)
}

// findDeniedWork is findStuckWork for the requests of a user whom the origin does not let in. It fails if a server may still run one of them.
func findDeniedWork(r *repo.Repository, own []request.Status, on string, undelivered error) (stuckWork, error) {
	waiting := slices.DeleteFunc(own, func(st request.Status) bool { return st.Problem != nil || !st.Request.HasTransactions() })
	if len(waiting) == 0 {
		return stuckWork{}, undelivered
	}
	for _, st := range waiting {
		isSent, err := request.Sent(r.Ledger(), st.ID)
		if err != nil {
			return stuckWork{}, err
		}
		if isSent {
			return stuckWork{}, undelivered
		}
	}
	return stuckWork{waiting, on, on + ", because the origin refuses you"}, nil
}

// moveStuckWork makes some work again on another branch.
func (a *app) moveStuckWork(r *repo.Repository, work stuckWork, to string) error {
	for _, st := range work.requests {
		if err := work.checkHasBase(r, st, to); err != nil {
			return err
		}
		err := a.redoOn(r, st, to)
		if fault.Is(err, fault.SerializationFailure) {
			next := fmt.Sprintf("Make its change again here, with the same keys. Then: aergo request drop %s, and: aergo request redo %s",
				st.ID.Short(), human.ShellWord(work.branch))
			err = fault.New(fault.SerializationFailure, next, "it does not fit the rows of this branch")
		}
		if err != nil {
			return fmt.Errorf("you are on the new branch %s, but request %s and the later ones still wait for aergo request redo: %w", to, st.ID.Short(), err)
		}
		a.Note("Moved from %s: %s", work.from, human.Clean(st.Text(a.Who)))
	}
	return nil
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

// redoOn makes the change of a request on a branch, and deletes the request. It prints nothing.
func (a *app) redoOn(r *repo.Repository, st request.Status, on string) error {
	call, err := repo.CallToRedo(st)
	if err != nil {
		return err
	}
	key, err := a.key()
	if err != nil {
		return err
	}

	call.Branch = on
	if _, err := a.sending(r).Call(a.ctx, key, call); err != nil {
		return err
	}
	return a.dropRequest(r, st.ID)
}

package client

import (
	"context"
	"crypto"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// StuckWork has waiting changes that can never reach their branch, because it requires review or their author has been removed. They can
// move to a branch of their author, which somebody else merges.
type StuckWork struct {
	Requests []request.Status // oldest first
	Branch   string           // for which they wait
}

// ownRequests returns the stored requests of an account for a branch, without those that a person has rejected.
func ownRequests(l *ledger.Ledger, account objectstore.Account, on string) (own []request.Status, err error) {
	kept, err := request.Kept(l)
	if err != nil {
		return nil, err
	}
	for _, st := range kept {
		if st.Branch != on || fault.Is(st.Problem, fault.Rejected) {
			continue
		}
		signs, err := l.SignsFor(account, st.Account)
		if err != nil {
			return nil, err
		}
		if signs {
			own = append(own, st)
		}
	}
	return own, nil
}

// UnreviewedWork returns the changes of an account that cannot run because their branch requires review.
func UnreviewedWork(l *ledger.Ledger, account objectstore.Account, on string) (StuckWork, error) {
	own, err := ownRequests(l, account, on)
	unreviewed := slices.DeleteFunc(own, func(st request.Status) bool { return !fault.Is(st.Problem, fault.ReviewRequired) })
	return StuckWork{Requests: unreviewed, Branch: on}, err
}

// DeniedWork returns the changes of an account that the origin does not let in. It returns none if a server may still run one of them.
func DeniedWork(l *ledger.Ledger, account objectstore.Account, on string) (StuckWork, error) {
	own, err := ownRequests(l, account, on)
	if err != nil {
		return StuckWork{}, err
	}
	waiting := slices.DeleteFunc(own, func(st request.Status) bool { return st.Problem != nil || !st.Request.HasTransactions() })
	for _, st := range waiting {
		isSent, err := request.Sent(l, st.ID)
		if err != nil || isSent {
			return StuckWork{}, err
		}
	}
	return StuckWork{Requests: waiting, Branch: on}, nil
}

// MovableWork returns all changes of an account that wait for a branch. It fails if a server is known to keep one that can still run.
func MovableWork(l *ledger.Ledger, account objectstore.Account, on string) (StuckWork, error) {
	own, err := ownRequests(l, account, on)
	if err != nil {
		return StuckWork{}, err
	}
	waiting := slices.DeleteFunc(own, func(st request.Status) bool { return st.Ran() || !st.Request.HasTransactions() })
	for _, st := range waiting {
		isSent, err := request.Sent(l, st.ID)
		if err != nil {
			return StuckWork{}, err
		}
		if isSent && st.Problem == nil {
			return StuckWork{}, CanStillRunError(st)
		}
	}
	return StuckWork{Requests: waiting, Branch: on}, nil
}

// CanStillRunError refuses to sign the change of a request again.
func CanStillRunError(st request.Status) error {
	id := st.ID.Short()
	return fault.New(fault.InvalidChoice, "Withdraw it first: aergo request reject "+id, "request %s can still run, so the change would be made twice", id)
}

// A MovedChange is a request whose change was made again on another branch.
type MovedChange struct {
	request.Status
	IsOnServer bool // see [DropRequest]
}

// Move makes the changes again on another branch, and deletes their requests. It returns those that have moved, also beside an error.
func (w StuckWork) Move(ctx context.Context, r *repo.Repository, key crypto.Signer, to string) (moved []MovedChange, err error) {
	for _, st := range w.Requests {
		if err := w.checkHasBase(r, st, to); err != nil {
			return moved, err
		}
		isOnServer, err := redoOn(ctx, r, key, st, to)
		if fault.Is(err, fault.SerializationFailure) {
			next := fmt.Sprintf("Make its change again here, with the same keys. Then: aergo request drop %s, and: aergo request redo %s",
				st.ID.Short(), human.ShellWord(w.Branch))
			err = fault.New(fault.SerializationFailure, next, "it does not fit the rows of this branch")
		}
		if err != nil {
			return moved, fmt.Errorf("you are on the new branch %s, but request %s and the later ones still wait for aergo request redo: %w", to, st.ID.Short(), err)
		}
		moved = append(moved, MovedChange{st, isOnServer})
	}
	return moved, nil
}

func redoOn(ctx context.Context, r *repo.Repository, key crypto.Signer, st request.Status, on string) (isOnServer bool, err error) {
	call, err := repo.CallToRedo(st)
	if err != nil {
		return false, err
	}
	call.Branch = on
	if _, err := r.Call(ctx, key, call); err != nil {
		return false, err
	}
	return DropRequest(r, st.ID)
}

// DropRequest deletes a stored request. isOnServer tells that its producer can still run it, because a server has it.
func DropRequest(r *repo.Repository, id objectstore.Hash) (isOnServer bool, err error) {
	isSent, err := request.Sent(r.Ledger(), id)
	if err != nil {
		return false, err
	}
	_, isRefused, err := request.Has(r.Ledger(), id)
	if err != nil {
		return false, err
	}
	return isSent && !isRefused, r.Drop(id)
}

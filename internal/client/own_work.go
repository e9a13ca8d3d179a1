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

// OwnWork has the changes of one author that wait for a branch. They can move to a branch of that author, which is merged later.
type OwnWork struct {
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
func UnreviewedWork(l *ledger.Ledger, account objectstore.Account, on string) (OwnWork, error) {
	own, err := ownRequests(l, account, on)
	unreviewed := slices.DeleteFunc(own, func(st request.Status) bool { return !fault.Is(st.Problem, fault.ReviewRequired) })
	return OwnWork{Requests: unreviewed, Branch: on}, err
}

// UnsentWork is MovableWork for the changes that a new branch takes along: those that reads include, and the unreviewed ones.
func UnsentWork(l *ledger.Ledger, account objectstore.Account, on string) (OwnWork, error) {
	own, err := ownRequests(l, account, on)
	if err != nil {
		return OwnWork{}, err
	}
	return movable(l, on, slices.DeleteFunc(own, func(st request.Status) bool { return !st.Ready && !fault.Is(st.Problem, fault.ReviewRequired) }))
}

// MovableWork returns all changes of an account that wait for a branch. It fails if a server is known to keep one that can still run.
func MovableWork(l *ledger.Ledger, account objectstore.Account, on string) (OwnWork, error) {
	own, err := ownRequests(l, account, on)
	if err != nil {
		return OwnWork{}, err
	}
	return movable(l, on, own)
}

// movable is MovableWork for some stored requests.
func movable(l *ledger.Ledger, on string, own []request.Status) (OwnWork, error) {
	waiting := slices.DeleteFunc(own, func(st request.Status) bool { return st.Ran() || !st.Request.HasTransactions() })
	for _, st := range waiting {
		isSent, err := request.Sent(l, st.ID)
		if err != nil {
			return OwnWork{}, err
		}
		if isSent && st.Problem == nil {
			return OwnWork{}, CanStillRunError(st)
		}
	}
	return OwnWork{Requests: waiting, Branch: on}, nil
}

// CanStillRunError refuses to sign the change of a request again.
func CanStillRunError(st request.Status) error {
	id := st.ID.Short()
	return fault.New(fault.InvalidChoice, "Withdraw it first: aergo request reject "+id, "request %s can still run, so the change would be made twice", id)
}

// MoveAllAdvice says how to move the changes that wait for a branch one by one, with a way out for each that does not fit.
func MoveAllAdvice(from string) string {
	return fmt.Sprintf("To move all changes to a branch that you can merge: aergo switch -c NAME %[1]s~0, then: aergo request redo %[1]s", human.ShellWord(from))
}

// CannotMoveError says that no branch was created, because one of the changes cannot be made again on it.
func (w OwnWork) CannotMoveError(why error) error {
	next := fmt.Sprintf("To begin the branch without them: aergo switch -c NAME %[1]s~0. To move them then, as far as they fit: aergo request redo %[1]s", human.ShellWord(w.Branch))
	return fault.New(fault.StateConflict, next, "no branch was created, because it cannot take the changes that wait for %s: %v", w.Branch, why)
}

// Replace deletes the requests whose changes have been made again. It returns those that are deleted, also beside an error.
func Replace(r *repo.Repository, redone []repo.Redone) (moved []request.Status, err error) {
	for _, done := range redone {
		if err := r.NoteRedone(done); err != nil {
			return moved, err
		}
		if err := r.Drop(done.ID); err != nil {
			return moved, err
		}
		moved = append(moved, done.Status)
	}
	return moved, nil
}

// Move makes the changes again on another branch, and deletes their requests. It returns those that have moved, also beside an error.
func (w OwnWork) Move(ctx context.Context, r *repo.Repository, key crypto.Signer, to string) (moved []request.Status, err error) {
	for _, st := range w.Requests {
		if err := w.checkHasBase(r, st, to); err != nil {
			return moved, err
		}
		err := redoOn(ctx, r, key, st, to)
		if fault.Is(err, fault.SerializationFailure) {
			next := fmt.Sprintf("Make its change again here, with the same keys. Then: aergo request drop %s, and: aergo request redo %s",
				st.ID.Short(), human.ShellWord(w.Branch))
			err = fault.New(fault.SerializationFailure, next, "it does not fit the rows of this branch")
		}
		if err != nil {
			return moved, fmt.Errorf("you are on the new branch %s, but request %s and the later ones still wait for aergo request redo: %w", to, st.ID.Short(), err)
		}
		moved = append(moved, st)
	}
	return moved, nil
}

func redoOn(ctx context.Context, r *repo.Repository, key crypto.Signer, st request.Status, on string) error {
	call, err := repo.CallToRedo(st)
	if err != nil {
		return err
	}
	call.Branch = on
	if _, err := r.Call(ctx, key, call); err != nil {
		return err
	}
	return r.Drop(st.ID)
}

// CheckStaysHere fails if deleting a stored request may not undo it, because it can still run and has left this replica.
func CheckStaysHere(l *ledger.Ledger, id objectstore.Hash) error {
	q, err := request.Stored(l, id)
	if err != nil {
		return err
	}
	st, err := request.Look(l, q)
	if err != nil {
		return err
	}
	isOffered, err := request.Offered(l, id)
	if err != nil {
		return err
	}
	if isOffered && st.Problem == nil {
		return hasLeftError(id)
	}
	return CheckOnNoServer(l, st)
}

// CheckOnNoServer fails if a server or a Git repository is known to keep a request that this replica has made, and that can still run.
func CheckOnNoServer(l *ledger.Ledger, st request.Status) error {
	isSent, err := request.Sent(l, st.ID)
	if err != nil || !isSent || st.Problem != nil {
		return err
	}
	isRelayed, err := request.Relayed(l, st.ID)
	if err != nil || isRelayed {
		return err
	}
	isCopy, err := request.Received(l, st.ID)
	if err != nil || isCopy {
		return err
	}
	return hasLeftError(st.ID)
}

func hasLeftError(id objectstore.Hash) error {
	return fault.New(fault.StateConflict, "To withdraw it: aergo request reject "+id.Short()+", and then: aergo push",
		"nothing was deleted, because request %s has left this replica, and its producer can still run it", id.Short())
}

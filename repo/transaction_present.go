package repo

import (
	"errors"

	"github.com/aergo-git/aergo-git/objectstore"
)

// A transaction can outlive the provisional block that it sees, because the waiting work may get its real block between two statements.

// noteView remembers a view that has the transaction's block, if that may be provisional.
func (t *Transaction) noteView(r *Repository) {
	if isProvisional(r.ledger) {
		t.provisional = r.ledger
	}
}

// isGone reports whether a block that the transaction has seen is a provisional one that a view lacks.
func (t *Transaction) isGone(r *Repository, block objectstore.Hash) (bool, error) {
	hasSeenProvisional := t.begun != nil && t.provisional != nil
	if !hasSeenProvisional && !r.includePending {
		return false, nil
	}
	has, err := r.ledger.Store().Has(block)
	return !has, err
}

// goneState returns the state of the transaction's block, which is gone. It fails with AG0444 if the state is gone too, as after an erasure.
func (t *Transaction) goneState() (objectstore.Hash, error) {
	if t.begun == nil || t.provisional == nil {
		return objectstore.Hash{}, changedError(t.Branch)
	}
	seen, err := t.provisional.History().Read(t.Block)
	if err == nil {
		_, _, err = t.provisional.States().Get(seen.State)
	}
	if errors.Is(err, objectstore.ErrNotFound) {
		return objectstore.Hash{}, changedError(t.Branch)
	}
	return seen.State, err
}

// FollowPresent makes sure that r has Block. If that was a provisional block and is gone, the transaction moves to the head of its branch.
// It fails with AG0444 if a contract that it has used has other rows there. The transaction's own statements call it themselves.
func (t *Transaction) FollowPresent(r *Repository) error {
	if err := t.checkActive(r); err != nil || t.begun == nil {
		return err
	}
	if len(t.used) > 0 && !t.stateAt.IsZero() { // a savepoint may be older than the last lock
		t.Block = t.stateAt
	}
	isGone, err := t.isGone(r, t.Block)
	if err != nil {
		return err
	}
	if !isGone {
		t.noteView(r)
		return nil
	}
	if t.target.ID.IsZero() { // it has not noted what it has used
		return changedError(t.Branch)
	}

	seen, err := t.goneState()
	if err != nil {
		return err
	}
	head, err := r.ledger.History().ReadHead(r.ledger.Store(), t.target.ID)
	if err != nil {
		return err
	}
	if err := checkUnchanged(r.ledger, seen, head.State, t.used); err != nil {
		return err
	}
	t.Block, t.stateAt, t.state = head.ID, head.ID, head.State
	t.noteView(r)
	return nil
}

// SnapshotIn returns a view of r that has Block, even if that is a provisional block which is gone. It is for a transaction that only reads.
func (t *Transaction) SnapshotIn(r *Repository) (*Repository, error) {
	if err := t.checkActive(r); err != nil {
		return nil, err
	}
	isGone, err := t.isGone(r, t.Block)
	if err != nil || !isGone {
		return r, err
	}
	if _, err := t.goneState(); err != nil {
		return nil, err
	}
	return r.over(t.provisional), nil
}

package aergo

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
)

// A Refusal is a write that has not taken effect in a merge or a sync.
type Refusal struct {
	ID    string // of its transaction
	Write string // with all its values, as in Conflict.Writes: "shop.sell(n=8, sku='tea')"
	Err   error  // the reason, for errors.Is
	// Waiting says that the write is still in this clone. Every Sync tries it again, until you remove it with DB.Discard.
	Waiting bool
}

func (r *writeReader) refusalOf(call ledger.CallSummary, why error) (Refusal, error) {
	text, _, err := r.read(call)
	if fault.Is(err, fault.NoSuchObject) { // the request is no transaction, or it was made and refused during this sync
		text, err = call.Text, nil
	}
	return Refusal{ID: call.Transaction.String(), Write: text, Err: why}, err
}

// markWaiting says that the write stays in the clone, and gives its error the advice for that.
func (r *Refusal) markWaiting() {
	if r.Waiting {
		return
	}
	r.Waiting = true

	const discard = "pass the ID of its Refusal to DB.Discard"
	f := fault.Of(r.Err)
	switch {
	case f == nil || adviceForPrograms[f.ID] != "":
	case f.ID == fault.SerializationFailure: // a program that retries after ErrSerialization would have the write waiting twice
		r.Err = fault.New(fault.PreconditionFailed, "The transaction has read rows that have changed since. First "+discard+", and then run it again.", "%s", f.What)
	case f.ID == fault.StateConflict, f.ID == fault.NoSuchBranch:
		next := "The write stays in this clone. If its branch is gone, write it again on another one, and then " + discard + "."
		r.Err = fault.New(f.ID, next, "%w", r.Err)
	default:
		r.Err = fault.New(f.ID, "The write stays in this clone, and every DB.Sync tries it again. Remove its cause, or "+discard+".", "%w", r.Err)
	}
}

// refusalsError returns an error that matches the reason of each refusal, or nil.
func refusalsError(refusals []Refusal) error {
	var reasons []error
	for _, r := range refusals {
		reasons = append(reasons, fmt.Errorf("%s has not taken effect: %w", r.Write, r.Err))
	}
	return errors.Join(reasons...)
}

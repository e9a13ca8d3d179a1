package audit

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Rejection names a block that was valid when it was made, and that a later change of the directory has made invalid.
type Rejection struct {
	Block   branch.Block // in the first-parent history
	Invalid branch.Block // Block itself, or the block with the invalid signature that Block merges
	Cause   error        // AG0509 for a revocation, AG0552 for a protection
}

// FirstRejected returns the oldest block in the first-parent history of head that a revocation or the protection of the branch
// makes invalid, or nil. state may have an operation that no directory block has yet.
//
// Both changes name the head that their author saw. FirstRejected reads only the blocks that were made after that head and before
// the change, and those of Ledger.CutOff. Usually there are none.
func FirstRejected(r *ledger.Ledger, state dd.State, rec branch.Record, head objectstore.Hash) (*Rejection, error) {
	first, err := firstUnprotected(r, state, rec, head)
	if err != nil || !state.AnyRevoked() {
		return first, err
	}

	revocations, err := state.Revocations()
	if err != nil {
		return nil, err
	}
	for _, revocation := range revocations {
		found, err := firstRevoked(r, state, revocation, rec, head)
		if err != nil {
			return nil, err
		}
		if found != nil && (first == nil || found.Block.Number < first.Block.Number) {
			first = found
		}
	}
	return first, nil
}

// NewlyRejected is FirstRejected for the state after a change. It returns nil if the state before the change rejects the same block
// or an earlier one.
func NewlyRejected(r *ledger.Ledger, before, after dd.State, rec branch.Record, head objectstore.Hash) (*Rejection, error) {
	rejected, err := FirstRejected(r, after, rec, head)
	if err != nil || rejected == nil {
		return nil, err
	}
	already, err := FirstRejected(r, before, rec, head)
	if err != nil || already != nil && already.Block.Number <= rejected.Block.Number {
		return nil, err
	}
	return rejected, nil
}

// RepairAdvice says how to go on with a branch whose history has a block that is rejected for a cause. head is the newest block of
// that history. It is zero if this replica has not verified that block, because nobody must be told to accept a peer's mere claim.
func RepairAdvice(r *ledger.Ledger, known dd.Branch, head objectstore.Hash, cause error) string {
	if known.Name != "" && !known.Together() { // only a single producer of a registered branch can begin an epoch
		return fmt.Sprintf("An admin can let the branch continue from its last valid block, and the later calls of others then run again: aergo branch producer %s %s",
			known.Name, r.Called(known.Producer))
	}

	signature, revoked := errors.AsType[dd.RevokedSignatureError](cause)
	if acceptable := known.Together() && revoked && !signature.Listed; !acceptable {
		return "Continue on a new branch that begins before that block: aergo branch NAME BLOCK"
	}

	const repair = "The validators cannot drop the block, but an admin can accept it, and the branch then continues"
	if head.IsZero() {
		return repair + ". To see the command, run on a validator: aergo status"
	}
	signer := r.Called(signature.Revocation.Account)
	if key := signature.Revocation.Key; len(key) > 0 {
		signer += " " + dd.KeyText(key)
	}
	return fmt.Sprintf("%s: aergo identity revoke %s --last %s=%s", repair, signer, known.Name, head)
}

func firstUnprotected(r *ledger.Ledger, state dd.State, rec branch.Record, head objectstore.Hash) (*Rejection, error) {
	p, err := state.Protection(rec.ID)
	if err != nil || p == nil || len(p.Council) > 0 { // validators drop all later blocks of the single producer
		return nil, err
	}
	protected, err := ledger.OnLine(r.History(), p.From, head)
	if err != nil || !protected {
		return nil, err
	}

	v := verification(context.Background(), r, Options{})
	defer v.close()
	for b, err := range madeBetween(r, p.From, head, p.Since) {
		if err != nil {
			return nil, err
		}
		if !b.ImportedFrom().IsZero() { // the directory vouches for the blocks of a migration
			continue
		}
		if v.states[b.Directory], err = r.DD().At(b.Directory); err != nil {
			return nil, err
		}
		err := v.since(*p, b, rec)
		if fault.Is(err, fault.FastForwardForbidden) {
			return &Rejection{Block: b, Invalid: b, Cause: err}, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// madeBetween returns the blocks in the first-parent history of head that follow the block after, and that name a directory block
// with a number below since. The oldest comes first. A zero after stands for block 0.
func madeBetween(r *ledger.Ledger, after, head objectstore.Hash, since uint64) iter.Seq2[branch.Block, error] {
	return func(yield func(branch.Block, error) bool) {
		for at := after; at != head; {
			b, err := nextOnLine(r.History(), at, head)
			if err != nil {
				yield(b, err)
				return
			}
			at = b.ID
			if b.Ledger != r.ID() || len(b.Parents) == 0 {
				continue
			}

			named, err := r.DD().Block(b.Directory)
			if err != nil {
				yield(b, err)
				return
			}
			if named.Number >= since || !yield(b, nil) {
				return
			}
		}
	}
}

// nextOnLine returns the child of a block in the first-parent history of head. For a zero block it returns block 0.
func nextOnLine(h *branch.History, block, head objectstore.Hash) (branch.Block, error) {
	var next branch.Number
	if !block.IsZero() {
		number, err := h.Number(block)
		if err != nil {
			return branch.Block{}, err
		}
		next = branch.Number(number + 1)
	}

	id, err := h.AtNumber(head, next)
	if err != nil {
		return branch.Block{}, err
	}
	return h.Read(id)
}

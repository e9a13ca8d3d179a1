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
	Block branch.Block // in the first-parent history; it may be a merge whose source has the invalid signature
	Cause error        // AG0509 for a revocation, AG0552 for a protection
}

// FirstRejected returns the oldest block in the first-parent history of head that a revocation or the protection of the branch
// makes invalid, or nil. state may have an operation that no directory block has yet.
//
// Both changes name the head that their author saw. FirstRejected reads only the blocks that were made after that head and before
// the change, and usually there are none.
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

// RepairAdvice says how to go on with a branch whose history has a rejected block.
func RepairAdvice(r *ledger.Ledger, known dd.Branch) string {
	if known.Name == "" || known.Together() { // only a single producer of a registered branch can begin an epoch
		return "Continue on a new branch that begins before that block: aergo branch NAME BLOCK"
	}
	return fmt.Sprintf("An admin can let the branch continue from its last valid block, and the later calls of others then run again: aergo branch producer %s %s",
		known.Name, r.Called(known.Producer))
}

func firstRevoked(r *ledger.Ledger, state dd.State, revocation dd.Revocation, rec branch.Record, head objectstore.Hash) (*Rejection, error) {
	seen, err := newestAccepted(r, state, revocation, rec, head)
	if err != nil {
		return nil, err
	}

	for b, err := range madeBetween(r, seen, head, revocation.Since) {
		if err != nil {
			return nil, err
		}
		err := unrevokedWithSource(r, state, b)
		if fault.Is(err, fault.KeyRevoked) {
			return &Rejection{b, err}, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// newestAccepted returns the newest block in the first-parent history of head that a revocation accepts for the branch, or else for
// main. It returns zero if there is none.
func newestAccepted(r *ledger.Ledger, state dd.State, revocation dd.Revocation, rec branch.Record, head objectstore.Hash) (objectstore.Hash, error) {
	main, _, err := state.BranchNamed(string(branch.Main))
	if err != nil {
		return objectstore.Hash{}, err
	}

	for _, id := range []branch.ID{rec.ID, main.ID} {
		last, listed, err := state.LastOf(revocation.Account, revocation.Key, id)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if !listed {
			continue
		}
		shared, err := r.History().Fork(head, last)
		if errors.Is(err, objectstore.ErrNotFound) { // a missing block has no ancestors
			return objectstore.Hash{}, nil
		}
		return shared, err
	}
	return objectstore.Hash{}, nil
}

// unrevokedWithSource checks the signatures of a block, and of the blocks that it merges.
func unrevokedWithSource(r *ledger.Ledger, state dd.State, b branch.Block) error {
	if len(b.Parents) == 1 {
		return unrevokedBlock(r, state, b)
	}

	ids, err := r.History().Only(b.ID, b.Parents[0])
	if err != nil {
		return err
	}
	for _, id := range ids {
		merged, err := r.History().Read(id)
		if err != nil {
			return err
		}
		if merged.Ledger != r.ID() {
			continue
		}
		if err := unrevokedBlock(r, state, merged); err != nil {
			return err
		}
	}
	return nil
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
			return &Rejection{b, err}, nil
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

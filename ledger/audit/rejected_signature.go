package audit

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// firstRevoked is FirstRejected for one revocation.
func firstRevoked(r *ledger.Ledger, state dd.State, revocation dd.Revocation, rec branch.Record, head objectstore.Hash) (*Rejection, error) {
	cutOff, err := firstCutOff(r, state, revocation, head)
	if err != nil {
		return nil, err
	}
	if cutOff != nil {
		head = cutOff.Block.Parents[0]
	}

	unseen, err := firstUnseen(r, state, revocation, rec, head)
	if err != nil || unseen != nil {
		return unseen, err
	}
	return cutOff, nil
}

// firstCutOff looks among the blocks that a last block of the revocation reaches.
func firstCutOff(r *ledger.Ledger, state dd.State, revocation dd.Revocation, head objectstore.Hash) (first *Rejection, err error) {
	cutOff, err := r.CutOff(state, revocation)
	if err != nil {
		return nil, err
	}

	for _, id := range cutOff {
		contained, err := ledger.Before(r.History(), id, head)
		if err != nil {
			return nil, err
		}
		if !contained {
			continue
		}
		found, err := rejectionOf(r, state, id)
		if err != nil {
			return nil, err
		}
		if found == nil {
			continue
		}

		if found.Block, err = firstContaining(r.History(), id, head); err != nil {
			return nil, err
		}
		first, head = found, found.Block.Parents[0]
	}
	return first, nil
}

// firstContaining returns the oldest block in the first-parent history of head that reaches an ancestor of head.
func firstContaining(h *branch.History, ancestor, head objectstore.Hash) (branch.Block, error) {
	high, err := h.Number(head)
	if err != nil {
		return branch.Block{}, err
	}

	for low := uint64(0); low < high; {
		middle := low + (high-low)/2
		id, err := h.AtNumber(head, branch.Number(middle))
		if err != nil {
			return branch.Block{}, err
		}
		reaches, err := h.IsAncestor(ancestor, id)
		if err != nil {
			return branch.Block{}, err
		}
		if reaches {
			high, head = middle, id
		} else {
			low = middle + 1
		}
	}
	return h.Read(head)
}

// firstUnseen looks among the blocks that were made after the last blocks of the revocation, and among those that they merge.
func firstUnseen(r *ledger.Ledger, state dd.State, revocation dd.Revocation, rec branch.Record, head objectstore.Hash) (*Rejection, error) {
	seen, err := newestSeen(r, state, revocation, rec, head)
	if err != nil {
		return nil, err
	}

	for b, err := range madeBetween(r, seen, head, revocation.Since) {
		if err != nil {
			return nil, err
		}
		brought := []objectstore.Hash{b.ID}
		if len(b.Parents) > 1 {
			if brought, err = r.History().Only(b.ID, b.Parents[0]); err != nil {
				return nil, err
			}
		}

		for _, id := range brought {
			found, err := rejectionOf(r, state, id)
			if err != nil {
				return nil, err
			}
			if found != nil {
				found.Block = b
				return found, nil
			}
		}
	}
	return nil, nil
}

// newestSeen returns the newest block that the first-parent history of head shares with the last block of the branch. For an unlisted
// branch, any last block of the revocation will do. It returns zero if there is none.
func newestSeen(r *ledger.Ledger, state dd.State, revocation dd.Revocation, rec branch.Record, head objectstore.Hash) (seen objectstore.Hash, err error) {
	own, listed, err := state.LastOf(revocation.Account, revocation.Key, rec.ID)
	if err != nil {
		return seen, err
	}
	lastBlocks := []objectstore.Hash{own}
	if !listed {
		if lastBlocks, err = state.LastBlocks(revocation); err != nil {
			return seen, err
		}
	}

	var seenNumber uint64
	for _, last := range lastBlocks {
		shared, err := r.History().Fork(head, last)
		if errors.Is(err, objectstore.ErrNotFound) { // a missing block has no ancestors
			continue
		}
		if err != nil {
			return seen, err
		}
		if shared.IsZero() {
			continue
		}

		number, err := r.History().Number(shared)
		if err != nil {
			return seen, err
		}
		if number >= seenNumber {
			seen, seenNumber = shared, number
		}
	}
	return seen, nil
}

// rejectionOf returns the Rejection of a block that has a revoked signature itself, or nil.
func rejectionOf(r *ledger.Ledger, state dd.State, id objectstore.Hash) (*Rejection, error) {
	b, err := r.History().Read(id)
	if err != nil || b.Ledger != r.ID() {
		return nil, err
	}

	err = unrevokedSignatures(r, state, b)
	if fault.Is(err, fault.KeyRevoked) {
		return &Rejection{Block: b, Invalid: b, Cause: err}, nil
	}
	return nil, err
}

// unrevokedSignatures checks all signatures in a block: those of the producer, of the transactions and in the merge record.
func unrevokedSignatures(r *ledger.Ledger, state dd.State, b branch.Block) error {
	if err := unrevokedBlock(r, state, b); err != nil || b.MergeRecord.IsZero() {
		return err
	}

	record, err := branch.ReadMergeRecord(r.Store(), b.MergeRecord)
	if errors.Is(err, objectstore.ErrNotFound) {
		shallow, failed := r.History().Shallow(b.ID)
		if failed != nil || shallow {
			return failed
		}
	}
	if err != nil {
		return err
	}
	named, err := r.DD().At(b.Directory)
	if err != nil {
		return err
	}
	if err := unrevokedRecord(state, named, b, record, r.Within(b.ID)); err != nil {
		return err
	}

	acceptance, err := record.Acceptance()
	if err != nil {
		return err
	}
	for _, data := range acceptance.Approvals {
		signed, err := dd.DecodeApproval(data)
		if err != nil {
			return err
		}
		if err := state.CheckRevokedBlock(signed.Approval.Account, signed.Seal, b.Branch, r.Within(b.ID)); err != nil {
			return err
		}
	}
	return nil
}

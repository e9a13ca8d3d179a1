package ledger

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// cutOffKey has all that determines a result of CutOff: the revoked key, its last blocks, and which of them are stored.
type cutOffKey string

// CutOff returns the ancestors of a revocation's last blocks that it does not accept, because they were made on a branch for which
// it names another last block. A merge, a fast-forward or the beginning of a branch has brought them there. Usually there are none.
// The caller must not modify the result.
//
// The first call for a revocation reads the headers since the newest block that all its last blocks share.
func (r *Ledger) CutOff(state dd.State, revocation dd.Revocation) ([]objectstore.Hash, error) {
	listed, err := state.LastBlocks(revocation)
	if err != nil {
		return nil, err
	}
	var stored []objectstore.Hash
	for _, last := range listed {
		here, err := r.history.Whole(last)
		if err != nil {
			return nil, err
		}
		if here {
			stored = append(stored, last)
		}
	}
	if len(stored) == 0 {
		return nil, nil
	}

	key := cutOffKey(fmt.Sprint(revocation.Account, revocation.Key, listed, stored))
	return opaque.MemoOf(r.cutOff).Do(key, func() ([]objectstore.Hash, error) {
		return r.indexedCutOff(key, func() ([]objectstore.Hash, error) {
			return r.findCutOff(state, revocation, stored, len(stored) == len(listed))
		})
	})
}

// indexedCutOff keeps a result of CutOff in the index, so that the next process need not read the history again.
func (r *Ledger) indexedCutOff(key cutOffKey, find func() ([]objectstore.Hash, error)) (list []objectstore.Hash, err error) {
	name := fmt.Appendf(nil, "cut-off/%x", sha256.Sum256([]byte(key)))
	data, err := r.db.Index(name)
	if err == nil {
		err = wire.Unmarshal(data, &list)
		return list, err
	}
	if !errors.Is(err, objectstore.ErrNotFound) {
		return nil, err
	}

	if list, err = find(); err != nil || r.db.Writable() != nil {
		return list, err
	}
	if data, err = wire.Marshal(append([]objectstore.Hash{}, list...)); err != nil {
		return nil, err
	}
	return list, r.db.Update(func(b objectstore.Batch) error { return b.SetIndex(name, data) })
}

// findCutOff reads the history of the last blocks that are stored here. hasAll tells that no other is listed.
func (r *Ledger) findCutOff(state dd.State, revocation dd.Revocation, stored []objectstore.Hash, hasAll bool) (list []objectstore.Hash, err error) {
	var shared objectstore.Hash // a missing last block has no ancestors, so it shares none
	if hasAll {
		if shared, err = r.sharedBy(stored); err != nil {
			return nil, err
		}
	}
	ancestors, err := r.ancestorsAfter(shared, stored)
	if err != nil {
		return nil, err
	}
	return r.beyondOwnLast(state, revocation, ancestors)
}

// sharedBy returns the newest block that the first-parent histories of all heads have, or zero.
func (r *Ledger) sharedBy(heads []objectstore.Hash) (shared objectstore.Hash, err error) {
	shared = heads[0]
	for _, head := range heads[1:] {
		shared, err = r.history.Fork(shared, head)
		if err != nil || shared.IsZero() {
			return shared, err
		}
	}
	return shared, nil
}

// ancestorsAfter returns the heads and their ancestors, each once, without the block shared and its ancestors.
func (r *Ledger) ancestorsAfter(shared objectstore.Hash, heads []objectstore.Hash) ([]objectstore.Hash, error) {
	var highest objectstore.Hash // the other heads add little to its ancestors
	var highestNumber uint64
	for _, head := range heads {
		number, err := r.history.Number(head)
		if err != nil {
			return nil, err
		}
		if number >= highestNumber {
			highest, highestNumber = head, number
		}
	}
	ancestors, err := r.history.Only(highest, shared)
	if err != nil {
		return nil, err
	}

	added := map[objectstore.Hash]bool{}
	for _, head := range heads {
		more, err := r.history.Only(head, highest)
		if err != nil {
			return nil, err
		}
		more = slices.DeleteFunc(more, func(id objectstore.Hash) bool { return added[id] })
		for _, id := range more {
			added[id] = true
		}
		ancestors = append(ancestors, more...)
	}
	return ancestors, nil
}

// beyondOwnLast returns those of the blocks that were made on a listed branch, and that its last block does not reach.
func (r *Ledger) beyondOwnLast(state dd.State, revocation dd.Revocation, blocks []objectstore.Hash) ([]objectstore.Hash, error) {
	var beyond []objectstore.Hash
	reachedBy := map[objectstore.Hash]objectstore.Hash{} // the branch whose last block reaches a block, as its child has shown
	for _, id := range slices.Backward(blocks) {
		b, err := r.history.Read(id)
		if err != nil {
			return nil, err
		}
		if b.Ledger != r.ledger || len(b.Parents) == 0 {
			continue
		}

		if reachedBy[id] != b.Branch {
			last, listed, err := state.LastOf(revocation.Account, revocation.Key, b.Branch)
			if err != nil {
				return nil, err
			}
			if !listed {
				continue
			}
			reached, err := Before(r.history, id, last)
			if err != nil {
				return nil, err
			}
			if !reached {
				beyond = append(beyond, id)
				continue
			}
		}
		delete(reachedBy, id)
		reachedBy[b.Parents[0]] = b.Branch
	}

	slices.Reverse(beyond)
	return beyond, nil
}

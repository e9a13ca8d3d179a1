package change

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// MissedWrites returns the blocks that continue a row which c erases, with a value or an argument that c leaves. The plan of
// EraseRow misses no block that its replica has.
//
// The change does not say whether a row or a transaction was meant. MissedWrites returns nothing if it cannot be a row's erasure, or
// if it is one part of a large erasure.
func MissedWrites(r *ledger.Ledger, state dd.State, c dd.Erase) ([]objectstore.Hash, error) {
	e := newEraser(r)
	listed := erasedSet(slicesx.Set(slices.Concat(c.Transactions, c.Values)))
	keys, err := e.erasedKeys(c, listed)
	if err != nil {
		return nil, err
	}

	earlier, err := state.ErasedIDs()
	if err != nil {
		return nil, err
	}
	gone := erasedSet(slicesx.Set(slices.Concat(earlier, c.Transactions, c.Values)))

	var missed []objectstore.Hash
	for key := range keys {
		writes, err := e.writesOf([]byte(key))
		if err != nil {
			return nil, err
		}
		for _, w := range writes {
			if listed.hasValue(w.Key, w.New) && gone.leaves(w.Key, w.Old) { // a row is erased from its insertion on
				return nil, nil
			}
			if listed.hasValue(w.Key, w.Old) && gone.leavesTrace(w) {
				missed = append(missed, w.block)
			}
		}
	}
	return missed, nil
}

// erasedKeys returns the keys of the rows whose listed values the transactions of c have written or replaced. It returns none if one
// transaction has written several of them, because a row has one value at a time.
func (e *eraser) erasedKeys(c dd.Erase, listed erasedSet) (map[string]bool, error) {
	keys := map[string]bool{}
	if len(c.Values) == 0 {
		return keys, nil
	}

	for _, id := range c.Transactions {
		places, err := e.r.BlocksOf(id)
		if err != nil {
			return nil, err
		}
		for _, at := range places {
			written := 0
			err := e.changes(at, func(w write) {
				writes, replaces := listed.hasValue(w.Key, w.New), listed.hasValue(w.Key, w.Old)
				if w.tx.Id == id && writes {
					written++
				}
				if w.tx.Id == id && (writes || replaces) {
					keys[string(w.Key)] = true
				}
			})
			if err != nil || written > 1 {
				return nil, err
			}
		}
	}
	return keys, nil
}

// erasedSet has the ids of transactions and of the values of rows.
type erasedSet map[objectstore.Hash]bool

func (s erasedSet) hasValue(key, value []byte) bool {
	return len(value) > 0 && s[sqlcontract.ValueID(key, value)]
}

func (s erasedSet) leaves(key, value []byte) bool { return len(value) > 0 && !s.hasValue(key, value) }

// leavesTrace reports whether something of a row stays in a write that has replaced an erased value.
func (s erasedSet) leavesTrace(w write) bool {
	if s.leaves(w.Key, w.New) || w.repeatsValues() && !s[w.tx.Id] {
		return true
	}
	moved, ok := w.counterpart()
	return ok && s.leaves(moved.Key, moved.New)
}

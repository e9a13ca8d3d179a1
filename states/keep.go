package states

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Keep stores the state of a block for good, as if it had been received, so that the block and its ancestors may become shallow.
// It reads the whole state back from the store.
func (s *Store) Keep(b branch.Block) error {
	if err := s.Need(b); err != nil {
		return err
	}
	if _, kept, err := s.HasReceived(b.ID); err != nil {
		return err
	} else if !kept { // first, so that Thin spares the nodes
		if err := s.db.Update(func(batch objectstore.Batch) error { return s.Received(batch, b, "", 0) }); err != nil {
			return err
		}
	}
	for stored := prolly.IsEmpty(b.State); !stored; { // new blocks may push the state out of memory meanwhile
		err := s.Need(b)
		if err == nil {
			stored, err = s.saveState(b)
		}
		if err != nil {
			return err
		}
	}
	return prolly.Load(prolly.NewCache(s.db, batchBytes), b.State).Objects(func(id objectstore.Hash, kind objectstore.Kind) (_ bool, err error) {
		if kind == objectstore.KindValue {
			_, _, err = s.db.Get(id)
		}
		return true, err
	})
}

// saveState writes the state of a block if it is in memory, and reports whether it is stored.
func (s *Store) saveState(b branch.Block) (bool, error) {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.mu.Lock()
	s.tips[b.State] = b.ID
	s.mu.Unlock()
	if err := s.db.Writable(); err != nil {
		return false, err
	}
	if err := s.save(true, true); err != nil {
		return false, err
	}
	return s.db.Has(b.State)
}

// bases returns the roots of the received states that have all rows. Later states are computed from them.
func (s *Store) bases() (roots []objectstore.Hash, err error) {
	err = s.received(func(b branch.Block, contract string) error {
		if contract == "" {
			roots = append(roots, b.State)
		}
		return nil
	})
	return roots, err
}

// EraseReceived replaces values by their hashes in the received states, which Forget spares because they cannot be computed again.
// values has the hashes of the erased values by the keys of their rows. Call it after Forget, while no block is made.
func (s *Store) EraseReceived(values map[string][]objectstore.Hash) error {
	s.saving.Lock()
	defer s.saving.Unlock()
	roots, err := s.bases()
	if err != nil {
		return err
	}
	edited := editedLeaves{s.db, map[objectstore.Hash][]byte{}}
	var large []objectstore.Hash
	for _, root := range roots {
		for key, hashes := range values {
			outside, err := edited.erase(root, []byte(key), hashes)
			if err != nil {
				return err
			} else if !outside.IsZero() {
				large = append(large, outside)
			}
		}
	}
	if len(edited.leaves) == 0 {
		return nil
	}
	defer s.dropHeld()
	return s.db.Update(func(batch objectstore.Batch) error {
		for id, data := range edited.leaves {
			if err := batch.PutHashed(id, objectstore.KindLeaf, data); err != nil {
				return err
			}
		}
		return s.eraseUnused(batch, edited, large)
	})
}

// eraseUnused deletes those of some large values that no row of a stored state has.
func (s *Store) eraseUnused(batch objectstore.Batch, from prolly.Getter, values []objectstore.Hash) error {
	if len(values) == 0 {
		return nil
	}
	var keep []objectstore.Hash
	err1 := s.each(func(one stored) error { keep = append(keep, one.root); return nil })
	err2 := s.Lasting(func(b branch.Block, _ string) error { keep = append(keep, b.State); return nil })
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	return prolly.Sweep(from, keep, values, func(objectstore.Hash) bool { return true }, func(id objectstore.Hash, _ []byte) error { return batch.Erase(id) })
}

// editedLeaves reads a store as it will be when some of its leaves are replaced.
type editedLeaves struct {
	db     *objectstore.DB
	leaves map[objectstore.Hash][]byte
}

func (e editedLeaves) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	if data, ok := e.leaves[id]; ok {
		return objectstore.KindLeaf, data, nil
	}
	return e.db.Get(id)
}

// erase erases the value of a row if it has one of the hashes. outside is as for prolly.Map.Erase.
func (e editedLeaves) erase(root objectstore.Hash, key []byte, hashes []objectstore.Hash) (outside objectstore.Hash, _ error) {
	state := prolly.Load(prolly.NewCache(e, batchBytes), root)
	hash, ok, err := state.Hash(key)
	if prolly.Lacks(err) { // an earlier version has deleted the state instead
		return outside, nil
	} else if err != nil || !ok || !slices.Contains(hashes, hash) {
		return outside, err
	}
	outside, _, err = state.Erase(key, func(id objectstore.Hash, _ objectstore.Kind, data []byte) error {
		e.leaves[id] = data
		return nil
	})
	return outside, err
}

package branch

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The index maps state roots to blocks. An entry's key has the first bytes of the state root and of the block id. Its value is
// empty.
const (
	blockOfState = "state/"
	rootSize     = 8
)

func stateKey(b Block) []byte {
	return slices.Concat([]byte(blockOfState), b.State[:rootSize], b.ID[:idSize])
}

// WithState returns a block with the given state root. It fails with objectstore.ErrNotFound if the index has none. scan reads
// the store's index ((*objectstore.DB).ScanIndex).
func (h *History) WithState(scan func(prefix []byte, fn func(key, value []byte) error) error, state objectstore.Hash) (Block, error) {
	var found Block
	stop := errors.New("found")
	prefix := append([]byte(blockOfState), state[:rootSize]...)
	err := scan(prefix, func(key, _ []byte) error {
		ids, err := blocksLike(h.store, key[len(prefix):])
		for _, id := range ids {
			b, err := h.Read(id)
			if err != nil {
				return err
			}
			if b.State == state {
				found = b
				return stop
			}
		}
		return err
	})
	if err == nil {
		err = fmt.Errorf("no block has state %s: %w", state.Short(), objectstore.ErrNotFound)
	}
	if errors.Is(err, stop) {
		err = nil
	}
	return found, err
}

// Blocks calls fn for each stored block, in no particular order. scan reads the store's index.
func Blocks(scan func(prefix []byte, fn func(key, value []byte) error) error, fn func(id objectstore.Hash)) error {
	prefix := indexKey(objectstore.Hash{})[:len(indexKey(objectstore.Hash{}))-objectstore.HashSize]
	return scan(prefix, func(key, _ []byte) error {
		if len(key) != len(prefix)+objectstore.HashSize {
			return errors.New("the index of blocks is damaged")
		}
		fn(objectstore.Hash(key[len(prefix):]))
		return nil
	})
}

// Forget removes a block with its seal and its nodes in the index. No other block may follow it.
func (h *History) Forget(b objectstore.Batch, block Block) error {
	h.mu.Lock()
	delete(h.new, block.ID)
	delete(h.old, block.ID)
	opaque.Store(&h.last, nil)
	h.mu.Unlock()
	return errors.Join(b.Erase(block.ID), b.SetIndex(stateKey(block), nil), b.SetIndex(indexKey(block.ID), nil), SetShallow(b, block.ID, false))
}

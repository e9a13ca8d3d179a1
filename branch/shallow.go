package branch

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A block is shallow if a copy has only its header, seal and merge record. Its lists are missing, and with
// them its transactions and changes. The headers of all its ancestors are here. The index says which
// blocks are shallow.
const shallowPrefix = "shallow/"

func shallowKey(id objectstore.Hash) []byte { return append([]byte(shallowPrefix), id[:]...) }

// ShallowCode is the error code for an operation that needs the lists of a shallow block.
const ShallowCode = fault.Shallow

// Shallow reports whether only the header of a block is here.
func (h *History) Shallow(id objectstore.Hash) (bool, error) {
	if h.shallow == nil {
		return false, nil
	}
	_, err := h.shallow(shallowKey(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// SetShallow notes in a batch whether a block is shallow.
func SetShallow(b objectstore.Batch, id objectstore.Hash, shallow bool) error {
	if !shallow {
		return b.SetIndex(shallowKey(id), nil)
	}
	return errors.Join(b.SetIndex(shallowKey(id), []byte{}), b.SetIndex([]byte(indexedKey), nil))
}

// ShallowBlocks calls fn for each shallow block until fn fails. scan reads the store's index.
func ShallowBlocks(scan func(prefix []byte, fn func(key, value []byte) error) error, fn func(id objectstore.Hash) error) error {
	return scan([]byte(shallowPrefix), func(key, _ []byte) error {
		if len(key) != len(shallowPrefix)+objectstore.HashSize {
			return errors.New("the index of shallow blocks is damaged")
		}
		return fn(objectstore.Hash(key[len(shallowPrefix):]))
	})
}

// Leaves reads a list of a block. It fails with AG0205 if the block is shallow.
func (h *History) Leaves(b Block, kind objectstore.Kind) ([]objectstore.Leaf, error) {
	list, err := h.List(b, kind)
	if err != nil {
		return nil, err
	}
	return list.All()
}

// List is Leaves for a list that may be too long for the memory.
func (h *History) List(b Block, kind objectstore.Kind) (*objectstore.List, error) {
	list := map[objectstore.Kind]List{objectstore.KindTransactionList: b.Transactions, objectstore.KindReceiptList: b.Receipts, objectstore.KindChangeList: b.Changes}[kind]
	leaves, err := OpenList(h.store, kind, list)
	if !errors.Is(err, objectstore.ErrNotFound) {
		return leaves, err
	}
	shallow, e := h.Shallow(b.ID)
	if e != nil || !shallow {
		return nil, errors.Join(e, err)
	}
	return nil, h.NotHere(b)
}

// OnlyHeader is the error (AG0205) for something that needs more of a block than its header.
func OnlyHeader(b Block) error {
	return fault.New(ShallowCode, "To get the older blocks, too: aergo fetch --unshallow", "this replica has only the header of block #%d %s, not its transactions and rows", b.Number, b.ID.Short())
}

package dd

import (
	"fmt"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// keptEvery decides which states Thin keeps: the state of the head, and the states of blocks whose
// number is divisible by keptEvery. Other states are computed again from these when they are
// needed.
const keptEvery = 64

// maxRemade limits the bytes of recomputed states in memory.
const maxRemade = 32 << 20

// remade reads the nodes of directory states. If a state is not stored, it computes the state
// again. It is a prolly.Restorer.
type remade struct {
	object.Store
	ledger object.Hash

	mu     sync.Mutex
	blocks map[object.Hash]object.Hash // for each requested state, by its root, a block that has it
	held   map[object.Hash]item
	size   int // bytes in held
}

type item struct {
	kind object.Kind
	data []byte
}

// ask records the block of a state, so that the state can be computed again when it is read.
func (r *remade) ask(b Block) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, root := range b.roots() {
		r.blocks[root] = b.ID
	}
}

func (r *remade) Restore(root, id object.Hash) (object.Kind, []byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	o, ok := r.held[id]
	for _, far := range []bool{false, true} { // a stored state may lack the object, too
		if ok {
			break
		}
		if err := r.again(r.blocks[root], far); err != nil {
			return 0, nil, fmt.Errorf("making directory state %s again: %w", root.Short(), err)
		}
		o, ok = r.held[id]
	}
	if !ok {
		return 0, nil, fmt.Errorf("directory state %s has no object %s: %w", root.Short(), id.Short(), object.ErrNotFound)
	}
	return o.kind, o.data, nil
}

// again computes the state of a block from the nearest stored state. With far it starts from the
// genesis instead. It keeps all states on the way in memory, because they are often read next. The
// caller holds mu.
func (r *remade) again(block object.Hash, far bool) error {
	d := &Directory{store: r.Store, cache: prolly.Shared(r.Store), ledger: r.ledger}
	var chain []SealedBlock // newest first
	var from State
	for id := block; from.m == nil; {
		sealed, err := d.Sealed(id)
		if err != nil {
			return err
		}
		b, err := DecodeBlock(sealed.Data)
		if err != nil {
			return err
		}
		if here, err := r.Has(b.State); err != nil {
			return err
		} else if here && !far && id != block {
			from, err = loadState(d.cache, b)
			if err != nil {
				return err
			}
			break
		}
		if b.Parent.IsZero() {
			genesis, err := genesisBytes(r.Store, r.ledger)
			if err == nil {
				from, err = Begin(genesis, sealed)
			}
			if err == nil {
				err = r.hold(from)
			}
			if err != nil {
				return err
			}
			break
		}
		chain, id = append(chain, sealed), b.Parent
	}
	slices.Reverse(chain)
	if r.size > maxRemade {
		clear(r.held)
		r.size = 0
	}
	_, err := from.Follow(each(chain), func(s State, _ SealedBlock) error { return r.hold(s) })
	return err
}

// hold keeps the nodes of a state that the stored state below it does not have. The caller holds
// mu.
func (r *remade) hold(s State) error {
	return s.write(func(id object.Hash, kind object.Kind, data []byte) error {
		r.size += len(data) - len(r.held[id].data)
		r.held[id] = item{kind, data}
		return nil
	})
}

// Thin deletes the stored states of most blocks (see keptEvery). It returns their number and size.
func (d *Directory) Thin(b object.Batch) (states int, bytes int64, err error) {
	head, err := d.Head()
	if err != nil {
		return 0, 0, err
	}
	keep := head.block.roots()
	var drop []object.Hash
	for at := head.Block(); !at.Parent.IsZero(); {
		if at, err = d.Block(at.Parent); err != nil {
			return 0, 0, err
		}
		if here, err := d.store.Has(at.State); err != nil {
			return 0, 0, err
		} else if here && at.Number%keptEvery == 0 {
			keep = append(keep, at.roots()...)
		} else if here && at.State != head.Root() {
			drop, states = append(drop, at.roots()...), states+1
		}
	}
	all := func(object.Hash) bool { return true }
	err = prolly.Sweep(d.store, keep, drop, all, func(id object.Hash, data []byte) error {
		bytes += int64(len(data))
		return b.Erase(id)
	})
	return states, bytes, err
}

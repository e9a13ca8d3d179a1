package dd

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// keptEvery decides which states Thin keeps: those of the head, of the blocks that short proofs read, and of blocks whose
// number is divisible by keptEvery. Other states are computed again from these when they are needed.
const keptEvery = 64

// maxRemade limits the bytes of recomputed states in memory, beyond twice the size of the first one.
const maxRemade = 32 << 20

// remade reads the nodes of directory states. If a state is not stored, it computes the state
// again. It is a prolly.Restorer.
type remade struct {
	object.Store
	ledger object.Hash

	mu     sync.Mutex
	blocks map[object.Hash]object.Hash // for each requested state, by its root, a block that has it
	held   map[object.Hash]item
	size   int   // bytes in held
	first  int   // size after the first replay
	last   State // where the last replay ended; a reader of history asks for a later state next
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

// replayStart is where a replay may begin. Each also allows those after it.
type replayStart int

const (
	fromLast   replayStart = iota // the end of the last replay, which may rest on nodes that Thin has deleted since
	fromStored                    // a stored state, which may be damaged
	fromGenesis
)

func (r *remade) Restore(root, id object.Hash) (object.Kind, []byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for start := fromLast; start <= fromGenesis && !r.holds(id); start++ {
		if start != fromLast || r.size > maxRemade+2*r.first {
			clear(r.held)
			r.size, r.first = 0, 0
		}
		if err := r.replay(r.blocks[root], start); err != nil && start != fromLast {
			return 0, nil, fmt.Errorf("making directory state %s again: %w", root.Short(), err)
		}
	}
	o, ok := r.held[id]
	if !ok {
		return 0, nil, fmt.Errorf("directory state %s has no object %s: %w", root.Short(), id.Short(), object.ErrNotFound)
	}
	return o.kind, o.data, nil
}

// replay computes the state of a block and holds it. The states just before it are often read next, so it holds the parent's, and
// more while there is room. The caller holds mu.
func (r *remade) replay(block object.Hash, start replayStart) error {
	from, chain, err := r.pathTo(block, start)
	if err != nil {
		return err
	}
	end := from.block.Number + uint64(len(chain))
	passed := func(s State, _ SealedBlock) error {
		if left := end - s.block.Number; left <= 1 || left < keptEvery && r.size < maxRemade {
			return s.write(r.holds, r.hold)
		}
		return nil
	}
	if err := passed(from, SealedBlock{}); err != nil {
		return err
	}
	r.last, err = from.Follow(each(chain), passed)
	r.first = cmp.Or(r.first, r.size)
	return err
}

// pathTo returns the nearest state that start allows, and the chain from there to a block.
func (r *remade) pathTo(block object.Hash, start replayStart) (from State, chain []SealedBlock, err error) {
	defer func() { slices.Reverse(chain) }()
	for id := block; ; {
		if start == fromLast && r.last.m != nil && id == r.last.block.ID {
			return r.last, chain, nil
		}
		sealed, err := readSealed(r.Store, id)
		if err != nil {
			return State{}, nil, err
		}
		b, err := DecodeBlock(sealed.Data)
		if err != nil {
			return State{}, nil, err
		}
		stored, err := r.Has(b.State)
		if err != nil {
			return State{}, nil, err
		}
		if stored && start != fromGenesis && id != block {
			from, err = loadState(prolly.Shared(r.Store), b)
			return from, chain, err
		}
		if b.Parent.IsZero() {
			genesis, err := genesisBytes(r.Store, r.ledger)
			if err == nil {
				from, err = Begin(genesis, sealed)
			}
			return from, chain, err
		}
		chain, id = append(chain, sealed), b.Parent
	}
}

func (r *remade) holds(id object.Hash) bool {
	_, ok := r.held[id]
	return ok
}

func (r *remade) hold(id object.Hash, kind object.Kind, data []byte) error {
	r.size += len(data)
	r.held[id] = item{kind, data}
	return nil
}

// Thin deletes the stored states of most blocks (see keptEvery). It returns their number and size.
// It spares a state if the kept state below it is missing, as in a clone of a large directory.
func (d *Directory) Thin(b object.Batch) (states int, bytes int64, err error) {
	head, err := d.Head()
	if err != nil {
		return 0, 0, err
	}
	proving, err := d.readByProofs(head)
	if err != nil {
		return 0, 0, err
	}
	keep := head.block.roots()
	var drop []object.Hash
	var above []Block // those with a stored state, since the last number that is divisible by keptEvery
	for at := head.Block(); !at.Parent.IsZero(); {
		if at, err = d.Block(at.Parent); err != nil {
			return 0, 0, err
		}
		here, err := d.store.Has(at.State)
		if err != nil {
			return 0, 0, err
		}
		if at.Number%keptEvery != 0 {
			if here && at.State != head.Root() {
				above = append(above, at)
			}
			continue
		}
		for _, later := range above {
			if here && !proving[later.ID] {
				drop, states = append(drop, later.roots()...), states+1
			} else {
				keep = append(keep, later.roots()...)
			}
		}
		keep, above = append(keep, at.roots()...), nil
	}
	all := func(object.Hash) bool { return true }
	err = prolly.Sweep(d.store, keep, drop, all, func(id object.Hash, data []byte) error {
		bytes += int64(len(data))
		return b.Erase(id)
	})
	return states, bytes, err
}

// readByProofs returns the blocks whose states an excerpt up to head reads.
func (d *Directory) readByProofs(head State) (map[object.Hash]bool, error) {
	if !head.HasExcerpts() {
		return nil, nil
	}
	_, steps, err := d.stepsTo(head)
	if err != nil {
		return nil, err
	}
	read := make(map[object.Hash]bool)
	for _, st := range steps {
		b, err := st.block(d.ledger)
		if err != nil {
			return nil, err
		}
		read[b.ID], read[b.Parent] = true, true
	}
	return read, nil
}

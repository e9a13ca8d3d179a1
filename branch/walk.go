package branch

import (
	"container/heap"
	"fmt"
	"iter"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Walk returns all blocks that can be reached from the heads, each once and before its
// parents: highest generation first, then latest first. With firstParent it follows only
// first parents. An error ends the walk.
func (h *History) Walk(firstParent bool, heads ...objectstore.Hash) iter.Seq2[Block, error] {
	return func(yield func(Block, error) bool) {
		var q queue
		seen := make(map[objectstore.Hash]bool)
		add := func(id objectstore.Hash) error {
			if seen[id] {
				return nil
			}
			seen[id] = true
			n, err := h.node(id)
			if err == nil {
				heap.Push(&q, waiting{id, n.generation, n.time})
			}
			return err
		}
		for _, id := range heads {
			if err := add(id); err != nil {
				yield(Block{}, err)
				return
			}
		}
		for len(q) > 0 {
			b, err := h.Read(heap.Pop(&q).(waiting).id)
			if err != nil {
				yield(Block{}, err)
				return
			}
			if !yield(b, nil) {
				return
			}
			parents := b.Parents
			if firstParent && len(parents) > 1 {
				parents = parents[:1]
			}
			for _, p := range parents {
				if err := add(p); err != nil {
					yield(Block{}, fmt.Errorf("parent of block %s: %w", b.ID.Short(), err))
					return
				}
			}
		}
	}
}

// Merges returns the merge blocks on the first-parent chain of head, which includes head, latest
// first. An error ends the walk.
func (h *History) Merges(head objectstore.Hash) iter.Seq2[Block, error] {
	return func(yield func(Block, error) bool) {
		for id := head; ; {
			n, err := h.node(id)
			if err != nil {
				yield(Block{}, err)
				return
			}
			if len(n.parents) > 1 {
				if b, err := h.Read(id); !yield(b, err) || err != nil {
					return
				}
			}
			switch {
			case len(n.parents) == 0:
				return
			case n.merge.IsZero():
				id = n.parents[0]
			default:
				id = n.merge
			}
		}
	}
}

// AtNumber returns the block with a number on the first-parent chain of head.
func (h *History) AtNumber(head objectstore.Hash, number Number) (objectstore.Hash, error) {
	n, err := h.node(head)
	if err != nil {
		return objectstore.Hash{}, err
	}
	if uint64(number) > n.number {
		return objectstore.Hash{}, fault.New(fault.NoSuchObject, "use a number up to "+fmt.Sprint(n.number),
			"there is no block #%d: the last one is #%d", number, n.number)
	}
	id, _, err := h.ancestor(head, func(n uint64, _ int64) bool { return n > uint64(number) })
	return id, err
}

// OnLine reports whether block is on the first-parent chain of head, which includes head.
// The calls of such a block are still in force at head. Those of other ancestors came by
// a merge, which may have excluded them.
func (h *History) OnLine(block, head objectstore.Hash) (bool, error) {
	b, err := h.node(block)
	if err != nil {
		return false, err
	}
	at, n, err := h.ancestor(head, func(number uint64, _ int64) bool { return number > b.number })
	return err == nil && n.number == b.number && at == block, err
}

// Fork returns the newest block that the first-parent chains of two heads share, or zero.
func (h *History) Fork(a, b objectstore.Hash) (objectstore.Hash, error) {
	na, err := h.node(a)
	if err != nil {
		return objectstore.Hash{}, err
	}
	nb, err := h.node(b)
	if err != nil {
		return objectstore.Hash{}, err
	}
	lower := min(na.number, nb.number)
	for _, id := range []*objectstore.Hash{&a, &b} {
		if *id, _, err = h.ancestor(*id, func(n uint64, _ int64) bool { return n > lower }); err != nil {
			return objectstore.Hash{}, err
		}
	}
	for a != b { // both blocks have the same number, and so do their jumps
		if na, err = h.node(a); err != nil {
			return objectstore.Hash{}, err
		}
		if nb, err = h.node(b); err != nil {
			return objectstore.Hash{}, err
		}
		switch {
		case len(na.parents) == 0 || len(nb.parents) == 0:
			return objectstore.Hash{}, nil
		case !na.jump.IsZero() && !nb.jump.IsZero() && na.jump != nb.jump && na.jumpNumber == nb.jumpNumber:
			a, b = na.jump, nb.jump
		default:
			a, b = na.parents[0], nb.parents[0]
		}
	}
	return a, nil
}

// AtTime returns the latest block on the first-parent chain of head whose time (ms since
// 1970) is at most ms.
func (h *History) AtTime(head objectstore.Hash, ms int64) (objectstore.Hash, error) {
	id, n, err := h.ancestor(head, func(_ uint64, time int64) bool { return time > ms })
	if err == nil && n.time > ms {
		return objectstore.Hash{}, fault.New(fault.NoSuchObject, "To see when its blocks were made: aergo log",
			"the branch had no block yet at that time")
	}
	return id, err
}

// ancestor walks down the first-parent chain from id, and returns the first block for
// which after is false, or the genesis. Once false, after must remain false further down:
// numbers fall, and times never rise.
func (h *History) ancestor(id objectstore.Hash, after func(number uint64, time int64) bool) (objectstore.Hash, node, error) {
	for {
		n, err := h.node(id)
		if err != nil || len(n.parents) == 0 || !after(n.number, n.time) {
			return id, n, err
		}
		// Jump only if after holds at the target. Otherwise the answer may lie before it:
		// take one step.
		if !n.jump.IsZero() && after(n.jumpNumber, n.jumpTime) {
			id = n.jump
		} else {
			id = n.parents[0]
		}
	}
}

package branch

import (
	"container/heap"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
)

// past is the set of some blocks and all their ancestors. It is computed lazily.
//
// A stretch is a part of a first-parent chain that begins above a merge or a genesis, its foot, and contains no other merge. The
// blocks at which the set enters a stretch determine all its blocks in that stretch. So a hundred thousand blocks without a
// merge cost a few jumps.
type past struct {
	h       *History
	entries map[objectstore.Hash][]objectstore.Hash // by foot: the blocks at which the set enters the stretches above that foot
	feet    queue                                   // feet whose parents are not in entries yet
}

func (h *History) pastOf(ids ...objectstore.Hash) (*past, error) {
	p := &past{h: h, entries: map[objectstore.Hash][]objectstore.Hash{}}
	for _, id := range ids {
		if err := p.add(id); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func (p *past) add(id objectstore.Hash) error {
	foot, n, err := p.h.foot(id)
	if err != nil {
		return err
	}
	list, known := p.entries[foot]
	if !slices.Contains(list, id) {
		p.entries[foot] = append(list, id)
	}
	if !known {
		heap.Push(&p.feet, waiting{foot, n.generation, n.time})
	}
	return nil
}

// foot returns the merge or the genesis at or below a block on its line. A block whose node was made from the header alone is
// its own foot.
func (h *History) foot(id objectstore.Hash) (objectstore.Hash, node, error) {
	n, err := h.node(id)
	if err == nil && len(n.parents) == 1 && !n.merge.IsZero() {
		id = n.merge
		n, err = h.node(id)
	}
	return id, n, err
}

// LastMerge returns the newest block with two parents on the first-parent chain of a head, or zero if it has none.
func (h *History) LastMerge(head objectstore.Hash) (objectstore.Hash, error) {
	for {
		foot, n, err := h.foot(head)
		switch {
		case err != nil || len(n.parents) == 0:
			return objectstore.Hash{}, err
		case len(n.parents) > 1:
			return foot, nil
		}
		head = n.parents[0]
	}
}

// above fills in entries for all stretches that have blocks of this generation or higher.
func (p *past) above(generation uint64) error {
	for len(p.feet) > 0 && p.feet[0].generation > generation {
		n, err := p.h.node(heap.Pop(&p.feet).(waiting).id)
		if err != nil {
			return err
		}
		for _, parent := range n.parents {
			if err := p.add(parent); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *past) has(id objectstore.Hash) (bool, error) {
	n, err := p.h.node(id)
	if err != nil {
		return false, err
	}
	if err := p.above(n.generation); err != nil {
		return false, err
	}
	foot, _, err := p.h.foot(id)
	if err != nil {
		return false, err
	}
	for _, entry := range p.entries[foot] {
		if on, err := p.h.OnLine(id, entry); err != nil || on {
			return on, err
		}
	}
	return false, nil
}

// newest returns the newest block of the past that is on the stretch below a block, or zero.
func (p *past) newest(id objectstore.Hash) (best objectstore.Hash, err error) {
	foot, n, err := p.h.foot(id)
	if err != nil {
		return best, err
	}
	if err := p.above(n.generation); err != nil {
		return best, err
	}
	highest := uint64(0)
	for _, entry := range p.entries[foot] {
		at, err := p.h.Fork(id, entry)
		if err != nil {
			return best, err
		}
		n, err := p.h.node(at)
		if err != nil {
			return best, err
		}
		if best.IsZero() || n.number > highest {
			best, highest = at, n.number
		}
	}
	return best, nil
}

// without calls part for each stretch, or piece of one, that can be reached from a block and is not in the set. A piece runs
// from top down to the block above end, or to the foot if end is zero. end is in the set. Pieces may overlap.
func (p *past) without(id objectstore.Hash, part func(top, end objectstore.Hash) error) error {
	seen := map[objectstore.Hash]bool{}
	for stack := []objectstore.Hash{id}; len(stack) > 0; {
		top := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if seen[top] {
			continue
		}
		seen[top] = true
		end, err := p.newest(top)
		if err != nil {
			return err
		}
		if err := part(top, end); err != nil {
			return err
		}
		foot, n, err := p.h.foot(top)
		if err != nil {
			return err
		}
		if end.IsZero() && (foot == top || !seen[foot]) {
			seen[foot] = true
			stack = append(stack, n.parents...)
		}
	}
	return nil
}

package branch

import (
	"bytes"
	"container/heap"
	"fmt"
	"slices"
	"sort"

	"github.com/aergo-git/aergo-git/objectstore"
)

// IsAncestor reports whether a is b or an ancestor of b.
func (h *History) IsAncestor(a, b objectstore.Hash) (bool, error) {
	if a == b {
		return true, nil
	}
	na, err := h.node(a)
	if err != nil {
		return false, err
	}
	nb, err := h.node(b)
	if err != nil {
		return false, err
	}
	if na.generation >= nb.generation {
		return false, nil
	}
	// Most calls compare blocks of one first-parent chain.
	if na.number < nb.number {
		at, _, err := h.ancestor(b, func(n uint64, _ int64) bool { return n > na.number })
		if err != nil {
			return false, err
		}
		if at == a {
			return true, nil
		}
	}
	past, err := h.pastOf(b)
	if err != nil {
		return false, err
	}
	return past.has(a)
}

// MergeBases returns the best common ancestors of a and b, sorted by id: the common
// ancestors that are not ancestors of another common one. A criss-cross merge has
// several, unrelated histories have none. If a is an ancestor of b, the only base is a.
func (h *History) MergeBases(a, b objectstore.Hash) ([]objectstore.Hash, error) {
	past, err := h.pastOf(b)
	if err != nil {
		return nil, err
	}
	var common queue // the newest common block on each line
	err = past.without(a, func(_, end objectstore.Hash) error {
		if end.IsZero() {
			return nil
		}
		n, err := h.node(end)
		common = append(common, waiting{end, n.generation, n.time})
		return err
	})
	if err != nil {
		return nil, err
	}
	sort.Sort(common)
	var bases []objectstore.Hash
	if past, err = h.pastOf(); err != nil {
		return nil, err
	}
	for _, c := range common {
		if old, err := past.has(c.id); err != nil {
			return nil, err
		} else if old {
			continue
		}
		bases = append(bases, c.id)
		if err := past.add(c.id); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(bases, func(x, y objectstore.Hash) int { return bytes.Compare(x[:], y[:]) })
	return bases, nil
}

// Only returns the blocks that can be reached from source but not from target, each once,
// in the order in which a merge replays them: the first-parent chain of source, oldest
// first. Before a block with two parents come the blocks that its second parent adds, by
// the same rule. A zero target means no target.
func (h *History) Only(source, target objectstore.Hash) ([]objectstore.Hash, error) {
	past, err := h.pastOf()
	if err == nil && !target.IsZero() {
		err = past.add(target)
	}
	if err != nil {
		return nil, err
	}
	only := make(map[objectstore.Hash][]objectstore.Hash)
	err = past.without(source, func(top, end objectstore.Hash) error {
		for id := top; id != end; {
			if _, known := only[id]; known {
				return nil
			}
			n, err := h.node(id)
			if err != nil {
				return err
			}
			if only[id] = n.parents; len(n.parents) != 1 || n.merge.IsZero() {
				return nil
			}
			id = n.parents[0]
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return replayed(source, only), nil
}

// Unknown is Only for a peer that has the known blocks and their ancestors. It reads only blocks that can be reached from
// source.
func (h *History) Unknown(source objectstore.Hash, known map[objectstore.Hash]bool) ([]objectstore.Hash, error) {
	nodes := map[objectstore.Hash]node{}
	has := map[objectstore.Hash]bool{} // for each queued or visited block: whether the peer has it
	var waits queue                    // by descending generation: all descendants of a block come before it
	open := 0                          // number of queued blocks that the peer lacks
	add := func(id objectstore.Hash, had bool) error {
		was, queued := has[id]
		if !queued {
			n, err := h.node(id)
			if err != nil {
				return err
			}
			nodes[id] = n
			heap.Push(&waits, waiting{id, n.generation, n.time})
			open++
		}
		if has[id] = was || had || known[id]; has[id] && !was {
			open--
		}
		return nil
	}
	if err := add(source, false); err != nil {
		return nil, err
	}
	only := map[objectstore.Hash][]objectstore.Hash{}
	for open > 0 {
		id := heap.Pop(&waits).(waiting).id
		if !has[id] {
			open--
			only[id] = nodes[id].parents
		}
		for _, parent := range nodes[id].parents {
			if err := add(parent, has[id]); err != nil {
				return nil, err
			}
			if nodes[parent].generation >= nodes[id].generation {
				return nil, fmt.Errorf("block %s has no higher generation than its parent %s", id.Short(), parent.Short())
			}
		}
	}
	return replayed(source, only), nil
}

// Offer is Unknown for one of several heads that a peer gets in turn. It adds the first-parent history of the head to known, so
// that later heads do not repeat it. Merged blocks are not added: a peer that refuses a block skips the rest of that head's
// blocks, and must still be able to get a branch that was merged later.
func (h *History) Offer(head objectstore.Hash, known map[objectstore.Hash]bool) ([]objectstore.Hash, error) {
	ids, err := h.Unknown(head, known)
	if err != nil {
		return nil, err
	}
	known[head] = true
	for _, id := range slices.Backward(ids) { // children come before their parents
		if !known[id] {
			continue
		}
		n, err := h.node(id)
		if err != nil {
			return nil, err
		}
		if len(n.parents) > 0 {
			known[n.parents[0]] = true
		}
	}
	return ids, nil
}

// replayed returns blocks, which are given with their parents, in the order of Only.
func replayed(source objectstore.Hash, only map[objectstore.Hash][]objectstore.Hash) []objectstore.Hash {
	order := make([]objectstore.Hash, 0, len(only))
	// chain returns, youngest first, the part of a first-parent chain that is not in
	// order yet. It can stop early: a block outside only has no ancestor in only, and a
	// block in order has all its ancestors there.
	done := make(map[objectstore.Hash]bool, len(only))
	chain := func(id objectstore.Hash) (ids []objectstore.Hash) {
		for {
			parents, ok := only[id]
			if !ok || done[id] {
				return ids
			}
			ids = append(ids, id)
			if len(parents) == 0 {
				return ids
			}
			id = parents[0]
		}
	}
	for stack := [][]objectstore.Hash{chain(source)}; len(stack) > 0; {
		top := stack[len(stack)-1]
		if len(top) == 0 {
			stack = stack[:len(stack)-1]
			continue
		}
		id := top[len(top)-1] // the oldest
		if parents := only[id]; len(parents) == 2 {
			if second := chain(parents[1]); len(second) > 0 {
				stack = append(stack, second)
				continue
			}
		}
		order, done[id] = append(order, id), true
		stack[len(stack)-1] = top[:len(top)-1]
	}
	return order
}

// queue is a heap of blocks: highest generation first, then latest, then by id.
type queue []waiting

type waiting struct {
	id         objectstore.Hash
	generation uint64
	time       int64
}

func (q queue) Len() int      { return len(q) }
func (q queue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q queue) Less(i, j int) bool {
	a, b := q[i], q[j]
	switch {
	case a.generation != b.generation:
		return a.generation > b.generation
	case a.time != b.time:
		return a.time > b.time
	}
	return bytes.Compare(a.id[:], b.id[:]) < 0
}
func (q *queue) Push(x any) { *q = append(*q, x.(waiting)) }
func (q *queue) Pop() any {
	old := *q
	last := old[len(old)-1]
	*q = old[:len(old)-1]
	return last
}

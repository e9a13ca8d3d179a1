package prolly

import (
	"bytes"
	"fmt"
	"slices"
)

// These are the distances, in weight, that a window extends beyond an edit. An edit
// cannot affect an entry that is more than span away (boundary.go). Nearer entries depend
// on entries up to span further away, and a node ends less than span+maxWeight after its
// first entry. So two windows never change the same node.
const (
	reachLeft  = 3 * span
	reachRight = 5 * span
)

// window is the part of a level that edits can affect.
type window struct {
	level int
	nodes []*node // the old nodes
	patch *node   // set if the edits only change values of this one node
	items []item  // the new entries, if patch is nil

	structural bool // keys are inserted or deleted, so boundaries may move
	firstEdit  int  // number of items before the first inserted or deleted key
	lastEdit   int  // number of items up to the last one
}

// gather collects the nodes that the first edits of work can affect, and returns how many
// edits belong to them. If these edits only change values of one node, it sets w.patch to
// that node.
func (w *window) gather(m *Map, top *node, work []edit) (used int, err error) {
	at, err := m.seekNode(top, w.level, work[0].key)
	if err != nil {
		return 0, err
	}
	w.nodes = []*node{at.node()}
	after, _ := at.nextKey(nil) // first key of the next node, or nil
	used = countBelow(work, after)
	if find(at.node(), work[:used]) && (used == len(work) || isFence(w.level, after, work[used:])) {
		w.patch = at.node()
		return used, nil
	}
	left, right := at, slices.Clone(at)
	for unedited := 0; after != nil && unedited < reachRight && !isFence(w.level, after, work[used:]); {
		n, err := right.next(m)
		if err != nil {
			return 0, err
		}
		w.nodes = append(w.nodes, n)
		after, _ = right.nextKey(nil)
		more := countBelow(work[used:], after)
		used += more
		unedited += n.weight()
		if more > 0 {
			unedited = 0
		}
	}
	var before []*node
	for first, reached := w.nodes[0], 0; reached < reachLeft && !isFence(w.level, first.firstKey(), work[:used]); {
		if first, err = left.prev(m); err != nil {
			return 0, err
		}
		if first == nil {
			break
		}
		before = append(before, first)
		reached += first.weight()
	}
	slices.Reverse(before)
	w.nodes = append(before, w.nodes...)
	return used, nil
}

func compareEdit(e edit, key []byte) int { return bytes.Compare(e.key, key) }

// countBelow returns the number of edits with a key below key, or all if key is nil.
func countBelow(work []edit, key []byte) int {
	if key == nil {
		return len(work)
	}
	i, _ := slices.BinarySearchFunc(work, key, compareEdit)
	return i
}

// find sets at, the index of the entry, for each edit. It returns false if an edit
// inserts or deletes a key.
func find(n *node, work []edit) bool {
	for i := range work {
		if work[i].gone {
			return false
		}
		at, ok := n.seek(work[i].key)
		if !ok {
			return false
		}
		work[i].at = at
	}
	return true
}

// isFence reports whether key, the first of a node, is an anchor that is not deleted.
// Then edits on one side cannot affect the other side.
func isFence(level int, key []byte, work []edit) bool {
	if !isAnchor(level, key) {
		return false
	}
	i, ok := slices.BinarySearchFunc(work, key, compareEdit)
	return !ok || !work[i].gone
}

// merge applies the edits to the entries of the window's nodes.
func (w *window) merge(work []edit, spare *[]item) {
	moved := func() {
		if !w.structural {
			w.structural, w.firstEdit = true, len(w.items)
		}
	}
	insert := func(e *edit) {
		moved()
		it := e.item
		it.anchor = isAnchor(w.level, it.key)
		w.items = append(w.items, it)
		w.lastEdit = len(w.items)
	}
	room := len(work)
	for _, n := range w.nodes {
		room += n.count
	}
	w.items = slices.Grow(w.items, room)
	for _, n := range w.nodes {
		if len(work) == 0 || n.compareKey(n.count-1, work[0].key) < 0 {
			w.items = n.appendItems(w.items)
			continue
		}
		*spare = n.appendItems(slices.Grow((*spare)[:0], n.count))
		for _, it := range *spare {
			for len(work) > 0 && bytes.Compare(work[0].key, it.key) < 0 {
				if !work[0].gone {
					insert(&work[0])
				}
				work = work[1:]
			}
			if len(work) == 0 || !bytes.Equal(work[0].key, it.key) {
				w.items = append(w.items, it)
				continue
			}
			e := &work[0]
			work = work[1:]
			switch {
			case e.gone:
				moved()
				w.lastEdit = len(w.items)
			case e.tag == it.tag && bytes.Equal(e.value, it.value):
				w.items = append(w.items, it)
			default:
				e.first = it.first
				w.items = append(w.items, e.item)
			}
		}
	}
	for i := range work {
		if !work[i].gone {
			insert(&work[i])
		}
	}
	for i := range w.items {
		w.items[i].begins = w.items[i].first
	}
	if len(w.items) > 0 {
		w.items[0].begins = true
	}
}

// inOrder checks the order of all keys in the window. The nodes of a foreign tree may
// overlap, even if each is sorted.
func (w *window) inOrder() error {
	for i := 1; i < len(w.items); i++ {
		if bytes.Compare(w.items[i-1].key, w.items[i].key) >= 0 {
			return fmt.Errorf("the stored map is not sorted: key %x comes after %x", w.items[i].key, w.items[i-1].key)
		}
	}
	return nil
}

// settle decides again which entries begin a node, up to span from the edits.
func (w *window) settle(c *cutter) {
	for i := range w.items {
		if it := &w.items[i]; it.first {
			it.anchor = isAnchor(w.level, it.key)
		}
	}
	c.cut(w.items)
	for i := range w.items {
		it := &w.items[i]
		if i < w.firstEdit && c.cum[w.firstEdit]-c.cum[i+1] > span ||
			i >= w.lastEdit && c.cum[i]-c.cum[w.lastEdit] > span {
			it.begins = it.first
		}
	}
	if len(w.items) > 0 {
		w.items[0].begins = true
	}
}

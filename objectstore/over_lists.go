package objectstore

import (
	"bytes"
	"slices"
)

// heldLists has the lists of a store from Over that are kept as they were received, outside its batch. So the checks of a block
// read them without copying or hashing them again. The zero value is empty.
type heldLists struct {
	log    []pendingList // oldest first; an entry without leaves hides the earlier one of its root
	byRoot map[Hash]pendingList
	bytes  int // of the lists in log
}

func (h *heldLists) add(l pendingList) {
	h.log = append(h.log, l)
	if l.Len() == 0 {
		delete(h.byRoot, l.root)
		return
	}
	if h.byRoot == nil {
		h.byRoot = map[Hash]pendingList{}
	}
	h.byRoot[l.root] = l
	h.bytes += l.Size()
}

// hide forgets a list, because the batch has written or erased its object.
func (h *heldLists) hide(root Hash) {
	if _, isHeld := h.byRoot[root]; isHeld {
		h.add(pendingList{List: &List{root: root}})
	}
}

// heldListsOf returns the lists that the entries of a log lead to.
func heldListsOf(log []pendingList) (h heldLists) {
	for _, l := range log {
		h.add(l)
	}
	return h
}

// findReceived returns an unsaved list that is not in pieces, or the zero value. o may be nil.
func (o *over) findReceived(root Hash) pendingList {
	if o == nil {
		return pendingList{}
	}
	o.beginRead()
	defer o.endRead()
	return o.received.byRoot[root]
}

// putReceived adds a received list to a batch of a store from Over. If there is another copy already, the rules for stored lists
// decide which one stays.
func (b *batch) putReceived(l pendingList) error {
	isStored, err := b.db.Has(l.root)
	if err != nil {
		return err
	}
	_, isInBatch := b.lists[l.root]
	isReceived := slices.ContainsFunc(b.received, func(other pendingList) bool { return other.root == l.root })
	if isStored || isInBatch || isReceived {
		return b.put(l.root, list{kind: l.kind, data: l.data, owned: true}, true)
	}

	b.received = append(b.received, l)
	return b.room(0)
}

// objectOfKey returns the id of the object that a key of Pebble belongs to. A seal is no object.
func objectOfKey(key []byte) (_ Hash, ok bool) {
	id, ok := bytes.CutPrefix(key, []byte{spaceObject})
	if !ok || len(id) != HashSize {
		return Hash{}, false
	}
	return Hash(id), true
}

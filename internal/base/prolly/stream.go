package prolly

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// A state is sent as its nodes and large values, parents first, in key order. Ids are omitted, because the receiver knows which
// object comes next. Each node comes with one bit per entry that says whether the entry's child or large value follows.

// Span is the key range [From, To). A nil To means no upper bound.
type Span struct{ From, To []byte }

// meets reports whether the span overlaps the key range [low, high). A nil high means no upper bound.
func (s Span) meets(low, high []byte) bool {
	return (s.To == nil || bytes.Compare(low, s.To) < 0) && (high == nil || bytes.Compare(s.From, high) < 0)
}

func wanted(spans []Span, low, high []byte) bool {
	return len(spans) == 0 || slices.ContainsFunc(spans, func(s Span) bool { return s.meets(low, high) })
}

// Wanted describes the parts of a state that a receiver lacks.
type Wanted struct {
	Root  object.Hash
	Has   object.Hash // a state that the receiver has; EmptyRoot for none
	After []byte      // the key at which an earlier transfer stopped, or nil
	Spans []Span      // the wanted rows; empty means all
}

// Send calls emit for the root and for each node and large value that the receiver lacks. follows is nil if nothing can follow.
// from need not verify the bytes, because the Receiver does.
func Send(from Getter, w Wanted, emit func(data, follows []byte) error) error {
	if IsEmpty(w.Root) {
		return nil
	}
	s := sending{from: from, Wanted: w, emit: emit}
	top, err := s.node(w.Root, w.Root)
	if err != nil {
		return err
	}
	var has []part
	if !IsEmpty(w.Has) {
		n, err := s.node(w.Has, w.Has)
		if err != nil {
			return err
		}
		has = []part{{node: n}}
	}
	return s.send(part{node: top}, has)
}

// part is a node with the key range [from, to) that a map looks up in it; nil means no bound. The range depends on the
// neighbouring nodes, so the same node can have another range in another state.
type part struct {
	*node
	from, to []byte
}

// under returns the key range that a map looks up in child i.
func (p part) under(i int) Span {
	s := Span{p.from, p.to}
	if i > 0 {
		s.From = p.appendKey(nil, i)
	}
	if i+1 < p.count {
		s.To = p.appendKey(nil, i+1)
	}
	return s
}

type sending struct {
	Wanted
	from Getter // read without a cache: each object is read once
	emit func(data, follows []byte) error
}

func (s *sending) node(root, id object.Hash) (*node, error) {
	kind, data, err := fetch(s.from, root, id)
	if err != nil {
		return nil, fmt.Errorf("read node %s of the state map: %w", id.Short(), err)
	}
	return parseNode(kind, data)
}

// send sends a node and its subtree. has lists nodes of the receiver's state that cover its keys, on its level or above.
func (s *sending) send(n part, has []part) error {
	var known map[object.Hash]Span
	if len(has) > 0 && n.links() {
		var err error
		known = map[object.Hash]Span{}
		if has, err = s.down(has, n.level, n.from, n.to); err != nil {
			return err
		}
		for _, h := range has {
			for i := range h.count {
				if id, ok := h.link(i); ok && h.level == n.level {
					known[id] = h.under(i)
				}
			}
		}
	}
	follows := n.bits()
	for i := range n.count {
		id, ok := n.link(i)
		if !ok {
			continue
		}
		was, here := known[id]
		if n.level == 0 && !here || n.level > 0 && s.wants(n.under(i)) && (!here || s.grew(was, n.under(i))) {
			follows[i/8] |= 1 << (i % 8)
		}
	}
	if err := s.emit(n.data, follows); err != nil {
		return err
	}
	for i := range n.count {
		if !bit(follows, i) {
			continue
		}
		id, _ := n.link(i)
		if n.level == 0 {
			_, data, err := fetch(s.from, s.Root, id)
			if err == nil {
				err = s.emit(data, nil)
			}
			if err != nil {
				return err
			}
			continue
		}
		kid, err := s.node(s.Root, id)
		if err != nil {
			return err
		}
		keys := n.under(i)
		if err := s.send(part{kid, keys.From, keys.To}, has); err != nil {
			return err
		}
	}
	return nil
}

// wants reports whether a child with this key range must be sent to a receiver that has no other state.
func (s *sending) wants(keys Span) bool {
	return (s.After == nil || keys.To == nil || bytes.Compare(s.After, keys.To) < 0) && wanted(s.Spans, keys.From, keys.To)
}

// grew reports whether a node's key range has grown by wanted keys since the node was sent. If so, children at its edge may not
// have been sent.
func (s *sending) grew(was, is Span) bool {
	return len(s.Spans) > 0 && (bytes.Compare(is.From, was.From) < 0 && wanted(s.Spans, is.From, was.From) ||
		was.To != nil && (is.To == nil || bytes.Compare(was.To, is.To) < 0) && wanted(s.Spans, was.To, is.To))
}

// down replaces the nodes above a level by those descendants that were sent and overlap the key range [low, to).
func (s *sending) down(nodes []part, level int, low, to []byte) (list []part, err error) {
	for _, n := range nodes {
		if n.level <= level {
			list = append(list, n)
			continue
		}
		var kids []part
		for i := range n.count {
			if to != nil && n.compareKey(i, to) >= 0 {
				break
			}
			if i+1 < n.count && n.compareKey(i+1, low) <= 0 {
				continue
			}
			keys := n.under(i)
			if !wanted(s.Spans, keys.From, keys.To) {
				continue
			}
			kid, err := s.node(s.Has, n.childID(i))
			if err != nil {
				return nil, err
			}
			kids = append(kids, part{kid, keys.From, keys.To})
		}
		if kids, err = s.down(kids, level, low, to); err != nil {
			return nil, err
		}
		list = append(list, kids...)
	}
	return list, nil
}

// link returns the id of the child or large value that entry i refers to.
func (n *node) link(i int) (object.Hash, bool) {
	tag, v := n.value(i)
	if n.level == 0 && tag != tagOutside {
		return object.Hash{}, false
	}
	return object.Hash(v[:object.HashSize]), true
}

// links reports whether a node refers to children or large values.
func (n *node) links() bool {
	if n.level > 0 {
		return true
	}
	for i := range n.count {
		if tag, _ := n.value(i); tag == tagOutside {
			return true
		}
	}
	return false
}

// bits gives one unset bit for each entry, or nil if nothing can follow the node.
func (n *node) bits() []byte {
	if !n.links() {
		return nil
	}
	return make([]byte, (n.count+7)/8)
}

func bit(bits []byte, i int) bool { return i/8 < len(bits) && bits[i/8]&(1<<(i%8)) != 0 }

// Receiver receives the output of Send from an untrusted sender. It holds one path of the tree, and stores a node once its whole
// subtree is stored.
type Receiver struct {
	Wanted
	// Stored reports whether an object is stored with its whole subtree.
	Stored func(id object.Hash) (bool, error)
	Put    Put
	// MayLack reports whether the value of a row may be missing, because it was erased.
	MayLack func(key []byte, value object.Hash) bool
	// Last is the first key of the last leaf that was put: Wanted.After of the next transfer.
	Last []byte

	path []coming
	done bool
}

// coming is a node whose subtree has not been received completely.
type coming struct {
	part
	id      object.Hash
	follows []byte
	next    int // the entry that comes next
}

// Done reports whether the whole state has been received.
func (r *Receiver) Done() bool { return r.done || IsEmpty(r.Root) }

// Whole checks, after the transfer, that all wanted rows can be looked up in the store. A node that was stored earlier had other
// neighbours then, so its last child covered another key range. A dishonest sender can leave that child out. This matters only
// at the start of a span.
func (r *Receiver) Whole(from Getter) error {
	if IsEmpty(r.Root) {
		return nil
	}
	m := Load(NewCache(from, 1<<20), r.Root)
	for _, s := range r.Spans {
		if _, _, err := m.leaf(s.From); err != nil {
			return err
		}
	}
	return nil
}

// Take takes the next node or large value.
func (r *Receiver) Take(data, follows []byte) error {
	if r.Done() {
		return errors.New("it goes on after the end of the state")
	}
	id, keys := r.Root, Span{}
	var above *coming
	if len(r.path) > 0 {
		above = &r.path[len(r.path)-1]
		id, _ = above.link(above.next)
		keys = above.under(above.next)
		if above.level == 0 {
			if len(data) <= MaxInline || len(data) > MaxValue || len(follows) > 0 || object.Sum(object.KindValue, data) != id {
				return fmt.Errorf("something else came in place of value %s", id.Short())
			}
			if err := r.Put(id, object.KindValue, data); err != nil {
				return err
			}
			return r.climb()
		}
	}
	if len(data) < headerSize {
		return errors.New("a node is shorter than its header")
	}
	n, err := parseNode(kindOf(int(data[1])), data)
	if err != nil {
		return err
	}
	if is := n.hash(); is != id {
		return fmt.Errorf("node %s came in place of node %s", is.Short(), id.Short())
	}
	if above != nil && (n.level != above.level-1 || !sameKey(above.node, above.next, n, 0) || n.total != above.rows(above.next)) {
		return fmt.Errorf("the level, first key or row count of node %s is not what its parent says", id.Short())
	}
	if above != nil && n.format() != above.format() {
		return fmt.Errorf("node %s has another format than its parent", id.Short())
	}
	if len(follows) != len(n.bits()) {
		return fmt.Errorf("after node %s it does not say what follows", id.Short())
	}
	now := part{n, keys.From, keys.To}
	if err := r.lacks(now, follows); err != nil {
		return err
	}
	r.path = append(r.path, coming{part: now, id: id, follows: follows, next: -1})
	return r.climb()
}

// lacks refuses a node if a wanted child or large value neither follows nor is stored.
func (r *Receiver) lacks(n part, follows []byte) error {
	for i := range n.count {
		id, ok := n.link(i)
		if !ok {
			if tag, v := n.value(i); tag == tagErased && (r.MayLack == nil || !r.MayLack(n.appendKey(nil, i), object.Hash(v))) {
				return errors.New("the value of a row is missing, which the directory does not erase")
			}
			continue
		}
		if bit(follows, i) {
			continue
		}
		if keys := n.under(i); n.level > 0 && !wanted(r.Spans, keys.From, keys.To) {
			continue
		}
		if here, err := r.Stored(id); err != nil {
			return err
		} else if !here {
			return fmt.Errorf("%s is neither here nor follows", id.Short())
		}
	}
	return nil
}

// climb stores the completed nodes, and moves to the next expected object.
func (r *Receiver) climb() error {
	for len(r.path) > 0 {
		l := &r.path[len(r.path)-1]
		for l.next++; l.next < l.count && !bit(l.follows, l.next); l.next++ {
		}
		if l.next < l.count {
			return nil
		}
		if err := r.Put(l.id, kindOf(l.level), l.data); err != nil {
			return err
		}
		if l.level == 0 {
			r.Last = l.appendKey(r.Last[:0], 0)
		}
		r.path = r.path[:len(r.path)-1]
	}
	r.done = true
	return nil
}

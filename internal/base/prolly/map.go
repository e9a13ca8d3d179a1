package prolly

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// ErrErased is returned when a value that was erased is read. Its hash is still stored
// and can be proven.
var ErrErased = wire.ErrErased

// Map is one state: an immutable ordered map from keys (1 to MaxKey bytes) to values (at
// most MaxValue bytes). Editing returns a new Map that shares nodes with the old one. A
// Map is safe for concurrent use.
type Map struct {
	cache *Cache
	id    object.Hash
	from  object.Hash          // state that has the nodes which are not in memory
	top   opaque.Pointer[node] // root node; nil if the map is empty or not read yet
}

// EmptyRoot returns the root of an empty map of format 1.
func EmptyRoot() object.Hash { return Format1.EmptyRoot() }

// Empty returns an empty map of format 1.
func Empty(c *Cache) *Map { return &Map{cache: c, id: EmptyRoot()} }

// Load returns the map with this root. It reads nothing yet: if the root is missing, the
// first use of the map fails.
func Load(c *Cache, root object.Hash) *Map { return &Map{cache: c, id: root, from: root} }

// Root returns the map's id. Maps with equal content and format have equal roots.
func (m *Map) Root() object.Hash { return m.id }

// IsEmpty reports whether the map has no entries.
func (m *Map) IsEmpty() bool { return IsEmpty(m.id) }

// root returns the root node, or nil for an empty map.
func (m *Map) root() (*node, error) {
	if n := opaque.Load(&m.top); n != nil || m.IsEmpty() {
		return n, nil
	}
	n, err := m.cache.node(m.from, m.id, -1)
	if err != nil {
		return nil, err
	}
	opaque.Store(&m.top, n)
	return n, nil
}

// kid returns child i of an inner node, after checking that its first key and row count
// match the parent's entry. The parser cannot check this from one node. So the row counts
// of a foreign tree are true, and it cannot have more nodes than rows.
func (m *Map) kid(n *node, i int) (*node, error) {
	if n.kids != nil && n.kids[i] != nil {
		return n.kids[i], nil
	}
	kid, err := m.cache.node(m.from, n.childID(i), n.level-1)
	if err != nil {
		return nil, err
	}
	if !sameKey(n, i, kid, 0) || kid.total != n.rows(i) {
		return nil, fmt.Errorf("read node %s of the state map: its first key or row count does not match its parent %s", kid.id.Short(), n.id.Short())
	}
	return kid, nil
}

// Get returns the value of a key; ok is false if the map lacks the key. The caller must
// not modify the value.
func (m *Map) Get(key []byte) (value []byte, ok bool, err error) {
	n, i, err := m.leaf(key)
	if n == nil || err != nil {
		return nil, false, err
	}
	value, err = m.leafValue(n, i)
	return value, err == nil, err
}

// Hash returns the hash of a value, which the id of its leaf covers, even if the value
// was erased. ok is false if the map lacks the key.
func (m *Map) Hash(key []byte) (hash object.Hash, ok bool, err error) {
	n, i, err := m.leaf(key)
	if n == nil || err != nil {
		return hash, false, err
	}
	return hashOfValue(n.value(i)), true, nil
}

// Prefetch loads the nodes that Get needs for a key into the cache.
func (m *Map) Prefetch(key []byte) error {
	_, _, err := m.leaf(key)
	return err
}

// leaf returns the leaf of a key and the index of its entry, or nil if the map lacks the
// key.
func (m *Map) leaf(key []byte) (*node, int, error) {
	n, err := m.root()
	if n == nil || err != nil {
		return nil, 0, err
	}
	for n.level > 0 {
		if n, err = m.kid(n, n.child(key)); err != nil {
			return nil, 0, err
		}
	}
	i, ok := n.seek(key)
	if !ok {
		return nil, 0, nil
	}
	return n, i, nil
}

// leafValue returns value i of a leaf, from the leaf or from an object of its own.
func (m *Map) leafValue(n *node, i int) ([]byte, error) {
	tag, v := n.value(i)
	switch {
	case tag == tagInline:
		return v, nil
	case tag == tagErased:
		return nil, fmt.Errorf("read value of key %x: %w", n.appendKey(nil, i), ErrErased)
	case n.outside != nil && n.outside[i] != nil:
		return n.outside[i], nil
	}
	h := object.Hash(v)
	kind, data, err := fetch(m.cache.from, m.from, h)
	if err != nil {
		return nil, fmt.Errorf("read value %s of key %x: %w", h.Short(), n.appendKey(nil, i), err)
	}
	if kind != object.KindValue || len(data) <= MaxInline || len(data) > MaxValue {
		return nil, fmt.Errorf("read value %s of key %x: this object is not a large value of the state map (%v, %d bytes)", h.Short(), n.appendKey(nil, i), kind, len(data))
	}
	return data, nil
}

// Put stores one object, for example object.Batch.PutHashed. The id is verified
// already. Put must not modify the bytes.
type Put func(id object.Hash, kind object.Kind, data []byte) error

// Write calls put for every new node and large value of this map, children first. Call
// stored after the commit, but only if it succeeded. Until then the map keeps the new
// nodes in memory, and a later Write puts them again.
func (m *Map) Write(put Put) (stored func(), err error) {
	n := opaque.Load(&m.top)
	if n == nil {
		return func() {}, nil
	}
	var written []*node
	if err := writeNode(n, func(object.Hash) bool { return false }, put, &written); err != nil {
		return nil, fmt.Errorf("write state map %s: %w", m.id.Short(), err)
	}
	return func() {
		for _, n := range written {
			if n.stored.Store(true); !n.loaded {
				m.cache.add(n)
			}
		}
	}, nil
}

// WriteMissing is Write for a series of maps with no commit between them. It skips what has reports as written, with everything
// below it, so its cost depends on the difference from the earlier maps.
func (m *Map) WriteMissing(has func(object.Hash) bool, put Put) error {
	n := opaque.Load(&m.top)
	if n == nil {
		return nil
	}
	if err := writeNode(n, has, put, new([]*node)); err != nil {
		return fmt.Errorf("write state map %s: %w", m.id.Short(), err)
	}
	return nil
}

func writeNode(n *node, has func(object.Hash) bool, put Put, written *[]*node) error {
	if n.stored.Load() || has(n.id) {
		return nil
	}
	for _, kid := range n.kids {
		if kid == nil {
			continue
		}
		if err := writeNode(kid, has, put, written); err != nil {
			return err
		}
	}
	for i, v := range n.outside {
		if v == nil {
			continue
		}
		_, h := n.value(i)
		if has(object.Hash(h)) {
			continue
		}
		if err := put(object.Hash(h), object.KindValue, v); err != nil {
			return err
		}
	}
	if err := put(n.id, kindOf(n.level), n.data); err != nil {
		return err
	}
	*written = append(*written, n)
	return nil
}

func (m *Map) visitRoot(fn func(object.Hash, object.Kind) (bool, error)) (bool, error) {
	n, err := m.root()
	if err != nil {
		return false, err
	}
	return fn(m.id, kindOf(n.level))
}

func (m *Map) visit(n *node, fn func(object.Hash, object.Kind) (bool, error)) error {
	for i := range n.count {
		if n.level == 0 {
			if tag, v := n.value(i); tag == tagOutside {
				if _, err := fn(object.Hash(v), object.KindValue); err != nil {
					return err
				}
			}
			continue
		}
		descend, err := fn(n.childID(i), kindOf(n.level-1))
		if err != nil {
			return err
		}
		if !descend {
			continue
		}
		kid, err := m.kid(n, i)
		if err != nil {
			return err
		}
		if err := m.visit(kid, fn); err != nil {
			return err
		}
	}
	return nil
}

// Links calls fn for every object to which a stored node refers: children and large
// values. It checks the node as NodeHash does.
func Links(kind object.Kind, stored []byte, fn func(id object.Hash, kind object.Kind) error) error {
	n, err := parseNode(kind, stored)
	if err != nil {
		return fmt.Errorf("read links of %v: %w", kind, err)
	}
	for i := range n.count {
		tag, v := n.value(i)
		if n.level == 0 && tag != tagOutside {
			continue
		}
		linked := object.KindValue
		if n.level > 0 {
			linked = kindOf(n.level - 1)
		}
		if err := fn(object.Hash(v[:object.HashSize]), linked); err != nil {
			return err
		}
	}
	return nil
}

// Objects calls fn for all nodes and large values of the map, parents before children, in
// key order. If fn returns false for a node, Objects skips everything below it. The error
// names a node that cannot be read. Objects does not read large values.
func (m *Map) Objects(fn func(id object.Hash, kind object.Kind) (descend bool, err error)) error {
	if m.IsEmpty() {
		return nil
	}
	descend, err := m.visitRoot(fn)
	if !descend || err != nil {
		return err
	}
	n, err := m.root()
	if err != nil {
		return err
	}
	return m.visit(n, fn)
}

package prolly

import (
	"errors"
	"fmt"
	"runtime"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Getter is the source of a map's nodes, for example an object.Store. Get must
// verify the bytes against the id, with NodeHash for nodes.
type Getter interface {
	Get(object.Hash) (object.Kind, []byte, error)
}

// Restorer is a Getter that makes a state again if a node or value of it is missing or
// damaged.
type Restorer interface {
	// Restore returns an object of the state with this root. Get did not return it.
	Restore(root, id object.Hash) (object.Kind, []byte, error)
}

// Cache reads the nodes of a store and caches decoded ones. Use one Cache for all maps of a
// store. It is safe for concurrent use.
type Cache struct {
	*budget
	from  Getter
	slots map[object.Hash]int // places in the ring; guarded by mu
}

// budget is the memory budget of one or several Caches.
type budget struct {
	limit int64

	mu    sync.Mutex // guards the fields below; never held during a call of from
	ring  []slot     // CLOCK eviction: hand looks for a slot that was not used since its last round
	hand  int
	bytes int64
}

type slot struct {
	node *node
	of   map[object.Hash]int // slots of its Cache
	used bool
}

// shared is the budget of all caches from Shared: enough for random edits in about a million rows.
var shared = &budget{limit: 256 << 20}

// bulkLimit is the largest budget while memory is short, see gcpace.IsShort.
const bulkLimit = 32 << 20

// Shared returns a cache over from. All such caches of a process share one memory budget, so a program with many open ledgers
// needs no more memory than one with a single ledger. When a cache is not used any more, the garbage collector empties it.
func Shared(from Getter) *Cache {
	c := &Cache{budget: shared, from: from, slots: map[object.Hash]int{}}
	runtime.AddCleanup(c, shared.clear, c.slots)
	return c
}

// NewCache returns a cache over from that holds about limit bytes.
func NewCache(from Getter, limit int64) *Cache {
	return &Cache{budget: &budget{limit: limit}, from: from, slots: map[object.Hash]int{}}
}

// node returns the node with this id, which the state root has. It fails if the node has
// another level; a negative level means any.
func (c *Cache) node(root, id object.Hash, level int) (*node, error) {
	c.mu.Lock()
	if i, ok := c.slots[id]; ok {
		c.ring[i].used = true
		n := c.ring[i].node
		c.makeRoom(0) // bulk work may have begun
		c.mu.Unlock()
		return n, checkLevel(n, level)
	}
	c.mu.Unlock()
	kind, data, err := fetch(c.from, root, id)
	if err != nil {
		return nil, fmt.Errorf("read node %s of the state map: %w", id.Short(), err)
	}
	n, err := c.parse(id, kind, data)
	if err != nil {
		return nil, err
	}
	return n, checkLevel(n, level)
}

// fetch returns an object that the state root has. If it is missing or damaged, a Restorer
// makes the state again.
func fetch(from Getter, root, id object.Hash) (object.Kind, []byte, error) {
	kind, data, err := from.Get(id)
	if r, ok := from.(Restorer); ok && Lacks(err) {
		return r.Restore(root, id)
	}
	return kind, data, err
}

// Lacks reports whether a read failed because the object is missing or damaged.
func Lacks(err error) bool {
	var damaged *object.CorruptError
	return errors.Is(err, object.ErrNotFound) || errors.As(err, &damaged)
}

func (c *Cache) parse(id object.Hash, kind object.Kind, data []byte) (*node, error) {
	n, err := parseNode(kind, data)
	if err != nil {
		return nil, fmt.Errorf("read node %s of the state map: %w", id.Short(), err)
	}
	n.id = id
	n.stored.Store(true)
	c.add(n)
	return n, nil
}

// Get makes a Cache a Getter, so that a smaller cache can use this one as its source.
// Cached nodes are neither read nor hashed again; other objects pass through. The caller
// must not modify the bytes.
func (c *Cache) Get(id object.Hash) (object.Kind, []byte, error) {
	c.mu.Lock()
	if i, ok := c.slots[id]; ok {
		c.ring[i].used = true
		n := c.ring[i].node
		c.mu.Unlock()
		return kindOf(n.level), n.data, nil
	}
	c.mu.Unlock()
	return c.known(id, c.from.Get)
}

// Restore makes a Cache a Restorer if its source is one.
func (c *Cache) Restore(root, id object.Hash) (object.Kind, []byte, error) {
	return c.known(id, func(id object.Hash) (object.Kind, []byte, error) { return fetch(c.from, root, id) })
}

// known reads an object and caches it if it is a node.
func (c *Cache) known(id object.Hash, read func(object.Hash) (object.Kind, []byte, error)) (object.Kind, []byte, error) {
	kind, data, err := read(id)
	if err == nil && (kind == object.KindLeaf || kind == object.KindInner) {
		_, err = c.parse(id, kind, data)
	}
	return kind, data, err
}

func checkLevel(n *node, level int) error {
	if level >= 0 && n.level != level {
		return fmt.Errorf("read node %s of the state map: it is at level %d, but its parent says %d", n.id.Short(), n.level, level)
	}
	return nil
}

// cost estimates the memory of a cached node, including the hashes that it may get later.
func (n *node) cost() int64 {
	return int64(len(n.data)) + 2*int64(n.count)*object.HashSize + 256
}

// add caches a stored node. If the node still refers to children or values, add caches a
// copy without them, or the cache would use more memory than it counts.
func (c *Cache) add(n *node) {
	if n.erasedValues() > 0 { // a branch may write these values again, and must then read its own copy
		return
	}
	if n.kids != nil || n.outside != nil {
		bare := &node{
			data: n.data, level: n.level, count: n.count, id: n.id, total: n.total,
			prefixEnd: n.prefixEnd, keyEnds: n.keyEnds, valueEnds: n.valueEnds, rests: n.rests, values: n.values,
		}
		opaque.Store(&bare.hashes, opaque.Load(&n.hashes))
		bare.stored.Store(true)
		n = bare
	}
	cost := n.cost()
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.slots[n.id]; ok || cost > c.limit {
		return
	}
	c.makeRoom(cost)
	// Put the node just behind the hand, so that the hand reaches it last.
	last := len(c.ring)
	c.ring = append(c.ring, slot{node: n, of: c.slots})
	c.ring[c.hand], c.ring[last] = c.ring[last], c.ring[c.hand]
	c.ring[last].of[c.ring[last].node.id] = last
	c.slots[n.id] = c.hand
	c.hand++
	c.bytes += cost
}

// makeRoom evicts nodes until so many more bytes fit. The caller holds mu.
func (r *budget) makeRoom(bytes int64) {
	limit := r.limit
	if gcpace.IsShort() {
		limit = min(limit, bulkLimit)
	}
	for r.bytes+bytes > limit {
		r.evict()
	}
}

// evict drops one node and moves the last slot into its place.
func (r *budget) evict() {
	for {
		if r.hand >= len(r.ring) {
			r.hand = 0
		}
		s := &r.ring[r.hand]
		if s.used {
			s.used = false
			r.hand++
			continue
		}
		r.bytes -= s.node.cost()
		delete(s.of, s.node.id)
		last := len(r.ring) - 1
		if r.hand != last {
			*s = r.ring[last]
			s.of[s.node.id] = r.hand
		}
		r.ring[last] = slot{}
		r.ring = r.ring[:last]
		return
	}
}

// drop evicts the node in slot i.
func (r *budget) drop(i int) {
	r.ring[i].used = false
	r.hand = i
	r.evict()
}

// clear drops all nodes of a cache.
func (r *budget) clear(slots map[object.Hash]int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, i := range slots {
		r.drop(i)
	}
}

// Forget drops a node from the cache, because an erasure has changed its stored bytes.
func (c *Cache) Forget(id object.Hash) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, ok := c.slots[id]; ok {
		c.drop(i)
	}
}

// Clear drops all nodes from the cache, because something was erased.
func (c *Cache) Clear() { c.clear(c.slots) }

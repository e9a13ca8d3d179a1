package prolly

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Multiproof proves many reads of several maps of state format 1. It has each node once, even if maps share it, and only
// the entries that were read. The prover reads through [Record] and sends [Multiproof.Nodes]. The verifier repeats the reads
// through [Replay]. A Multiproof is safe for concurrent use.
type Multiproof struct {
	cache *Cache // nil for the verifier

	mu    sync.Mutex // guards nodes and their entries
	nodes map[object.Hash]*knownNode
}

// knownNode has all entries of a node for the prover, and the proven ones for the verifier.
type knownNode struct {
	level, count int
	entries      []knownEntry // by index
	whole        *node        // nil for the verifier
}

type knownEntry struct {
	index int
	key   []byte
	rows  uint64
	hash  object.Hash // of the value or child
	value []byte      // nil unless it was read or proven

	keyRead, valueRead bool
}

// PartialNode is a node with some of its entries, as sent.
type PartialNode struct {
	_            struct{} `cbor:",toarray"`
	Level, Count uint8
	Entries      []PartialEntry // by index
	Beside       []byte         // the hashes that the entries do not give: lowest first, then from the left
}

// PartialEntry is an entry of a PartialNode.
type PartialEntry struct {
	_     struct{} `cbor:",toarray"`
	Index uint8
	Key   []byte
	Rows  uint64 // 0 in a leaf
	// Shown is 0 if Data is the hash of the value or child. Otherwise it is 1 in a leaf, and Data is the value. In an inner
	// node it is the child's position in the list of nodes, from 1, and Data is empty.
	Shown uint64
	Data  []byte
}

// ErrNotProven is the error of a read that a Multiproof cannot answer.
var ErrNotProven = errors.New("the proof lacks a record that is needed")

// Record returns an empty proof, which grows with each read of the maps in c.
func Record(c *Cache) *Multiproof {
	return &Multiproof{cache: c, nodes: map[object.Hash]*knownNode{}}
}

// Replay reads foreign nodes. It computes their ids, so a read from a trusted root reaches only true ones.
func Replay(nodes []PartialNode) (*Multiproof, error) {
	p := Record(nil)
	var ids []object.Hash
	for i, sent := range nodes {
		id, ok := p.add(sent, ids)
		if !ok || i > 0 && p.order(ids[i-1], id) >= 0 {
			return nil, fmt.Errorf("node %d of the proof has a wrong form or place", i)
		}
		ids = append(ids, id)
	}
	return p, nil
}

// order sorts nodes by level and id, so children come first.
func (p *Multiproof) order(a, b object.Hash) int {
	return cmp.Or(cmp.Compare(p.nodes[a].level, p.nodes[b].level), bytes.Compare(a[:], b[:]))
}

// add checks the form of a node, and adds it. earlier has the ids of the nodes before it.
func (p *Multiproof) add(sent PartialNode, earlier []object.Hash) (id object.Hash, ok bool) {
	n := &knownNode{level: int(sent.Level), count: int(sent.Count)}
	if n.level > MaxLevel || n.count > maxEntries || len(sent.Entries) == 0 {
		return id, false
	}
	hashes := make([]object.Hash, n.count)
	for i, s := range sent.Entries {
		if s.Index >= sent.Count || i > 0 && s.Index <= sent.Entries[i-1].Index || len(s.Key) == 0 || len(s.Key) > MaxKey || n.level == 0 && s.Rows != 0 {
			return id, false
		}
		e := knownEntry{index: int(s.Index), key: s.Key, rows: s.Rows}
		switch {
		case s.Shown == 0 && len(s.Data) == object.HashSize && p.nodes[object.Hash(s.Data)] == nil:
			e.hash = object.Hash(s.Data)
		case s.Shown == 1 && n.level == 0:
			e.hash, e.value = HashValue(s.Data), append([]byte{}, s.Data...)
		case s.Shown > 0 && n.level > 0 && s.Shown <= uint64(len(earlier)) && len(s.Data) == 0:
			e.hash = earlier[s.Shown-1]
		default:
			return id, false
		}
		content := e.hash[:]
		if n.level > 0 {
			content = binary.BigEndian.AppendUint64(content, e.rows)
		}
		n.entries, hashes[e.index] = append(n.entries, e), hashEntry(n.level, e.key, content)
	}
	taken := 0
	top := climbMany(hashes, func(int) (h object.Hash) {
		copy(h[:], sent.Beside[min(taken, len(sent.Beside)):])
		taken += object.HashSize
		return h
	})
	id = nodeID(Format1, n.level, n.count, top[:])
	p.nodes[id] = n
	return id, taken == len(sent.Beside)
}

// climbMany computes the root of a tree of hashes (tree.go) from some of its entries. The others are zero in level, which it
// overwrites. beside gives each further hash that is needed, by its position in the tree.
func climbMany(level []object.Hash, beside func(position int) object.Hash) object.Hash {
	for start := 0; len(level) > 1; start, level = start+len(level), level[:(len(level)+1)/2] {
		for i := 0; i < len(level); i += 2 {
			if i+1 == len(level) || level[i].IsZero() && level[i+1].IsZero() {
				level[i/2] = level[i]
				continue
			}
			for _, at := range []int{i, i + 1} {
				if level[at].IsZero() {
					level[at] = beside(start + at)
				}
			}
			level[i/2] = hashPair(level, i)
		}
	}
	return level[0]
}

// Nodes returns the prover's proof of all reads so far.
func (p *Multiproof) Nodes() (list []PartialNode) {
	p.mu.Lock()
	defer p.mu.Unlock()
	position := map[object.Hash]uint64{}
	for _, id := range slices.SortedFunc(maps.Keys(p.nodes), p.order) {
		n := p.nodes[id]
		sent := PartialNode{Level: uint8(n.level), Count: uint8(n.count)}
		tree, hashes := n.whole.allHashes(), make([]object.Hash, n.count)
		for i, e := range n.entries {
			if !e.keyRead {
				continue
			}
			s := PartialEntry{Index: uint8(i), Key: e.key, Rows: e.rows, Shown: position[e.hash]}
			if e.valueRead {
				s.Shown, s.Data = 1, e.value
			} else if s.Shown == 0 {
				s.Data = e.hash[:]
			}
			sent.Entries, hashes[i] = append(sent.Entries, s), tree[i]
		}
		climbMany(hashes, func(at int) object.Hash {
			sent.Beside = append(sent.Beside, tree[at][:]...)
			return tree[at]
		})
		list = append(list, sent)
		position[id] = uint64(len(list))
	}
	return list
}

// AllRead reports whether the verifier's reads so far have needed every part of the proof.
func (p *Multiproof) AllRead() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, n := range p.nodes {
		if slices.ContainsFunc(n.entries, func(e knownEntry) bool { return !e.keyRead || e.value != nil && !e.valueRead }) {
			return false
		}
	}
	return true
}

// Get is Map.Get for the map with this root, which must not be empty.
func (p *Multiproof) Get(root object.Hash, key []byte) (value []byte, ok bool, err error) {
	value, _, err = p.find(root, key)
	return value, value != nil, err
}

// Scan is Map.Scan for the map with this root, between two bounds.
func (p *Multiproof) Scan(root object.Hash, from, to []byte, fn func(key, value []byte) error) error {
	for key := from; key != nil && bytes.Compare(key, to) < 0; {
		value, next, err := p.find(root, key)
		if value != nil {
			next, err = append(slices.Clip(key), 0), fn(key, value)
		}
		if err != nil {
			return err
		}
		key = next
	}
	return nil
}

// find returns the value of a key or, if the map lacks it, the next key, which is nil at the end of the map. A key is
// absent if it lies between a leaf's entry and the entry that follows the path, in the lowest node that has one.
func (p *Multiproof) find(root object.Hash, key []byte) (value, next []byte, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var follower *knownEntry // nil if it is not proven
	last := true             // no entry follows the path
	for id := root; ; {
		n, err := p.node(root, id)
		if err != nil {
			return nil, nil, err
		}
		i, exact := slices.BinarySearchFunc(n.entries, key, func(e knownEntry, key []byte) int { return bytes.Compare(e.key, key) })
		if !exact {
			i--
		}
		if i < 0 {
			follower, last = n.entry(0), false
			break
		}
		e := &n.entries[i]
		e.keyRead = true
		if exact && n.level == 0 {
			value, err = p.value(root, n, e)
			return value, nil, err
		}
		if e.index+1 < n.count {
			follower, last = n.entry(e.index+1), false
		}
		if id = e.hash; n.level == 0 {
			break
		}
	}
	if last {
		return nil, nil, nil
	}
	if follower == nil || bytes.Compare(follower.key, key) <= 0 {
		return nil, nil, ErrNotProven
	}
	follower.keyRead = true
	return nil, follower.key, nil
}

// entry returns the entry with an index, or nil if it is not known.
func (n *knownNode) entry(index int) *knownEntry {
	if i := slices.IndexFunc(n.entries, func(e knownEntry) bool { return e.index == index }); i >= 0 {
		return &n.entries[i]
	}
	return nil
}

func (p *Multiproof) value(root object.Hash, leaf *knownNode, e *knownEntry) (_ []byte, err error) {
	if e.value == nil && leaf.whole == nil {
		return nil, ErrNotProven
	}
	if e.value == nil {
		e.value, err = Load(p.cache, root).leafValue(leaf.whole, e.index)
	}
	e.valueRead = err == nil
	return e.value, err
}

// node returns a node of the map with this root.
func (p *Multiproof) node(root, id object.Hash) (*knownNode, error) {
	if n := p.nodes[id]; n != nil {
		return n, nil
	}
	if p.cache == nil {
		return nil, ErrNotProven
	}
	whole, err := p.cache.node(root, id, -1)
	if err != nil {
		return nil, err
	}
	n := &knownNode{level: whole.level, count: whole.count, whole: whole}
	for i := range n.count {
		e := knownEntry{index: i, key: whole.appendKey(nil, i)}
		if n.level == 0 {
			e.hash = hashOfValue(whole.value(i))
		} else {
			e.hash, e.rows = whole.childID(i), whole.rows(i)
		}
		n.entries = append(n.entries, e)
	}
	p.nodes[id] = n
	return n, nil
}

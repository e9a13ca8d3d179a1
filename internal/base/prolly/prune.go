package prolly

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Pruned is the tree of a map of format 2 without the entries in some key ranges. Nodes that become empty are removed, and the others
// keep their level and their remaining entries. So no hash in it covers a removed entry. It is never stored: its methods read only
// the paths to the ends of the ranges.
type Pruned struct {
	Map     *Map
	Without []Span // ascending, disjoint, and each with an upper bound
}

// Root returns the id of the pruned tree.
func (p Pruned) Root() (object.Hash, error) {
	top, err := p.top(nil)
	return top.id, err
}

// Prove proves under Root that a key is present.
func (p Pruned) Prove(key []byte) (*Proof, error) {
	top, err := p.top(key)
	if err != nil {
		return nil, err
	}
	if top.path == nil {
		return nil, fmt.Errorf("prove key %x: the pruned map does not have it", key)
	}
	value, _, err := p.Map.Get(key)
	return &Proof{Present: true, Value: value, Paths: []ProofPath{{Nodes: top.path}}}, err
}

// remainder is what pruning leaves of a subtree.
type remainder struct {
	id    object.Hash
	first []byte // key
	rows  uint64
	path  []ProofNode // from the key to prove, if that is in the subtree
}

func (p Pruned) top(key []byte) (top remainder, err error) {
	n, err := p.Map.root()
	if n != nil && n.format() != Format2 {
		return top, fmt.Errorf("prune state %s: it has format %d", n.id.Short(), n.format())
	}
	if n != nil {
		top, err = p.prune(n, nil, key)
	}
	if top.rows == 0 {
		top.id = Format2.EmptyRoot()
	}
	return top, err
}

// prune prunes a node whose keys are below end (nil: no bound). key is the key to prove, or nil.
func (p Pruned) prune(n *node, end, key []byte) (left remainder, err error) {
	hashes := n.allHashes()
	kept := 0 // their hashes move to the front
	var low, next []byte
	for i := range n.count {
		low = n.appendKey(low[:0], i)
		keys := Span{low, end}
		if n.level == 0 {
			keys.To = append(low, 0)
		} else if i+1 < n.count {
			next = n.appendKey(next[:0], i+1)
			keys.To = next
		}
		for len(p.Without) > 0 && bytes.Compare(p.Without[0].To, low) <= 0 {
			p.Without = p.Without[1:]
		}
		cut := len(p.Without) > 0 && p.Without[0].meets(keys.From, keys.To)
		if cut && p.Without[0].covers(keys) {
			continue
		}
		entry, hashedKey := remainder{first: low, rows: n.rows(i)}, key
		onPath := n.level == 0 && bytes.Equal(low, key)
		if n.level > 0 && (cut || key != nil && i == n.child(key)) {
			child, err := p.Map.kid(n, i)
			if err != nil {
				return left, err
			}
			if entry, err = p.prune(child, keys.To, key); err != nil {
				return left, err
			} else if entry.rows == 0 {
				continue
			}
			first := HashValue(entry.first)
			hashedKey, onPath = first[:], entry.path != nil
			hashes[i] = hashEntry(n.level, hashedKey, binary.BigEndian.AppendUint64(entry.id[:], entry.rows))
		}
		if onPath {
			left.path = append(entry.path, ProofNode{Index: uint64(kept), Key: hashedKey, Rows: entry.rows})
		}
		if kept == 0 {
			left.first = bytes.Clone(entry.first)
		}
		hashes[kept] = hashes[i]
		left.rows += entry.rows
		kept++
	}
	if kept > 0 {
		left.finish(n.level, kept, hashes[:treeSize(kept)])
	}
	return left, nil
}

// finish computes the id, and completes the path. tree begins with the hashes of count entries.
func (r *remainder) finish(level, count int, tree []object.Hash) {
	growTree(tree, count)
	r.id = nodeID(Format2, level, count, tree[len(tree)-1][:])
	if r.path != nil {
		last := &r.path[level]
		last.Count, last.Beside = uint64(count), proveTree(tree, count, int(last.Index))
	}
}

// covers reports whether a span with an upper bound contains another span.
func (s Span) covers(inner Span) bool {
	return bytes.Compare(s.From, inner.From) <= 0 && inner.To != nil && bytes.Compare(inner.To, s.To) <= 0
}

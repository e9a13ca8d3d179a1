package prolly

import (
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// hashTree caches a node's tree of hashes (tree.go), which is larger than most nodes. The next version of the node may take it over.
type hashTree struct {
	mu  sync.Mutex    // guards all and its elements
	all []object.Hash // nil if not computed, or taken
}

// setHashes gives a new node its tree of hashes, and so its id.
func (n *node) setHashes(all []object.Hash) {
	opaque.Store(&n.hashes, &hashTree{all: all})
	n.id = n.hash()
}

// lockHashes returns the tree of hashes, and computes it if necessary. The caller unlocks it.
func (n *node) lockHashes() *hashTree {
	if opaque.Load(&n.hashes) == nil {
		opaque.CompareAndSwap(&n.hashes, nil, new(hashTree))
	}
	t := opaque.Load(&n.hashes)
	t.mu.Lock()
	if t.all == nil {
		t.all = make([]object.Hash, treeSize(n.count))
		var s scratch
		for i := range n.count {
			t.all[i] = n.entryHash(i, &s)
		}
		growTree(t.all, n.count)
	}
	return t
}

// allHashes returns a copy of the tree of hashes.
func (n *node) allHashes() []object.Hash {
	t := n.lockHashes()
	defer t.mu.Unlock()
	return slices.Clone(t.all)
}

// takeHashes is allHashes without the copy. The node computes them again if it needs them.
func (n *node) takeHashes() (all []object.Hash) {
	t := n.lockHashes()
	defer t.mu.Unlock()
	all, t.all = t.all, nil
	return all
}

// hash computes the node's id.
func (n *node) hash() object.Hash {
	t := n.lockHashes()
	defer t.mu.Unlock()
	return nodeID(n.format(), n.level, n.count, t.all[len(t.all)-1][:])
}

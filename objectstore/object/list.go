package object

import (
	"crypto/sha256"
	"fmt"
	"math/bits"

	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// MaxListLeaves is the largest number of leaves of a list. A proof then has at most
// 20 hashes.
const MaxListLeaves = 1 << 20

// Leaf is one element of a list object.
type Leaf struct {
	// Data is hashed.
	Data []byte
	// Beside is stored with Data but not hashed: signatures, or arguments that may be
	// erased. Nil and empty mean the same.
	Beside []byte
}

// ListRoot returns the id of a list: the RFC 6962 Merkle tree hash over the Data of its
// leaves. An empty list is never stored; its root is the SHA-256 of no bytes.
func ListRoot(leaves []Leaf) Hash {
	if len(leaves) == 1 {
		return leaves[0].Hash()
	}
	return RootOf(newTree(leaves))
}

// Hash returns the hash of the leaf in its list's tree.
func (l Leaf) Hash() Hash { return Sum(rfc6962.RFC6962LeafHashPrefix, l.Data) }

// tree has the hashes of a list's leaves.
type tree []Hash

func newTree(leaves []Leaf) tree { return slicesx.Map(leaves, Leaf.Hash) }

// RootOf is ListRoot for the hashes of the leaves.
func RootOf(hashes []Hash) Hash { return tree(hashes).root(0, len(hashes)) }

// root is MTH(D[from:to]) of RFC 6962 section 2.1.
func (t tree) root(from, to int) Hash {
	switch to - from {
	case 0:
		return sha256.Sum256(nil)
	case 1:
		return t[from]
	}
	mid := from + split(to-from)
	left, right := t.root(from, mid), t.root(mid, to)
	var node [1 + 2*HashSize]byte
	node[0] = rfc6962.RFC6962NodeHashPrefix
	copy(node[1:], left[:])
	copy(node[1+HashSize:], right[:])
	return sha256.Sum256(node[:])
}

// split returns the largest power of two below n. n is at least 2.
func split(n int) int { return 1 << (bits.Len(uint(n-1)) - 1) }

// ProveLeaf returns the RFC 6962 audit path of leaf i, from the leaf upwards.
func ProveLeaf(leaves []Leaf, i int) ([]Hash, error) {
	if i < 0 || i >= len(leaves) {
		return nil, fmt.Errorf("there is no leaf %d in a list of %d", i, len(leaves))
	}
	t := newTree(leaves)
	var down []Hash // from the root down
	for from, to := 0, len(leaves); to-from > 1; {
		mid := from + split(to-from)
		if i < mid {
			down = append(down, t.root(mid, to))
			to = mid
		} else {
			down = append(down, t.root(from, mid))
			from = mid
		}
	}
	for a, b := 0, len(down)-1; a < b; a, b = a+1, b-1 {
		down[a], down[b] = down[b], down[a]
	}
	return down, nil
}

// ProveLeaves returns the audit paths of all leaves, in one pass.
func ProveLeaves(leaves []Leaf) [][]Hash {
	paths, t := make([][]Hash, len(leaves)), newTree(leaves)
	var below func(from, to int) Hash
	below = func(from, to int) Hash {
		if to-from < 2 {
			return t.root(from, to)
		}
		mid := from + split(to-from)
		left, right := below(from, mid), below(mid, to)
		for i := from; i < to; i++ {
			beside := right
			if i >= mid {
				beside = left
			}
			paths[i] = append(paths[i], beside)
		}
		return Hash(rfc6962.DefaultHasher.HashChildren(left[:], right[:]))
	}
	below(0, len(leaves))
	return paths
}

// VerifyLeaf checks that data is the leaf at index in a list with this root and size. The
// caller must know that root and size are true.
func VerifyLeaf(root Hash, data []byte, index, size uint64, path []Hash) error {
	if size > MaxListLeaves {
		return fmt.Errorf("a list of %d leaves, at most %d are allowed", size, MaxListLeaves)
	}
	raw := slicesx.Map(path, func(h Hash) []byte { return h[:] })
	h := rfc6962.DefaultHasher
	if err := proof.VerifyInclusion(h, index, size, h.HashLeaf(data), raw, root[:]); err != nil {
		return fmt.Errorf("leaf %d of list %s is not proven: %w", index, root.Short(), err)
	}
	return nil
}

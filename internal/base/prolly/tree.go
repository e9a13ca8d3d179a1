package prolly

import (
	"crypto/sha256"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// The entries of a node are the leaves of a binary Merkle tree, so that a proof needs few hashes. The tree has the shape of RFC
// 6962, section 2.1: neighbours make a pair, and an unpaired hash moves up unchanged.
//
// A tree of hashes is a slice: first the hashes of the entries, then those of the pairs, and so on up to the root.

// treeSize returns the number of hashes in the tree over count entries.
func treeSize(count int) int {
	size := count
	for ; count > 1; size += count {
		count = (count + 1) / 2
	}
	return size
}

// growTree computes all hashes above those of the entries.
func growTree(tree []object.Hash, count int) {
	for ; count > 1; count = (count + 1) / 2 {
		above := tree[count:]
		for i := 0; i < count; i += 2 {
			above[i/2] = hashPair(tree[:count], i)
		}
		tree = above
	}
}

// patchTree computes the hashes above edited entries.
func patchTree(tree []object.Hash, count int, edits []edit) {
	for height := 1; count > 1; height++ {
		above, last := tree[count:], -1
		for i := range edits {
			if at := edits[i].at >> height; at != last {
				above[at], last = hashPair(tree[:count], 2*at), at
			}
		}
		tree, count = above, (count+1)/2
	}
}

// hashPair hashes the neighbours i and i+1 on one level of a tree.
func hashPair(level []object.Hash, i int) object.Hash {
	if i+1 == len(level) {
		return level[i]
	}
	return hashBoth(level[i], level[i+1])
}

func hashBoth(left, right object.Hash) object.Hash {
	var b [1 + 2*object.HashSize]byte
	b[0] = byte(object.KindPair)
	copy(b[1:], left[:])
	copy(b[1+object.HashSize:], right[:])
	return sha256.Sum256(b[:])
}

// proveTree returns the concatenated sibling hashes on the path from entry i to the root.
func proveTree(tree []object.Hash, count, i int) (beside []byte) {
	for ; count > 1; i, count = i/2, (count+1)/2 {
		if i^1 < count {
			beside = append(beside, tree[i^1][:]...)
		}
		tree = tree[count:]
	}
	return beside
}

// climb computes the root of a tree from the hash of entry i and the result of proveTree. ok is false if beside has the wrong
// length.
func climb(h object.Hash, count, i int, beside []byte) (root object.Hash, ok bool) {
	for ; count > 1; i, count = i/2, (count+1)/2 {
		if i^1 >= count {
			continue
		}
		if len(beside) < object.HashSize {
			return h, false
		}
		other := object.Hash(beside[:object.HashSize])
		beside = beside[object.HashSize:]
		if i&1 == 0 {
			h = hashBoth(h, other)
		} else {
			h = hashBoth(other, h)
		}
	}
	return h, len(beside) == 0
}

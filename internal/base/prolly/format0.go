package prolly

import (
	"slices"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// format0Group is the number of entries that format 0 hashed together, where format 1 hashes pairs.
const format0Group = 8

// Format0Root returns the root that format 0 gave the same entries. It reads the whole map, and serves to recognize data of that
// format. Both formats divide the entries into the same nodes.
func (m *Map) Format0Root() (object.Hash, error) {
	if m.IsEmpty() {
		return m.id, nil
	}
	root, err := m.root()
	if err != nil {
		return object.Hash{}, err
	}
	return m.format0ID(root)
}

func (m *Map) format0ID(n *node) (object.Hash, error) {
	var entries []byte
	for i, hash := range n.allHashes()[:n.count] {
		if n.level > 0 {
			kid, err := m.kid(n, i)
			if err != nil {
				return hash, err
			}
			id, err := m.format0ID(kid)
			if err != nil {
				return hash, err
			}
			_, idAndRows := n.value(i)
			hash = hashEntry(n.level, n.appendKey(nil, i), append(id[:], idAndRows[len(id):]...))
		}
		entries = append(entries, hash[:]...)
	}
	return n.format0Hash(entries), nil
}

// Format0NodeHash is NodeHash for a node that format 0 has stored.
func Format0NodeHash(kind object.Kind, stored []byte) (object.Hash, error) {
	n, err := parseNode(kind, stored)
	if err != nil {
		return object.Hash{}, err
	}
	entries := make([]byte, 0, n.count*object.HashSize)
	for _, hash := range n.allHashes()[:n.count] {
		entries = append(entries, hash[:]...)
	}
	return n.format0Hash(entries), nil
}

// format0Hash returns the id of a node from the joined hashes of its entries.
func (n *node) format0Hash(entries []byte) object.Hash {
	var groups []byte
	for group := range slices.Chunk(entries, format0Group*object.HashSize) {
		hash := object.Sum(object.KindPair, group)
		groups = append(groups, hash[:]...)
	}
	return nodeID(n.format(), n.level, n.count, groups)
}

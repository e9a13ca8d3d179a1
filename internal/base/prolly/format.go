package prolly

import "github.com/aergo-git/aergo-git/objectstore/object"

// A Format says how the nodes of a map are hashed. A map keeps the format of the empty map from which it has grown.
type Format byte

const (
	// Format1 hashes the key of an inner entry as it is, so a proof shows the first key of each node on its path.
	Format1 Format = StateFormat
	// Format2 hashes the hash of that key instead, so the proof of a row shows no other key.
	Format2 Format = 2
)

// FormatOf returns the format of the rows of a ledger that was founded with an engine.
func FormatOf(engine uint64) Format {
	if engine < 2 {
		return Format1
	}
	return Format2
}

var emptyRoots = [...]object.Hash{Format1: nodeID(Format1, 0, 0, nil), Format2: nodeID(Format2, 0, 0, nil)}

// EmptyRoot returns the root of an empty map: the id of a leaf without entries. That leaf is never stored.
func (f Format) EmptyRoot() object.Hash { return emptyRoots[f] }

// IsEmpty reports whether a root is that of an empty map of any format.
func IsEmpty(root object.Hash) bool {
	return root == emptyRoots[Format1] || root == emptyRoots[Format2]
}

// formatOf returns the format of the map with this root. top is nil if the map is empty.
func formatOf(root object.Hash, top *node) Format {
	switch {
	case top != nil:
		return top.format()
	case root == emptyRoots[Format2]:
		return Format2
	}
	return Format1
}

func (n *node) format() Format { return Format(n.data[0]) }

// hidesKeys reports whether the hashes of the node's entries cover their keys only through HashValue.
func (n *node) hidesKeys() bool { return n.level > 0 && n.format() == Format2 }

// Format returns the format of the map.
func (m *Map) Format() (Format, error) {
	top, err := m.root()
	return formatOf(m.id, top), err
}

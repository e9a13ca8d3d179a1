package prolly

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Proof shows that a map with a known root has a value under a key, or lacks the key. It
// reveals no value of another row, but a proof of absence reveals the two neighbouring
// keys. It has about 0.7 KB for each path in a map of a million rows. Encode and
// DecodeProof convert it to canonical bytes. Verify trusts nothing in the proof.
type Proof struct {
	_ struct{} `cbor:",toarray"`

	Present bool
	Value   []byte // empty if not Present

	// Paths has the path of the key if Present. Otherwise it has the paths of the entries
	// before and after the key, as far as they exist.
	Paths []ProofPath
}

// ProofPath is a path from an entry of a leaf to the root.
type ProofPath struct {
	_         struct{}    `cbor:",toarray"`
	ValueHash []byte      // 32 bytes; empty for the path of a present key
	Nodes     []ProofNode // the leaf first
}

// ProofNode has the parts of a node from which a verifier computes the node's id.
type ProofNode struct {
	_      struct{} `cbor:",toarray"`
	Count  uint64   // number of entries
	Index  uint64   // index of the entry on the path
	Shared uint64   // length of the prefix that its key shares with the key in the node below; 0 in a leaf
	Key    []byte   // the other bytes of its key; above a leaf of format 2, the hash of the whole key
	Rows   uint64   // row count of that entry; 0 in a leaf of format 1
	Beside []byte   // sibling hashes on the path from the entry to the root of the node's hash tree
}

// errProof is wrapped by every error of a false proof.
var errProof = errors.New("the proof is not valid")

// Prove makes the proof for key. It fails with ErrErased if the value was erased.
func (m *Map) Prove(key []byte) (*Proof, error) {
	if len(key) < 1 || len(key) > MaxKey {
		return nil, fmt.Errorf("prove key of %d bytes, not 1 to %d", len(key), MaxKey)
	}
	c := m.Cursor()
	ok, err := c.Seek(key, nil)
	if err != nil {
		return nil, err
	}
	if ok && bytes.Equal(c.Key(), key) {
		value, err := c.Value()
		if err != nil {
			return nil, err
		}
		return &Proof{Present: true, Value: value, Paths: []ProofPath{{Nodes: c.p.prove()}}}, nil
	}
	p := &Proof{}
	add := func() {
		leaf := c.p[len(c.p)-1]
		h := hashOfValue(leaf.n.value(leaf.i))
		p.Paths = append(p.Paths, ProofPath{ValueHash: h[:], Nodes: c.p.prove()})
	}
	before := c.Last
	if ok {
		add()
		before = c.Prev
	}
	if ok, err = before(); err != nil {
		return nil, err
	}
	if ok {
		add()
		slices.Reverse(p.Paths)
	}
	return p, nil
}

// prove returns a ProofNode for each node of the path, the leaf first.
func (p path) prove() []ProofNode {
	var nodes []ProofNode
	var below []byte
	for _, s := range slices.Backward(p) {
		key := s.n.appendKey(nil, s.i)
		if s.n.hidesKeys() {
			h := HashValue(key)
			key, below = h[:], nil
		}
		shared := commonPrefix(below, key)
		pn := ProofNode{Count: uint64(s.n.count), Index: uint64(s.i), Shared: uint64(shared), Key: key[shared:], Beside: proveTree(s.n.allHashes(), s.n.count, s.i)}
		if s.n.level > 0 || s.n.format() == Format2 {
			pn.Rows = s.n.rows(s.i)
		}
		nodes, below = append(nodes, pn), key
	}
	return nodes
}

// Encode returns the proof's canonical bytes.
func (p *Proof) Encode() ([]byte, error) { return wire.Marshal(p) }

// DecodeProof reads a proof and checks its form. Verify checks the content.
func DecodeProof(data []byte) (*Proof, error) {
	p := new(Proof)
	if err := wire.UnmarshalLimit(data, p, MaxProof); err != nil {
		return nil, err
	}
	return p, nil
}

// Verify checks the proof against a root that the caller trusts. It returns the value of
// key, or present false if the map lacks the key.
func (p *Proof) Verify(root object.Hash, key []byte) (value []byte, present bool, err error) {
	if err := p.verify(root, key); err != nil {
		return nil, false, fmt.Errorf("key %x in state %s: %w", key, root.Short(), err)
	}
	return p.Value, p.Present, nil
}

// Root returns the key of a present row, and the root of the only state to which the proof
// belongs. Use it if something later proves this root.
func (p *Proof) Root() (key []byte, root object.Hash, err error) {
	if !p.Present || len(p.Paths) != 1 || len(p.Paths[0].ValueHash) != 0 || len(p.Value) > MaxValue {
		return nil, root, fmt.Errorf("%w: it has a wrong form", errProof)
	}
	h := HashValue(p.Value)
	if root, err = p.Paths[0].root(h[:]); err != nil {
		return nil, root, fmt.Errorf("%w: %w", errProof, err)
	}
	return p.Paths[0].Nodes[0].Key, root, nil
}

func (p *Proof) verify(root object.Hash, key []byte) error {
	if len(p.Paths) > 2 || p.Present && len(p.Paths) != 1 {
		return fmt.Errorf("%w: %d paths", errProof, len(p.Paths))
	}
	for i := range p.Paths {
		path := &p.Paths[i]
		content := path.ValueHash
		if p.Present {
			if len(content) != 0 || len(p.Value) > MaxValue {
				return fmt.Errorf("%w: it has a wrong form", errProof)
			}
			h := HashValue(p.Value)
			content = h[:]
		}
		id, err := path.root(content)
		if err != nil {
			return fmt.Errorf("%w: %w", errProof, err)
		}
		if id != root {
			return fmt.Errorf("%w: it leads to root %s", errProof, id.Short())
		}
	}
	if p.Present {
		if !bytes.Equal(p.Paths[0].Nodes[0].Key, key) {
			return fmt.Errorf("%w: it is for another key", errProof)
		}
		return nil
	}
	if len(p.Value) != 0 || !p.absent(root, key) {
		return fmt.Errorf("%w: it does not prove that the key is absent", errProof)
	}
	return nil
}

// Format returns the format of the map to which the path claims to belong. The row count in its leaf tells them apart.
func (p *ProofPath) Format() Format {
	if len(p.Nodes) > 0 && p.Nodes[0].Rows == 1 {
		return Format2
	}
	return Format1
}

// root computes the root of the map to which the path belongs.
func (p *ProofPath) root(content []byte) (id object.Hash, err error) {
	if len(content) != object.HashSize || len(p.Nodes) == 0 || len(p.Nodes) > MaxLevel+1 {
		return id, errors.New("a path has a wrong form")
	}
	var key []byte
	for level := range p.Nodes {
		n := &p.Nodes[level]
		if level > 0 {
			content = binary.BigEndian.AppendUint64(id[:], n.Rows)
		} else if n.Rows > 1 {
			return id, errors.New("the entry of the leaf has several rows")
		}
		if n.Shared > uint64(len(key)) {
			return id, fmt.Errorf("level %d: the key below is shorter", level)
		}
		key = append(key[:n.Shared:n.Shared], n.Key...)
		if n.Count > maxEntries || n.Index >= n.Count || len(key) < 1 || len(key) > MaxKey {
			return id, fmt.Errorf("level %d: impossible count, index or key", level)
		}
		top, ok := climb(hashEntry(level, key, content), int(n.Count), int(n.Index), n.Beside)
		if !ok {
			return id, fmt.Errorf("level %d: wrong number of hashes", level)
		}
		id = nodeID(p.Format(), level, int(n.Count), top[:])
	}
	return id, nil
}

// absent reports whether the paths prove that key is absent: their entries are neighbours
// with key between them, or key is before the first or after the last entry. Both paths
// lead to root already.
func (p *Proof) absent(root object.Hash, key []byte) bool {
	switch len(p.Paths) {
	case 0:
		return IsEmpty(root)
	case 1:
		only := p.Paths[0].Nodes
		first, last := true, true
		for _, n := range only {
			first = first && n.Index == 0
			last = last && n.Index == n.Count-1
		}
		order := bytes.Compare(key, only[0].Key)
		return first && order < 0 || last && order > 0
	}
	a, b := p.Paths[0].Nodes, p.Paths[1].Nodes
	if len(a) != len(b) || bytes.Compare(a[0].Key, key) >= 0 || bytes.Compare(key, b[0].Key) >= 0 {
		return false
	}
	at := len(a) - 1
	for at >= 0 && a[at].Index == b[at].Index {
		at--
	}
	if at < 0 || b[at].Index != a[at].Index+1 {
		return false
	}
	for at--; at >= 0; at-- {
		if a[at].Index != a[at].Count-1 || b[at].Index != 0 {
			return false
		}
	}
	return true
}

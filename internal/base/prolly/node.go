package prolly

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Stored form of a node. All integers are big-endian.
//
//	format  1 byte
//	level   1 byte, 0 for a leaf
//	count   2 bytes, at least 1
//	prefix  2 bytes, its length; then the prefix that all keys share
//	key ends    count * 2 bytes, end of each key within rests
//	value ends  count * 4 bytes, leaf only: end of each value within values
//	rests       the keys without the prefix, in rising order
//	values      leaf: a tag and the value; inner: child id and row count
const headerSize = 6

// innerValue is the length of an inner entry's value: id and row count.
const innerValue = object.HashSize + 8

// Tags of a value in a leaf.
const (
	tagInline  byte = 0 // followed by the value
	tagOutside byte = 1 // followed by the hash of the value, which is an object of its own
	tagErased  byte = 2 // followed by the hash of the value, which was erased
)

// node is a node in its stored form, with derived data. The bytes never change. A node is
// safe for concurrent use.
type node struct {
	data  []byte
	level int
	count int

	// Offsets into data.
	prefixEnd, keyEnds, valueEnds, rests, values int

	id    object.Hash
	total uint64 // number of rows in the subtree

	// kids holds the children of an inner node that were not stored when the node was
	// made. It is nil if there are none; otherwise it has one slot for each entry. A
	// child that is not stored can always be reached through its parent.
	kids []*node

	// outside holds the large values of a leaf that were not stored when the leaf was
	// made. It is nil if there are none; otherwise it has one slot for each entry.
	outside [][]byte

	// loaded is set for a leaf that a bulk load has filled. It is cached only when somebody reads it, so that a load does not displace
	// the nodes that are in use.
	loaded bool

	// stored is set after the node and its subtree are committed.
	stored atomic.Bool

	// hashes caches the tree of hashes, see tree.go. It is nil until needed.
	hashes opaque.Pointer[hashTree]
}

func kindOf(level int) object.Kind {
	if level == 0 {
		return object.KindLeaf
	}
	return object.KindInner
}

func (n *node) prefix() []byte { return n.data[headerSize:n.prefixEnd] }

// rest returns key i without the prefix.
func (n *node) rest(i int) []byte {
	begin := 0
	if i > 0 {
		begin = int(binary.BigEndian.Uint16(n.data[n.keyEnds+2*i-2:]))
	}
	end := int(binary.BigEndian.Uint16(n.data[n.keyEnds+2*i:]))
	return n.data[n.rests+begin : n.rests+end : n.rests+end]
}

func (n *node) appendKey(dst []byte, i int) []byte {
	dst = append(dst, n.prefix()...)
	return append(dst, n.rest(i)...)
}

func (n *node) firstKey() []byte {
	r := n.rest(0)
	return n.appendKey(make([]byte, 0, n.prefixEnd-headerSize+len(r)), 0)
}

// value returns value i and its tag. The tag of an inner entry is 0.
func (n *node) value(i int) (tag byte, value []byte) {
	if n.level > 0 {
		at := n.values + i*innerValue
		return 0, n.data[at : at+innerValue : at+innerValue]
	}
	begin := 0
	if i > 0 {
		begin = int(binary.BigEndian.Uint32(n.data[n.valueEnds+4*i-4:]))
	}
	end := int(binary.BigEndian.Uint32(n.data[n.valueEnds+4*i:]))
	return n.data[n.values+begin], n.data[n.values+begin+1 : n.values+end : n.values+end]
}

func (n *node) childID(i int) object.Hash {
	_, v := n.value(i)
	return object.Hash(v[:object.HashSize])
}

func (n *node) rows(i int) uint64 {
	if n.level == 0 {
		return 1
	}
	_, v := n.value(i)
	return binary.BigEndian.Uint64(v[object.HashSize:])
}

// weight returns the sum of the entries' weights.
func (n *node) weight() int {
	return n.count*(n.prefixEnd-headerSize+entryWeight) + n.values - n.rests
}

// seek returns the index of the first entry whose key is at least key, and whether the
// keys are equal.
func (n *node) seek(key []byte) (int, bool) {
	p := n.prefix()
	if len(key) < len(p) || !bytes.Equal(key[:len(p)], p) {
		if bytes.Compare(key, p) < 0 {
			return 0, false
		}
		return n.count, false
	}
	key = key[len(p):]
	lo, hi := 0, n.count
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if bytes.Compare(n.rest(mid), key) < 0 {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo, lo < n.count && bytes.Equal(n.rest(lo), key)
}

func (n *node) compareKey(i int, key []byte) int {
	p := n.prefix()
	if len(key) < len(p) {
		if c := bytes.Compare(p[:len(key)], key); c != 0 {
			return c
		}
		return 1
	}
	if c := bytes.Compare(p, key[:len(p)]); c != 0 {
		return c
	}
	return bytes.Compare(n.rest(i), key[len(p):])
}

func sameKey(a *node, i int, b *node, j int) bool {
	rest, prefix := b.rest(j), b.prefix()
	if p := a.prefix(); len(p) >= len(prefix) {
		tail := p[len(prefix):] // the part of a's prefix that b has in its rest
		return bytes.HasPrefix(p, prefix) && bytes.HasPrefix(rest, tail) && bytes.Equal(a.rest(i), rest[len(tail):])
	}
	return sameKey(b, j, a, i)
}

// child returns the index of the child that may hold key.
func (n *node) child(key []byte) int {
	i, exact := n.seek(key)
	if exact || i == 0 {
		return i
	}
	return i - 1
}

// item is an entry for a new node.
type item struct {
	key    []byte
	tag    byte
	value  []byte
	out    []byte      // leaf: large value that is not stored yet
	kid    *node       // inner: child that is not stored yet
	hash   object.Hash // hash of the entry, if hashed is true
	hashed bool

	src    *node // old node with this entry; nil if the entry is new or edited
	first  bool  // the entry is, or replaces, the first one of an old node
	anchor bool  // see boundary.go
	begins bool  // the entry begins a new node
}

func commonPrefix(a, b []byte) int {
	n := min(len(a), len(b))
	for i := range n {
		if a[i] != b[i] {
			return i
		}
	}
	return n
}

// encode fills an empty node with at least one entry. The keys must rise.
func (n *node) encode(format Format, level int, items []item) {
	first, last := items[0].key, items[len(items)-1].key
	p := commonPrefix(first, last)
	n.level, n.count = level, len(items)
	size := headerSize + p
	n.prefixEnd = size
	n.keyEnds = size
	size += 2 * len(items)
	n.valueEnds = size
	if level == 0 {
		size += 4 * len(items)
	}
	n.rests = size
	for i := range items {
		size += len(items[i].key) - p
	}
	n.values = size
	for i := range items {
		size += len(items[i].value)
		if level == 0 {
			size++
		}
		if items[i].kid != nil && n.kids == nil && !items[i].kid.stored.Load() {
			n.kids = make([]*node, len(items))
		}
		if items[i].out != nil && n.outside == nil {
			n.outside = make([][]byte, len(items))
		}
	}
	data := make([]byte, size)
	data[0] = byte(format)
	data[1] = byte(level)
	binary.BigEndian.PutUint16(data[2:], uint16(len(items)))
	binary.BigEndian.PutUint16(data[4:], uint16(p))
	copy(data[headerSize:], first[:p])
	keyEnd, valueEnd := 0, 0
	for i := range items {
		it := &items[i]
		keyEnd += copy(data[n.rests+keyEnd:], it.key[p:])
		binary.BigEndian.PutUint16(data[n.keyEnds+2*i:], uint16(keyEnd))
		if level == 0 {
			data[n.values+valueEnd] = it.tag
			valueEnd++
			valueEnd += copy(data[n.values+valueEnd:], it.value)
			binary.BigEndian.PutUint32(data[n.valueEnds+4*i:], uint32(valueEnd))
			if it.out != nil {
				n.outside[i] = it.out
			}
		} else {
			valueEnd += copy(data[n.values+valueEnd:], it.value)
			if it.kid != nil && !it.kid.stored.Load() {
				n.kids[i] = it.kid
			}
		}
	}
	n.data = data
	n.sum()
}

// appendItems appends the entries of a node, for editing.
func (n *node) appendItems(dst []item) []item {
	p := n.prefix()
	keys := make([]byte, 0, n.count*len(p)+n.values-n.rests)
	var hashes []object.Hash
	if h := opaque.Load(&n.hashes); h != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		hashes = h.all
	}
	for i := range n.count {
		begin := len(keys)
		keys = n.appendKey(keys, i)
		it := item{key: keys[begin:len(keys):len(keys)], src: n, first: i == 0}
		it.tag, it.value = n.value(i)
		if hashes != nil {
			it.hash, it.hashed = hashes[i], true
		}
		if n.kids != nil {
			it.kid = n.kids[i]
		}
		if n.outside != nil && !n.stored.Load() {
			it.out = n.outside[i]
		}
		dst = append(dst, it)
	}
	return dst
}

// finish computes the node's id. It reuses known hashes.
func (n *node) finish(items []item) {
	hashes := make([]object.Hash, treeSize(n.count))
	var s scratch
	for i := range n.count {
		if items[i].hashed {
			hashes[i] = items[i].hash
		} else {
			hashes[i] = n.entryHash(i, &s)
		}
	}
	growTree(hashes, n.count)
	n.setHashes(hashes)
}

// scratch is a buffer for bytes to hash. It is large, so make one for many entries.
type scratch [4 + MaxKey + MaxInline]byte

// entryHash returns the hash of an entry. It covers the key and, in a leaf, the hash of
// the value or, in an inner node, the child's id and row count.
func (n *node) entryHash(i int, s *scratch) object.Hash {
	tag, v := n.value(i)
	if n.level == 0 && tag == tagInline {
		h := sha256.Sum256(append(append(s[:0], byte(object.KindValue)), v...))
		v = h[:]
	}
	p, r := n.prefix(), n.rest(i)
	if n.hidesKeys() {
		h := sha256.Sum256(n.appendKey(append(s[:0], byte(object.KindValue)), i))
		p, r = h[:], nil
	}
	size := len(p) + len(r)
	b := append(s[:0], byte(object.KindEntry), byte(n.level), byte(size>>8), byte(size))
	b = append(append(append(b, p...), r...), v...)
	return sha256.Sum256(b)
}

// hashEntry hashes kind, level, length of the key (2 bytes), key and content.
func hashEntry(level int, key, content []byte) object.Hash {
	var buf scratch
	b := append(buf[:0], byte(object.KindEntry), byte(level), byte(len(key)>>8), byte(len(key)))
	b = append(b, key...)
	b = append(b, content...)
	return sha256.Sum256(b)
}

// HashValue returns the hash of a value, which the id of its leaf covers.
func HashValue(v []byte) object.Hash {
	if len(v) > MaxInline {
		return object.Sum(object.KindValue, v)
	}
	var buf [1 + MaxInline]byte
	b := append(buf[:0], byte(object.KindValue))
	return sha256.Sum256(append(b, v...))
}

// nodeID hashes kind, format, level, count (2 bytes) and the root of the tree of hashes.
func nodeID(format Format, level, count int, top []byte) object.Hash {
	var buf [5 + object.HashSize]byte
	b := append(buf[:0], byte(kindOf(level)), byte(format), byte(level), byte(count>>8), byte(count))
	return sha256.Sum256(append(b, top...))
}

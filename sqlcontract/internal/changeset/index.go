package changeset

import (
	"bytes"
	"hash/maphash"
	"math/bits"
	"sort"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
)

// An Index finds rows by key in a slice that only grows. It takes 8 to 16 bytes for a row; a map would take about 80, with its copy of the key.
// While the keys ascend, as they do in most large changes, it needs no memory and no hashing. The zero value is empty.
type Index struct {
	slots     []uint32 // open addressing: the position of a row + 1, or 0
	n         int
	unordered bool // a key is less than the one before it
}

// fewRows is the number of rows up to which a linear search is faster than hashing.
const fewRows = 8

// ManyRows is the number of rows from which a change is bulk work.
const ManyRows = 1 << 16

var seed = maphash.MakeSeed()

// Find returns the position of a key, or -1. keyAt gives the key at a position.
func (x *Index) Find(key []byte, keyAt func(int) []byte) int {
	if x.slots != nil {
		return int(*x.slot(key, keyAt)) - 1
	}
	if x.n > fewRows {
		return x.search(key, keyAt)
	}
	for i := range x.n {
		if bytes.Equal(keyAt(i), key) {
			return i
		}
	}
	return -1
}

// search is Find for keys that ascend.
func (x *Index) search(key []byte, keyAt func(int) []byte) int {
	if bytes.Compare(key, keyAt(x.n-1)) > 0 {
		return -1
	}
	i, found := sort.Find(x.n, func(i int) int { return bytes.Compare(key, keyAt(i)) })
	if !found {
		return -1
	}
	return i
}

// Extend adds the rows up to position n, whose keys must be new.
func (x *Index) Extend(n int, keyAt func(int) []byte) {
	from := x.n
	x.n = n
	if n/ManyRows > from/ManyRows {
		gcpace.Bulk()
	}
	for i := max(from, 1); i < n && !x.unordered; i++ {
		x.unordered = bytes.Compare(keyAt(i), keyAt(i-1)) < 0
	}
	if n <= fewRows || !x.unordered {
		return
	}

	if 2*n > len(x.slots) {
		x.slots, from = make([]uint32, 2<<bits.Len(uint(n))), 0
	}
	for i := from; i < n; i++ {
		*x.slot(keyAt(i), keyAt) = uint32(i + 1)
	}
}

// slot returns the slot that has a key, or else the free one for it.
func (x *Index) slot(key []byte, keyAt func(int) []byte) *uint32 {
	for i := maphash.Bytes(seed, key); ; i++ {
		if s := &x.slots[i&uint64(len(x.slots)-1)]; *s == 0 || bytes.Equal(keyAt(int(*s-1)), key) {
			return s
		}
	}
}

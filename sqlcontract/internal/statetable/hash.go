package statetable

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

const (
	// maxHashBytes limits the hash indexes of one query.
	maxHashBytes = 64 << 20
	// hashEntryBytes estimates the memory of an entry in a hash index, without its key and value.
	hashEntryBytes = 64
	// MaxHashedRows is the number of rows up to which a hash index of usual keys fits.
	MaxHashedRows = maxHashBytes / (4 * hashEntryBytes)
)

// Hashes has the hash indexes of one query. SQLite builds no automatic index for a virtual table, so without them a join or an IN on
// other columns than the key would scan the table for each value. The zero value is ready.
type Hashes struct {
	indexes map[hashedColumns]*Hash
	bytes   int
}

type hashedColumns struct {
	table   *Layout
	columns string
}

// A Hash finds the rows with given values in some columns. It is built when the searches by these columns have cost as much as half a scan.
type Hash struct {
	work  int                 // of those searches, in rows
	rows  uint64              // of the table; zero until they are counted
	tried bool                // to build it
	keys  map[string][][]byte // sorted, by the encoded values; nil until it is built, and if it is too large
}

// AddWork counts rows that a search has read without the index, which may be nil.
func (h *Hash) AddWork(rows int) {
	if h != nil {
		h.work += rows
	}
}

// A RowScan calls fn for each row of a table in the order of the keys, until fn returns false. fn may keep the key. cell gives the value of
// a column.
type RowScan func(fn func(key []byte, cell func(column int) any) bool) error

// LookUp returns the sorted keys of the rows that meet the equalities among some terms, if a hash index is worth its cost. Otherwise ok is
// false, and the caller adds the work of its search to h.
func (s *Hashes) LookUp(state *Reader, l *Layout, terms []Term, scan RowScan) (keys [][]byte, h *Hash, ok bool, err error) {
	var columns []int
	var values []any
	for _, t := range terms {
		if t.Op == sqlite.EQ {
			columns, values = append(columns, t.Column), append(values, t.Value)
		}
	}
	if columns == nil {
		return nil, nil, false, nil
	}

	h = s.indexOn(hashedColumns{l, fmt.Sprint(columns)})
	if h.work > 0 && h.rows == 0 {
		if h.rows, err = state.Map().CountRange(l.Prefix, wire.KeyPrefixEnd(l.Prefix)); err != nil {
			return nil, nil, false, err
		}
	}
	if !h.tried && uint64(h.work) > h.rows/2 {
		h.tried = true
		if h.keys, err = s.build(columns, scan); err != nil {
			return nil, nil, false, err
		}
	}
	if h.keys == nil {
		return nil, h, false, nil
	}

	encoded, err := wire.AppendRow(nil, values)
	return h.keys[string(encoded)], h, err == nil, nil // a scan handles values that no row can hold
}

func (s *Hashes) indexOn(columns hashedColumns) *Hash {
	if s.indexes == nil {
		s.indexes = map[hashedColumns]*Hash{}
	}
	if s.indexes[columns] == nil {
		s.indexes[columns] = &Hash{}
	}
	return s.indexes[columns]
}

// build returns the keys of a Hash, or nil if they need too much memory.
func (s *Hashes) build(columns []int, scan RowScan) (map[string][][]byte, error) {
	keys, size := map[string][][]byte{}, s.bytes
	var encoded []byte
	var failure error
	err := scan(func(key []byte, cell func(int) any) bool {
		encoded, failure = wire.AppendRow(encoded[:0], slicesx.Map(columns, cell))
		size += hashEntryBytes + len(encoded) + len(key)
		keys[string(encoded)] = append(keys[string(encoded)], key)
		return failure == nil && size <= maxHashBytes
	})
	if err != nil {
		return nil, err
	}
	if failure != nil || size > maxHashBytes {
		return nil, failure
	}

	s.bytes = size
	return keys, nil
}

// Within returns the sorted keys from one key up to, but without, another.
func Within(keys [][]byte, from, to []byte) [][]byte {
	first, _ := slices.BinarySearchFunc(keys, from, bytes.Compare)
	n, _ := slices.BinarySearchFunc(keys[first:], to, bytes.Compare)
	return keys[first : first+n]
}

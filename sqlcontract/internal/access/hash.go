package access

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A hashIndex finds the visible rows with given values in some columns. SQLite builds no automatic index for a virtual table, so without it a
// join or an IN on a column that has no index would scan the table for each value. A query builds it when its searches by these columns
// have cost as much as half a scan.
type hashIndex struct {
	work  int                 // of those searches, in rows
	rows  uint64              // of the table; zero until they are counted
	tried bool                // to build it
	keys  map[string][][]byte // sorted, by the encoded values; nil until it is built, and if it is too large
}

type hashedColumns struct {
	table   *table
	columns string
}

func (h *hashIndex) addWork(rows int) {
	if h != nil {
		h.work += rows
	}
}

// lookUpHash returns the keys of the visible rows that meet the equalities of the search, if a hash index is worth its cost.
func (c *cursor) lookUpHash() (keys [][]byte, ok bool, err error) {
	var columns []int
	var values []any
	for _, t := range c.terms {
		if t.Op == sqlite.EQ {
			columns, values = append(columns, t.Column), append(values, t.Value)
		}
	}
	if columns == nil {
		return nil, false, nil
	}
	h := c.module.hashOn(hashedColumns{c.table, fmt.Sprint(columns)})
	c.hash = h
	if h.work > 0 && h.rows == 0 {
		h.rows, err = c.module.state.Map().CountRange(c.Prefix, wire.KeyPrefixEnd(c.Prefix))
	}
	if err == nil && !h.tried && uint64(h.work) > h.rows/2 {
		h.tried = true
		h.keys, err = c.buildHash(columns)
	}
	if h.keys == nil || err != nil {
		return nil, false, err
	}
	encoded, err := wire.AppendRow(nil, values)
	return h.keys[string(encoded)], err == nil, nil // a scan handles values that no row can hold
}

func (m *Tables) hashOn(columns hashedColumns) *hashIndex {
	if m.hashes == nil {
		m.hashes = map[hashedColumns]*hashIndex{}
	}
	if m.hashes[columns] == nil {
		m.hashes[columns] = &hashIndex{}
	}
	return m.hashes[columns]
}

// buildHash returns the keys of a hashIndex, or nil if they need too much memory.
func (t *table) buildHash(columns []int) (map[string][][]byte, error) {
	all := t.newCursor()
	defer all.Close()
	keys, size := map[string][][]byte{}, t.module.hashBytes
	err := all.start(nil)
	for ; err == nil && !all.EOF(); err = all.advance() {
		encoded, err := wire.AppendRow(nil, slicesx.Map(columns, all.storedCell))
		if size += hashEntryBytes + len(encoded) + len(all.key); size > maxHashBytes || err != nil {
			return nil, err
		}
		keys[string(encoded)] = append(keys[string(encoded)], all.key)
	}
	t.module.hashBytes = size
	return keys, err
}

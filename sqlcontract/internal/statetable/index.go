package statetable

import (
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// Index finds single rows of a state without its map. It lacks the rows that change lists leave out, which only system contracts have.
type Index interface {
	// Row returns the value of a row as a change list has it, or nil if there is no such row.
	Row(key []byte) ([]byte, error)
	// Keys returns the keys with a prefix that any state has had, in order.
	Keys(prefix []byte) ([][]byte, error)
}

// maxLookups is how many rows an Indexed reads from its index. For more, as in a join, computing the map is likely to be cheaper.
const maxLookups = 256

// Indexed is a state whose map takes long to compute. It serves one query.
type Indexed struct {
	state *prolly.Map
	index Index
	found map[string][]byte
}

// NewIndexed returns a state that prefers an index to its map.
func NewIndexed(state *prolly.Map, index Index) *Indexed {
	return &Indexed{state, index, map[string][]byte{}}
}

// Get is like [prolly.Map.Get].
func (x *Indexed) Get(key []byte) (value []byte, ok bool, err error) {
	if value, known := x.lookUp(key); known {
		return value, value != nil, nil
	}
	return x.state.Get(key)
}

// lookUp returns a row, or nil if there is none. It leaves erased rows and all errors to the map.
func (x *Indexed) lookUp(key []byte) (value []byte, known bool) {
	if value, known = x.found[string(key)]; known || len(x.found) == maxLookups {
		return value, known
	}
	value, err := x.index.Row(key)
	if _, erased := wire.ErasedHash(value); erased || err != nil {
		return nil, false
	}
	x.found[string(key)] = value
	return value, true
}

// Names returns the keys of a small table whose key is one text.
func (x *Indexed) Names(contract, table string) (names []string, err error) {
	keys, err := x.index.Keys(TablePrefix(contract, table))
	for _, key := range keys {
		_, _, primary, err := RowKey(key)
		if err != nil {
			return nil, err
		} else if _, exists, err := x.Get(key); err != nil {
			return nil, err
		} else if exists {
			names = append(names, primary[0].(string))
		}
	}
	return names, err
}

// Package lineage follows rows through the changes of their keys.
package lineage

import "github.com/aergo-git/aergo-git/objectstore"

// A Move is the change of a row's state key.
type Move struct{ From, To []byte }

// A Place is the key that a transaction has given to a row.
type Place struct {
	Key []byte
	By  objectstore.Hash
}

// Keys has the places of the rows that a series of transactions has moved. It names a row by its first key, and so does not follow
// a later row that has taken this key.
type Keys struct {
	places    map[string]Place  // by the first key
	firstKeys map[string]string // by the present key
}

// NewKeys returns the keys before any move.
func NewKeys() *Keys { return &Keys{places: map[string]Place{}, firstKeys: map[string]string{}} }

// Add adds the moves of the next transaction. They happen at once, so rows may swap their keys.
func (k *Keys) Add(by objectstore.Hash, moves []Move) {
	arrivals := map[string][]byte{} // by the first key
	for _, m := range moves {
		from := string(m.From)
		_, isLeft := k.places[from]
		if first, hasMoved := k.firstKeys[from]; hasMoved {
			arrivals[first] = m.To
		} else if !isLeft {
			arrivals[from] = m.To
		}
		delete(k.firstKeys, from)
	}

	for first, to := range arrivals {
		k.places[first] = Place{to, by}
		k.firstKeys[string(to)] = first
	}
}

// Of returns the last place of a row. ok is false if the row has never moved.
func (k *Keys) Of(firstKey []byte) (place Place, ok bool) {
	place, ok = k.places[string(firstKey)]
	return place, ok
}

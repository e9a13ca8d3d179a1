package states

import "github.com/aergo-git/aergo-git/objectstore"

// Unstored reads the states of a Store, and also the nodes of a state that no block has.
type Unstored struct {
	*Store
	own map[objectstore.Hash]objectstore.Loaded
}

// NewUnstored returns an Unstored that has no nodes of its own yet.
func NewUnstored(s *Store) *Unstored {
	return &Unstored{Store: s, own: map[objectstore.Hash]objectstore.Loaded{}}
}

// Add keeps a node in memory. The Store does not get it.
func (u *Unstored) Add(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	u.own[id] = objectstore.Loaded{ID: id, Kind: kind, Data: data}
	return nil
}

// Get returns a node that was added, or else that of the Store.
func (u *Unstored) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	if n, ok := u.own[id]; ok {
		return n.Kind, n.Data, nil
	}
	return u.Store.Get(id)
}

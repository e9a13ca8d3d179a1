package states

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// NewNodes takes the nodes and large values that a block adds to the state of its parent.
func NewNodes(made *sqlcontract.Sealed) (nodes []objectstore.Loaded, err error) {
	err = made.WriteState(func(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
		nodes = append(nodes, objectstore.Loaded{ID: id, Kind: kind, Data: data})
		return nil
	})
	return nodes, err
}

// HoldNodes keeps the NewNodes of consecutive blocks that are never stored, until their states are unpinned or an erasure drops them. The
// caller has pinned these states, and the state before the first block must be whole.
func (s *Store) HoldNodes(nodes []objectstore.Loaded) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range nodes {
		o, err := s.fullest(n.ID, object{n.Kind, n.Data})
		if err != nil {
			return err
		}
		s.size += len(o.data) - len(s.held[n.ID].data)
		s.held[n.ID] = o
	}
	return nil
}

package states

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// HoldProvisional keeps the state of a block that is never stored, until unpin is called or an erasure drops it. The state of the block's
// parent must be whole.
func (s *Store) HoldProvisional(made *sqlcontract.Sealed) (unpin func(), err error) {
	nodes, err := NewNodes(made)
	if err != nil {
		return func() {}, err
	}
	unpin = s.Pin(made.State)
	return unpin, s.HoldNodes(nodes)
}

// NewNodes takes the nodes and large values that a block adds to the state of its parent.
func NewNodes(made *sqlcontract.Sealed) (nodes []objectstore.Loaded, err error) {
	err = made.WriteState(func(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
		nodes = append(nodes, objectstore.Loaded{ID: id, Kind: kind, Data: data})
		return nil
	})
	return nodes, err
}

// HoldNodes is HoldProvisional for the NewNodes of consecutive blocks. The caller has pinned their states.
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

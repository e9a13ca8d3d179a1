package states

import (
	"bytes"
	"maps"
)

// Shed frees the nodes in memory of which the store has a good copy. A verification computes many such nodes again.
func (s *Store) Shed() {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.mu.RLock()
	held := maps.Clone(s.held)
	s.mu.RUnlock()
	for id := range held {
		_, stored, err := s.db.Get(id)
		s.mu.Lock()
		if err == nil && bytes.Equal(s.held[id].data, stored) { // after any error, the node just stays
			s.size -= len(stored)
			delete(s.held, id)
		}
		s.mu.Unlock()
	}
}

package states

import "github.com/aergo-git/aergo-git/objectstore"

// Pin keeps a state from being dropped from memory for lack of room, until the caller calls unpin. It is for a reader that lags behind the newest
// state, and would otherwise have to compute its state again.
func (s *Store) Pin(root objectstore.Hash) (unpin func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pinned[root]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.pinned[root]--; s.pinned[root] == 0 {
			delete(s.pinned, root)
		}
	}
}

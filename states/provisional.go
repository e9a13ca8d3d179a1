package states

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// HoldProvisional keeps the state of a block that is never stored, until unpin is called or an erasure drops it. The state of the block's
// parent must be whole.
func (s *Store) HoldProvisional(made *sqlcontract.Sealed) (unpin func(), err error) {
	unpin = s.Pin(made.State)
	s.mu.Lock()
	defer s.mu.Unlock()
	return unpin, made.WriteState(func(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
		o, err := s.fullest(id, object{kind, data})
		if err != nil {
			return err
		}
		s.size += len(o.data) - len(s.held[id].data)
		s.held[id] = o
		return nil
	})
}

package states

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RowIndex returns the rows of a state that would have to be computed again. It returns nil if the state is at hand, or if the index of
// changed rows may not cover its history. Reading the state itself then reports any error.
func (s *Store) RowIndex(root objectstore.Hash) sqlcontract.RowIndex {
	s.mu.RLock()
	whole, err := s.whole(root)
	s.mu.RUnlock()
	if whole || err != nil || branch.ShallowBlocks(s.db.ScanIndex, func(objectstore.Hash) error { return errShallow }) != nil {
		return nil
	}
	history := branch.NewHistory(s.db, s.db.Index)
	b, err := history.WithState(s.db.ScanIndex, root)
	if err != nil {
		return nil
	}
	head, err := branch.Head(s.db, b.Branch)
	if err != nil {
		return nil
	} else if on, err := history.OnLine(b.ID, head); err != nil || !on {
		return nil
	}
	return rowIndex{s.db, history, b.ID}
}

var errShallow = errors.New("the replica lacks the changes of some blocks")

// rowIndex finds a row of a block's state in the last block that has changed it.
type rowIndex struct {
	db      *objectstore.DB
	history *branch.History
	block   objectstore.Hash
}

func (x rowIndex) Keys(prefix []byte) ([][]byte, error) { return branch.ChangedKeys(x.db, prefix) }

func (x rowIndex) Row(key []byte) (value []byte, err error) {
	err = x.history.Changed(x.db.ScanIndex, x.block, key, false, func(b branch.Block) (more bool, err error) {
		leaves, err := x.history.Leaves(b, objectstore.KindChangeList)
		for _, leaf := range slices.Backward(leaves) {
			if !bytes.Contains(leaf.Data, key) {
				continue
			}
			group, err := sqlcontract.DecodeChanges(leaf)
			if err != nil {
				return false, err
			} else if i := slices.IndexFunc(group.Rows, func(r sqlcontract.RowChange) bool { return bytes.Equal(r.Key, key) }); i >= 0 {
				value = group.Rows[i].New
				return false, nil
			}
		}
		return true, err // the block has changed a longer key, of another version of the table
	})
	return value, err
}

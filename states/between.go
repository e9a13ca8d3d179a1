package states

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// blockBytes is how many bytes of a change list take as long to read as the header of a block and the start of its list.
const blockBytes = 8 << 10

// HasState reports whether a state can be read without computing it again.
func (s *Store) HasState(root objectstore.Hash) (bool, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.whole(root)
}

// ChangesTo reads the change lists that lead to two states from the last block that their first-parent histories share. It needs neither
// state. It calls fn for the changes of the keys with some prefixes, in the order of their time: first for those that lead to roots[0], with
// side 0, and then for the others. It reports false if that would read more than maxBytes, or if this replica lacks a block or its list.
func (s *Store) ChangesTo(roots [2]objectstore.Hash, prefixes [][]byte, maxBytes int, fn func(side int, c sqlcontract.RowChange) error) (bool, error) {
	history := branch.NewHistory(s.db, s.db.Index)
	sides, err := s.blocksSinceFork(history, roots, maxBytes/blockBytes)
	if isOutOfReach(err) {
		return false, nil
	} else if err != nil {
		return false, err
	}

	reader := changeReader{store: s.db, prefixes: prefixes, bytesLeft: maxBytes}
	for side, blocks := range sides {
		for _, b := range slices.Backward(blocks) {
			err := reader.read(b, func(c sqlcontract.RowChange) error { return fn(side, c) })
			if isOutOfReach(err) {
				return false, nil
			} else if err != nil {
				return false, err
			}
		}
	}
	return true, nil
}

var errTooFar = errors.New("too much history lies between the states")

func isOutOfReach(err error) bool {
	return errors.Is(err, errTooFar) || errors.Is(err, objectstore.ErrNotFound)
}

// blocksSinceFork returns the blocks that lead to each of two states from their last common one, newest first.
func (s *Store) blocksSinceFork(history *branch.History, roots [2]objectstore.Hash, maxBlocks int) (sides [2][]branch.Block, err error) {
	var at [2]branch.Block
	for side, root := range roots {
		if at[side], err = history.WithState(s.db.ScanIndex, root); err != nil {
			return sides, err
		}
	}

	for at[0].State != at[1].State {
		later := 0
		if at[1].Number > at[0].Number {
			later = 1
		}
		leastBlocks := uint64(len(sides[0])+len(sides[1])) + uint64(at[later].Number-at[1-later].Number)
		if leastBlocks > uint64(maxBlocks) || len(at[later].Parents) == 0 {
			return sides, errTooFar
		}

		sides[later] = append(sides[later], at[later])
		if at[later], err = history.Read(at[later].Parents[0]); err != nil {
			return sides, err
		}
	}
	return sides, nil
}

// A changeReader reads the changes of some keys from a limited amount of change lists.
type changeReader struct {
	store     objectstore.Source
	prefixes  [][]byte
	bytesLeft int
}

func (r *changeReader) read(b branch.Block, fn func(sqlcontract.RowChange) error) error {
	list, err := branch.OpenList(r.store, objectstore.KindChangeList, b.Changes)
	if err != nil {
		return err
	}
	if r.bytesLeft -= blockBytes + list.Size(); r.bytesLeft < 0 {
		return errTooFar
	}

	for leaf, err := range list.Leaves() {
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(r.prefixes, func(prefix []byte) bool { return bytes.Contains(leaf.Data, prefix) }) {
			continue
		}
		if err := r.readLeaf(leaf, fn); err != nil {
			return err
		}
	}
	return nil
}

func (r *changeReader) readLeaf(leaf objectstore.Leaf, fn func(sqlcontract.RowChange) error) error {
	group, err := sqlcontract.DecodeChanges(leaf)
	if err != nil {
		return err
	}

	for _, c := range group.Rows {
		if !slices.ContainsFunc(r.prefixes, func(prefix []byte) bool { return bytes.HasPrefix(c.Key, prefix) }) {
			continue
		}
		if err := fn(c); err != nil {
			return err
		}
	}
	return nil
}

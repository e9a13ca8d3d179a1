package lineage

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Main deletes task 7 by mistake, and reverts that. The revert inserts a row, but that is still the task which a branch has edited
// meanwhile. A revert names what it takes back, and a restore names its block. So does a merge that brings a row back. This file finds
// the undone deletion from these facts.

// undone is what a write says that it takes back.
type undone struct {
	named    map[objectstore.Hash]bool // the transactions and blocks of a revert
	restored objectstore.Hash          // the block whose row comes back
}

func (write Write) undoes() *undone {
	if !write.returnsFrom.IsZero() {
		return &undone{restored: write.returnsFrom}
	}
	if write.undone == nil {
		claimed := claims.Of(write.Header.Extensions)
		named := slices.Concat(write.Header.TakenBack(), write.Header.Undoes(), claimed.Reverts)
		write.undone = &undone{named: slicesx.Set(named), restored: claimed.Restores}
	}
	return write.undone
}

// UndoneDeletion returns the deletion of the row that a revert, a restore or a merge has inserted again. It returns nil for any other write.
func (s *Side) UndoneDeletion(insert Write) (*Write, error) {
	undoes := insert.undoes()
	if !insert.Inserts() || len(undoes.named) == 0 && undoes.restored.IsZero() {
		return nil, nil
	}

	var named, equal *Write // a merge may have made the deletion under an id that the revert does not name
	err := s.eachWriteBefore(insert, func(write Write) (bool, error) {
		isUndone, err := s.takesBack(insert, write.Writer)
		if err != nil {
			return false, err
		}
		switch {
		case write.Inserts() && isUndone: // that row has come and gone within the undone range
			named = nil
		case write.Inserts():
			return named == nil, nil
		case len(write.New) == 0 && isUndone:
			named = &write
		case len(write.New) == 0 && equal == nil && bytes.Equal(write.Old, insert.New):
			equal = &write
		}
		return true, nil
	})
	if named != nil {
		return named, err
	}
	return equal, err
}

// takesBack tells whether a write says that it undoes an earlier transaction.
func (s *Side) takesBack(later Write, earlier *Writer) (bool, error) {
	undoes := later.undoes()
	_, isCopy := later.Header.Restates()
	mayBeOtherCommit := isCopy && later.returnsFrom.IsZero() // a copy may stand for other commits beside the restore
	if undoes.restored.IsZero() || mayBeOtherCommit {
		return undoes.named[earlier.Id] || undoes.named[earlier.OriginalID()] || undoes.named[earlier.Block], nil
	}

	isRestored, err := s.Past.History.IsAncestor(earlier.Block, undoes.restored)
	if errors.Is(err, objectstore.ErrNotFound) { // the block was one of a clone
		return false, nil
	}
	return !isRestored, err
}

// eachWriteBefore gives the earlier writes under the key of a write, newest first, until visit returns false.
func (s *Side) eachWriteBefore(later Write, visit func(Write) (bool, error)) error {
	err := s.Past.History.Changed(s.Blocks.Scan, later.Block, later.Key, false, func(b branch.Block) (bool, error) {
		inBlock, err := s.WritesIn(b)
		if err != nil {
			return false, err
		}
		for _, write := range slices.Backward(inBlock[string(later.Key)]) {
			if write.Block == later.Block && write.Position >= later.Position {
				continue
			}
			if goesOn, err := visit(write); err != nil || !goesOn {
				return false, err
			}
		}
		return true, nil
	})
	return history.Lacking(err)
}

// InsertedIn returns the block that has first inserted the row which a block has under a key, on its first-parent line. It returns zero if
// this replica lacks that history.
func (s *Side) InsertedIn(block objectstore.Hash, key []byte) (objectstore.Hash, error) {
	insert, err := s.FirstInsertion(block, key)
	if err != nil || insert == nil {
		return objectstore.Hash{}, err
	}
	return insert.Block, nil
}

// FirstInsertion follows the row that a block has under a key back through the deletions that were undone. It returns nil if this replica
// lacks that history.
func (s *Side) FirstInsertion(block objectstore.Hash, key []byte) (*Write, error) {
	insert, err := s.LastWrite(block, key, Write.Inserts)
	if err != nil {
		return nil, err
	}
	for insert != nil {
		deletion, err := s.UndoneDeletion(*insert)
		if err != nil || deletion == nil {
			return insert, err
		}
		insert = nil
		err = s.eachWriteBefore(*deletion, func(write Write) (bool, error) {
			if write.Inserts() {
				insert = &write
			}
			return insert == nil, nil
		})
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// WithoutUndoneDeletions returns the writes under one key, which are newest first, as if no row had been deleted and brought back between
// them. The return of such a row becomes an update.
func (s *Side) WithoutUndoneDeletions(writes []Write) (kept []Write, err error) {
	for len(writes) > 0 {
		write := writes[0]
		writes = writes[1:]
		deletion, err := s.UndoneDeletion(write)
		if err != nil {
			return nil, err
		}
		isDeletion := func(other Write) bool { return deletion != nil && other.Id == deletion.Id && len(other.New) == 0 }
		if i := slices.IndexFunc(writes, isDeletion); i >= 0 {
			write.Old, writes = deletion.Old, writes[i+1:]
		}
		kept = append(kept, write)
	}
	return kept, nil
}

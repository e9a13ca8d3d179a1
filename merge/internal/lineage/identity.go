package lineage

import (
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A key does not identify a row. Main deletes customer 7 and gives the number to a new customer, while the branch changes the address of
// the old one. This file tells from the history whether both sides mean the same row by a key. The identity of a row is its origin, the
// transaction that has first inserted it.

// IsReused tells whether the target has deleted a row that the author of a block knew, and has given its key to another row. Inserting the
// deleted values again, as a revert does, is no reuse, and neither is a rebuild.
func (s *Side) IsReused(block objectstore.Hash, key []byte) (bool, error) {
	if earlier, known := s.notReused[string(key)]; known { // a later author has seen at least as much
		if isLater, err := s.Past.History.IsAncestor(earlier, block); err != nil || isLater {
			return false, history.Lacking(err)
		}
	}
	writes, err := s.unseenWritesAcrossRebuilds(block, key)
	if err != nil {
		return false, err
	}

	var inserted *Write // the writes are newest first, so an insertion comes before the deletion that has freed its key
	for _, write := range writes {
		if len(write.New) == 0 && inserted != nil {
			isBack, err := s.Past.HasValuesOf(inserted.Block, write.Key, inserted.New, write.Old)
			if err != nil || !isBack {
				return true, err
			}
		}
		if !write.Inserts() || write.isRebuild {
			continue
		}
		isNewRow := !write.Restores()
		if !isNewRow { // a merge has brought the deleted row back, or has brought another one
			if isNewRow, err = s.HaveOtherOrigins(block, write.Block, write.Key); err != nil {
				return false, err
			}
		}
		if isNewRow {
			inserted = &write
		}
	}
	s.notReused[string(key)] = block
	return false, nil
}

// WasReused is IsReused for the other blocks in which a transaction of a block has run. After a pull, its own block may lack the row
// that its author meant.
func (s *Side) WasReused(tx, block objectstore.Hash, key []byte) (bool, error) {
	places, err := s.Past.Places(tx)
	if err != nil {
		return false, err
	}
	for _, place := range places {
		if place == block {
			continue
		}
		if reused, err := s.IsReused(place, key); err != nil || reused {
			return reused, err
		}
	}
	return false, nil
}

// HasReusedFreeKey is IsReused for the row that a block has last had under a key, if that row is deleted there.
func (s *Side) HasReusedFreeKey(block objectstore.Hash, key []byte) (bool, error) {
	last, err := s.LastWrite(block, key, func(Write) bool { return true })
	if last == nil || len(last.New) > 0 {
		return false, err
	}
	deleting, err := s.Past.History.Read(last.Block)
	if err != nil {
		return false, err
	}
	return s.IsReused(deleting.Parents[0], key)
}

// HaveOtherOrigins tells whether two blocks are known to have different rows under a key.
func (s *Side) HaveOtherOrigins(a, b objectstore.Hash, key []byte) (bool, error) {
	first, err := s.Origin(a, key)
	if err != nil || first.IsZero() {
		return false, err
	}
	second, err := s.Origin(b, key)
	return !second.IsZero() && first != second, err
}

// Origin returns the transaction that has first inserted the row which a block has under a key. It follows the row through merges,
// rebuilds, reverts and restores. The result is zero if this replica lacks that history.
func (s *Side) Origin(block objectstore.Hash, key []byte) (objectstore.Hash, error) {
	head := block
	for visited := map[objectstore.Hash]bool{}; ; {
		insert, err := s.FirstInsertion(block, key)
		if err != nil || insert == nil {
			return objectstore.Hash{}, err
		}
		if visited[insert.Id] {
			return insert.OriginalID(), nil
		}
		visited[insert.Id] = true

		if block, key, err = s.earlierPlace(*insert, head); err != nil || block.IsZero() {
			return insert.OriginalID(), err
		}
	}
}

// earlierPlace returns the block and the key from which an insertion before head has taken its row. The block is zero if the row is new.
func (s *Side) earlierPlace(insert Write, head objectstore.Hash) (block objectstore.Hash, key []byte, err error) {
	if insert.Header.Kind == sqlcontract.KindPatch {
		merged, err := s.Past.History.Read(insert.Block)
		if err != nil || len(merged.Parents) < 2 {
			return block, nil, err
		}
		return merged.Parents[1], insert.Key, nil
	}
	if insert.Restores() {
		block, err = s.blockOfOriginalRow(insert)
		return block, insert.Key, err
	}

	key, err = s.rebuiltFrom(insert, head)
	if err != nil || key == nil {
		return block, nil, err
	}
	return insert.Block, key, nil
}

// HasArrivedOnSource tells whether a row that an edit reaches on the target, but did not reach in its own block, has since been merged into
// the source and is still there. If the author of the block knew the row, the source must also have all of the target's writes of it.
func (s *Side) HasArrivedOnSource(block objectstore.Hash, row tablerow.Row) (bool, error) {
	if row.Base != nil || s.isPick {
		return false, nil
	}
	there, err := s.RowOnSource(row)
	if there == nil {
		return false, tablerow.IgnoreUnreadable(err)
	}
	_, onTarget, err := s.SeenAndPresent(row)
	if onTarget == nil { // an earlier step of this merge has brought it
		return false, tablerow.IgnoreUnreadable(err)
	}

	seen, err := s.SeenRow(block, row)
	if err != nil {
		return false, err
	}
	if seen != nil {
		if unseen, err := s.UnseenWrites(s.Source, row.Key); err != nil || len(unseen) > 0 {
			return false, err
		}
	}
	isOther, err := s.HaveOtherOrigins(s.Source, s.Past.Target, row.Key)
	return !isOther, err
}

// HasDeletedAgain tells whether a merge on the target has brought back a deleted row that the author of a block has too, and the target has
// then deleted it once more.
func (s *Side) HasDeletedAgain(block objectstore.Hash, key []byte) (bool, error) {
	writes, err := s.UnseenWrites(block, key)
	if err != nil || len(writes) < 2 {
		return false, err
	}
	newest, oldest := writes[0], writes[len(writes)-1]
	if len(newest.New) > 0 || !oldest.Inserts() || !oldest.Restores() {
		return false, nil
	}
	isOther, err := s.HaveOtherOrigins(block, oldest.Block, key)
	return !isOther, err
}

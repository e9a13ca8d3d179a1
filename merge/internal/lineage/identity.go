package lineage

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A key does not identify a row: it can be used again after a deletion, and a choice can put the row of one side in the place of the other.
// This file tells from the history whether the two sides mean one row by a key.

// Origin returns the transaction that has first inserted the row which a block has under a key. It follows the row through merges and
// rebuilds. The result is zero if this replica lacks that history.
func (w *Side) Origin(block objectstore.Hash, key []byte) (objectstore.Hash, error) {
	head := block
	for visited := map[objectstore.Hash]bool{}; ; {
		insert, err := w.LastWrite(block, key, Write.Inserts)
		if insert == nil {
			return objectstore.Hash{}, err
		}
		if visited[insert.Id] {
			return insert.OriginalID(), nil
		}
		visited[insert.Id] = true

		if block, key, err = w.earlierPlace(*insert, head); err != nil || block.IsZero() {
			return insert.OriginalID(), err
		}
	}
}

// earlierPlace returns the block and the key from which an insertion before head has taken its row. The block is zero if the row is new.
func (w *Side) earlierPlace(insert Write, head objectstore.Hash) (block objectstore.Hash, key []byte, err error) {
	if insert.Header.Kind == sqlcontract.KindPatch {
		merged, err := w.Past.History.Read(insert.Block)
		if err != nil || len(merged.Parents) < 2 {
			return block, nil, err
		}
		return merged.Parents[1], insert.Key, nil
	}
	if insert.Restores() {
		block, err = w.blockOfOriginalRow(insert)
		return block, insert.Key, err
	}

	key, err = w.rebuiltFrom(insert, head)
	if err != nil || key == nil {
		return block, nil, err
	}
	return insert.Block, key, nil
}

// originalWrite returns the change of a row by the edit that a transaction restates, or nil.
func (w *Side) originalWrite(h sqlcontract.Header, key []byte) (*Write, error) {
	original, restates := h.Restates()
	if !restates {
		return nil, nil
	}
	places, err := w.Past.Places(original.Transaction)
	if err != nil {
		return nil, err
	}
	for _, place := range places {
		write, err := w.LastWrite(place, key, func(Write) bool { return true })
		if errors.Is(err, objectstore.ErrNotFound) { // the branch has begun again, and its old blocks are gone
			continue
		}
		if err != nil {
			return nil, err
		}
		if write != nil && write.Id == original.Transaction {
			return write, nil
		}
	}
	return nil, nil
}

// HaveOtherOrigins tells whether two blocks are known to have different rows under a key.
func (w *Side) HaveOtherOrigins(a, b objectstore.Hash, key []byte) (bool, error) {
	first, err := w.Origin(a, key)
	if err != nil || first.IsZero() {
		return false, err
	}
	second, err := w.Origin(b, key)
	return !second.IsZero() && first != second, err
}

// IsReused tells whether the target has deleted a row that the author of a block knew, and has given its key to another row.
func (w *Side) IsReused(block objectstore.Hash, key []byte) (bool, error) {
	if earlier, known := w.notReused[string(key)]; known { // a later author has seen at least as much
		if isLater, err := w.Past.History.IsAncestor(earlier, block); err != nil || isLater {
			return false, history.Lacking(err)
		}
	}
	writes, err := w.unseenWritesAcrossRebuilds(block, key)
	if err != nil {
		return false, err
	}

	var inserted *Write
	for _, write := range writes {
		if len(write.New) == 0 && inserted != nil {
			isBack, err := w.Past.HasValuesOf(inserted.Block, write.Key, inserted.New, write.Old)
			if err != nil || !isBack {
				return true, err
			}
		}
		if !write.Inserts() || write.isRebuild {
			continue
		}
		isNewRow := !write.Restores()
		if !isNewRow { // a merge has brought the deleted row back, or has brought another one
			if isNewRow, err = w.HaveOtherOrigins(block, write.Block, write.Key); err != nil {
				return false, err
			}
		}
		if isNewRow {
			inserted = &write
		}
	}
	w.notReused[string(key)] = block
	return false, nil
}

// HasArrivedOnSource tells whether a row of the target that the edit of a block did not meet on the source has been merged there since, and
// is still there. A row that its author knew must have been merged with the changes by which the edit meets it here.
func (w *Side) HasArrivedOnSource(block objectstore.Hash, row tablerow.Row) (bool, error) {
	if row.Base != nil || w.isPick {
		return false, nil
	}
	there, err := w.RowOnSource(row)
	if there == nil {
		return false, tablerow.IgnoreUnreadable(err)
	}
	seen, err := w.SeenRow(block, row)
	if err != nil {
		return false, err
	}
	if seen != nil {
		if unseen, err := w.UnseenWrites(w.Source, row.Key); err != nil || len(unseen) > 0 {
			return false, err
		}
	}
	isOther, err := w.HaveOtherOrigins(w.Source, w.Past.Target, row.Key)
	return !isOther, err
}

// HasDeletedAgain tells whether the target has brought back and then deleted a row, which the author of a block has brought back too.
func (w *Side) HasDeletedAgain(block objectstore.Hash, key []byte) (bool, error) {
	writes, err := w.UnseenWrites(block, key)
	if err != nil || len(writes) < 2 {
		return false, err
	}
	newest, oldest := writes[0], writes[len(writes)-1]
	if len(newest.New) > 0 || !oldest.Inserts() || !oldest.Restores() {
		return false, nil
	}
	isOther, err := w.HaveOtherOrigins(block, oldest.Block, key)
	return !isOther, err
}

// Arrival returns the write that has brought the row which a block has under a key, or nil. That is an insertion, or the choice of
// an inserted row in the place of another one.
func (w *Side) Arrival(block objectstore.Hash, key []byte) (*Write, error) {
	var failure error
	bringsRow := func(write Write) bool {
		if write.Inserts() || len(write.New) == 0 {
			return write.Inserts()
		}
		original, err := w.originalWrite(write.Header, key)
		failure = errors.Join(failure, err)
		return original != nil && original.Inserts()
	}
	write, err := w.LastWrite(block, key, bringsRow)
	if err := errors.Join(failure, err); err != nil {
		return nil, err
	}
	return write, nil
}

// HasRejected tells whether somebody has chosen the target's row instead of the one that a transaction, or its original, inserts.
func (w *Side) HasRejected(insert Write, key []byte) (bool, error) {
	for _, id := range slices.Compact([]objectstore.Hash{insert.Id, insert.OriginalID()}) {
		verdicts, err := w.Past.Restatements(id, objectstore.Hash{})
		if err != nil {
			return false, err
		}
		if !slices.ContainsFunc(verdicts, func(r history.Restatement) bool { return r.Text == verdict.RestatedWithChoicesText }) {
			continue
		}
		arrived, err := w.LastWrite(w.Past.Target, key, func(write Write) bool { return write.Id != id && write.OriginalID() == id })
		return arrived == nil, err
	}
	return false, nil
}

// HasDeclined tells whether the target has excluded a transaction, or restated one with choices, in a merge that the source has not seen.
func (w *Side) HasDeclined() (bool, error) {
	if w.declined != nil {
		return *w.declined, nil
	}
	isDeclined := func(r sqlcontract.Receipt) bool {
		return verdict.IsOmission(r) || verdict.Restated(r) && r.Said.Text == verdict.RestatedWithChoicesText
	}

	declined := false
	err := w.Past.EachMerge(w.Past.Target, w.Source, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := w.Past.ExclusionsIn(b, record, isDeclined)
		declined = declined || len(texts) > 0
		return err
	})
	w.declined = &declined
	return declined, err
}

// HasReplaced tells whether a choice on the target has put another row in the place of one that the author of a block knew.
func (w *Side) HasReplaced(block objectstore.Hash, key []byte) (bool, error) {
	writes, err := w.UnseenWrites(block, key)
	if err != nil {
		return false, err
	}
	for _, write := range writes {
		if isUpdate := len(write.Old) > 0 && len(write.New) > 0; !isUpdate {
			continue
		}
		if replaces, err := w.ReplacesRow(write.Header, key); err != nil || replaces {
			return replaces, err
		}
	}
	return false, nil
}

// ReplacesRow tells whether a transaction restates an edit of another row with the same key. Its change of the row is then the choice between the two.
func (w *Side) ReplacesRow(h sqlcontract.Header, key []byte) (bool, error) {
	write, err := w.originalWrite(h, key)
	if write == nil || write.Inserts() {
		return write != nil, err
	}
	if reused, err := w.IsReused(write.Block, key); err != nil || reused {
		return reused, err
	}
	insert, err := w.LastWrite(write.Block, key, Write.Inserts)
	if insert == nil {
		return false, err
	}
	return w.HasRejected(*insert, key)
}

// WasReused is IsReused for the other blocks in which a transaction of a block has run. After a pull, its own block may lack the row
// that its author meant.
func (w *Side) WasReused(tx, block objectstore.Hash, key []byte) (bool, error) {
	places, err := w.Past.Places(tx)
	if err != nil {
		return false, err
	}
	for _, place := range places {
		if place == block {
			continue
		}
		if reused, err := w.IsReused(place, key); err != nil || reused {
			return reused, err
		}
	}
	return false, nil
}

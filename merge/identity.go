package merge

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A key does not identify a row: it can be used again after a deletion, and a choice can put the row of one side in the place of the other.
// This file tells from the history whether the two sides mean one row by a key.

// origin returns the transaction that has first inserted the row which a block has under a key. It follows the row through merges and
// rebuilds. The result is zero if this replica lacks that history.
func (w *ownWork) origin(block objectstore.Hash, key []byte) (objectstore.Hash, error) {
	head := block
	for visited := map[objectstore.Hash]bool{}; ; {
		insert, err := w.lastWrite(block, key, rowWrite.inserts)
		if insert == nil {
			return objectstore.Hash{}, err
		}
		if visited[insert.id] {
			return insert.originalID(), nil
		}
		visited[insert.id] = true

		if block, key, err = w.earlierPlace(*insert, head); err != nil || block.IsZero() {
			return insert.originalID(), err
		}
	}
}

// earlierPlace returns the block and the key from which an insertion before head has taken its row. The block is zero if the row is new.
func (w *ownWork) earlierPlace(insert rowWrite, head objectstore.Hash) (block objectstore.Hash, key []byte, err error) {
	if insert.header.Kind == sqlcontract.KindPatch {
		merged, err := w.past.History.Read(insert.block)
		if err != nil || len(merged.Parents) < 2 {
			return block, nil, err
		}
		return merged.Parents[1], insert.Key, nil
	}
	if insert.restores() {
		block, err = w.blockOfOriginalRow(insert)
		return block, insert.Key, err
	}

	key, err = w.rebuiltFrom(insert, head)
	if err != nil || key == nil {
		return block, nil, err
	}
	return insert.block, key, nil
}

// originalWrite returns the change of a row by the edit that a transaction restates, or nil.
func (w *ownWork) originalWrite(h sqlcontract.Header, key []byte) (*rowWrite, error) {
	original, restates := h.Restates()
	if !restates {
		return nil, nil
	}
	places, err := w.past.Places(original.Transaction)
	if err != nil {
		return nil, err
	}
	for _, place := range places {
		write, err := w.lastWrite(place, key, func(rowWrite) bool { return true })
		if errors.Is(err, objectstore.ErrNotFound) { // the branch has begun again, and its old blocks are gone
			continue
		}
		if err != nil {
			return nil, err
		}
		if write != nil && write.id == original.Transaction {
			return write, nil
		}
	}
	return nil, nil
}

// HasRowOf tells whether the target is known to have the same row under a state key as an earlier block, as when a merge has kept the row
// against its deletion.
func (g *Guard) HasRowOf(block objectstore.Hash, key []byte) (bool, error) {
	first, err := g.rowHistory().origin(block, key)
	if err != nil || first.IsZero() {
		return false, err
	}
	second, err := g.rowHistory().origin(g.past.Target, key)
	return first == second, err
}

// rowHistory returns a reader for the changes of single rows, which knows no source.
func (g *Guard) rowHistory() *ownWork {
	if g.rowReader == nil {
		g.rowReader = newOwnWork(g.past, g, objectstore.Hash{}, false)
	}
	return g.rowReader
}

// haveOtherOrigins tells whether two blocks are known to have different rows under a key.
func (w *ownWork) haveOtherOrigins(a, b objectstore.Hash, key []byte) (bool, error) {
	first, err := w.origin(a, key)
	if err != nil || first.IsZero() {
		return false, err
	}
	second, err := w.origin(b, key)
	return !second.IsZero() && first != second, err
}

// isReused tells whether the target has deleted a row that the author of a block knew, and has given its key to another row.
func (w *ownWork) isReused(block objectstore.Hash, key []byte) (bool, error) {
	if earlier, known := w.notReused[string(key)]; known { // a later author has seen at least as much
		if isLater, err := w.past.History.IsAncestor(earlier, block); err != nil || isLater {
			return false, lacking(err)
		}
	}
	writes, err := w.unseenWritesAcrossRebuilds(block, key)
	if err != nil {
		return false, err
	}

	var inserted *rowWrite
	for _, write := range writes {
		if len(write.New) == 0 && inserted != nil {
			isBack, err := w.past.hasValuesOf(inserted.block, write.Key, inserted.New, write.Old)
			if err != nil || !isBack {
				return true, err
			}
		}
		if !write.inserts() || write.isRebuild {
			continue
		}
		isNewRow := !write.restores()
		if !isNewRow { // a merge has brought the deleted row back, or has brought another one
			if isNewRow, err = w.haveOtherOrigins(block, write.block, write.Key); err != nil {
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

// hasArrivedOnSource tells whether a row of the target that the edit of a block did not meet on the source has been merged there since, and
// is still there. A row that its author knew must have been merged with the changes by which the edit meets it here.
func (w *ownWork) hasArrivedOnSource(block objectstore.Hash, row Row) (bool, error) {
	if row.Base != nil || w.isPick {
		return false, nil
	}
	there, err := w.rowOnSource(row)
	if there == nil {
		return false, ignoreUnreadable(err)
	}
	seen, err := w.seenRow(block, row)
	if err != nil {
		return false, err
	}
	if seen != nil {
		if unseen, err := w.unseenWrites(w.source, row.Key); err != nil || len(unseen) > 0 {
			return false, err
		}
	}
	isOther, err := w.haveOtherOrigins(w.source, w.past.Target, row.Key)
	return !isOther, err
}

// hasDeletedAgain tells whether the target has brought back and then deleted a row, which the author of a block has brought back too.
func (w *ownWork) hasDeletedAgain(block objectstore.Hash, key []byte) (bool, error) {
	writes, err := w.unseenWrites(block, key)
	if err != nil || len(writes) < 2 {
		return false, err
	}
	newest, oldest := writes[0], writes[len(writes)-1]
	if len(newest.New) > 0 || !oldest.inserts() || !oldest.restores() {
		return false, nil
	}
	isOther, err := w.haveOtherOrigins(block, oldest.block, key)
	return !isOther, err
}

// meansOtherRow tells whether the row that the author of a step knew under a key is not the one here: its insertion stays behind, or
// somebody has chosen the target's row in an earlier merge.
func (j *judge) meansOtherRow(e *step, key []byte) (bool, error) {
	hasDeclined, err := j.target.hasDeclined()
	if err != nil || !hasDeclined && !j.terms.isPick() {
		return false, err
	}
	if replaced, err := j.target.hasReplaced(e.Block, key); err != nil || replaced {
		return replaced, err
	}
	if isOther, err := j.choiceStaysBehind(e, key); err != nil || isOther {
		return isOther, err
	}
	insert, err := j.target.lastWrite(e.Block, key, rowWrite.inserts)
	if insert == nil {
		return false, err
	}
	if isOther, err := j.staysBehind(e, *insert); err != nil || isOther {
		return isOther, err
	}
	return j.target.hasRejected(*insert, key)
}

// choiceStaysBehind tells whether a choice on the source has put the row of a step in the place of the target's, and the target
// neither has that row nor gets it now.
func (j *judge) choiceStaysBehind(e *step, key []byte) (bool, error) {
	choice, err := j.target.arrival(e.Block, key)
	if choice == nil || choice.inserts() {
		return false, err
	}
	if j.steps[choice.id] != nil || j.steps[choice.originalID()] != nil {
		return false, nil
	}
	own, err := j.target.arrival(j.Target, key)
	if own == nil {
		return false, err
	}
	return own.originalID() != choice.originalID(), nil
}

// arrival returns the write that has brought the row which a block has under a key, or nil. That is an insertion, or the choice of
// an inserted row in the place of another one.
func (w *ownWork) arrival(block objectstore.Hash, key []byte) (*rowWrite, error) {
	var failure error
	bringsRow := func(write rowWrite) bool {
		if write.inserts() || len(write.New) == 0 {
			return write.inserts()
		}
		original, err := w.originalWrite(write.header, key)
		failure = errors.Join(failure, err)
		return original != nil && original.inserts()
	}
	write, err := w.lastWrite(block, key, bringsRow)
	if err := errors.Join(failure, err); err != nil {
		return nil, err
	}
	return write, nil
}

// staysBehind tells whether the target lacks the insertion of a step's row and does not get it now, so that its row has another origin.
func (j *judge) staysBehind(e *step, insert rowWrite) (bool, error) {
	if j.steps[insert.id] != nil || insert.header.Kind == sqlcontract.KindDeploy {
		return false, nil
	}
	if has, err := j.hasRun(insert.id); err != nil || has {
		return false, err
	}
	if j.terms.isPick() && insert.statements().Sweeps() { // each side may have rebuilt the table
		return j.target.haveOtherOrigins(e.Block, j.Target, insert.Key)
	}
	if j.terms.isPick() && !insert.restores() {
		return true, nil
	}

	own, err := j.target.lastWrite(j.Target, insert.Key, rowWrite.inserts)
	if own == nil {
		return false, err
	}
	isCopy := own.restores() || own.header.Kind == sqlcontract.KindDeploy || own.statements().Sweeps()
	if isCopy || own.id == insert.originalID() || bytes.Equal(own.New, insert.New) {
		return false, nil
	}
	if !insert.restores() {
		return true, nil
	}
	unseen, err := j.target.unseenWrites(e.Block, insert.Key) // a choice may have brought back the very row that the target has
	return slices.ContainsFunc(unseen, func(write rowWrite) bool { return write.id == own.id }), err
}

// hasRejected tells whether somebody has chosen the target's row instead of the one that a transaction, or its original, inserts.
func (w *ownWork) hasRejected(insert rowWrite, key []byte) (bool, error) {
	for _, id := range slices.Compact([]objectstore.Hash{insert.id, insert.originalID()}) {
		verdicts, err := w.past.restatements(id, objectstore.Hash{})
		if err != nil {
			return false, err
		}
		if !slices.ContainsFunc(verdicts, func(r restatement) bool { return r.text == restatedWithChoicesText }) {
			continue
		}
		arrived, err := w.lastWrite(w.past.Target, key, func(write rowWrite) bool { return write.id != id && write.originalID() == id })
		return arrived == nil, err
	}
	return false, nil
}

// hasDeclined tells whether the target has excluded a transaction, or restated one with choices, in a merge that the source has not seen.
func (w *ownWork) hasDeclined() (bool, error) {
	if w.declined != nil {
		return *w.declined, nil
	}
	isDeclined := func(r sqlcontract.Receipt) bool {
		return isOmission(r) || Restated(r) && r.Said.Text == restatedWithChoicesText
	}

	declined := false
	err := w.past.eachMerge(w.past.Target, w.source, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := w.past.exclusionsIn(b, record, isDeclined)
		declined = declined || len(texts) > 0
		return err
	})
	w.declined = &declined
	return declined, err
}

// hasReplaced tells whether a choice on the target has put another row in the place of one that the author of a block knew.
func (w *ownWork) hasReplaced(block objectstore.Hash, key []byte) (bool, error) {
	writes, err := w.unseenWrites(block, key)
	if err != nil {
		return false, err
	}
	for _, write := range writes {
		if isUpdate := len(write.Old) > 0 && len(write.New) > 0; !isUpdate {
			continue
		}
		if replaces, err := w.replacesRow(write.header, key); err != nil || replaces {
			return replaces, err
		}
	}
	return false, nil
}

// replacesRow tells whether a transaction restates an edit of another row with the same key. Its change of the row is then the choice between the two.
func (w *ownWork) replacesRow(h sqlcontract.Header, key []byte) (bool, error) {
	write, err := w.originalWrite(h, key)
	if write == nil || write.inserts() {
		return write != nil, err
	}
	if reused, err := w.isReused(write.block, key); err != nil || reused {
		return reused, err
	}
	insert, err := w.lastWrite(write.block, key, rowWrite.inserts)
	if insert == nil {
		return false, err
	}
	return w.hasRejected(*insert, key)
}

// wasReused is isReused for the other blocks in which the transaction of a step has run. After a pull, the step's own block may lack the row
// that its author meant.
func (w *ownWork) wasReused(e *step, key []byte) (bool, error) {
	places, err := w.past.Places(e.id)
	if err != nil {
		return false, err
	}
	for _, place := range places {
		if place == e.Block {
			continue
		}
		if reused, err := w.isReused(place, key); err != nil || reused {
			return reused, err
		}
	}
	return false, nil
}

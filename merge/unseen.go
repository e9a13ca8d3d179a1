package merge

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Two versions of a row do not tell an update from a reused key, or an edit from a conversion of all rows. The change lists of the target's
// blocks do. This file reads them for the few rows in which the sides differ.

// A rowWrite is the change of a row by a transaction of the target.
type rowWrite struct {
	sqlcontract.RowChange
	*rowWriter
	isOtherCopy bool // the source has run the same statement, but that has copied other values there
	isRebuild   bool // it copies the row from a table that was dropped afterwards
}

func (write rowWrite) inserts() bool { return len(write.Old) == 0 }

type rowWriter struct {
	id       objectstore.Hash
	block    objectstore.Hash
	position int // in the block
	header   sqlcontract.Header
	text     *statement.Text // nil until it is needed
}

// restores tells whether a merge has made the transaction, so that it only repeats the changes of others.
func (by *rowWriter) restores() bool {
	_, restates := by.header.Restates()
	return restates || by.header.Kind == sqlcontract.KindPatch
}

// originalID returns the id of the transaction that this one restates, or else its own.
func (by *rowWriter) originalID() objectstore.Hash {
	if original, ok := by.header.Restates(); ok {
		return original.Transaction
	}
	return by.id
}

// unseenWrites returns the changes of a row on the target that the author of a block has not seen, newest first.
func (w *ownWork) unseenWrites(block objectstore.Hash, key []byte) ([]rowWrite, error) {
	var writes []rowWrite
	err := w.past.History.Changed(w.guard.sources.Scan, w.past.Target, key, false, func(b branch.Block) (bool, error) {
		if seen, err := w.past.History.IsAncestor(b.ID, block); err != nil || seen {
			return false, err
		}
		inBlock, err := w.writesIn(b)
		if err != nil {
			return false, err
		}
		for _, write := range slices.Backward(inBlock[string(key)]) {
			hasRun, isAlike, err := w.hasRunAt(block, write)
			if err != nil {
				return false, err
			}
			if write.isOtherCopy = hasRun; !isAlike {
				writes = append(writes, write)
			}
		}
		return true, nil
	})
	return writes, lacking(err)
}

// hasRunAt tells whether a block has the transaction of a write already, as after a cherry-pick, and whether its author knows the write from that.
func (w *ownWork) hasRunAt(block objectstore.Hash, write rowWrite) (hasRun, isAlike bool, err error) {
	id := write.originalID()
	ran, _, err := w.past.executionAt(id, block)
	if err != nil || ran.IsZero() {
		return false, false, err
	}
	if isCopy := len(write.Old) == 0 && write.statements().CopiesValues(); !isCopy {
		return true, true, nil
	}

	b, err := w.past.History.Read(ran)
	if err != nil {
		return false, false, err
	}
	there, err := w.writesIn(b)
	isAlike = slices.ContainsFunc(there[string(write.Key)], func(other rowWrite) bool { return other.id == id && other.Same(write.RowChange) })
	return true, isAlike, err
}

// writesIn returns the changes of a block of the target, by state key.
func (w *ownWork) writesIn(b branch.Block) (map[string][]rowWrite, error) {
	if writes, known := w.writes[b.ID]; known {
		return writes, nil
	}
	entries, err := readBlock(w.past.History, b)
	if err != nil {
		return nil, err
	}
	rows, writes := sourceRows{Past: w.past}, map[string][]rowWrite{}
	for position, entry := range entries {
		changes, err := rows.of(b.ID, position)
		if err != nil {
			return nil, err
		}
		by := &rowWriter{id: entry.Transaction.ID(), block: b.ID, position: position}
		if by.header, err = sqlcontract.DecodeHeader(entry.Transaction.Data); err != nil {
			return nil, err
		}
		for _, c := range changes {
			writes[string(c.Key)] = append(writes[string(c.Key)], rowWrite{RowChange: c, rowWriter: by})
		}
	}
	if w.writes == nil {
		w.writes = map[objectstore.Hash]map[string][]rowWrite{}
	}
	w.writes[b.ID] = writes
	return writes, nil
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

	var inserted []byte
	for _, write := range writes {
		switch {
		case write.inserts() && !write.restores() && !write.isRebuild:
			inserted = write.New
		case len(write.New) == 0 && inserted != nil && !bytes.Equal(write.Old, inserted):
			return true, nil
		}
	}
	w.notReused[string(key)] = block
	return false, nil
}

// unseenWritesAcrossRebuilds is unseenWrites, but goes on in the old table where the target has rebuilt that of the row.
func (w *ownWork) unseenWritesAcrossRebuilds(block objectstore.Hash, key []byte) ([]rowWrite, error) {
	writes, err := w.unseenWrites(block, key)
	if err != nil {
		return nil, err
	}

	for visited := map[string]bool{string(key): true}; len(writes) > 0; {
		oldest := len(writes) - 1
		oldKey, err := w.rebuiltFrom(writes[oldest])
		if err != nil || oldKey == nil || visited[string(oldKey)] {
			return writes, err
		}
		visited[string(oldKey)] = true
		writes[oldest].isRebuild = true

		before, err := w.unseenWrites(block, oldKey)
		if err != nil {
			return nil, err
		}
		isDeploy := func(write rowWrite) bool { return write.header.Kind == sqlcontract.KindDeploy }
		writes = append(writes, slices.DeleteFunc(before, isDeploy)...)
	}
	return nil, nil
}

// rebuiltFrom returns the state key of the row that a write has copied with its whole table, if the target has dropped that table. Otherwise
// it returns nil.
func (w *ownWork) rebuiltFrom(write rowWrite) ([]byte, error) {
	text := write.statements()
	if !write.inserts() || !text.Sweeps() || len(text.Copies) == 0 {
		return nil, nil
	}
	versions, _, err := w.guard.versionsIn(write.block, write.position, write.header.Contract)
	if err != nil || len(versions) == 0 {
		return nil, err
	}

	c := versions[0].Contract()
	pair := tablePair{contract: c.Name, there: c.Table(text.Copies[0].ToTable), here: c.Table(text.Copies[0].FromTable)}
	if pair.there == nil || pair.here == nil || pair.there == pair.here {
		return nil, nil
	}
	prefix, err := tablePrefix(c.Name, pair.there)
	if err != nil || !bytes.HasPrefix(write.Key, prefix) {
		return nil, err
	}
	if kept, err := w.tableAtHead(c.Name, pair.here.StoredAs()); err != nil || kept != nil {
		return nil, err
	}
	return pair.keyHere(write.Key)
}

// hasArrivedOnSource tells whether a row of the target that an edit did not meet on the source has been merged there since, and is still there.
func (w *ownWork) hasArrivedOnSource(row Row) (bool, error) {
	if row.Base != nil || w.isPick {
		return false, nil
	}
	there, err := w.rowOnSource(row)
	if there == nil {
		return false, ignoreUnreadable(err)
	}
	insert, err := w.lastWrite(w.past.Target, row.Key, rowWrite.inserts)
	if insert == nil {
		return false, err
	}
	arrival, err := w.lastWrite(w.source, row.Key, rowWrite.inserts)
	return arrival != nil && arrival.originalID() == insert.originalID(), err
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
	insert, err := j.target.lastWrite(e.Block, key, rowWrite.inserts)
	if insert == nil {
		return false, err
	}
	if isOther, err := j.staysBehind(e, *insert); err != nil || isOther {
		return isOther, err
	}
	return j.target.hasRejected(*insert, key)
}

// staysBehind tells whether the target lacks the insertion of a step's row and does not get it now, so that its row has another origin.
func (j *judge) staysBehind(e *step, insert rowWrite) (bool, error) {
	if j.steps[insert.id] != nil || insert.header.Kind == sqlcontract.KindDeploy {
		return false, nil
	}
	if has, err := j.hasRun(insert.id); err != nil || has {
		return false, err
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

// lastWrite returns the newest of some changes of a row in the first-parent history of a block, or nil.
func (w *ownWork) lastWrite(block objectstore.Hash, key []byte, selects func(rowWrite) bool) (found *rowWrite, err error) {
	err = w.past.History.Changed(w.guard.sources.Scan, block, key, false, func(b branch.Block) (bool, error) {
		inBlock, err := w.writesIn(b)
		for _, write := range inBlock[string(key)] {
			if selects(write) {
				found = &write
			}
		}
		return found == nil, err
	})
	return found, lacking(err)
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
	original, restates := h.Restates()
	if !restates {
		return false, nil
	}
	places, err := w.past.Places(original.Transaction)
	if err != nil {
		return false, err
	}
	for _, place := range places {
		write, err := w.lastWrite(place, key, func(rowWrite) bool { return true })
		if errors.Is(err, objectstore.ErrNotFound) { // the branch has begun again, and its old blocks are gone
			continue
		}
		if err != nil {
			return false, err
		}
		if write == nil || write.id != original.Transaction {
			continue
		}
		if write.inserts() {
			return true, nil
		}
		if reused, err := w.isReused(place, key); err != nil || reused {
			return reused, err
		}
		insert, err := w.lastWrite(place, key, rowWrite.inserts)
		if insert == nil {
			return false, err
		}
		return w.hasRejected(*insert, key)
	}
	return false, nil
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

// isEdited tells whether somebody on the target has changed one of some rows, and the author of a block has not seen that. A deploy is no
// such change. With exceptSweeps, neither is a statement that converts all rows of its table.
func (w *ownWork) isEdited(block objectstore.Hash, exceptSweeps bool, keys ...[]byte) (bool, error) {
	for _, key := range keys {
		writes, err := w.unseenWritesAcrossRebuilds(block, key)
		if err != nil {
			return false, err
		}
		for _, write := range writes {
			converts := exceptSweeps && !write.isOtherCopy && write.statements().Sweeps()
			if write.header.Kind != sqlcontract.KindDeploy && !converts {
				return true, nil
			}
		}
	}
	return false, nil
}

// statements returns the ad-hoc statements of a transaction, which may be none.
func (by *rowWriter) statements() *statement.Text {
	if by.text != nil {
		return by.text
	}
	sql := ""
	if sqlcontract.IsTyped(by.header.Action) && !by.header.HasRowChanges() {
		sql = by.header.Action
	}
	by.text = statement.Parse(sql)
	return by.text
}

package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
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
	isKnown     bool // the source has its transaction, or the one that it restates
	isRebuild   bool // it copies the row from a table that was dropped afterwards
}

func (write rowWrite) inserts() bool { return len(write.Old) == 0 }

type rowWriter struct {
	id       objectstore.Hash
	block    objectstore.Hash
	position int // in the block
	raw      sqlcontract.Transaction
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
	writes, err := w.writesBeside(block, key)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(writes, func(write rowWrite) bool { return write.isKnown }), nil
}

// writesBeside returns the changes of a row in those blocks of the target that another block lacks, newest first.
func (w *ownWork) writesBeside(block objectstore.Hash, key []byte) ([]rowWrite, error) {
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
			write.isOtherCopy, write.isKnown = hasRun && !isAlike, isAlike
			writes = append(writes, write)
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
		by := &rowWriter{id: entry.Transaction.ID(), block: b.ID, position: position, raw: entry.Transaction}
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

// unseenWritesAcrossRebuilds is unseenWrites, but goes on in the old table where the target has rebuilt that of the row.
func (w *ownWork) unseenWritesAcrossRebuilds(block objectstore.Hash, key []byte) ([]rowWrite, error) {
	writes, err := w.unseenWrites(block, key)
	if err != nil {
		return nil, err
	}

	for visited := map[string]bool{string(key): true}; len(writes) > 0; {
		oldest := len(writes) - 1
		oldKey, err := w.rebuiltFrom(writes[oldest], w.past.Target)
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

// rebuiltFrom returns the state key of the row that a write has copied with its whole table, if the block head lacks that table. Otherwise
// it returns nil.
func (w *ownWork) rebuiltFrom(write rowWrite, head objectstore.Hash) ([]byte, error) {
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
	b, err := w.past.History.Read(head)
	if err != nil {
		return nil, err
	}
	if kept, err := w.past.tableIn(b.State, c.Name, pair.here.StoredAs()); err != nil || kept != nil {
		return nil, err
	}
	return pair.keyHere(write.Key)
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

// isEdited tells whether somebody on the target has changed one of some rows, and the author of a block has not seen that. A deploy or a
// cascade is no such change. With exceptSweeps, neither is a statement that converts all rows of its table.
func (w *ownWork) isEdited(block objectstore.Hash, exceptSweeps bool, keys ...[]byte) (bool, error) {
	for _, key := range keys {
		writes, err := w.unseenWritesAcrossRebuilds(block, key)
		if err != nil {
			return false, err
		}
		for _, write := range writes {
			converts := exceptSweeps && !write.isOtherCopy && write.statements().Sweeps()
			if write.header.Kind == sqlcontract.KindDeploy || converts {
				continue
			}
			if isCascaded, err := w.isCascaded(write); err != nil || !isCascaded {
				return true, err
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

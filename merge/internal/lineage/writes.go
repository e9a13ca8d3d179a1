package lineage

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Two versions of a row do not tell an update from a reused key, or an edit from a conversion of all rows. The change lists of the target's
// blocks do. This file reads them for the few rows in which the sides differ.

// A Write is the change of a row by a transaction of the target.
type Write struct {
	sqlcontract.RowChange
	*Writer
	isOtherCopy bool // the source has run the same statement, but that has copied other values there
	IsKnown     bool // the source has its transaction, or the one that it restates
	isRebuild   bool // it copies the row from a table that was dropped afterwards
}

// Inserts tells whether the row was missing before the write.
func (write Write) Inserts() bool { return len(write.Old) == 0 }

// Writer is the transaction that has made a write.
type Writer struct {
	Id       objectstore.Hash
	Block    objectstore.Hash
	Position int // in the block
	Raw      sqlcontract.Transaction
	Header   sqlcontract.Header
	text     *sqltype.Usage // nil until it is needed
}

// Restores tells whether a merge has made the transaction, so that it only repeats the changes of others.
func (by *Writer) Restores() bool {
	_, restates := by.Header.Restates()
	return restates || by.Header.Kind == sqlcontract.KindPatch
}

// OriginalID returns the id of the transaction that this one restates, or else its own.
func (by *Writer) OriginalID() objectstore.Hash {
	if original, ok := by.Header.Restates(); ok {
		return original.Transaction
	}
	return by.Id
}

// UnseenWrites returns the changes of a row on the target that the author of a block has not seen, newest first.
func (w *Side) UnseenWrites(block objectstore.Hash, key []byte) ([]Write, error) {
	writes, err := w.WritesBeside(block, key)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(writes, func(write Write) bool { return write.IsKnown }), nil
}

// WritesBeside returns the changes of a row in those blocks of the target that another block lacks, newest first.
func (w *Side) WritesBeside(block objectstore.Hash, key []byte) ([]Write, error) {
	var writes []Write
	err := w.Past.History.Changed(w.Blocks.Scan, w.Past.Target, key, false, func(b branch.Block) (bool, error) {
		if seen, err := w.Past.History.IsAncestor(b.ID, block); err != nil || seen {
			return false, err
		}
		inBlock, err := w.WritesIn(b)
		if err != nil {
			return false, err
		}
		for _, write := range slices.Backward(inBlock[string(key)]) {
			hasRun, isAlike, err := w.hasRunAt(block, write)
			if err != nil {
				return false, err
			}
			write.isOtherCopy, write.IsKnown = hasRun && !isAlike, isAlike
			writes = append(writes, write)
		}
		return true, nil
	})
	return writes, history.Lacking(err)
}

// hasRunAt tells whether a block has the transaction of a write already, as after a cherry-pick, and whether its author knows the write from that.
func (w *Side) hasRunAt(block objectstore.Hash, write Write) (hasRun, isAlike bool, err error) {
	id := write.OriginalID()
	ran, _, err := w.Past.ExecutionAt(id, block)
	if err != nil || ran.IsZero() {
		return false, false, err
	}
	if isCopy := len(write.Old) == 0 && write.Statements().CopiesValues(); !isCopy {
		return true, true, nil
	}

	b, err := w.Past.History.Read(ran)
	if err != nil {
		return false, false, err
	}
	there, err := w.WritesIn(b)
	isAlike = slices.ContainsFunc(there[string(write.Key)], func(other Write) bool { return other.Id == id && other.Same(write.RowChange) })
	return true, isAlike, err
}

// WritesIn returns the changes of a block of the target, by state key.
func (w *Side) WritesIn(b branch.Block) (map[string][]Write, error) {
	if writes, known := w.writes[b.ID]; known {
		return writes, nil
	}
	entries, err := history.ReadBlock(w.Past.History, b)
	if err != nil {
		return nil, err
	}
	rows, writes := history.NewChangeLists(w.Past.History), map[string][]Write{}
	for position, entry := range entries {
		changes, err := rows.Of(b.ID, position)
		if err != nil {
			return nil, err
		}
		by := &Writer{Id: entry.Transaction.ID(), Block: b.ID, Position: position, Raw: entry.Transaction}
		if by.Header, err = sqlcontract.DecodeHeader(entry.Transaction.Data); err != nil {
			return nil, err
		}
		for _, c := range changes {
			writes[string(c.Key)] = append(writes[string(c.Key)], Write{RowChange: c, Writer: by})
		}
	}
	if w.writes == nil {
		w.writes = map[objectstore.Hash]map[string][]Write{}
	}
	w.writes[b.ID] = writes
	return writes, nil
}

// unseenWritesAcrossRebuilds is UnseenWrites, but goes on in the old table where the target has rebuilt that of the row.
func (w *Side) unseenWritesAcrossRebuilds(block objectstore.Hash, key []byte) ([]Write, error) {
	writes, err := w.UnseenWrites(block, key)
	if err != nil {
		return nil, err
	}

	for visited := map[string]bool{string(key): true}; len(writes) > 0; {
		oldest := len(writes) - 1
		oldKey, err := w.rebuiltFrom(writes[oldest], w.Past.Target)
		if err != nil || oldKey == nil || visited[string(oldKey)] {
			return writes, err
		}
		visited[string(oldKey)] = true
		writes[oldest].isRebuild = true

		before, err := w.UnseenWrites(block, oldKey)
		if err != nil {
			return nil, err
		}
		isDeploy := func(write Write) bool { return write.Header.Kind == sqlcontract.KindDeploy }
		writes = append(writes, slices.DeleteFunc(before, isDeploy)...)
	}
	return nil, nil
}

// rebuiltFrom returns the state key of the row that a write has copied with its whole table, if the block head lacks that table. Otherwise
// it returns nil.
func (w *Side) rebuiltFrom(write Write, head objectstore.Hash) ([]byte, error) {
	text := write.Statements()
	if !write.Inserts() || !text.Sweeps() || len(text.Copies) == 0 {
		return nil, nil
	}
	versions, _, err := w.Blocks.VersionsIn(write.Block, write.Position, write.Header.Contract)
	if err != nil || len(versions) == 0 {
		return nil, err
	}

	c := versions[0].Contract()
	rebuilt, old := c.Table(text.Copies[0].ToTable), c.Table(text.Copies[0].FromTable)
	if rebuilt == nil || old == nil || rebuilt == old {
		return nil, nil
	}
	prefix, err := tablerow.Prefix(c.Name, rebuilt)
	if err != nil || !bytes.HasPrefix(write.Key, prefix) {
		return nil, err
	}
	b, err := w.Past.History.Read(head)
	if err != nil {
		return nil, err
	}
	if kept, err := w.Past.TableIn(b.State, c.Name, old.StoredAs()); err != nil || kept != nil {
		return nil, err
	}
	return tablerow.KeyIn(c.Name, rebuilt, old, write.Key)
}

// LastWrite returns the newest of some changes of a row in the first-parent history of a block, or nil.
func (w *Side) LastWrite(block objectstore.Hash, key []byte, selects func(Write) bool) (found *Write, err error) {
	err = w.Past.History.Changed(w.Blocks.Scan, block, key, false, func(b branch.Block) (bool, error) {
		inBlock, err := w.WritesIn(b)
		for _, write := range inBlock[string(key)] {
			if selects(write) {
				found = &write
			}
		}
		return found == nil, err
	})
	return found, history.Lacking(err)
}

// IsEdited tells whether somebody on the target has changed one of some rows, and the author of a block has not seen that. A deploy or a
// cascade is no such change. With exceptSweeps, neither is a statement that converts all rows of its table.
func (w *Side) IsEdited(block objectstore.Hash, exceptSweeps bool, keys ...[]byte) (bool, error) {
	for _, key := range keys {
		writes, err := w.unseenWritesAcrossRebuilds(block, key)
		if err != nil {
			return false, err
		}
		for _, write := range writes {
			converts := exceptSweeps && !write.isOtherCopy && write.Statements().Sweeps()
			if write.Header.Kind == sqlcontract.KindDeploy || converts {
				continue
			}
			if isCascaded, err := w.isCascaded(write); err != nil || !isCascaded {
				return true, err
			}
		}
	}
	return false, nil
}

// Statements returns the ad-hoc statements of a transaction, which may be none.
func (by *Writer) Statements() *sqltype.Usage {
	if by.text != nil {
		return by.text
	}
	sql := ""
	if sqlcontract.IsTyped(by.Header.Action) && !by.Header.HasRowChanges() {
		sql = by.Header.Action
	}
	by.text = sqltype.UsageOf(sql)
	return by.text
}

// isCascaded tells whether only foreign-key actions have made a write, so that it is nobody's edit.
func (w *Side) isCascaded(write Write) (bool, error) {
	at := facts.Location{Block: write.Block, Position: write.Position}
	program, err := w.facts.ProgramAt(at, write.Header)
	if program == nil {
		return false, err
	}
	_, name, _, err := sqlcontract.RowKey(write.Key)
	if err != nil {
		return false, err
	}
	table := program.Contract.TableStoredAs(name)
	if table == nil || len(sqlcontract.ForeignKeys(table)) == 0 || program.TriggersWrite(table) {
		return false, nil
	}
	change, err := w.facts.Of(at, write.Raw)
	return facts.OnlyFollows(change, write.Key), err
}

// editedRows returns the changes of data that a transaction has made, apart from the updates by triggers and cascades.
func (w *Side) editedRows(block objectstore.Hash, position int) ([]sqlcontract.RowChange, error) {
	changes, err := w.Blocks.Changes(block, position)
	if err != nil || len(changes) == 0 {
		return nil, err
	}
	b, err := w.Past.History.Read(block)
	if err != nil {
		return nil, err
	}
	inBlock, err := w.WritesIn(b)
	if err != nil {
		return nil, err
	}
	writes := inBlock[string(changes[0].Key)]
	own := slices.IndexFunc(writes, func(write Write) bool { return write.Position == position })
	change, err := w.facts.Of(facts.Location{Block: block, Position: position}, writes[own].Raw)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(tablerow.OnlyData(changes), func(c sqlcontract.RowChange) bool { return len(c.Old) > 0 && facts.OnlyFollows(change, c.Key) }), nil
}

package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Two versions of a row do not tell an update from a reused key, or an edit from a conversion of all rows. The change lists of the target's
// blocks do. This file reads from them which transactions have written a row. It finds the blocks through the index of the store, so it
// costs little for the few rows in which the sides differ.

// A Write is the change of a row by a transaction of the target.
type Write struct {
	sqlcontract.RowChange
	*Writer
	MovedFrom         []byte // the earlier key of an inserted row, if a merge has recorded that it has moved the row
	copiesOtherValues bool   // the source has run the same statement, but that has copied other values there
	IsKnown           bool   // the source has its transaction, or the one that it restates
	isRebuild         bool   // it copies the row from a table that was dropped afterwards

	returnsFrom objectstore.Hash // a block with the deleted row, if a merge has recorded that it brings that row back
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
	undone   *undone        // nil until it is needed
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

// Statements returns the ad-hoc statements of a transaction, which may be none.
func (by *Writer) Statements() *sqltype.Usage {
	if by.text == nil {
		by.text = sqltype.UsageOf(verdict.SQLOf(by.Header))
	}
	return by.text
}

// UnseenWrites returns the changes of a row on the target that the author of a block has not seen, newest first.
func (s *Side) UnseenWrites(block objectstore.Hash, key []byte) ([]Write, error) {
	writes, err := s.WritesBeside(block, key)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(writes, func(write Write) bool { return write.IsKnown }), nil
}

// WritesBeside is UnseenWrites, but also returns the writes that have reached the block by a cherry-pick or a restatement. These have
// IsKnown set.
func (s *Side) WritesBeside(block objectstore.Hash, key []byte) ([]Write, error) {
	var writes []Write
	err := s.Past.History.Changed(s.Blocks.Scan, s.Past.Target, key, false, func(b branch.Block) (bool, error) {
		if seen, err := s.Past.History.IsAncestor(b.ID, block); err != nil || seen {
			return false, err
		}
		inBlock, err := s.WritesIn(b)
		if err != nil {
			return false, err
		}
		for _, write := range slices.Backward(inBlock[string(key)]) {
			hasRun, isAlike, err := s.hasRunAt(block, write)
			if err != nil {
				return false, err
			}
			write.copiesOtherValues, write.IsKnown = hasRun && !isAlike, isAlike
			writes = append(writes, write)
		}
		return true, nil
	})
	return writes, history.Lacking(err)
}

// hasRunAt tells whether the transaction of a write, or its original, is in effect at a block too, as after a cherry-pick. isAlike tells
// that the author of the block therefore knows the write. That holds unless the write inserts copied values, and the statement has copied
// others there.
func (s *Side) hasRunAt(block objectstore.Hash, write Write) (hasRun, isAlike bool, err error) {
	id := write.OriginalID()
	ran, _, err := s.Past.ExecutionAt(id, block)
	if err != nil || ran.IsZero() {
		return false, false, err
	}
	if isCopy := len(write.Old) == 0 && write.Statements().CopiesValues(); !isCopy {
		return true, true, nil
	}

	b, err := s.Past.History.Read(ran)
	if err != nil {
		return false, false, err
	}
	there, err := s.WritesIn(b)
	isAlike = slices.ContainsFunc(there[string(write.Key)], func(other Write) bool { return other.Id == id && other.Same(write.RowChange) })
	return true, isAlike, err
}

// WritesIn returns the changes of a block of the target, by state key.
func (s *Side) WritesIn(b branch.Block) (map[string][]Write, error) {
	if writes, known := s.writes[b.ID]; known {
		return writes, nil
	}
	entries, err := history.ReadBlock(s.Past.History, b)
	if err != nil {
		return nil, err
	}
	rows, writes := history.NewChangeLists(s.Past.History), map[string][]Write{}
	for position, entry := range entries {
		changes, err := rows.Of(b.ID, position)
		if err != nil {
			return nil, err
		}
		by := &Writer{Id: entry.Transaction.ID(), Block: b.ID, Position: position, Raw: entry.Transaction}
		if by.Header, err = sqlcontract.DecodeHeader(entry.Transaction.Data); err != nil {
			return nil, err
		}
		made, err := s.writesOf(by, changes)
		if err != nil {
			return nil, err
		}
		for _, write := range made {
			writes[string(write.Key)] = append(writes[string(write.Key)], write)
		}
	}
	if s.writes == nil {
		s.writes = map[objectstore.Hash]map[string][]Write{}
	}
	s.writes[b.ID] = writes
	return writes, nil
}

// writesOf returns the writes of a transaction. If a merge has recorded that it gives the key of one row to another, the change under that
// key is two writes, a deletion and an insertion.
func (s *Side) writesOf(by *Writer, changes []sqlcontract.RowChange) (writes []Write, err error) {
	at := facts.Location{Block: by.Block, Position: by.Position}
	returned, err := s.facts.Returned(at, by.Header)
	if err != nil {
		return nil, err
	}
	var recorded *facts.Change
	if by.Restores() {
		recorded, err = s.facts.Claimed(at, by.Header)
		if err != nil {
			return nil, err
		}
	}

	for _, c := range changes {
		write := Write{RowChange: c, Writer: by, returnsFrom: returned[string(c.Key)]}
		before, after := recorded.Before(c.Key), recorded.After(c.Key)
		if before != nil && after != nil && before != after {
			writes = append(writes, Write{RowChange: sqlcontract.RowChange{Key: c.Key, Old: c.Old}, Writer: by})
			write.Old = nil
		}
		if after != nil && after.Moves() {
			write.MovedFrom = after.From
		}
		writes = append(writes, write)
	}
	return writes, nil
}

// WritesOfRow returns the writes that have given the row under a key of a block its values since it was inserted, newest first. It follows
// the row back through the moves that merges have recorded, and through the deletions that were undone.
func (s *Side) WritesOfRow(block objectstore.Hash, key []byte) (life []Write, err error) {
	var move *Writer // the transaction that has taken the row away from the key
	for key != nil {
		var insertion Write
		err := s.Past.History.Changed(s.Blocks.Scan, block, key, false, func(b branch.Block) (bool, error) {
			inBlock, err := s.WritesIn(b)
			if err != nil {
				return false, err
			}
			for _, write := range slices.Backward(inBlock[string(key)]) {
				isLater := move != nil && write.Block == move.Block && write.Position >= move.Position
				if isLater || len(write.New) == 0 {
					continue
				}
				life = append(life, write)
				if write.Inserts() {
					insertion = write
					return false, nil
				}
			}
			return true, nil
		})
		if err != nil || insertion.Writer == nil {
			return life, history.Lacking(err)
		}
		block, key, move = insertion.Block, insertion.MovedFrom, insertion.Writer

		deletion, err := s.UndoneDeletion(insertion)
		if err != nil {
			return nil, err
		}
		if key == nil && deletion != nil {
			block, key, move = deletion.Block, deletion.Key, deletion.Writer
		}
	}
	return life, nil
}

// LastWrite returns the newest write of a row that selects accepts, in the first-parent history of a block, or nil.
func (s *Side) LastWrite(block objectstore.Hash, key []byte, selects func(Write) bool) (found *Write, err error) {
	err = s.Past.History.Changed(s.Blocks.Scan, block, key, false, func(b branch.Block) (bool, error) {
		inBlock, err := s.WritesIn(b)
		for _, write := range inBlock[string(key)] {
			if selects(write) {
				found = &write
			}
		}
		return found == nil, err
	})
	return found, history.Lacking(err)
}

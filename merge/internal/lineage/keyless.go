package lineage

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A table that was imported without a key can have equal rows, here called copies, which differ only in their row number. Suppose that a
// row is there twice, and each side removes the duplicate: main deletes the first copy, and the branch the second. The merge would delete
// both, although each side meant to keep one. This file finds such rows for the judge.

// LastCopies finds the rows that would lose their last copy. The target has deleted a copy that the source still has, and the source has
// deleted all copies that the target still has. The result counts the latter, by the digest of their values. block is that of the deleting
// step, or the head of the source.
func (s *Side) LastCopies(block objectstore.Hash, contract, table string) (tablerow.Counts, error) {
	seen, _, err := s.States(block)
	if err != nil {
		return nil, err
	}
	name := copiedTable{NumberedTable{contract, table, seen.Root()}, s.Source}
	if s.isPick {
		name.source = block
	}
	if counts, isKnown := s.lastCopies[name]; isKnown {
		return counts, nil
	}

	counts, err := s.deletedCopies(block, name)
	if err != nil {
		return nil, err
	}
	if len(counts) > 0 {
		if counts, err = s.copiesUnlessShared(block, name, counts); err != nil {
			return nil, err
		}
	}
	if s.lastCopies == nil {
		s.lastCopies = map[copiedTable]tablerow.Counts{}
	}
	s.lastCopies[name] = counts
	return counts, nil
}

// HasAppended tells whether an import on the target that the source has not seen has loaded a table from a file that need not be the whole list.
func (s *Side) HasAppended(contract string, table *sqlcontract.Table) (bool, error) {
	entries, err := history.NewEntries(s.Past.History, s.Past.Target, s.Source)
	if err != nil {
		return false, err
	}
	load := importactions.Table{Name: table.Name}.ActionName("load")
	for _, entry := range entries {
		h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
		if err != nil {
			return false, err
		}
		if h.Contract == contract && h.Action == load && !claims.Of(h.Extensions).ReplacesList {
			return true, nil
		}
	}
	return false, nil
}

// A NumberedTable is a table without a key, together with the last state of the target that the author of a step has seen.
type NumberedTable struct {
	Contract, Table string
	Seen            objectstore.Hash
}

// A copiedTable is a table without a key, together with the block that shows which rows the source has kept.
type copiedTable struct {
	NumberedTable
	source objectstore.Hash
}

// deletedCopies counts the rows that the target has deleted since the author of a block has seen them, and that the source still has.
// It omits those of which the target has got a new copy.
func (s *Side) deletedCopies(block objectstore.Hash, name copiedTable) (tablerow.Counts, error) {
	deleted, inserted := tablerow.Counts{}, tablerow.Counts{}
	err := s.EachUnseenRow(block, name.Contract, name.Table, func(row tablerow.Row) error {
		if row.Base == nil && row.Ours != nil {
			inserted[tablerow.Digest(row.Table, row.Ours)]++
		}
		if row.Base == nil || row.Ours != nil {
			return nil
		}
		kept, err := s.rowAt(name.source, row)
		if kept != nil {
			deleted[tablerow.Digest(row.Table, row.Base)]++
		}
		return tablerow.IgnoreUnreadable(err)
	})
	for digest := range inserted {
		delete(deleted, digest)
	}
	return deleted, err
}

// copiesUnlessShared counts the target's copies of some rows. It omits a row if both sides have kept the same copy, because that one
// survives the merge. It reads the whole table.
func (s *Side) copiesUnlessShared(block objectstore.Hash, name copiedTable, rows tablerow.Counts) (tablerow.Counts, error) {
	_, head, err := s.States(block)
	if err != nil {
		return nil, err
	}
	table, err := s.TableAtHead(name.Contract, name.Table)
	if err != nil {
		return nil, err
	}
	prefix, err := tablerow.Prefix(name.Contract, table)
	if err != nil {
		return nil, err
	}

	copies, survivors := tablerow.Counts{}, tablerow.Counts{}
	err = head.Scan(prefix, wire.KeyPrefixEnd(prefix), func(key, value []byte) error {
		cells, err := tablerow.Decode(table, value)
		if cells == nil || err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		digest := tablerow.Digest(table, cells)
		if rows[digest] == 0 || survivors[digest] > 0 {
			return nil
		}
		kept, err := s.rowAt(name.source, tablerow.Row{Key: key, Contract: name.Contract, Table: table})
		if err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		if kept == nil {
			copies[digest]++
			return nil
		}
		survivors[digest]++
		delete(copies, digest)
		return nil
	})
	return copies, err
}

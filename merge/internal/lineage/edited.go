package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Not every write is somebody's edit of that row. If the key of a customer changes, ON UPDATE CASCADE also writes all of their orders, and
// a deploy may convert every row. This file tells edits from such writes, which a merge need not protect.

// IsEdited tells whether somebody on the target has changed one of some rows, and the author of a block has not seen that. A deploy or a
// cascade is no such change. With exceptSweeps, neither is a statement that converts all rows of its table.
func (s *Side) IsEdited(block objectstore.Hash, exceptSweeps bool, keys ...[]byte) (bool, error) {
	for _, key := range keys {
		writes, err := s.unseenWritesAcrossRebuilds(block, key)
		if err != nil {
			return false, err
		}
		for _, write := range writes {
			converts := exceptSweeps && !write.copiesOtherValues && write.Statements().Sweeps()
			if write.Header.Kind == sqlcontract.KindDeploy || converts {
				continue
			}
			if isCascaded, err := s.isCascaded(write); err != nil || !isCascaded {
				return true, err
			}
		}
	}
	return false, nil
}

// isCascaded tells whether only foreign-key actions have made a write, so that it is nobody's edit.
func (s *Side) isCascaded(write Write) (bool, error) {
	at := facts.Location{Block: write.Block, Position: write.Position}
	program, err := s.facts.ProgramAt(at, write.Header)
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
	change, err := s.facts.Of(at, write.Raw)
	return facts.OnlyFollows(change, write.Key), err
}

// editedRows returns the changes of data that a transaction has made, apart from the updates by triggers and cascades.
func (s *Side) editedRows(block objectstore.Hash, position int) ([]sqlcontract.RowChange, error) {
	changes, err := s.Blocks.Changes(block, position)
	if err != nil || len(changes) == 0 {
		return nil, err
	}
	b, err := s.Past.History.Read(block)
	if err != nil {
		return nil, err
	}
	inBlock, err := s.WritesIn(b)
	if err != nil {
		return nil, err
	}
	writes := inBlock[string(changes[0].Key)]
	own := slices.IndexFunc(writes, func(write Write) bool { return write.Position == position })
	change, err := s.facts.Of(facts.Location{Block: block, Position: position}, writes[own].Raw)
	if err != nil {
		return nil, err
	}

	isIndirect := func(c sqlcontract.RowChange) bool { return len(c.Old) > 0 && facts.OnlyFollows(change, c.Key) }
	return slices.DeleteFunc(tablerow.OnlyData(changes), isIndirect), nil
}

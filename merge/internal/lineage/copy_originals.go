package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge can restate several commits of a plain database as a single new commit, here called a copy. The copy names only the last of them
// as its original. To trace a row back through the copy, all of them are needed. This file finds them in the block before the copy, which
// has excluded them all as restated.

// WritesOfOriginals returns what the originals of a copy have changed when they first ran, by state key and in their order. copied is any
// write of the copy. The result lacks the commits whose blocks this replica does not have.
func (s *Side) WritesOfOriginals(copied Write) (map[string][]Write, error) {
	if writes, isKnown := s.originals[copied.Id]; isKnown {
		return writes, nil
	}
	originals, err := s.originalsOf(copied)
	if err != nil {
		return nil, err
	}

	writes := map[string][]Write{}
	for _, tx := range originals {
		made, err := s.firstWritesOf(tx)
		if err != nil {
			return nil, err
		}
		for _, write := range made {
			writes[string(write.Key)] = append(writes[string(write.Key)], write)
		}
	}

	if s.originals == nil {
		s.originals = map[objectstore.Hash]map[string][]Write{}
	}
	s.originals[copied.Id] = writes
	return writes, nil
}

// firstWritesOf returns the writes of a transaction's first execution, or none if this replica lacks it.
func (s *Side) firstWritesOf(tx objectstore.Hash) ([]Write, error) {
	block, position, err := s.Past.FirstExecution(tx)
	if err != nil || block.IsZero() {
		return nil, err
	}
	execution, err := s.Past.Find(block, tx)
	if err != nil {
		return nil, err
	}
	header, err := sqlcontract.DecodeHeader(execution.Header)
	if err != nil {
		return nil, err
	}
	changes, err := s.Blocks.Changes(block, position)
	if err != nil {
		return nil, err
	}
	return s.writesOf(&Writer{Id: tx, Block: block, Position: position, Header: header}, changes)
}

// originalsOf returns the commits for which a copy stands, in their order.
func (s *Side) originalsOf(copied Write) ([]objectstore.Hash, error) {
	named := copied.OriginalID()
	block, err := s.Past.History.Read(copied.Block)
	if err != nil {
		return nil, err
	}
	restated, err := s.Past.RestatedInOrder(block.Parents[0])
	if err != nil {
		return nil, history.Lacking(err)
	}
	if last := slices.Index(restated, named); last >= 0 {
		return restated[:last+1], nil
	}
	return []objectstore.Hash{named}, nil
}

// blockOfOriginalRow returns the last block in which an original of a copy has written the row that the copy inserts, or zero.
func (s *Side) blockOfOriginalRow(insert Write) (objectstore.Hash, error) {
	original, err := s.originalWrite(insert.Header, insert.Key)
	if err != nil {
		return objectstore.Hash{}, err
	}
	if original != nil {
		return original.Block, nil
	}

	all, err := s.WritesOfOriginals(insert)
	if err != nil {
		return objectstore.Hash{}, err
	}
	writes := all[string(insert.Key)]
	if n := len(writes); n > 0 && len(writes[n-1].New) > 0 {
		return writes[n-1].Block, nil
	}
	return objectstore.Hash{}, nil
}

package importer

import (
	"bytes"
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// countStored reads from the new blocks how many rows the calls have inserted and updated. That can be fewer than were sent,
// because the owner of a contract may have changed its load actions. It runs beside the Writer, while the blocks are in memory.
func (s *sender) countStored() error {
	s.mu.Lock()
	rest := s.applied
	s.applied = nil
	s.mu.Unlock()
	for len(rest) > 0 {
		n := 1
		for n < len(rest) && rest[n].block == rest[0].block {
			n++
		}
		if err := s.countBlock(s.repo, rest[:n]); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// countBlock counts the rows of the calls of one block. The calls are in the order of the block.
func (s *sender) countBlock(r *repo.Repository, calls []appliedCall) error {
	block, err := r.Ledger().History().Read(calls[0].block)
	if err != nil {
		return err
	}
	bodies, _, err := r.Ledger().Bodies(block)
	if err != nil {
		return err
	}
	changes, err := r.Ledger().Changes(block)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if block.ID != s.counted {
		s.counted = block.ID
		s.loaded.Blocks++
	}
	for i, body := range bodies {
		if len(calls) == 0 || body.Id != calls[0].transaction {
			continue
		}
		if err := s.countCall(calls[0].call, changes[i]); err != nil {
			return err
		}
		calls = calls[1:]
	}
	return nil
}

func (s *sender) countCall(c call, changes []sqlcontract.RowChange) error {
	prefix, err := wire.AppendKey(nil, s.file.Draft.Contract, cmp.Or(c.table.storedAs, c.table.Name))
	if err != nil {
		return err
	}
	var inserted, updated int64
	for _, change := range changes {
		switch own := bytes.HasPrefix(change.Key, prefix); {
		case change.New == nil && c.rows == 0 && !change.Derived(): // also by ON DELETE CASCADE
			s.loaded.Deleted++
		case !own || change.New == nil:
		case change.Old == nil:
			inserted++
		default:
			updated++
		}
	}
	s.loaded.Calls++
	s.loaded.Rows += inserted
	s.loaded.Updated += min(updated, c.updated) // a trigger may update further rows
	s.loaded.Ignored += max(0, c.rows-inserted-updated)
	return nil
}

package importer

import (
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// countStored reads from the new blocks how many rows the calls have inserted and updated. That can be fewer than were sent,
// because the owner of a contract may have changed its load actions.
func (s *sender) countStored(r *repo.Repository) error {
	for rest := s.applied; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].result.Block == rest[0].result.Block {
			n++
		}
		if err := s.countBlock(r, rest[:n]); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// countBlock counts the rows of the calls of one block. The calls are in the order of the block.
func (s *sender) countBlock(r *repo.Repository, calls []appliedCall) error {
	block, err := r.Ledger().History().Read(calls[0].result.Block)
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
	s.loaded.Blocks++
	for i, body := range bodies {
		if len(calls) == 0 || body.Id != calls[0].result.Transaction {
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
	var inserted, updated int64
	for _, change := range changes {
		contract, table, _, err := sqlcontract.RowKey(change.Key)
		switch {
		case err != nil:
			return err
		case contract != s.file.Draft.Contract || table != c.table.Name || change.New == nil:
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

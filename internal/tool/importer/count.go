package importer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// countStored reads from the new blocks how many rows the calls have inserted and updated. That can be fewer than were sent,
// because the owner of a contract may have changed its load actions. It runs beside the Writer, while the blocks are in memory.
func (s *sender) countStored(ctx context.Context) error {
	s.mu.Lock()
	rest := s.applied
	s.applied = nil
	s.mu.Unlock()
	for len(rest) > 0 {
		l, block, err := s.blockOf(ctx, rest[0])
		if err != nil {
			return err
		}
		if rest, err = s.countBlock(l, block, rest); err != nil {
			return err
		}
	}
	return nil
}

// blockOf returns the block of a call, and a ledger that has it. The block is provisional if the call waits for a push.
func (s *sender) blockOf(ctx context.Context, c appliedCall) (*ledger.Ledger, branch.Block, error) {
	if l := s.repo.Ledger(); !c.block.IsZero() {
		block, err := l.History().Read(c.block)
		return l, block, err
	}
	present, err := s.repo.Present(ctx, s.Branch)
	if err != nil {
		return nil, branch.Block{}, err
	}
	l := present.Ledger()
	head, err := l.Resolve(s.Branch)
	if err != nil {
		return nil, branch.Block{}, err
	}
	found, err := l.FindOn(head, c.transaction, sqlcontract.StatusOK)
	if err != nil {
		return nil, branch.Block{}, err
	}

	isReal, err := s.repo.Ledger().Store().Has(found.Block.ID)
	s.count(func(loaded *Loaded) { loaded.Waits = loaded.Waits || !isReal })
	return l, found.Block, err
}

// countBlock counts the rows of the first calls, which a block has in their order, and returns the other calls.
func (s *sender) countBlock(l *ledger.Ledger, block branch.Block, calls []appliedCall) ([]appliedCall, error) {
	bodies, _, err := l.Bodies(block)
	if err != nil {
		return nil, err
	}
	changes, err := l.Changes(block)
	if err != nil {
		return nil, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if block.ID != s.counted {
		s.counted = block.ID
		s.loaded.Blocks++
	}
	rest := calls
	for i, body := range bodies {
		if len(rest) == 0 || body.Id != rest[0].transaction {
			continue
		}
		if err := s.countCall(rest[0].call, changes[i]); err != nil {
			return nil, err
		}
		rest = rest[1:]
	}
	if len(rest) == len(calls) {
		return nil, fmt.Errorf("block %s lacks call %s of the import", block.ID.Short(), calls[0].transaction.Short())
	}
	return rest, nil
}

func (s *sender) countCall(c call, changes []sqlcontract.RowChange) error {
	prefix, err := wire.AppendKey(nil, c.table.contract(), cmp.Or(c.table.storedAs, c.table.Name))
	if err != nil {
		return err
	}
	var inserted, updated int64
	for _, change := range changes {
		switch own := bytes.HasPrefix(change.Key, prefix); {
		case change.New == nil && c.rows == 0 && !change.Derived(): // also by ON DELETE CASCADE
			s.loaded.Deleted++
			if !own {
				s.loaded.Cascaded++
			}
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

// countEarlierBlocks counts the other blocks of a transaction that was too large for one.
func (w *rowWriter) countEarlierBlocks(last objectstore.Hash) error {
	l := w.repo.Ledger()
	var own claims.Unit
	for block, err := range l.History().Walk(true, last) {
		if err != nil {
			return err
		}
		bodies, _, err := l.Bodies(block)
		if fault.Is(err, branch.ShallowCode) {
			return nil
		}
		if err != nil || len(bodies) == 0 {
			return err
		}

		unit := claims.Of(bodies[0].Header.Extensions).Unit
		if block.ID == last {
			own = unit
		}
		if !unit.IsKnown() || unit != own {
			return nil
		}
		if block.ID != last {
			w.loaded.Calls += len(bodies)
			w.loaded.Blocks++
		}
	}
	return nil
}

package daemon

import (
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// countEvery is how often a server with metrics reads its new blocks.
const countEvery = 2 * time.Second

// countBlocks counts the new blocks of main in all open ledgers, and the rows that they delete, until ctx ends. It reads the stored blocks,
// so it does not matter which protocol or server has made them.
func (s *server) countBlocks(ctx context.Context, what service) {
	heads, looked := map[string]branch.Number{}, time.Now() // by folder
	for {
		before, since := heads, looked
		heads, looked = map[string]branch.Number{}, time.Now()
		var failed error
		what.eachOpen(func(r *repo.Repository) {
			isNew := func(b branch.Block) bool { return b.Time >= since.UnixMilli() && b.Time <= time.Now().UnixMilli() } // the ledger has just been opened
			if last, known := before[r.Dir()]; known {
				isNew = func(b branch.Block) bool { return b.Number > last }
			}
			head, err := headOfMain(r.Ledger())
			if err == nil {
				heads[r.Dir()], err = head.Number, s.metrics.countBack(ctx, r.Ledger(), head, isNew)
			}
			if fault.IsLocalFailure(err) { // otherwise this replica lacks main, or a part of its history
				failed = errors.Join(failed, err)
			}
		})
		if s.health.Report("counting new blocks", failed); !notify.Sleep(ctx, countEvery) {
			return
		}
	}
}

func headOfMain(l *ledger.Ledger) (branch.Block, error) {
	main, err := l.Record(string(branch.Main))
	if err != nil {
		return branch.Block{}, err
	}
	return l.History().ReadHead(l.Store(), main.ID)
}

// countBack counts a block and its first parents, as far as they are new.
func (m *metrics) countBack(ctx context.Context, l *ledger.Ledger, b branch.Block, isNew func(branch.Block) bool) error {
	for ctx.Err() == nil && len(b.Parents) > 0 && isNew(b) {
		m.blocks.Inc()
		err := l.EachChange(b, func(_ int, rows []sqlcontract.RowChange) error {
			for _, row := range rows {
				if len(row.New) == 0 && !row.Derived() {
					m.deletedRows.Inc()
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		if b, err = l.History().Read(b.Parents[0]); err != nil {
			return err
		}
	}
	return nil
}

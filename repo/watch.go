package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Watch calls fn for each new block of a branch (empty: the current one) after the block from, see
// [ledger.Ledger.Updates]. Then it waits for the next block, until ctx ends or fn returns an error;
// Watch returns that error. fn may use the repository.
func (r *Repository) Watch(ctx context.Context, name string, from objectstore.Hash, fn func(ledger.Update) error) (err error) {
	if err := r.checkOpen(); err != nil {
		return err
	}
	ctx, finish := r.interruptible(ctx)
	defer finish(&err)

	rec, err := r.ledger.Record(name)
	if err != nil {
		return err
	}
	for {
		moved := r.changed.Next() // before reading, otherwise a block could be missed
		err := r.ledger.Updates(ctx, string(rec.Name), from, func(u ledger.Update) error {
			from = u.Block
			return fn(u)
		})
		if err != nil {
			return err
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

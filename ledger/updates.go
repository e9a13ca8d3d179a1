package ledger

import (
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Update is one move of a branch's head, with the events and rows that changed. Usually it is one
// new block. After an undo or a rebase, one Update leads from the old head to the new one.
type Update struct {
	Block  objectstore.Hash // the head after the move
	Number uint64           // number of Block
	Time   time.Time        // time of Block
	Events []EmittedEvent   // in the order of the transactions
	Rows   []RowDiff        // rows that differ from the previous state, in key order, without system tables
	// Missing has the reasons why Events may be incomplete, see [Ledger.MissingEvents].
	Missing []string
}

// EmittedEvent is an event with the transaction that emitted it.
type EmittedEvent struct {
	sqlcontract.Event
	Transaction objectstore.Hash
	Account     objectstore.Account // the signer of the transaction
	Block       objectstore.Hash    // the block with the transaction
	Index       int                 // among the events of the transaction, from 0; the two identify the event
	Message     string              // of the transaction
}

// Updates calls fn for each new block of a branch (empty: the current one) after the block from, the
// oldest first. A zero from means all blocks. A merge block has the events and rows that the merge
// brought. A reader that stores Update.Block together with its own data, and passes it as from the
// next time, gets each event and each change of a row exactly once.
func (r *Ledger) Updates(ctx context.Context, name string, from objectstore.Hash, fn func(Update) error) error {
	rec, err := r.Record(name)
	if err != nil {
		return err
	}
	id, err := branch.Head(r.db, rec.ID)
	if err != nil || id == from {
		return err
	}
	head, err := r.history.Read(id)
	if err != nil {
		return err
	}
	was := branch.Block{Header: branch.Header{State: sqlcontract.EmptyState()}}
	next := branch.Number(0)
	if !from.IsZero() {
		if was, err = r.history.Read(from); err != nil {
			return err
		}
		next = was.Number + 1
		if on, err := r.history.OnLine(from, id); err != nil {
			return err
		} else if !on { // after an undo or a rebase
			next = head.Number
		}
	}
	for ; next <= head.Number; next++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		id, err := r.history.AtNumber(head.ID, next)
		if err != nil {
			return err
		}
		b, err := r.history.Read(id)
		if err != nil {
			return err
		}
		u, err := r.update(ctx, was, b)
		if err != nil {
			return err
		}
		if err := fn(u); err != nil {
			return err
		}
		was = b
	}
	return nil
}

// update gives the Update that leads from one block to another.
func (r *Ledger) update(ctx context.Context, was, is branch.Block) (Update, error) {
	u := Update{Block: is.ID, Number: uint64(is.Number), Time: time.UnixMilli(is.Time).UTC()}
	line := []branch.Block{is} // new blocks, the newest first
	if parent := ParentOf(is); parent != was.ID {
		line = nil
		for b, err := range r.history.Walk(true, is.ID) {
			if err != nil {
				return u, err
			}
			if known, err := Before(r.history, b.ID, was.ID); err != nil {
				return u, err
			} else if known {
				break
			}
			line = append(line, b)
		}
	}
	for _, b := range slices.Backward(line) {
		if err := r.addEvents(&u, b, was); err != nil {
			return u, err
		}
	}
	err := r.diff(ctx, was.State, is.State, func(d RowDiff) error {
		u.Rows = append(u.Rows, d)
		return nil
	})
	return u, err
}

// addEvents adds the events of a block. It leaves out transactions whose events were reported
// before, because a rebase executes transactions again.
func (r *Ledger) addEvents(u *Update, b, was branch.Block) error {
	found, err := r.eventsOf(b)
	if err != nil {
		return err
	}
	u.Missing = append(u.Missing, found.missing...)
	for _, e := range found.events {
		if ParentOf(b) != was.ID {
			if before, err := r.PastOf(was.ID).Counts(e.Transaction); err != nil && !fault.Is(err, fault.HistoryMissing) {
				return err
			} else if before {
				continue
			}
		}
		u.Events = append(u.Events, e)
	}
	return nil
}

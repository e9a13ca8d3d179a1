package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Even without row locks, transactions that only update single rows by their keys commute unless they have a row in common. So at COMMIT such a transaction keeps only its rows
// locked, and the next one runs while the block is made. They can then share a block, in any order.
//
// The next one still reads a durable block, and never the changes of those that are committing. Before it needs one of their rows, or runs any other kind
// of statement, it waits for them and moves on to their block.

// rowClaim has the state keys of the rows that decide whether such a transaction must wait.
//
// Invariant: a transaction with a claim has one part, which is signed as its text without a try.
type rowClaim struct {
	lock   txlock.Key
	own    []string        // all that it has read and written, also before a rollback to a savepoint
	others map[string]bool // of commits that its block may lack
}

// lockFor waits until a statement may write.
func (t *Transaction) lockFor(ctx context.Context, r *Repository, s statement) error {
	if t.locksRows() {
		return t.join(ctx, r, s.Contract)
	}

	key := t.keyOf(s.Contract)
	first := t.on.isBranch && len(t.used) == 0 && !t.reads
	if !s.OneRow || s.once || !first && (t.claim == nil || t.claim.lock != key) {
		return t.lock(ctx, r, txlock.Write, s.Contract)
	}
	committing, err := t.owner.LockExceptRows(ctx, key)
	if err != nil {
		return err
	}
	if first {
		err = t.advance(r)
		t.used, t.locked, t.claim = []string{s.Contract}, []string{s.Contract}, &rowClaim{lock: key, others: map[string]bool{}}
	}
	for _, row := range committing {
		t.claim.others[row] = true
	}
	return err
}

// with returns the transaction with one more statement, whose result no commit in progress can change.
func (t *Transaction) with(ctx context.Context, r *Repository, s statement) (next Transaction, e sqlcontract.Effect, err error) {
	if t.locksRows() {
		return t.withRowLocks(ctx, r, s)
	}

	next = *t
	e, err = next.add(ctx, r, s)
	switch c := t.claim; {
	case c == nil:
	case err == nil && e.Row != "" && !c.others[e.Row] && e.Code == s.Code && !next.open.mustTry && !next.open.noText:
		c.own = append(c.own, e.Row)
	case len(c.others) == 0:
		t.claim = nil
	default:
		if err = t.catchUp(ctx, r); err == nil {
			return t.with(ctx, r, s)
		}
	}
	return next, e, err
}

// catchUp waits for the commits that the transaction has passed, and moves on to the head of the branch. It stays if a writer that takes no lock has
// changed its rows; then Commit decides.
func (t *Transaction) catchUp(ctx context.Context, r *Repository) error {
	c := t.claim
	if c == nil || len(c.others) == 0 {
		return nil
	} else if err := t.owner.Lock(ctx, c.lock, txlock.Write); err != nil {
		return err
	}
	head, err := r.ledger.History().ReadHead(r.ledger.Store(), c.lock.Branch)
	if err != nil {
		return err
	}
	same, err := r.ledger.Engine().SameRows(t.state, head.State, c.lock.Contract, c.own)
	if clear(c.others); same {
		t.Block, t.stateAt, t.state = head.ID, head.ID, head.State
	}
	return err
}

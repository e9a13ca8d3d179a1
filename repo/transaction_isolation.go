package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/rowkeys"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// With row locks, a statement runs first and locks afterwards, because only then are its rows known. If another transaction has changed one
// of them in the meantime, the statement is dropped. It runs again on the newest block, or fails if the transaction cannot leave its own.
//
// Invariant: the rows in the log of a transaction are locked, so they have their old values in every later block. Only writers that take no
// locks can break that, such as a merge. Commit then fails, because it checks the old values.

// Isolation says what a transaction locks, and what it sees of other transactions.
type Isolation int

// All but ContractLocks lock rows, and are the levels of PostgreSQL.
const (
	// ContractLocks makes a transaction wait for all others that use one of its contracts. It is serializable.
	ContractLocks Isolation = iota
	// ReadCommitted lets each statement see the newest block.
	ReadCommitted
	// RepeatableRead shows one block. Writing or locking a row that has changed since then fails (AG0444).
	RepeatableRead
	// Serializable is RepeatableRead, but Commit also fails (AG0444) if a statement would now have another result.
	Serializable
)

// maxRowLocks is the number of locks from which a transaction locks whole contracts instead.
const maxRowLocks = 200_000

// SetIsolation chooses the isolation before the first statement. Later it can only change RepeatableRead to ReadCommitted.
func (t *Transaction) SetIsolation(level Isolation) {
	if t.begun == nil || t.target.Name == "" {
		return
	}
	isFresh := len(t.used) == 0 && !t.reads && !t.writes()
	if isFresh || t.isolation == RepeatableRead && level == ReadCommitted {
		t.isolation = level
		t.follows = t.follows && level == ReadCommitted // a Refresh under the default level must not let the snapshot move
	}
}

// Isolation returns the isolation of the transaction.
func (t *Transaction) Isolation() Isolation {
	if t.begun == nil {
		return ContractLocks
	}
	return t.isolation
}

// ReleaseLaterLocks gives up the row locks that were taken after t was copied. Call it when you go back to a savepoint.
func (t *Transaction) ReleaseLaterLocks() {
	if t.begun != nil && t.owner != nil {
		t.owner.Rewind(t.claims)
	}
}

func (t *Transaction) locksRows() bool { return t.isolation != ContractLocks }

// checksReads reports whether the results of queries are preconditions of the commit.
func (t *Transaction) checksReads() bool {
	return t.isolation == ContractLocks || t.isolation == Serializable
}

func (t *Transaction) keyOf(contract string) txlock.Key {
	return txlock.Key{Branch: t.on.record.ID, Contract: contract}
}

// join waits until the transaction may lock rows of a contract.
func (t *Transaction) join(ctx context.Context, r *Repository, contract string) error {
	if slices.Contains(t.joined, contract) {
		return nil
	}
	if err := t.owner.Join(ctx, t.keyOf(contract)); err != nil {
		return err
	}
	if t.isolation == ReadCommitted {
		if err := t.advance(r); err != nil {
			return err
		}
	}

	t.joined = append(t.joined, contract)
	t.noteUsed(contract)
	return nil
}

func (t *Transaction) noteUsed(contracts ...string) {
	for _, name := range contracts {
		if !slices.Contains(t.used, name) {
			t.used = append(t.used, name)
		}
	}
}

// checkFollows fails if a transaction under ReadCommitted cannot take its changes along to a state.
func (t *Transaction) checkFollows(r *Repository, to objectstore.Hash) error {
	if to == t.state {
		return nil
	}
	for _, name := range t.joined {
		if err := checkSameRows(r.ledger, t.state, to, name, nil); err != nil {
			return err
		}
	}
	return checkUnchanged(r.ledger, t.state, to, t.locked)
}

// checkSameRows fails (AG0444) unless two states have the same version of a contract, and the same rows under some keys.
func checkSameRows(l *ledger.Ledger, from, to objectstore.Hash, contract string, keys []string) error {
	same, err := l.Engine().SameRows(from, to, contract, keys)
	if err == nil && !same {
		return changedError(contract)
	}
	return err
}

// withRowLocks is with for a transaction that locks rows.
func (t *Transaction) withRowLocks(ctx context.Context, r *Repository, s statement) (next Transaction, e sqlcontract.Effect, err error) {
	err = t.untilCurrent(r, s.Contract, func(ranOn objectstore.Hash) (isCurrent bool, err error) {
		next = *t
		if e, err = next.add(ctx, r, s); err != nil {
			return false, err
		}
		return t.lockWritten(ctx, r, ranOn, e)
	})
	next.Block, next.claims, next.touched = t.Block, t.owner.Claims(), t.touched.with(e.Rows)
	return next, e, err
}

// untilCurrent repeats a step until nobody has changed what it has locked since the state on which it ran.
func (t *Transaction) untilCurrent(r *Repository, contract string, step func(ranOn objectstore.Hash) (isCurrent bool, err error)) error {
	for {
		ranOn := t.state
		isCurrent, err := step(ranOn)
		if isCurrent || err != nil {
			return err
		}

		if t.isolation != ReadCommitted {
			return changedError(contract)
		}
		if err := t.advance(r); err != nil {
			return err
		}
		if t.state == ranOn {
			return changedError(contract)
		}
	}
}

// lockWritten waits for the locks of the rows that a statement has written, and reports whether its result still holds.
func (t *Transaction) lockWritten(ctx context.Context, r *Repository, ranOn objectstore.Hash, e sqlcontract.Effect) (isCurrent bool, err error) {
	contracts := slices.DeleteFunc(slices.Clone(e.Used), func(name string) bool { return slices.Contains(t.locked, name) })
	if len(contracts) > 0 && (e.RowsUnlisted || t.owner.Claims()+len(e.Rows) > maxRowLocks) {
		return t.lockInstead(ctx, r, ranOn, contracts)
	}

	for _, name := range contracts {
		if err := t.join(ctx, r, name); err != nil {
			return false, err
		}
		keys, err := t.keysAt(r, ranOn, name)
		if err != nil {
			return false, err
		}
		claims, err := keys.ClaimsOfChanges(e.Rows)
		if err != nil {
			return false, err
		}

		if err := t.owner.Claim(ctx, claims); err != nil {
			return false, err
		}
		if isCurrent, err := t.isCurrent(r, ranOn, keys, claims, t.isolation == ReadCommitted); !isCurrent {
			return false, err
		}
	}
	return true, nil
}

// lockInstead is lockWritten with the locks of whole contracts.
func (t *Transaction) lockInstead(ctx context.Context, r *Repository, ranOn objectstore.Hash, contracts []string) (isCurrent bool, err error) {
	if err := t.lock(ctx, r, txlock.Write, contracts...); err != nil {
		return false, err
	}
	head, _, err := t.head(r)
	if err != nil {
		return false, err
	}
	return isUnchanged(checkUnchanged(r.ledger, ranOn, head.State, contracts))
}

func (t *Transaction) keysAt(r *Repository, state objectstore.Hash, name string) (rowkeys.Keys, error) {
	contract, err := r.ledger.Engine().ContractAt(state, name)
	if err != nil {
		return rowkeys.Keys{}, err
	}
	return r.rowKeys.Of(t.keyOf(name), contract), nil
}

// isCurrent reports whether nobody has changed, since a state, what some granted claims of one contract stand for. It looks at unique values
// and references only if checksValues is set. Different values may have one lock, so a write asks for that only if it can run again.
// Otherwise its commit checks the constraints.
func (t *Transaction) isCurrent(r *Repository, since objectstore.Hash, keys rowkeys.Keys, claims []txlock.Claim, checksValues bool) (bool, error) {
	if len(claims) == 0 {
		return true, nil
	}
	rows := rowkeys.RowsOf(claims)
	if t.isolation != ReadCommitted && r.touched.hasAnySince(t.startedAt, t.on.record.ID, rows) {
		return false, nil
	}
	head, _, err := t.head(r)
	if err != nil || head.State == since {
		return err == nil, err
	}

	isSame, err := isUnchanged(checkSameRows(r.ledger, since, head.State, claims[0].Contract, rows))
	if !isSame || !checksValues {
		return isSame, err
	}
	nodes := r.ledger.Nodes()
	collides, err := keys.CollidesWithChanges(claims, prolly.Load(nodes, since), prolly.Load(nodes, head.State))
	return !collides && err == nil, err
}

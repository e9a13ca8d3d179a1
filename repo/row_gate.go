package repo

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Nobody knows which rows a call writes before it has run. So the block runs it, and a gate then looks at its rows. If the gate refuses
// them, the block undoes the call and does not record it. In a clone whose writes wait for a push, the trial of the call takes the place of the block.

var (
	errRowsLocked = errors.New("another transaction has locked a row that it writes")
	errOtherRows  = errors.New("its statements now change other rows")
	errNoGate     = errors.New("another replica makes its block")
)

// notCommitted returns one of those causes as an error that keeps a transaction out of its block.
func notCommitted(cause error) error {
	return fault.New(fault.SerializationFailure, "Run the transaction again, from BEGIN.", "the transaction was not committed, because %w", cause)
}

// A rowGate decides whether a block may keep the rows that a call has written.
type rowGate struct {
	locks   *txlock.Call
	key     txlock.Key
	commits commitOf
	isTrial bool           // it guards a trial, and not a block
	refused []txlock.Claim // after errRowsLocked
}

// runInTurn calls run when no open transaction keeps the call's contract to itself. If the gate then meets a locked row, it waits for
// that row and calls run again. id is that of the signed call, or zero. run returns why the call was not admitted.
func (s signer) runInTurn(ctx context.Context, id objectstore.Hash, contract string, commits commitOf, run func(*rowGate) error) error {
	key := txlock.Key{Branch: s.record.ID, Contract: contract}
	gate := &rowGate{locks: s.r.locks.NewCall(id, s.wholeBranch(), key, commits.owner), key: key, commits: commits}
	defer gate.locks.End()

	for {
		leave, err := gate.locks.Enter(ctx)
		if err != nil {
			return err
		}
		err = run(gate)
		leave()
		if !errors.Is(err, errRowsLocked) {
			return err
		}

		if err := gate.locks.Await(ctx, gate.refused); err != nil {
			return err
		}
	}
}

// run executes a transaction in a block. The gate may be nil.
func (g *rowGate) run(d *draft, t sqlcontract.VerifiedTransaction) (sqlcontract.Receipt, error) {
	if g == nil || t.Header().Kind != sqlcontract.KindCall {
		return d.Session().Run(t)
	}
	if err := g.checkState(d); err != nil {
		return sqlcontract.Receipt{}, err
	}
	check, err := g.checkOfRows(d, t.Header())
	if err != nil {
		return sqlcontract.Receipt{}, err
	}
	if check == nil {
		return d.Session().RunReusing(t, g.commits.executions, nil)
	}

	var refusal error
	receipt, err := d.Session().RunReusing(t, g.commits.executions, func(written []sqlcontract.RowChange) string {
		if refusal = check(written); refusal != nil {
			return sqlcontract.Decline
		}
		return ""
	})
	if errors.Is(err, sqlcontract.ErrDeclined) {
		return receipt, refusal
	}
	return receipt, err
}

// checkState applies commitOf.unchanged. That needs the state before the call, so the call has to be the first of its block.
func (g *rowGate) checkState(d *draft) error {
	if g.commits.unchanged == nil || g.isTrial {
		return nil
	}
	if d.Session().Len() > 0 {
		return sqlcontract.ErrFull
	}
	return g.commits.unchanged(d.Parent().State)
}

// checkPresent is checkState for a trial, which follows the transactions that wait for the producer of a branch. The gate may be nil.
func (g *rowGate) checkPresent(ctx context.Context, r *Repository, branch string) error {
	if g == nil || g.commits.unchanged == nil {
		return nil
	}
	record, err := r.ledger.Record(branch)
	if err != nil {
		return err
	}
	state, err := r.presentState(ctx, record)
	if err != nil {
		return err
	}
	return g.commits.unchanged(state)
}

// checkOfRows returns the check for the rows of a call, or nil if it may write any.
func (g *rowGate) checkOfRows(d *draft, h sqlcontract.Header) (func([]sqlcontract.RowChange) error, error) {
	hasItsLocks := g.commits.owner != nil && h.HasRowChanges()
	switch {
	case g.commits.expectsRows:
		return g.checkExpected, nil
	case !g.locks.NeedsClaims() || hasItsLocks:
		return nil, nil
	}

	contract, _, _, err := d.Session().Contract(h.Contract)
	if fault.Of(err) != nil && !fault.Local(err) { // the call fails for the same reason
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	keys := d.r.rowKeys.Of(g.key, contract)
	return func(written []sqlcontract.RowChange) error {
		claims, err := keys.ClaimsOfChanges(written)
		if err != nil || g.locks.TryClaims(claims) {
			return err
		}
		g.refused = claims
		return notCommitted(errRowsLocked)
	}, nil
}

// checkExpected fails unless the replay of a transaction makes the changes that its statements have made.
func (g *rowGate) checkExpected(written []sqlcontract.RowChange) error {
	if !slices.EqualFunc(changesOfUsers(written), g.commits.expected, sqlcontract.RowChange.Same) {
		return notCommitted(errOtherRows)
	}
	return nil
}

// changesOfUsers returns the rows that have really changed, without those of the engine.
func changesOfUsers(rows []sqlcontract.RowChange) []sqlcontract.RowChange {
	return slices.DeleteFunc(sqlcontract.WithoutDerived(rows), keepsValues)
}

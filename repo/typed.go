package repo

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Typed returns the call that runs a typed SQL statement. CALL shop.sell(sku => 'tea', n => 2) runs an
// action. INSERT, UPDATE and DELETE run on the tables of one contract, and are allowed for its owner and
// for roles with ROLE … MAY WRITE. They are signed, checked and merged like any call. args are as in Query.
// On a view from As, the statement reaches only the rows that read rules show to that account.
//
//	call, err := r.Typed(ctx, "", "UPDATE shop.item SET price = ? WHERE sku = ?", 900, "tea")
//	call.IdempotencyKey = "price list of May, tea"
//	res, err := r.Call(ctx, key, call)
func (r *Repository) Typed(ctx context.Context, branch, sql string, args ...any) (Call, error) {
	r, err := r.presentFor(ctx, branch)
	if err != nil {
		return Call{}, err
	}
	if c, err := sqlcontract.ParseCall(sql); c != nil || err != nil {
		if err != nil {
			return Call{}, err
		}
		return r.ParsedCall(ctx, branch, c, args...)
	}
	state, err := r.ledger.StateOf(branch)
	if err != nil {
		return Call{}, err
	}
	t, err := r.ledger.Engine().TypedContext(ctx, state, sql, 0, args...)
	if err == nil && r.reader != nil {
		t.Text, err = r.ledger.GuardStatements(*r.reader, t.Contract, t.Text)
	}
	call := Call{Contract: t.Contract, Action: t.Text, Args: t.Args, Branch: branch}
	if err != nil {
		return call, err
	}
	call.isTooLarge, err = r.ledger.Engine().ExceedsDefaultGas(state, t)
	return call, err
}

// IsTooLarge reports whether the statement of a call from Typed is known to write more rows than the default gas allows, and can run in a
// Transaction instead.
func (c Call) IsTooLarge() bool { return c.isTooLarge }

// Exec runs a typed SQL statement, and returns when its block is synced to disk. For INSERT, UPDATE,
// DELETE and CALL, see Typed. CREATE, ALTER and DROP deploy a changed version of the contract.
func (r *Repository) Exec(ctx context.Context, key crypto.Signer, branch, sql string, args ...any) (Result, error) {
	if err := r.admit(ctx, &branch); err != nil {
		return Result{}, err
	}

	r, err := r.Present(ctx, branch)
	if err != nil {
		return Result{}, err
	}
	if sqlcontract.Reshapes(sql) {
		if len(args) > 0 {
			return Result{}, fault.New(fault.ArgumentMismatch, "", "CREATE, ALTER and DROP take no arguments, but got %d", len(args))
		}
		return r.Alter(ctx, key, branch, sql)
	}
	who, err := r.ledger.AccountFor(key)
	if err != nil {
		return Result{}, err
	}
	var res Result
	call, err := r.Typed(ctx, branch, sql, args...)
	if err == nil {
		call.Action, err = r.ledger.GuardStatements(who, call.Contract, call.Action)
	}
	if err == nil && !call.IsTooLarge() {
		res, err = r.Call(ctx, key, call)
		if err == nil {
			return res, nil
		}
	}
	if err != nil && !r.NeedsTransaction(sql, err) {
		return res, err
	}

	t, err := r.Begin(branch, who)
	if err != nil {
		return Result{}, err
	}
	defer t.Rollback()
	rows, err := t.Alone().Query(ctx, r, sql, args...)
	if err != nil {
		return Result{}, err
	}
	res, err = t.Commit(ctx, r, key)
	res.Receipt = res.Receipt.WithResult(t.last, rows)
	return res, err
}

// NeedsTransaction reports whether an INSERT, UPDATE or DELETE has failed only because it is too large for a plain call, or cannot be replayed. It can
// then run in a Transaction.
func (r *Repository) NeedsTransaction(sql string, err error) bool {
	if !fault.Is(err, fault.OutOfGas) && !fault.Is(err, fault.ChangesTooLarge) && !sqlcontract.MayRunOnce(err) {
		return false
	}
	call, _ := sqlcontract.ParseCall(sql)
	return call == nil
}

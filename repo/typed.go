package repo

import (
	"context"
	"crypto"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Typed returns the call that runs a typed SQL statement. CALL shop.sell(sku => 'tea', n => 2) runs an
// action. INSERT, UPDATE and DELETE run on the tables of one contract, and are allowed for its owner and
// for roles with ROLE … MAY WRITE. They are signed, checked and merged like any call. args are as in Query.
//
//	call, err := r.Typed(ctx, "", "UPDATE shop.item SET price = ? WHERE sku = ?", 900, "tea")
//	call.IdempotencyKey = "price list of May, tea"
//	res, err := r.Call(ctx, key, call)
func (r *Repository) Typed(ctx context.Context, branch, sql string, args ...any) (Call, error) {
	if c, err := sqlcontract.ParseCall(sql); c != nil || err != nil {
		if err != nil {
			return Call{}, err
		}
		return r.callOfStatement(ctx, c, branch, args)
	}
	state, err := r.ledger.StateOf(branch)
	if err != nil {
		return Call{}, err
	}
	t, err := r.ledger.Engine().Typed(state, sql, 0, args...)
	return Call{Contract: t.Contract, Action: t.Text, Args: t.Args, Branch: branch}, err
}

// Exec runs a typed SQL statement, and returns when its block is synced to disk. For INSERT, UPDATE,
// DELETE and CALL, see Typed. CREATE, ALTER and DROP deploy a changed version of the contract.
func (r *Repository) Exec(ctx context.Context, key crypto.Signer, branch, sql string, args ...any) (Result, error) {
	if sqlcontract.Reshapes(sql) {
		if len(args) > 0 {
			return Result{}, fault.New(fault.ArgumentMismatch, "", "CREATE, ALTER and DROP take no arguments, but got %d", len(args))
		}
		return r.Alter(ctx, key, branch, sql)
	}
	call, err := r.Typed(ctx, branch, sql, args...)
	if err != nil {
		return Result{}, err
	}
	return r.Call(ctx, key, call)
}

// Transaction has the statements between BEGIN and COMMIT. They see the block at which the transaction
// began, and their own writes. Others see the writes only after Commit, which signs all statements as
// one call. If a statement then returns other rows or changes another number of rows, Commit fails
// (AG0444) and changes nothing, so no update is lost. A merge excludes the call for the same reason.
//
// A Transaction holds nothing open. It can outlive the Repository, and be dropped at any time. It is not safe
// for concurrent use. A copy of the struct is a savepoint: later statements on the original do not affect it.
type Transaction struct {
	Branch string           // its name; empty: the current branch
	Block  objectstore.Hash // the block at which it began

	who      objectstore.Account // @caller
	contract string              // whose tables it reads or writes
	text     string              // its statements
	args     map[string]any
	writes   bool
	unsigned string // a query of present rows that no contract could repeat

	reservation sqlcontract.Reservation // decides the keys that its statements have generated
	unreserved  bool                    // a key has come from the seed, so later keys must come from there too
	lastKey     int64                   // see LastInsertID
	inserted    bool
}

// Begin begins a transaction on a branch for an account.
func (r *Repository) Begin(branch string, who objectstore.Account) (*Transaction, error) {
	head, err := r.ledger.Resolve(branch)
	return &Transaction{Branch: branch, Block: head, who: who, args: map[string]any{}}, err
}

// Query runs one statement in the transaction: a query, an INSERT, UPDATE or DELETE, or a CALL. A
// statement that fails changes nothing, and the transaction goes on. Close the rows.
func (t *Transaction) Query(ctx context.Context, r *Repository, sql string, args ...any) (*sqlcontract.Rows, error) {
	at, err := r.ledger.History().Read(t.Block)
	if err != nil {
		return nil, err
	}
	called, _ := sqlcontract.ParseCall(sql) // Typed reports what is wrong with it
	if called != nil && t.onlyReturns(r, at, called) {
		return t.callReadOnly(ctx, r, called, args)
	}
	typed, err := r.ledger.Engine().Typed(at.State, sql, len(t.args), args...)
	if err != nil || !typed.Writes && (!t.writes || t.contract != typed.Contract) {
		rows, e := r.Query(ctx, t.Block.String(), sql, args...)
		if err != nil && (typed.Writes || fault.Is(e, fault.ReadOnlyQuery) || called != nil) {
			return nil, err // the statement writes, so report why Typed refused it
		}
		if e != nil || !rows.Present() {
			return rows, e
		}
		if err != nil || t.contract != "" && t.contract != typed.Contract {
			if e := t.noteUnrepeatable(sql); e != nil {
				return nil, errors.Join(e, rows.Close())
			}
			return rows, nil
		}
		t.add(typed)
		return rows, nil
	}
	if t.contract != "" && t.contract != typed.Contract {
		return nil, fault.New(fault.NotInTransaction, "Commit first. Or write the other contract through an action that the first one may CALL.", "a transaction writes the tables of one contract, and this one has used %s", t.contract)
	}
	if t.unsigned != "" {
		return nil, t.cannotRepeat(t.unsigned)
	}
	next := *t
	next.add(typed)
	answer, err := next.try(r, at, true)
	if err != nil {
		return nil, err
	}
	if *t = next; called != nil {
		answer = sqlcontract.Answer{} // the answer is that of an earlier statement
	}
	return answer.Result(ctx), nil
}

// onlyReturns reports whether a CALL names a READONLY action that returns rows.
func (t *Transaction) onlyReturns(r *Repository, at branch.Block, c *sqlcontract.CallStatement) bool {
	contract, err := r.ledger.Engine().ContractAt(at.State, c.Contract)
	if err != nil {
		return false // Typed finds the same error
	}
	action := contract.Action(c.Action)
	return action != nil && action.ReadOnly && len(action.Returns) > 0
}

// callReadOnly runs such an action. Commit cannot check its rows, so the transaction must not write.
func (t *Transaction) callReadOnly(ctx context.Context, r *Repository, c *sqlcontract.CallStatement, args []any) (*sqlcontract.Rows, error) {
	call, err := r.callOfStatement(ctx, c, t.Block.String(), args)
	if err != nil {
		return nil, err
	}
	receipt, err := r.CallReadOnly(ctx, t.Block.String(), t.who, call)
	if err == nil {
		err = t.noteUnrepeatable(c.Text)
	}
	if err != nil {
		return nil, err
	}
	return sqlcontract.Answer{Columns: receipt.Columns, Rows: receipt.Rows}.Result(ctx), nil
}

// noteUnrepeatable notes a query that Commit cannot repeat. A transaction that writes must not have one.
func (t *Transaction) noteUnrepeatable(sql string) error {
	if t.writes {
		return t.cannotRepeat(sql)
	}
	t.unsigned = sql
	return nil
}

func (t *Transaction) cannotRepeat(sql string) error {
	return fault.New(fault.NotInTransaction, "Run the query before BEGIN or after COMMIT. Inside the transaction, a query can read only the contract that is written, and use only functions that contracts have: sum and count, but not avg.",
		"this query cannot be part of a transaction that writes, because COMMIT could not check whether its result is still the same: %s", sql)
}

func (t *Transaction) add(s sqlcontract.Typed) {
	t.contract, t.writes = s.Contract, t.writes || s.Writes
	if t.text != "" {
		t.text += "\n"
	}
	t.text += s.Text
	t.args = maps.Clone(t.args) // a copy of the transaction keeps its own
	maps.Copy(t.args, s.Args)
}

// try runs the statements on the block at which the transaction began. more tells that further statements may follow.
func (t *Transaction) try(r *Repository, at branch.Block, more bool) (sqlcontract.Answer, error) {
	now := r.ledger.Now()
	answer, err := t.tryAt(r, at, more, now)
	if err == nil && strings.Contains(t.text, "@") { // @time, for instance
		var later sqlcontract.Answer
		if later, err = t.tryAt(r, at, more, now.Add(time.Second)); err == nil && later.Hash != answer.Hash {
			err = fault.New(fault.NotInTransaction, "Statements may store the time, but must not return it.", "COMMIT could not check a result that depends on the time")
		}
	}
	return answer, err
}

func (t *Transaction) tryAt(r *Repository, at branch.Block, more bool, now time.Time) (sqlcontract.Answer, error) {
	by, err := r.previewSigner(t.Branch)
	if err != nil {
		return sqlcontract.Answer{}, err
	}
	by.account, by.state = t.who, at.State
	d, err := r.beginOnto(by, now, commit.Ordinary, at.ID)
	if err != nil {
		return sqlcontract.Answer{}, err
	}
	defer d.Abort()
	q, err := d.complete(t.call().request())
	if err != nil {
		return sqlcontract.Answer{}, err
	}
	receipt, answer, again, err := t.tryReserving(d, q, more)
	if again && err == nil {
		d.Abort()
		return t.tryAt(r, at, more, now)
	}
	t.lastKey, t.inserted = receipt.LastInsertID()
	answer.Columns = sqlcontract.NamesWithValues(answer.Columns, t.args)
	if err != nil {
		return answer, err
	}
	return answer, receiptError(receipt)
}

// LastInsertID is [sqlcontract.Receipt.LastInsertID] for the last statement that has written.
func (t *Transaction) LastInsertID() (key int64, ok bool) { return t.lastKey, t.inserted }

func (t *Transaction) call() Call {
	return Call{Contract: t.contract, Action: t.text, Args: t.args, Branch: t.Branch, reservation: t.reservation}
}

// Call gives the call that commits the transaction. It gives false if the transaction wrote nothing:
// then there is nothing to sign.
func (t *Transaction) Call(r *Repository) (Call, bool, error) {
	if !t.writes {
		return Call{}, false, nil
	}
	at, err := r.ledger.History().Read(t.Block)
	if err != nil {
		return Call{}, false, err
	}
	answer, err := t.try(r, at, false)
	call := t.call()
	if !answer.Hash.IsZero() {
		call.Preconditions = []sqlcontract.Precondition{{Kind: sqlcontract.AnswerIs, Hash: answer.Hash[:]}}
	}
	return call, err == nil, err
}

// Commit signs the transaction and runs it on the head of the branch. The result is empty if nothing
// was written.
func (t *Transaction) Commit(ctx context.Context, r *Repository, key crypto.Signer) (Result, error) {
	call, writes, err := t.Call(r)
	if err != nil || !writes {
		return Result{}, err
	}
	return r.Call(ctx, key, call)
}

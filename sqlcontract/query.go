package sqlcontract

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// Query runs one read-only SQL statement on the committed state. Contracts are schemas: shop.item,
// aergo_contract.current. The contract's name may be left out if only one contract has such a
// table. args bind ?1, ?2, …; a [Named] argument binds :name, @name or $name. They are float64, or
// what [Param.Value] takes; a time.Time becomes milliseconds unless it meets a date or time. A query may use time, random numbers
// and REAL. A query and the making of a block do not wait for each other.
func (t *Tree) Query(ctx context.Context, sql string, args ...any) (*Rows, error) {
	return t.QueryAt(ctx, objectstore.Hash{}, Past{}, sql, args...)
}

// QueryAt is Query on another state (zero: the committed one), which can also read the past. The
// tree moves to that state, unless the tree is in use (ErrBusy). A repeated lookup by key reads the state map instead.
func (t *Tree) QueryAt(ctx context.Context, root objectstore.Hash, past Past, sql string, args ...any) (*Rows, error) {
	if t.hasFilesBeside(root) { // a busy writer is often ahead of the last durable block
		if rows := t.engine.states().Lookup(ctx, t.engine.pastState(prolly.Load(t.engine.nodes, root)), past.Access, sql, args); rows != nil {
			return rows, nil
		}
	}
	now := func() *query.Stored { return t.engine.states().At(cmp.Or(root, t.Root())) }
	if t.dir == "" {
		if err := t.MoveTo(root); err != nil && past.Access == nil {
			return nil, err
		}
		return t.states(past.Access).Query(ctx, now(), past, sql, args...)
	}

	rows, err := t.query(ctx, root, now, past, sql, args)
	if past.Access != nil && errors.Is(err, ErrBusy) { // the tree is still an index for the tables that read rules filter
		return t.states(past.Access).Query(ctx, now(), past, sql, args...)
	}
	return rows, err
}

// hasFilesBeside reports whether the tree has open files, and another state than root.
func (t *Tree) hasFilesBeside(root objectstore.Hash) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.dir != "" && len(t.open) > 0 && !root.IsZero() && root != t.state.Root()
}

func (t *Tree) query(ctx context.Context, root objectstore.Hash, now func() *query.Stored, past Past, sql string, args []any) (*Rows, error) {
	return t.states(past.Access).Open(ctx, now, past, sql, args, func(open func(query.Source) error) error {
		t.mu.Lock()
		defer t.mu.Unlock()
		if err := t.move(root); err != nil {
			return err
		}
		if t.dir == "" {
			return open(t.engine.queried(t.state))
		}
		return open(&headState{t.engine.pastState(t.state), t})
	})
}

// Rows is the result of a query, read row by row with Next, and Values or Scan. It always shows the same state. Only one goroutine may
// use it. Close it after use. Its methods are documented with it: go doc ./sqlcontract/internal/query Rows
type Rows = query.Rows

// Answer is the result of ad-hoc statements in Try.
type Answer = query.Answer

// Past lets a query read the history: through table functions, and tables AS OF other revisions.
type Past = query.Past

// TableFunction is a table whose rows Go code computes.
type TableFunction = query.TableFunction

// Named is an argument for a parameter with a name.
type Named = ir.Named

// ReadCall is a call of a READONLY action without a transaction.
type ReadCall struct {
	Contract string
	Action   string
	Args     map[string]any // the types of [Param.Value]
	Account  objectstore.Account
	Block    Block  // values of @height, @time and @created, and the state to read (Parent)
	GasLimit uint64 // zero: DefaultGas
	Observe  Observer
	// Client may be the context of a server's client, against whose memory budget the call then counts.
	Client context.Context
}

// CallReadOnly runs a READONLY action on the committed state without a transaction; @txid is all
// zeros. The receipt is like a transaction's, also for a failure. The error is AG0401 if there is
// no such contract and AG0402 if the action is not READONLY.
func (t *Tree) CallReadOnly(c ReadCall) (Receipt, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.move(c.Block.Parent); err != nil {
		return Receipt{}, err
	}
	d, err := t.find(t.state.Get, c.Contract)
	if err != nil {
		return Receipt{}, err
	}
	if d == nil {
		return Receipt{}, ir.NoContractError(c.Contract)
	}
	if a := d.contract.Action(c.Action); a != nil && !a.ReadOnly {
		return Receipt{}, fault.New(fault.CallerNotAllowed, "Call the action in a signed transaction.", "action %s.%s is not READONLY, so a query cannot call it", c.Contract, c.Action)
	}
	q := Request{Contract: c.Contract, Action: c.Action, Args: c.Args}
	if err := t.engine.convert(t.state, &q); err != nil {
		return Receipt{}, err
	}
	c.Args = q.Args
	c.GasLimit = cmp.Or(c.GasLimit, DefaultGas)
	m, trace := c.Block.newMeter(min(c.GasLimit, MaxGas)), newTrace(c.Observe)
	var r *run
	var f *failure
	for {
		r = &run{tree: t, args: c.Args, account: c.Account, block: c.Block, ledger: t.ledger, created: c.Block.Time,
			meter: m, trace: trace, activation: activation{caller: string(c.Account), vars: map[string]any{}}}
		r.readMemory.chargeUntilDone(c.Client)
		err = r.call(d, c.Action, nil)
		r.readMemory.release()
		if f := r.meter.undecided(err); f != nil {
			err = f
		}
		trace.close(r, err)
		r.hideValue(c.Action, err)
		for _, at := range r.touched {
			t.release(at.db)
		}
		if m = r.meter; err != txfail.TooLong || !m.raise() {
			break
		}
		m.keepHashed(0)
	}
	if err != nil && !errors.As(err, &f) {
		return Receipt{}, fmt.Errorf("calling %s.%s: %w", c.Contract, c.Action, err)
	}
	answer := Receipt{Status: StatusOK, Gas: r.meter.gas()}
	if f != nil {
		answer.Status, answer.Code, answer.Text = StatusFailed, f.Code, f.Text
	} else {
		answer.Said = r.output
	}
	return answer, nil
}

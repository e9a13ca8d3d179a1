package repo

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Transaction has the statements between BEGIN and COMMIT. They see one block and their own writes. Others see the writes only after Commit.
//
// Commit signs the statements as one call if they can be replayed. A merge runs them again, and excludes the call if a statement then returns other rows or
// changes another number of rows. Any other transaction is signed as the rows that it has changed. The
// statements of a migration may change any number of rows in a merge, unless the client has read stored rows before.
//
// A transaction waits for those before it that use the same contracts, and misses none of their writes. So end it with Commit or Rollback. If it is
// idle for five seconds, or has only read and is older than one second, others go ahead. Commit then fails (AG0444) if they have changed what it has read,
// so no update is lost. The locks of Lock and FOR UPDATE last until its end. With [Transaction.SetIsolation] it locks only
// rows, and its queries are not signed.
//
// A Transaction can outlive the Repository. It is not safe for concurrent use. A copy of the struct is a savepoint: later statements on the original do not
// affect it. Commit and Rollback end the transaction with all its copies, whose methods then fail with ErrTxDone.
type Transaction struct {
	Branch string           // its name; Begin puts that of the current branch for an empty one
	Block  objectstore.Hash // the block that it sees
	// Authorize is asked before a statement writes or locks a contract. It may be nil.
	Authorize func(contract string) error
	// Unshared keeps a contract that Deploy creates from the editors of the ledger's team.
	Unshared bool
	// RowsGasLimit, unless it is 0, is the gas limit of the calls that sign changed rows.
	RowsGasLimit uint64
	// ReplacesList is as in UnitOptions, for tables that number their rows or generate their keys.
	ReplacesList bool

	*begun
	log      rowset.Log // all its changes
	parts    []part     // before the open one
	open     part
	unsigned string              // a query that no replay could check
	last     sqlcontract.Receipt // of its last write
	deferred bool
	bytes    int // of the rows and statements that it keeps, see charge

	recordsMigration bool // it has inserted into one of migrationTables
	needsReplay      bool // see RequireReplay

	claims   int           // how many row locks it has
	selected *selectedRows // the last ones
	touched  *touches
}

// begun is what all copies of a transaction share.
type begun struct {
	who     objectstore.Account // @caller
	created time.Time           // now()
	engine  uint64
	alone   bool // see Alone
	reads   bool // its client has seen rows
	sawRows bool // some of them came from a table, and not from the values of an INSERT

	target branch.Record // the branch at Begin; empty for another kind of revision
	ended  atomic.Bool

	stateAt, state objectstore.Hash // the block that it sees, and its state

	provisional *ledger.Ledger // the last view with provisional blocks that had its block, or nil; it keeps their states in memory

	follows bool // see Refresh
	earlier []reading
	locked  []string // the contracts that it may write

	startedAt time.Time // by the clock of the process, see touchedRows
	isolation Isolation
	joined    []string // the contracts in which it locks rows

	owner *txlock.Owner
	claim *rowClaim // nil unless all its statements have updated one row each
	used  []string  // the contracts that it has read or written
	on    *openedOn // nil until its first statement

	memory membudget.Hold
}

// Begin begins a transaction on a branch (empty: the one that is current now) for an account.
func (r *Repository) Begin(branch string, who objectstore.Account) (*Transaction, error) {
	t := &Transaction{Branch: branch, begun: &begun{who: who, created: r.ledger.Now(), startedAt: time.Now()}}
	err := r.admit(context.Background(), &t.Branch)
	if err != nil {
		return t, err
	}
	if t.Block, err = r.ledger.Resolve(t.Branch); err != nil {
		return t, err
	}

	t.noteView(r)
	t.target, _ = r.ledger.Record(t.Branch) // a write reports that it is no branch
	t.engine, err = r.ledger.CurrentEngine()
	return t, err
}

// checkActive fails if the transaction has ended, or the repository is closed.
func (t *Transaction) checkActive(r *Repository) error {
	if t.begun != nil && t.ended.Load() {
		return ErrTxDone
	}
	return r.checkOpen()
}

// Alone says that the transaction stands for one statement outside BEGIN, so a replay may give it another result. It returns t.
func (t *Transaction) Alone() *Transaction {
	t.alone = true
	return t
}

// AsRows makes Commit sign the rows that the transaction changes in place of its statements, as far as their tables allow it. A merge then
// brings only the cells that have changed, whatever else the statements have assigned. It returns t.
func (t *Transaction) AsRows() *Transaction {
	t.open.noText = true
	return t
}

// Began returns the time of Begin, which is the value of now().
func (t *Transaction) Began() time.Time { return t.created }

// Rollback ends the transaction, and lets those that wait for it go on. After Commit it does nothing.
func (t *Transaction) Rollback() {
	if t.begun == nil {
		t.begun = &begun{}
	}
	t.ended.Store(true)
	t.releaseMemory()
	t.release()
}

// release gives up the locks and the workspace.
func (t *Transaction) release() {
	if t.begun != nil && t.on != nil {
		t.owner.Release()
		t.on.r.pipeline.Scratch().Forget(t.begun)
	}
}

// openedOn has what a transaction looks up once for each open repository.
type openedOn struct {
	signer
	branch   string
	isBranch bool
	reserve  func(sqlcontract.KeyNeed) (sqlcontract.KeySpan, error)
	proposed map[string]objectstore.Account // by contract, see sqlcontract.Request.ProposedTo
}

// enter begins a statement. Unless it fails, the caller must let the owner rest.
func (t *Transaction) enter(r *Repository) error {
	if err := t.checkActive(r); err != nil {
		return err
	}
	if t.begun == nil { // a program has filled in the struct
		fresh, err := r.Begin(t.Branch, "")
		if t.begun, t.Branch = fresh.begun, fresh.Branch; err != nil {
			return err
		}
	}
	if !t.owner.Of(&r.locks) {
		t.owner, t.on = r.locks.NewOwner(), nil
	}
	if t.on == nil || t.on.branch != t.Branch {
		rec, err := r.ledger.Record(t.Branch) // a write reports that it is no branch
		t.on = &openedOn{signer: signer{r: r.live(), identity: identity{account: t.who}, record: rec}, branch: t.Branch, isBranch: err == nil, proposed: map[string]objectstore.Account{}}
		t.on.reserve = t.on.reserveOne(sqlcontract.Request{Account: t.who, Created: t.created})
	}
	if err := t.FollowPresent(r); err != nil {
		return err
	}
	if t.stateAt != t.Block {
		at, err := r.ledger.History().Read(t.Block)
		if err != nil {
			return err
		}
		t.state, t.stateAt = at.State, at.ID
	}
	t.owner.Busy()
	return nil
}

// Lock waits until the transaction may write some contracts, as BEGIN IMMEDIATE and LOCK TABLE do. It keeps them until it ends, also while it is idle.
// Lock returns the owner of its locks.
func (t *Transaction) Lock(ctx context.Context, r *Repository, contracts ...string) (*txlock.Owner, error) {
	if err := t.enter(r); err != nil {
		return nil, err
	}
	defer t.owner.Rest()
	if txlock.IsImplicit(ctx) {
		return t.owner, t.lock(ctx, r, txlock.Write, contracts...)
	}
	return t.owner, t.lockExplicitly(ctx, r, contracts)
}

func (t *Transaction) lockExplicitly(ctx context.Context, r *Repository, contracts []string) error {
	err := t.lock(ctx, r, txlock.Write, contracts...)
	if err == nil && len(contracts) > 0 {
		t.owner.Keep()
	}
	return err
}

// lock waits for contracts, and moves on to the head of the branch unless that changes what the transaction has seen.
func (t *Transaction) lock(ctx context.Context, r *Repository, mode txlock.Mode, contracts ...string) error {
	if t.locksRows() && mode == txlock.Read {
		t.noteUsed(contracts...)
		return nil
	}
	if t.locksRows() {
		t.owner.Keep()
	}

	if err := t.catchUp(ctx, r); err != nil {
		return err
	}
	t.claim = nil
	var fresh []string
	for _, name := range contracts {
		known := slices.Contains(t.used, name)
		if !t.on.isBranch || known && mode == txlock.Read {
			continue
		}
		if mode == txlock.Write || t.authorize(name) == nil { // who cannot write keeps nobody waiting
			if err := t.owner.Lock(ctx, t.keyOf(name), mode); err != nil {
				return err
			}
		}
		if !known {
			fresh = append(fresh, name)
		}
	}
	var err error
	followsHead := t.follows && !t.writes() || t.isolation == ReadCommitted
	if len(fresh) > 0 || mode == txlock.Write && followsHead && t.on.isBranch {
		err = t.advance(r)
	}
	if t.used = append(t.used, fresh...); mode == txlock.Write {
		t.locked = slices.Compact(append(t.locked, contracts...))
	}
	return err
}

func (t *Transaction) authorize(contract string) error {
	if t.Authorize == nil {
		return nil
	}
	return t.Authorize(contract)
}

// Query runs one statement in the transaction: a query, an INSERT, UPDATE or DELETE, or a CALL. A
// statement that fails changes nothing, and the transaction goes on. A SELECT may end with FOR UPDATE or another
// locking clause of PostgreSQL. Close the rows.
func (t *Transaction) Query(ctx context.Context, r *Repository, sql string, args ...any) (rows *sqlcontract.Rows, err error) {
	if err := t.enter(r); err != nil {
		return nil, err
	}
	defer t.owner.Rest()
	if t.isolation == ReadCommitted && !t.follows { // otherwise the caller refreshes
		if err := t.advance(r); err != nil {
			return nil, err
		}
	}
	if sql, err = t.lockSelected(ctx, r, sql, args); err != nil {
		return nil, err
	}
	if !t.checksReads() && isSelect(sql) {
		return t.readUnchecked(ctx, r, sql, args)
	}

	called, _ := sqlcontract.ParseCall(sql) // Typed reports what is wrong with it
	if called != nil && t.onlyReturns(r, called) {
		return t.callReadOnly(ctx, r, called, args)
	}
	s, refused := t.prepare(ctx, r, sql, args)
	if fault.IsLocalFailure(refused) {
		return nil, refused
	}
	if refused == nil && s.Writes {
		return t.write(ctx, r, s)
	}
	if err := t.lock(ctx, r, txlock.Read, r.ledger.Engine().ContractsIn(t.state, sql)...); err != nil {
		return nil, err
	}
	if rows, err = t.read(ctx, r, sql, args); err != nil {
		if refused == nil && t.writes() { // a step of an action, such as REQUIRE
			return t.write(ctx, r, s)
		} else if refused != nil && (called != nil || fault.Is(err, fault.ReadOnlyQuery) || sqlcontract.Writes(sql)) {
			err = refused
		}
		return nil, err
	}
	if rows.Present() {
		replayable := refused == nil && t.readsOpenTables(r, s)
		if err := t.charge(ctx, t.open.textBytes(s.Text, s.Args)); err != nil {
			return nil, errors.Join(err, rows.Close())
		}
		t.noteRead(sql, s, replayable, rows)
	}
	return rows, nil
}

// isSelect reports whether a text is one SELECT. It misses some, such as those that begin with WITH.
func isSelect(sql string) bool {
	const verb = "SELECT "
	return len(sql) > len(verb) && strings.EqualFold(sql[:len(verb)], verb) && !strings.Contains(sql, ";")
}

// readUnchecked runs a query that the commit will not repeat, so it need not be compiled for a contract.
func (t *Transaction) readUnchecked(ctx context.Context, r *Repository, sql string, args []any) (*sqlcontract.Rows, error) {
	rows, err := t.read(ctx, r, sql, args)
	if err == nil && rows.Present() {
		t.noteUsed(rows.Contracts()...)
		t.reads, t.sawRows = true, true
	}
	return rows, err
}

// Peek runs a query on what the transaction sees. The transaction does not depend on the result, so use it only to describe a query.
func (t *Transaction) Peek(ctx context.Context, r *Repository, sql string, args ...any) (*sqlcontract.Rows, error) {
	if err := t.enter(r); err != nil {
		return nil, err
	}
	defer t.owner.Rest()
	return t.read(ctx, r, sql, args)
}

// QueryBefore runs a query without the writes that came after earlier was copied from t. No replay could check its result, so the
// transaction is then signed as the rows that it has changed. A locking clause must name only tables that those writes have not changed.
func (t *Transaction) QueryBefore(ctx context.Context, r *Repository, earlier *Transaction, sql string, args ...any) (*sqlcontract.Rows, error) {
	if err := t.enter(r); err != nil {
		return nil, err
	}
	defer t.owner.Rest()
	sql, err := t.lockSelected(ctx, r, sql, args)
	if err != nil {
		return nil, err
	}
	if err := t.lock(ctx, r, txlock.Read, r.ledger.Engine().ContractsIn(t.state, sql)...); err != nil {
		return nil, err
	}

	then := *t
	then.log = earlier.log
	rows, err := then.read(ctx, r, sql, args)
	if err != nil {
		return nil, err
	}
	t.unsigned, t.reads, t.sawRows = sql, true, true
	return rows, nil
}

func (t *Transaction) writes() bool { return t.open.writes || len(t.parts) > 0 }

func (t *Transaction) read(ctx context.Context, r *Repository, sql string, args []any) (*sqlcontract.Rows, error) {
	ctx = sqltype.WithNow(ctx, t.created.Truncate(time.Millisecond)) // as in a signed header
	if t.log == (rowset.Log{}) {
		return r.Query(ctx, t.Block.String(), sql, args...)
	}
	access, err := r.ledger.Access()
	if err != nil {
		return nil, err
	}

	past := sqlcontract.Past{Access: access, Load: func() sqlcontract.Past { return pastOf(r.ledger, t.Block, access) }}
	rows, err := t.lookUp(ctx, r, access, sql, args)
	if rows != nil || err != nil {
		return rows, err
	}
	err = t.inWorkspace(r, func(w *sqlcontract.Workspace) (err error) {
		rows, err = w.Query(ctx, past, sql, args...)
		return err
	})
	return rows, err
}

// lookUp tries to answer a query without a workspace, which pays only while the log is short. It returns nil if it cannot.
func (t *Transaction) lookUp(ctx context.Context, r *Repository, access *sqlcontract.Access, sql string, args []any) (*sqlcontract.Rows, error) {
	if !t.log.IsShort() {
		return nil, nil
	}
	net, err := t.log.NetSince(rowset.Log{})
	if err != nil {
		return nil, err
	}

	changes := slicesx.Map(net, func(c rowset.Change) sqlcontract.RowChange { return sqlcontract.RowChange(c) })
	return r.ledger.Engine().LookUp(ctx, t.state, changes, access, sql, args...), nil
}

// inWorkspace runs fn on a workspace that has the transaction's changes.
func (t *Transaction) inWorkspace(r *Repository, fn func(*sqlcontract.Workspace) error) error {
	use := commit.Use{User: t.begun, Branch: t.target.ID}
	if t.isolation == ReadCommitted && len(t.joined) > 0 {
		use.Follows = t.joined[0]
	}
	return r.pipeline.Scratch().WithWorkspace(use, func(w *sqlcontract.Workspace) error {
		if w.Has(t.state, t.log) {
			return fn(w)
		}
		rec, err := r.ledger.Record(t.Branch)
		if err != nil {
			return err
		}
		at, err := r.ledger.History().ReadStored(t.Block)
		if err != nil {
			return err
		}

		from := r.pipeline.Origin(rec.ID, r.slow)
		block := sqlcontract.Block{Parent: t.state, Branch: rec.ID, Number: uint64(at.Number) + 1, Time: max(at.Time, t.created.UnixMilli()), Engine: t.engine}
		block.Team = r.ledger.Standing // a workspace can outlive a directory
		block.IsOpen = r.ledger.IsOpen
		if err := w.MoveTo(block, t.log, from); err != nil {
			return err
		}
		return fn(w)
	})
}

// statement is a prepared statement of a transaction.
type statement struct {
	sqlcontract.Typed
	once       bool // it cannot be replayed
	restricted bool // read rules hide a part of its contract, so its row changes must not be signed
}

func (t *Transaction) prepare(ctx context.Context, r *Repository, sql string, args []any) (s statement, err error) {
	if t.hasDeployed() {
		err = t.inWorkspace(r, func(w *sqlcontract.Workspace) (err error) {
			s.Typed, s.once, err = w.TypedContext(ctx, sql, args...)
			return err
		})
		return s, err
	}
	s.Typed, s.once, err = r.ledger.Engine().TypedOnceContext(ctx, t.state, sql, args...)
	return s, err
}

// onlyReturns reports whether a CALL names a READONLY action that returns rows.
func (t *Transaction) onlyReturns(r *Repository, c *sqlcontract.CallStatement) bool {
	contract, err := r.ledger.Engine().ContractAt(t.state, c.Contract)
	if err != nil {
		return false // Typed finds the same error
	}
	action := contract.Action(c.Action)
	return action != nil && action.ReadOnly && len(action.Returns) > 0
}

// CallReadOnly runs a READONLY action on what the transaction sees. As with Peek, the transaction does not depend on the result.
func (t *Transaction) CallReadOnly(ctx context.Context, r *Repository, c Call) (sqlcontract.Receipt, error) {
	if err := t.enter(r); err != nil {
		return sqlcontract.Receipt{}, err
	}
	defer t.owner.Rest()
	if err := checkNamedRevision(r.ledger, c.Branch, t.Branch); err != nil {
		return sqlcontract.Receipt{}, err
	}
	return t.runReadOnly(ctx, r, c)
}

func (t *Transaction) runReadOnly(ctx context.Context, r *Repository, c Call) (receipt sqlcontract.Receipt, err error) {
	if !t.writes() {
		return r.callReadOnly(ctx, t.Block.String(), t.Branch, t.who, c)
	}
	if err := r.ledger.CheckUnrestricted("call an action on rows that are not committed"); err != nil {
		return receipt, err
	}
	err = t.inWorkspace(r, func(w *sqlcontract.Workspace) (err error) {
		receipt, err = w.CallReadOnly(sqlcontract.ReadCall{Contract: c.Contract, Action: c.Action, Args: c.Args, Account: t.who, Client: ctx})
		return cmp.Or(err, receiptError(receipt))
	})
	return receipt, err
}

// callReadOnly runs a CALL for which onlyReturns holds.
func (t *Transaction) callReadOnly(ctx context.Context, r *Repository, c *sqlcontract.CallStatement, args []any) (*sqlcontract.Rows, error) {
	if err := t.lock(ctx, r, txlock.Read, c.Contract); err != nil {
		return nil, err
	}
	call, err := callOfStatement(r.ledger, c, t.Block.String(), args, func(sql string, args ...any) (*sqlcontract.Rows, error) { return t.read(ctx, r, sql, args) })
	if err != nil {
		return nil, err
	}
	receipt, err := t.runReadOnly(ctx, r, call)
	if err != nil {
		return nil, err
	}
	t.noteRead(c.Text, statement{}, false, nil)
	return sqlcontract.Answer{Columns: receipt.Columns, Rows: receipt.Rows}.Result(ctx), nil
}

// Alter is [ledger.Ledger.Alter] on what the transaction sees. Deploy applies the result.
func (t *Transaction) Alter(r *Repository, d sqlcontract.Draft, sql string) (next sqlcontract.Draft, err error) {
	if err := t.checkActive(r); err != nil {
		return d, err
	}
	if err := r.ledger.CheckUnrestricted("change tables"); err != nil {
		return d, err
	}
	if !t.writes() {
		return t.alterUnchanged(r, d, sql)
	}
	if err := t.enter(r); err != nil {
		return d, err
	}
	defer t.owner.Rest()
	return next, t.inWorkspace(r, func(w *sqlcontract.Workspace) error {
		next, err = w.Alter(d, sql)
		return err
	})
}

// alterUnchanged is Alter for a transaction that has not written. Unlike Ledger.Alter, it leaves the check of references to the commit.
func (t *Transaction) alterUnchanged(r *Repository, d sqlcontract.Draft, sql string) (sqlcontract.Draft, error) {
	state, err := r.ledger.StateOf(t.Block.String())
	if err != nil {
		return d, err
	}
	return r.ledger.Engine().Alter(state, d, sql)
}

// Deployed returns the newest version of each contract that the transaction has deployed.
func (t *Transaction) Deployed() map[string]*sqlcontract.Contract {
	deployed := map[string]*sqlcontract.Contract{}
	for _, p := range t.parts {
		if p.deploys != nil {
			deployed[p.deploys.Name] = p.deploys
		}
	}
	return deployed
}

func (t *Transaction) hasDeployed() bool {
	return slices.ContainsFunc(t.parts, func(p part) bool { return p.deploys != nil })
}

// HasDeferred reports whether a deferred foreign key was violated after one of the statements. A later one may have repaired that.
func (t *Transaction) HasDeferred() bool { return t.deferred }

// LastInsertID is [sqlcontract.Receipt.LastInsertID] for the last statement that has written.
func (t *Transaction) LastInsertID() (key int64, ok bool) { return t.last.LastInsertID() }

package sqlcontract

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/adhoc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/changeset"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sequence"
)

// A Workspace runs the statements of an open transaction, each once, on a working tree of its own. It is a cache: a transaction is a stored state and a log
// of changes, and MoveTo brings any workspace there. It is not safe for concurrent use.
type Workspace struct {
	tree    *Tree
	block   Block      // its Parent is the stored state; zero if the tree's state is unknown
	log     rowset.Log // the changes since then
	session *Session   // has the last of these changes, which the tree's state lacks; may be nil
	// unlisted has the changes of a large step, which the session has only in SQLite. It may be nil. Most such steps are the last of their
	// transaction, so a state with their rows is computed only if another step or a query follows.
	unlisted iter.Seq2[rowset.Change, error]

	contract  string // of the last step
	handOvers int    // to other states, since SQLite's transaction began
}

// OpenWorkspace opens a workspace. Its folder is of no use afterwards.
func OpenWorkspace(o Options) (*Workspace, error) {
	t, err := OpenTree(o)
	if err != nil {
		return nil, err
	}
	t.unstored = true
	return &Workspace{tree: t}, nil
}

// Close closes the files.
func (w *Workspace) Close() error {
	err := w.rollback()
	for _, db := range w.tree.open {
		err = errors.Join(err, db.close())
	}
	return err
}

func (w *Workspace) rollback() error {
	s := w.session
	w.session, w.unlisted, w.block.Parent = nil, nil, objectstore.Hash{}
	if s == nil {
		return nil
	}
	return s.Rollback()
}

// sessionFor returns the session for a step. An inherited SQLite transaction serves only statements of its own contract.
func (w *Workspace) sessionFor(step Input) (_ *Session, err error) {
	s := w.session
	inherits := s != nil && s.inherited != nil
	needsOwn := inherits && (step.Kind != KindCall || step.Contract != s.inherited.contract.Name || w.handOvers >= maxHandOvers)
	if needsOwn || w.unlisted != nil {
		err = w.flush()
	}
	if w.session == nil && err == nil {
		err = w.begin()
	}
	w.contract = step.Contract
	return w.session, err
}

func (w *Workspace) begin() (err error) {
	w.handOvers = 0
	w.session, err = w.tree.Begin(w.block)
	return err
}

// flush moves the changes of the session to the tree, where queries see them.
func (w *Workspace) flush() error {
	s := w.session
	if s == nil {
		return nil
	}
	state, err := s.next()
	if err == nil && w.unlisted != nil {
		state, err = changeset.AdvanceBy(state, w.unlisted)
	}
	if err != nil {
		return errors.Join(err, w.rollback())
	}
	w.unlisted = nil
	if w.session = nil; s.violatesDeferred() {
		err, w.tree.state = s.Rollback(), state // SQLite would not commit, so the next use writes the rows again
		return err
	}
	s.sealed = &Sealed{state: state}
	return s.Commit()
}

func (s *Session) violatesDeferred() bool {
	return slices.ContainsFunc(s.began, func(db *database) bool { return db.conn != nil && db.conn.DeferredFKs() })
}

func (w *Workspace) catalog() catalog { return catalog{engine: w.tree.engine, state: w.tree.state} }

// Typed is Engine.TypedOnceContext in the workspace.
func (w *Workspace) Typed(sql string, args ...any) (t Typed, once bool, err error) {
	return w.TypedContext(context.Background(), sql, args...)
}

// TypedContext is Typed, but the end of ctx stops the compiler.
func (w *Workspace) TypedContext(ctx context.Context, sql string, args ...any) (t Typed, once bool, err error) {
	return clientCatalog{w.catalog(), ctx}.typed(sql, args)
}

// CallReadOnly is Tree.CallReadOnly in the workspace.
func (w *Workspace) CallReadOnly(c ReadCall) (Receipt, error) {
	if err := w.flush(); err != nil {
		return Receipt{}, err
	}
	c.Block = w.block
	return w.tree.CallReadOnly(c)
}

// Alter is Engine.Alter in the workspace.
func (w *Workspace) Alter(d Draft, sql string) (Draft, error) {
	if err := w.flush(); err != nil {
		return d, err
	}
	return adhoc.ApplyDDL(withoutPlain{w.catalog()}, d, sql)
}

// Query is Tree.QueryAt in the workspace.
func (w *Workspace) Query(ctx context.Context, past Past, sql string, args ...any) (*Rows, error) {
	if err := w.flush(); err != nil {
		return nil, err
	}
	return w.tree.query(ctx, objectstore.Hash{}, func() *query.Stored { return w.tree.engine.pastState(w.tree.state) }, past, sql, args)
}

// LookUp tries to answer a query of a transaction without a workspace, from its stored state and its net changes. It returns nil unless
// the query is a repeated one that finds at most one row by its primary key.
func (e *Engine) LookUp(ctx context.Context, state objectstore.Hash, changes []RowChange, access *Access, sql string, args ...any) *Rows {
	rows := slicesx.Map(changes, func(c RowChange) rowset.Change { return rowset.Change(c) })
	if slices.ContainsFunc(rows, isOfDeploy) {
		return nil
	}

	on := e.pastState(prolly.Load(e.nodes, state))
	on.Changes = rows
	return e.states().Lookup(ctx, on, access, sql, args)
}

// Draws has the keys that the statements of a transaction have generated so far.
type Draws = sequence.Draws

// Input is a statement or a deploy for a workspace.
type Input struct {
	Request      // needs no Complete
	Once    bool // see Engine.TypedOnceContext
	// After is the Answer.Hash of the statements before it in the same call.
	After objectstore.Hash
	// Draws is the Effect.Draws of the previous statement with the same Reservation, or nil. Reserve gives it one more key, or none.
	Draws   *Draws
	Reserve func(KeyNeed) (KeySpan, error)
	// ListsRows asks for Effect.Rows.
	ListsRows bool
	// KeepsExecution asks for Effect.Execution. With OneRow and Reads of its Typed, a block can reuse it after other rows have changed.
	KeepsExecution, OneRow bool
	Reads                  []string
}

// Effect is the result of a Input.
type Effect struct {
	Receipt  Receipt
	Answer   Answer
	Log      rowset.Log // with its changes
	Draws    *Draws
	Used     []string // the contracts that it has used
	Size     int      // of its changes, see rowset.Change.Size
	Gas      uint64   // with the work that no receipt counts
	NoRows   string   // why its changes cannot be signed as row changes, or ""
	Deferred bool     // it leaves a deferred foreign key violated
	// Settled says that the end of a call has nothing left to check for it, and that it does not raise the price of other statements.
	Settled bool
	Row     string           // the state key of the row that it has updated, if it has matched and changed no other
	Code    objectstore.Hash // of the contract, if Row is set

	Rows         []RowChange // that it has written, also with their old values; see Input.ListsRows
	RowsUnlisted bool        // they were too many for Rows

	Writes         []RowWrite // of a statement, see Session.Writes
	WritesUnlisted bool       // they were too many for Writes

	Execution *Execution // nil unless a block may reuse it
}

// flushRows is the number of changed rows from which the state map, which is more compact, takes them.
const flushRows = 20_000

// Run runs a step. The constraints that hold at the end of a transaction are not checked for a statement. If the step fails, the workspace stays as it was.
func (w *Workspace) Run(ctx context.Context, step Input) (e Effect, err error) {
	s, err := w.sessionFor(step)
	if err != nil {
		return e, err
	}
	tx, err := w.transactionOf(step.Request)
	if err != nil {
		return e, err
	}
	s.open = &openStep{Input: step, ctx: ctx}
	defer s.open.runs.Discard()
	s.tried, s.more, s.effort, s.tally, s.libraries = &e.Answer, step.Kind == KindCall, 0, tally{}, libraries{}
	s.memory.charge(ctx)
	var listRows func([]RowChange) string
	if step.ListsRows {
		listRows = func(written []RowChange) string {
			e.Rows, e.RowsUnlisted = written, s.open.runs.Len() > 0
			return ""
		}
	}
	done, f, err := s.execute(tx, listRows)
	s.memory.release() // the caller counts what the transaction keeps
	if s.broken = cmp.Or(ctx.Err(), s.open.spillError, err); s.broken != nil {
		return e, cmp.Or(w.rollback(), s.broken)
	}
	if e.Receipt, e.Draws, e.Gas = done.receipt, cmp.Or(s.open.drawn, step.Draws), s.effort; f != nil {
		return e, nil
	}
	if e.Used = []string{step.Contract}; len(s.touched) > 1 {
		e.Used = slices.Sorted(maps.Keys(s.touched))
	}
	db := s.touched[step.Contract]
	e.WritesUnlisted = s.open.writesUnlisted
	if !e.WritesUnlisted {
		e.Writes = s.lastWrites
	}
	e.Deferred = s.violatesDeferred()
	e.Settled = step.Kind == KindCall && len(s.touched) == 1 && len(db.contract.Invariants) == 0 && !e.Deferred && e.Draws == nil && s.open.tier == 0
	if rows := done.rows; len(rows) == 1 && s.open.runs.Len() == 0 && e.Answer.Changed == 1 && rows[0].Old != nil && rows[0].New != nil {
		e.Row, e.Code = string(rows[0].Key), db.contract.Code
	}

	execution, before := s.open.execution, w.log
	if err := w.keep(&e, db, done.rows); err != nil {
		return e, errors.Join(err, w.rollback())
	}
	if execution != nil {
		execution.state, execution.before, execution.after = w.block.Parent, before, e.Log
		e.Execution = execution
	}
	return e, nil
}

// keep adds the changes of the session's step to the workspace and to the step's effect. rows are those that the step has not spilled, and db is
// the database of its contract.
func (w *Workspace) keep(e *Effect, db *database, rows []RowChange) error {
	s := w.session
	step, before := s.open, w.log
	size := slicesx.Sum(rows, func(r RowChange) int { return rowset.Change(r).Size() })
	isLarge := step.Kind == KindCall && (step.runs.Len() > 0 || size > spillSize)
	if !isLarge {
		s.lay(rows...)
	}
	if !isLarge && (step.Kind == KindDeploy || len(s.overlay.Rows()) > flushRows) {
		if err := w.flush(); err != nil {
			return err
		}
	}

	logged := stepLog{Effect: e, db: db}
	e.Log = before
	err := logged.addAll(&step.runs, rows, isLarge || w.session == nil)
	if errors.Is(err, rowset.ErrGap) {
		s.capture.mismatch = step.Contract // the rollback discards the file
	}
	if err != nil {
		return err
	}
	w.log = e.Log
	if isLarge {
		w.unlisted, _ = w.log.ReadSince(before)
	}
	return nil
}

// openStep is the step that a session of a workspace runs.
type openStep struct {
	Input
	ctx   context.Context
	drawn *Draws // by its last attempt
	tier  int    // of its last attempt

	writesUnlisted bool       // see Effect.WritesUnlisted
	execution      *Execution // of its last attempt; may be nil

	runs       rowset.Runs // the changes that its last attempt has spilled
	spillError error
}

// transactionOf returns a transaction without a signature. That of a statement is not even encoded.
func (w *Workspace) transactionOf(q Request) (tx VerifiedTransaction, err error) {
	if q.GasLimit = MaxGas; q.Kind == KindDeploy {
		if err := w.tree.engine.complete(w.tree.state, &q); err != nil {
			return tx, err
		}
		return (&Verifier{ledger: q.Ledger}).unsigned(q, nil)
	}
	d, err := w.session.find(q.Contract)
	if d == nil {
		return tx, cmp.Or(err, ir.NoContractError(q.Contract))
	}
	tx = VerifiedTransaction{id: q.Reservation.Seed, args: q.Args, raw: Transaction{Blind: q.Reservation.Seed[:]}, header: Header{
		Kind: KindCall, Contract: q.Contract, Action: q.Action, Account: q.Account, Created: q.Created.UnixMilli(), GasLimit: MaxGas, Owners: []objectstore.Account{d.owner},
	}}
	if q.ProposedTo != "" {
		tx.header.Extensions, err = tx.header.Extensions.With(proposalExtension, q.ProposedTo)
	}
	return tx, err
}

// EncodeRowChanges returns the RowsArg for changes of a contract's rows.
func EncodeRowChanges(c *Contract, rows []rowset.Change) ([]byte, error) {
	return rowset.Encode(rows, func(contract, table string) (rowset.Layout, error) {
		if t := c.TableStoredAs(table); t != nil && contract == c.Name {
			return ir.SignedLayout(t), nil
		}
		return rowset.Layout{}, fault.New(fault.NotDeployed, "", "contract %s has no table %s.%s", c.Name, contract, table)
	})
}

// cancelled tells whether the client of a workspace has stopped the run, which may be nil.
func (r *run) cancelled() bool {
	return r != nil && r.s != nil && r.s.open != nil && r.s.open.ctx.Err() != nil
}

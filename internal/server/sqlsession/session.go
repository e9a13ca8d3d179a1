package sqlsession

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession/plainsql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Target says where a statement runs, and how its writes are committed.
type Target struct {
	Repository *repo.Repository
	Revision   string              // what statements read, and the branch that they write unless Unwritable is set
	Account    objectstore.Account // the value of @caller

	// Caller is set if the client may not read Revision.
	Caller Caller

	// Unwritable is the error for every write, such as when Revision is a past state. It is nil if the client may write.
	Unwritable error
	// ReadOnly makes READ ONLY the default access mode.
	ReadOnly bool
	// More says that further statements of the same batch may follow. A write then begins an implicit transaction.
	More bool
	// RowLocks makes transactions lock rows instead of contracts. Isolation is then their default level; zero means repo.ReadCommitted.
	RowLocks  bool
	Isolation repo.Isolation

	// Submit signs a call and commits it.
	Submit func(repo.Call) (repo.Result, error)
	// SignsElsewhere says that Submit only keeps the call for another signer. There is no second try then, so a commit tries its call first.
	SignsElsewhere bool
	// ExplainCommit may reword the error of a commit, while [Session.Inspect] still sees the transaction's writes. It can get its own result
	// again, and may be nil.
	ExplainCommit func(error) error
	// Alter runs CREATE, ALTER and DROP statements as one deploy, and signs [Session.Message] into it. If it is nil, they need a
	// transaction, and Submit gets the deploy.
	Alter func(statements ...string) error
	// MayAlter is asked before such a statement. It may be nil.
	MayAlter func() error
	// Authorize is asked before a statement of a transaction writes a contract. It may be nil.
	Authorize func(contract string) error
	// Unshared keeps the contracts that a transaction creates from the editors of the ledger's team.
	Unshared bool
	// CallReadOnly runs a READONLY action at a revision. If it is nil, the repository does.
	CallReadOnly func(revision string, call repo.Call) (sqlcontract.Receipt, error)
}

// Result is the result of a statement.
type Result struct {
	// Rows is nil if the statement has no columns. Otherwise the caller closes it.
	Rows *sqlcontract.Rows
	// Submitted is set if Target.Submit has committed a call for the statement.
	Submitted bool
	// Changed is the number of rows that a CALL or a write has changed in all tables, if it was a call of its own.
	Changed int
	// Unprinted is set if the receipt of that call does not have the Rows.
	Unprinted bool
	// Withheld is set if an action has returned rows in a transaction. The client does not get them, because COMMIT could not check
	// that they are still true.
	Withheld bool
	// RolledBack is set if a COMMIT has ended a failed transaction.
	RolledBack bool
	// LastInsertID is the identity column of the last row that an INSERT has inserted, if Inserted is set.
	LastInsertID int64
	Inserted     bool

	count func() (int, error) // nil: no rows were written
}

// RowsAffected returns the number of rows that an INSERT, UPDATE or DELETE has matched, like SQLite's changes(). It is 0 for other
// statements. An error does not undo the statement, see [repo.Repository.RowsAffected].
func (r Result) RowsAffected() (int, error) {
	if r.count == nil {
		return 0, nil
	}
	return r.count()
}

// Session is the state of one client between its statements. The zero value is a session without a transaction. Close it. It is not safe
// for concurrent use.
type Session struct {
	tx      *transaction   // nil outside a transaction
	access  Access         // set by SET TRANSACTION outside a transaction, until the end of the batch
	message string         // see SetMessage
	plain   *plainsql.Conn // to the plain database that it has written last, or nil
}

// Run runs a statement. A statement that fails changes nothing, and an open transaction goes on unless the caller calls Fail.
func (s *Session) Run(ctx context.Context, t Target, st Statement, args ...any) (Result, error) {
	if st.Kind != Commit && st.Kind != Rollback && st.Kind != RollbackTo {
		if err := s.Err(); err != nil {
			return Result{}, err
		}
	}
	if !st.Kind.HasData() && len(args) > 0 {
		return Result{}, fault.New(fault.ArgumentMismatch, "", "only a query, INSERT, UPDATE, DELETE or CALL takes arguments, but this statement got %d", len(args))
	}
	var err error
	if t.Repository, err = t.Repository.PresentForStatement(ctx, t.Revision); err != nil {
		return Result{}, err
	}
	if st.Kind > Schema {
		return s.control(ctx, t, st)
	}
	if t.Caller != nil {
		return s.runAsCaller(ctx, t, st, args)
	}
	if t.Repository, err = s.viewWithBlock(t.Repository); err != nil {
		return Result{}, err
	}
	s.chooseIsolation(t)
	st = s.chooseLocks(t, st)
	if st.locking != "" && s.tx == nil {
		return s.runLocking(ctx, t, st, args)
	}
	if st.Kind != Query { // a query counts for itself while its rows are open
		hold := membudget.HoldFor(ctx)
		defer hold.Release()
		if err := hold.Await(ctx, compileMemory(st.Text)); err != nil {
			return Result{}, err
		}
	}
	args, err = s.convertTimes(t.Repository, s.Revision(t), st, args)
	if err = cmp.Or(err, s.admit(ctx, t, st)); err != nil {
		return Result{}, err
	}
	var res Result
	switch {
	case s.inPlain():
		return s.runPlain(ctx, t, st, args)
	case st.Kind == Query:
		return s.query(ctx, t, st, args)
	case st.Kind == Call:
		return s.call(ctx, t, st, args)
	case st.Kind == Write:
		res, err = s.write(ctx, t, st, args)
	default:
		err = s.alter(ctx, t, st)
	}
	if name := plainIn(err); name != "" {
		return s.writePlain(ctx, t, name, st, args)
	}
	return res, err
}

// viewWithBlock returns a view of r that has the block of the open transaction, which may have been a provisional one.
func (s *Session) viewWithBlock(r *repo.Repository) (*repo.Repository, error) {
	switch {
	case s.tx == nil:
		return r, nil
	case s.tx.readOnly && !s.tx.plain:
		return s.tx.SnapshotIn(r)
	}
	return r, s.tx.FollowPresent(r)
}

// compileMemory estimates the memory for compiling a write. It is bound once to move its values into parameters, and once more to run.
func compileMemory(sql string) int { return 2 * aergosql.CountTokens(sql) * membudget.PerBoundToken }

// admit checks the right to change tables. Before any other statement it applies such changes, and takes the locks that the client has asked for.
func (s *Session) admit(ctx context.Context, t Target, st Statement) error {
	if st.Kind == Schema {
		if err := s.mayWrite(t); err != nil || t.MayAlter == nil {
			return err
		}
		return t.MayAlter()
	}
	if err := s.ApplySchema(ctx, t); err != nil || s.tx == nil {
		return err
	}
	locksByItself := st.Kind == Write && !t.RowLocks
	if locksByItself || !st.locks && !s.tx.locks || s.mayWrite(t) != nil {
		return nil
	}

	state, err := s.State(t)
	if err == nil {
		names := t.Repository.Ledger().Engine().ContractsIn(state, st.Text)
		_, err = s.tx.Lock(ctx, t.Repository, slices.DeleteFunc(names, func(name string) bool { return t.authorize(name) != nil })...)
	}
	return err
}

func (t Target) authorize(contract string) error {
	if t.Authorize == nil {
		return nil
	}
	return t.Authorize(contract)
}

func (t Target) explainCommit(err error) error {
	if err == nil || t.ExplainCommit == nil {
		return err
	}
	return t.ExplainCommit(err)
}

// Inspect runs a query on the rows that the session sees, to explain an error. The open transaction does not depend on the result.
func (s *Session) Inspect(ctx context.Context, t Target, sql string, args ...any) (*sqlcontract.Rows, error) {
	if s.tx == nil || s.inPlain() {
		return s.Peek(ctx, t, sql, args...)
	}
	return s.tx.Peek(ctx, t.Repository, sqltype.LockingOf(sql).SQL, args...)
}

// Revision returns the revision that the next statement reads.
func (s *Session) Revision(t Target) string {
	if s.tx != nil {
		return s.tx.Block.String()
	}
	return t.Revision
}

// State returns the state of Revision.
func (s *Session) State(t Target) (objectstore.Hash, error) {
	l := t.Repository.Ledger()
	if s.tx != nil {
		if _, err := l.Resolve(s.tx.Branch); err == nil { // the client may still read the branch, so the block needs no search
			at, err := l.History().ReadStored(s.tx.Block)
			return at.State, err
		}
	}
	return l.StateOf(s.Revision(t))
}

// IsReadOnly reports whether the access mode for the next statement is READ ONLY. byDefault is Target.ReadOnly.
func (s *Session) IsReadOnly(byDefault bool) bool {
	switch {
	case s.tx != nil:
		return s.tx.readOnly
	case s.access != Unspecified:
		return s.access == ReadOnly
	}
	return byDefault
}

// MayWrite fails unless a transaction of the session may write a contract now.
func (s *Session) MayWrite(t Target, contract string) error {
	return cmp.Or(s.mayWrite(t), t.authorize(contract))
}

func (s *Session) mayWrite(t Target) error {
	if t.Unwritable == nil && s.IsReadOnly(t.ReadOnly) {
		return ErrReadOnly
	}
	return t.Unwritable
}

func (s *Session) query(ctx context.Context, t Target, st Statement, args []any) (res Result, err error) {
	if s.tx != nil {
		s.tx.used = true
	}
	if s.tx != nil && (s.tx.writes > 0 || s.mayWrite(t) == nil) { // COMMIT must check the answer
		if err := s.tx.reserveRead(ctx, st.Text, args); err != nil {
			return Result{}, err
		}
		if st.At != nil {
			res.Rows, err = s.tx.QueryBefore(ctx, t.Repository, &st.At.tx, cmp.Or(st.locking, st.Text), args...)
		} else {
			res.Rows, err = s.tx.Query(ctx, t.Repository, cmp.Or(st.locking, st.Text), args...)
		}
		if err == nil && s.tx.keepsReads() {
			s.tx.reads = append(s.tx.reads, read{st.Text, args})
		}
	} else {
		res.Rows, err = t.Repository.Query(ctx, s.Revision(t), st.Text, args...)
	}
	return res, err
}

func (s *Session) write(ctx context.Context, t Target, st Statement, args []any) (Result, error) {
	if err := s.mayWrite(t); err != nil {
		return Result{}, err
	}
	if s.tx != nil || t.More {
		return s.add(ctx, t, st, args)
	}
	res, err := s.writeCall(ctx, t, st, args)
	needsTransaction := errors.Is(err, errTooLargeForCall) || t.Repository.NeedsTransaction(st.Text, err)
	if !needsTransaction && !(st.splits(args) && sqlcontract.MayRunOnce(err)) {
		return res, err
	}
	if err := s.beginImplicit(t); err != nil {
		return res, err
	}
	s.tx.Alone()
	res, err = s.add(ctx, t, st, args)
	return s.commitAlone(t, res, err)
}

// commitAlone ends the transaction of a single statement, which has had a result or an error.
func (s *Session) commitAlone(t Target, res Result, err error) (Result, error) {
	if err != nil {
		s.Reset()
		return Result{}, err
	}
	done, err := s.commit(t)
	res.Submitted, res.Unprinted = done.Submitted, true
	return res, err
}

var errTooLargeForCall = errors.New("the statement writes too many rows for one call")

// writeCall signs a write as a call of its own.
func (s *Session) writeCall(ctx context.Context, t Target, st Statement, args []any) (Result, error) {
	call, err := t.Repository.Typed(ctx, s.Revision(t), st.Text, args...)
	if err == nil && t.Account != "" { // the account of a locked key may be unknown
		call.Action, err = t.Repository.Ledger().GuardStatements(t.Account, call.Contract, call.Action)
	}
	if err != nil {
		return Result{}, err
	}
	if call.IsTooLarge() && !t.SignsElsewhere {
		return Result{}, errTooLargeForCall
	}
	types, err := returnedTypes(ctx, t.Repository, s.Revision(t), st, args)
	if err != nil {
		return Result{}, err
	}
	done, err := s.submit(t, call)
	if err != nil {
		return Result{}, err
	}
	count := func() (int, error) { return t.Repository.RowsAffected(context.WithoutCancel(ctx), done) }
	res := Result{Rows: rowsOf(ctx, done.Receipt, call.Args, types), Submitted: true, Changed: len(done.Changes), count: count}
	res.LastInsertID, res.Inserted = done.Receipt.LastInsertID()
	return res, nil
}

func (s *Session) call(ctx context.Context, t Target, st Statement, args []any) (Result, error) {
	parsed, err := sqlcontract.ParseCall(st.Text)
	if err != nil {
		return Result{}, err
	}
	revision, refusal := s.Revision(t), s.mayWrite(t)
	contract, err := t.Repository.Ledger().ActiveContract(revision, parsed.Contract)
	if err != nil {
		return Result{}, err
	}
	action := contract.Action(parsed.Action)
	switch {
	case action == nil: // ParsedCall reports it
	case !action.ReadOnly && refusal != nil:
		return Result{}, refusal
	case !action.ReadOnly && (s.tx != nil || t.More):
		res, err := s.add(ctx, t, st, args)
		res.Withheld = err == nil && len(action.Returns) > 0
		return res, err
	case s.tx != nil && (s.tx.writes > 0 || refusal == nil && len(action.Returns) > 0):
		return s.query(ctx, t, st, args)
	case s.tx != nil && refusal == nil && t.authorize(parsed.Contract) == nil: // a check that COMMIT repeats
		return s.add(ctx, t, st, args)
	}
	call, err := t.Repository.ParsedCall(ctx, revision, parsed, args...)
	if err != nil {
		return Result{}, err
	}
	types := slicesx.Map(action.Returns, func(p sqlcontract.Param) string { return p.Type })
	if !action.ReadOnly {
		done, err := s.submit(t, call)
		if err != nil {
			return Result{}, err
		}
		return Result{Rows: rowsOf(ctx, done.Receipt, nil, types), Submitted: true, Changed: len(done.Changes)}, nil
	}
	var receipt sqlcontract.Receipt
	if s.tx != nil {
		s.tx.used = true
	}
	if t.CallReadOnly != nil {
		receipt, err = t.CallReadOnly(revision, call)
	} else if s.tx != nil {
		receipt, err = s.tx.CallReadOnly(ctx, t.Repository, call)
	} else {
		receipt, err = t.Repository.CallReadOnly(ctx, revision, t.Account, call)
	}
	if err != nil {
		return Result{}, err
	}
	return Result{Rows: rowsOf(ctx, receipt, nil, types)}, nil
}

// add runs a write in the open transaction, or in a new implicit one.
func (s *Session) add(ctx context.Context, t Target, st Statement, args []any) (Result, error) {
	if err := s.beginImplicit(t); err != nil {
		return Result{}, err
	}
	if st.splits(args) {
		return s.addEach(ctx, t, cmp.Or(st.locking, st.Text))
	}
	rows, err := s.tx.Query(ctx, t.Repository, cmp.Or(st.locking, st.Text), args...)
	if err != nil {
		return Result{}, err
	}
	s.tx.used = true
	s.tx.writes++
	res := Result{count: func() (int, error) { return rows.Changed(), nil }}
	if st.Kind == Write {
		res.LastInsertID, res.Inserted = s.tx.LastInsertID()
	}
	if len(rows.Columns()) == 0 {
		return res, rows.Close()
	}
	res.Rows = rows
	return res, nil
}

// splits reports whether a transaction runs the statements of a Write one by one, so that they need not fit one call.
func (st Statement) splits(args []any) bool {
	return st.several && !st.steps && len(args) == 0
}

// addEach runs all statements of a script in the open transaction, or none. The result is that of the last one.
func (s *Session) addEach(ctx context.Context, t Target, script string) (res Result, err error) {
	before := s.tx.progress
	for _, span := range statementsOf(script) {
		st, failed := Parse(script[span.Start:span.End])
		if err = cmp.Or(failed, res.Drain()); err == nil && st.Kind == Query {
			res, err = s.query(ctx, t, st, nil)
		} else if err == nil {
			res, err = s.add(ctx, t, st, nil)
		}
		if err != nil {
			s.tx.progress = before
			return Result{}, err
		}
	}
	return res, nil
}

// returnedTypes returns the types of the columns that a write returns, which its receipt does not have.
func returnedTypes(ctx context.Context, r *repo.Repository, revision string, st Statement, args []any) ([]string, error) {
	if text := strings.ToUpper(st.Text); !strings.Contains(text, "RETURNING") && !strings.Contains(text, "SELECT") {
		return nil, nil
	}
	state, err := r.Ledger().StateOf(revision)
	if err != nil {
		return nil, err
	}
	typed, err := r.Ledger().Engine().TypedContext(ctx, state, st.Text, 0, args...)
	return typed.Types, err
}

// rowsOf returns the rows of a receipt, or nil if it has no columns. args are the values that Typed has moved out of the text.
func rowsOf(ctx context.Context, r sqlcontract.Receipt, args map[string]any, types []string) *sqlcontract.Rows {
	if len(r.Columns) == 0 {
		return nil
	}
	return sqlcontract.Answer{Columns: sqlcontract.NamesWithValues(r.Columns, args), Rows: r.Rows, Types: types}.Result(ctx)
}

// Drain reads and closes the rows of a result, so that the errors of a query are not lost.
func (r Result) Drain() error {
	if r.Rows == nil {
		return nil
	}
	for r.Rows.Next() {
	}
	return cmp.Or(r.Rows.Err(), r.Rows.Close())
}

// ErrReadOnly is the error of a write in a READ ONLY transaction.
var ErrReadOnly error = fault.New(fault.ReadOnlyQuery, "End it, and begin a transaction that is READ WRITE.", "the transaction is READ ONLY")

// These errors are wrapped with the code AG0113. Clients of PostgreSQL expect a warning for them.
var (
	ErrNoTransaction = errors.New("no transaction has begun")
	ErrInTransaction = errors.New("a transaction has begun already")
)

package sqlsession

import (
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/repo"
)

// transaction is an open transaction.
type transaction struct {
	progress
	implicit   bool // a write of a batch has begun it, and the end of the batch commits it
	failed     bool // see Session.Fail
	used       bool // a statement has read or written in it
	locks      bool // its queries lock as writes do
	plain      bool // SQLite has taken it over, see Session.plain
	savepoints []savepoint
	reads      []read         // the queries since the first savepoint
	readMemory membudget.Hold // of reads

	askedFor      repo.Isolation // by BEGIN or SET TRANSACTION
	changesTables bool
	postponed     map[string]func() error // see Session.Postpone
}

// progress is the part of a transaction that ROLLBACK TO restores.
type progress struct {
	repo.Transaction
	readOnly bool
	writes   int // statements that have written
	schemaChanges
	message messages
}

type savepoint struct {
	name string
	progress
	reads   int // the length of transaction.reads
	restore func()
}

// read is a query whose answer the client has seen.
type read struct {
	text string
	args []any
}

// InTransaction reports whether a transaction is open, also an implicit one.
func (s *Session) InTransaction() bool { return s.tx != nil }

// InImplicitTransaction reports whether EndBatch has writes to commit.
func (s *Session) InImplicitTransaction() bool { return s.tx != nil && s.tx.implicit }

// Savepoints returns the number of savepoints of the open transaction.
func (s *Session) Savepoints() int {
	if s.tx == nil {
		return 0
	}
	return len(s.tx.savepoints)
}

// Fail aborts the open transaction, as PostgreSQL does after any error. An implicit transaction is rolled back. An explicit one
// refuses all statements until its end or a ROLLBACK TO.
func (s *Session) Fail() {
	if s.tx != nil && !s.tx.implicit {
		if s.tx.failed = true; len(s.tx.savepoints) == 0 { // it can never commit
			s.tx.discard()
		} else { // nor can the statements since the last savepoint
			s.tx.savepoints[len(s.tx.savepoints)-1].ReleaseLaterLocks()
		}
		return
	}
	s.Reset()
}

// discard rolls the transaction back, and drops its changes, since the client may take long to end it.
func (tx *transaction) discard() {
	tx.Rollback()
	tx.Transaction = repo.Transaction{Branch: tx.Branch, Block: tx.Block}
	tx.Rollback()
}

// keepsReads reports whether a ROLLBACK TO would have to repeat the next query.
func (tx *transaction) keepsReads() bool { return len(tx.savepoints) > 0 && tx.checksReads() }

// reserveRead counts the memory for one more entry of reads, if the transaction keeps them.
func (tx *transaction) reserveRead(ctx context.Context, text string, args []any) error {
	if !tx.keepsReads() {
		return nil
	}
	if tx.readMemory.Account() == nil {
		tx.readMemory = membudget.HoldFor(ctx)
	}
	return tx.readMemory.Grow(len(text) + membudget.OfValues(args))
}

// Err returns the error that statements get in a failed transaction, or nil.
func (s *Session) Err() error {
	if s.tx != nil && s.tx.failed {
		return fault.New(fault.TransactionAborted, "ROLLBACK;", "the transaction has failed, and accepts no statements until it is rolled back")
	}
	return nil
}

// EndBatch commits the implicit transaction, if there is one. An explicit transaction goes on.
func (s *Session) EndBatch(t Target) error {
	if s.access = Unspecified; !s.InImplicitTransaction() {
		return nil
	}
	_, err := s.commit(t)
	return err
}

// control runs a statement that controls the transaction.
func (s *Session) control(ctx context.Context, t Target, st Statement) (Result, error) {
	switch {
	case st.Kind == SetMessage:
		return Result{}, s.SetMessage(st.message, st.local)
	case st.Kind == Begin && s.tx != nil && !s.tx.implicit:
		return Result{}, fault.New(fault.InvalidArgument, "COMMIT; or ROLLBACK;", "%w", ErrInTransaction)
	case st.Kind == Begin && t.Caller != nil && s.tx == nil:
		s.tx = &transaction{failed: true} // or a script that ignores the error would commit each call
		return Result{}, errCallerTransaction
	case st.Kind == Begin:
		if s.tx == nil {
			if err := s.begin(t); err != nil {
				return Result{}, err
			}
		}
		s.tx.implicit, s.tx.locks = false, st.locks // the earlier writes of the batch become part of the transaction
		if lockmode.RequiresReplay(ctx) {
			s.tx.RequireReplay()
		}
		return Result{}, s.setModes(t, st)
	case st.Kind == SetTransaction && (s.tx != nil || t.More):
		return Result{}, s.setModes(t, st)
	case s.tx == nil && (st.Kind == Commit || st.Kind == Rollback || st.Kind == SetTransaction):
		s.access = Unspecified
		return Result{}, fault.New(fault.InvalidArgument, "BEGIN;", "%w", ErrNoTransaction)
	case st.Kind == Commit:
		return s.commit(t)
	case st.Kind == Rollback:
		s.Reset()
		return Result{}, nil
	case s.tx == nil || s.tx.implicit:
		return Result{}, fault.New(fault.NoActiveTransaction, "Begin a transaction first.", "a savepoint needs a transaction")
	}
	if err := s.tx.savepoint(ctx, t.Repository, st); err != nil || !s.inPlain() {
		return Result{}, err
	}
	verb := map[Kind]string{Savepoint: "SAVEPOINT ", Release: "RELEASE ", RollbackTo: "ROLLBACK TO "}[st.Kind]
	_, err := s.plain.Run(ctx, s.plainTarget(t), verb+aergosql.Name(st.Name))
	return Result{}, err
}

// Atomic makes the following statements part of a transaction. If none is open, EndBatch commits them. single says that one
// statement follows, see [repo.Transaction.Alone].
func (s *Session) Atomic(t Target, single bool) error {
	alone := single && s.tx == nil && !t.More
	err := s.beginImplicit(t)
	if err == nil && alone {
		s.tx.Alone()
	}
	return err
}

// Refresh moves a transaction to the head of its branch before its first statement, unless it is READ ONLY. With readCommitted it is [repo.Transaction.Refresh].
func (s *Session) Refresh(t Target, readCommitted bool) error {
	s.chooseIsolation(t)
	switch {
	case s.tx == nil || s.tx.plain || s.tx.failed:
		return nil
	case readCommitted:
		return s.tx.Refresh(t.Repository)
	case s.tx.used || s.tx.readOnly:
		return nil
	}
	head, err := t.Repository.Ledger().Resolve(t.Revision)
	if err == nil {
		s.tx.Block = head
	}
	return err
}

// Began returns the time of the open transaction, or zero.
func (s *Session) Began() time.Time {
	if s.tx == nil {
		return time.Time{}
	}
	return s.tx.Began()
}

// beginImplicit begins a transaction unless one is open.
func (s *Session) beginImplicit(t Target) (err error) {
	if s.tx == nil {
		if err = s.begin(t); err == nil {
			s.tx.implicit = true
		}
	}
	return err
}

func (s *Session) begin(t Target) error {
	if t.Caller != nil {
		return errCallerTransaction
	}
	tx, err := t.Repository.Begin(t.Revision, t.Account)
	if err != nil {
		return err
	}
	tx.Authorize, tx.Unshared = t.Authorize, t.Unshared
	s.tx = &transaction{progress: progress{Transaction: *tx, readOnly: s.IsReadOnly(t.ReadOnly), message: messages{s.message, s.message}}}
	s.chooseIsolation(t)
	return nil
}

// setModes applies the modes of BEGIN or SET TRANSACTION.
func (s *Session) setModes(t Target, st Statement) error {
	if t.RowLocks && st.Isolation != repo.ContractLocks {
		if err := s.beginImplicit(t); err != nil {
			return err
		}
		if s.tx.used && st.Isolation != s.tx.Isolation() {
			return fault.New(fault.UnsupportedTransactionControl, "Name it in BEGIN.", "the isolation level cannot change after the first query")
		}
		s.tx.askedFor = st.Isolation
		s.chooseIsolation(t)
	}
	return s.setAccess(st.Access)
}

func (s *Session) setAccess(access Access) error {
	switch {
	case access == Unspecified:
	case s.tx == nil:
		s.access = access
	case access == ReadWrite && s.tx.readOnly && s.tx.used: // COMMIT could not check what it has read so far
		return fault.New(fault.ReadOnlyQuery, "End it, and begin a transaction that is READ WRITE.", "a READ ONLY transaction cannot become READ WRITE after its first query")
	default:
		s.tx.readOnly = access == ReadOnly
	}
	return nil
}

// commit ends the transaction, whether or not its writes can be committed.
func (s *Session) commit(t Target) (Result, error) {
	tx := s.tx
	if tx.failed {
		s.Reset()
		return Result{RolledBack: true}, nil
	} else if len(tx.schema) > 0 && tx.writes == 0 && t.Alter != nil {
		s.Reset()
		return s.commitSchema(t, tx)
	}
	defer s.Reset()
	submitted, err := s.submitWrites(context.Background(), t)
	if err == nil {
		s.message = tx.message.kept
	}
	return Result{Submitted: submitted}, err
}

func (s *Session) submitWrites(ctx context.Context, t Target) (submitted bool, err error) {
	if s.inPlain() {
		if err := s.tx.Check(t.Repository); err != nil {
			return false, err
		}
		done, err := s.plain.Run(ctx, s.plainTarget(t), "COMMIT")
		return done.Submitted, err
	} else if err := s.ApplySchema(ctx, t); err != nil {
		return false, err
	}

	if len(s.tx.postponed) > 0 {
		if err := s.finishPostponed(t); err != nil {
			return false, err
		}
	}
	submit := func(call repo.Call) (repo.Result, error) {
		call.Message = s.tx.message.now
		res, err := t.Submit(call)
		return res, t.explainCommit(err) // CommitBy ends the transaction next
	}
	if t.SignsElsewhere {
		return s.submitTried(t, submit)
	}
	_, writes, err := s.tx.CommitBy(t.Repository, submit)
	return writes && err == nil, t.explainCommit(err)
}

// submitTried submits the call of the transaction once, after a trial.
func (s *Session) submitTried(t Target, submit func(repo.Call) (repo.Result, error)) (submitted bool, err error) {
	call, writes, err := s.tx.Call(t.Repository)
	if err != nil || !writes {
		return false, t.explainCommit(err)
	}
	_, err = submit(call)
	return err == nil, err
}

// repeatReads adds queries to the transaction again after a ROLLBACK TO has removed them. The client still knows their answers, so
// COMMIT must still check that nobody else has changed what they read. If that is not possible, the transaction fails.
func (tx *transaction) repeatReads(ctx context.Context, r *repo.Repository, reads []read) error {
	for _, q := range reads {
		rows, err := tx.Query(ctx, r, q.text, q.args...)
		if err == nil {
			err = rows.Close()
		}
		if fault.Is(err, fault.NoSuchEntry) || fault.Is(err, fault.InvalidQuery) { // it has read a table or column that the rollback has removed
			continue
		}
		if err != nil {
			tx.failed = true
			return err
		}
	}
	return nil
}

// savepoint runs SAVEPOINT, RELEASE or ROLLBACK TO. A name means the latest savepoint that has it.
func (tx *transaction) savepoint(ctx context.Context, r *repo.Repository, st Statement) error {
	if st.Kind == Savepoint {
		tx.savepoints = append(tx.savepoints, savepoint{st.Name, tx.progress, len(tx.reads), st.Restore})
		return nil
	}
	for i, saved := range slices.Backward(tx.savepoints) {
		switch {
		case saved.name != st.Name:
			continue
		case st.Kind == Release:
			if tx.savepoints = tx.savepoints[:i]; i == 0 {
				tx.reads = nil
				tx.readMemory.Release()
			}
		default:
			tx.progress, tx.failed, tx.savepoints = saved.progress, false, tx.savepoints[:i+1]
			tx.ReleaseLaterLocks()
			if saved.restore != nil {
				saved.restore()
			}
			return tx.repeatReads(ctx, r, tx.reads[saved.reads:])
		}
		return nil
	}
	return fault.New(fault.NoSuchSavepoint, "", "there is no savepoint %s", st.Name)
}

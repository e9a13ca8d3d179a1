package sqlsession

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

// transaction is an open transaction.
type transaction struct {
	progress
	implicit   bool // a write of a batch has begun it, and the end of the batch commits it
	failed     bool // see Session.Fail
	used       bool // a statement has read or written in it
	savepoints []savepoint
	reads      []read // the queries since the first savepoint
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
	reads int // the length of transaction.reads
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
		s.tx.failed = true
		return
	}
	s.Reset()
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
	case st.Kind == Begin:
		if s.tx == nil {
			if err := s.begin(t); err != nil {
				return Result{}, err
			}
		}
		s.tx.implicit = false // the earlier writes of the batch become part of the transaction
		return Result{}, s.setAccess(st.Access)
	case st.Kind == SetTransaction && (s.tx != nil || t.More):
		return Result{}, s.setAccess(st.Access)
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
	return Result{}, s.tx.savepoint(ctx, t.Repository, st)
}

func (s *Session) begin(t Target) error {
	tx, err := t.Repository.Begin(t.Revision, t.Account)
	if err != nil {
		return err
	}
	s.tx = &transaction{progress: progress{Transaction: *tx, readOnly: s.IsReadOnly(t.ReadOnly), message: messages{s.message, s.message}}}
	return nil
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
	if s.Reset(); tx.failed {
		return Result{RolledBack: true}, nil
	}
	if len(tx.schema) > 0 {
		return s.commitSchema(t, tx)
	}
	call, writes, err := tx.Call(t.Repository)
	if err == nil && writes {
		call.Message = tx.message.now
		_, err = t.Submit(call)
	}
	if err != nil {
		return Result{}, err
	}
	s.message = tx.message.kept
	return Result{Submitted: writes}, nil
}

// repeatReads adds queries to the transaction again after a ROLLBACK TO has removed them. The client still knows their answers, so
// COMMIT must still check that nobody else has changed what they read. If that is not possible, the transaction fails.
func (tx *transaction) repeatReads(ctx context.Context, r *repo.Repository, reads []read) error {
	for _, q := range reads {
		rows, err := tx.Query(ctx, r, q.text, q.args...)
		if err == nil {
			err = rows.Close()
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
		tx.savepoints = append(tx.savepoints, savepoint{st.name, tx.progress, len(tx.reads)})
		return nil
	}
	for i, saved := range slices.Backward(tx.savepoints) {
		switch {
		case saved.name != st.name:
			continue
		case st.Kind == Release:
			tx.savepoints = tx.savepoints[:i]
		default:
			tx.progress, tx.failed, tx.savepoints = saved.progress, false, tx.savepoints[:i+1]
			return tx.repeatReads(ctx, r, tx.reads[saved.reads:])
		}
		return nil
	}
	return fault.New(fault.NoSuchSavepoint, "", "there is no savepoint %s", st.name)
}

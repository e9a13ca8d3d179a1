package sqlsession

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/repo"
)

// IsolationNamed returns the level with row locks for a name such as "repeatable read".
func IsolationNamed(name string) repo.Isolation {
	switch strings.ToLower(name) {
	case "serializable":
		return repo.Serializable
	case "repeatable read":
		return repo.RepeatableRead
	}
	return repo.ReadCommitted
}

// chooseIsolation sets the isolation of a transaction that has not begun to read or write.
func (s *Session) chooseIsolation(t Target) {
	if s.tx != nil && t.RowLocks && !s.tx.used {
		s.tx.SetIsolation(cmp.Or(s.tx.askedFor, t.Isolation, repo.ReadCommitted))
	}
}

// checksReads reports whether COMMIT checks the answers that the client has seen.
func (tx *transaction) checksReads() bool {
	return tx.Isolation() == repo.ContractLocks || tx.Isolation() == repo.Serializable
}

// CutLocking removes FOR UPDATE or a similar clause from the end of a query, and reports whether it was there.
func CutLocking(query string) (string, bool) {
	l := sqltype.LockingOf(query)
	if len(l.Selects) == 0 || !strings.HasPrefix(query, l.SQL) {
		return query, false
	}
	return l.SQL, true
}

// withoutLocking returns a query or a write whose Text lacks the locking clauses.
func (st Statement) withoutLocking() Statement {
	if l := sqltype.LockingOf(st.Text); len(l.Selects) > 0 {
		st.Text, st.locking, st.avoidsWaiting = l.SQL, st.Text, l.AvoidsWaiting()
	}
	return st
}

// chooseLocks decides how the locking clauses of a statement take effect. If it would wait for the locks of contracts, a write needs no
// clause, and neither does a query outside a transaction.
func (s *Session) chooseLocks(t Target, st Statement) Statement {
	if st.locking == "" {
		return st
	}
	needsClauses := t.RowLocks || st.avoidsWaiting
	if !needsClauses || s.mayWrite(t) != nil {
		st.locking, st.locks = "", st.Kind == Query
	}
	return st
}

// runLocking runs a statement with locking clauses outside a transaction.
func (s *Session) runLocking(ctx context.Context, t Target, st Statement, args []any) (Result, error) {
	if err := s.Atomic(t, true); err != nil {
		return Result{}, err
	}
	res, err := s.Run(ctx, t, st, args...)
	switch {
	case t.More:
		return res, err
	case st.Kind == Query:
		s.Reset()
		return res, err
	}
	return s.commitAlone(t, res, err)
}

// Lock waits until the open transaction may write a contract, and keeps the lock until the transaction ends.
func (s *Session) Lock(ctx context.Context, t Target, contract string) error {
	if err := s.MayWrite(t, contract); err != nil {
		return err
	}
	s.chooseIsolation(t)
	s.tx.used = true
	if _, err := s.tx.Lock(ctx, t.Repository, contract); err != nil {
		return err
	}
	return s.runPostponed() // their tables may be about to change
}

// LockToChange is Lock for a statement that changes tables. An idle transaction without row locks loses that lock, as that of a write.
func (s *Session) LockToChange(ctx context.Context, t Target, contract string) error {
	if err := s.Lock(txlock.Implicitly(ctx), t, contract); err != nil {
		return err
	}
	s.tx.changesTables = true
	return nil
}

// Postpone runs a write just before COMMIT, so that its row is not locked until then. It replaces an earlier write of the same name, and
// survives a rollback to a savepoint. A nil write only removes the earlier one. Without row locks, the write runs at once.
func (s *Session) Postpone(name string, write func() error) error {
	if s.tx != nil {
		delete(s.tx.postponed, name)
	}
	switch {
	case write == nil:
		return nil
	case s.tx == nil || s.tx.Isolation() == repo.ContractLocks || s.tx.changesTables:
		return write()
	case s.tx.postponed == nil:
		s.tx.postponed = map[string]func() error{}
	}
	s.tx.postponed[name] = write
	return nil
}

// runPostponed runs those writes, in an order that is the same for all transactions.
func (s *Session) runPostponed() error {
	writes := s.tx.postponed
	s.tx.postponed = nil
	for _, name := range slices.Sorted(maps.Keys(writes)) {
		if err := writes[name](); err != nil {
			return err
		}
	}
	return nil
}

// finishPostponed runs them at COMMIT. The client has read all that it wanted, so they may see the newest block.
func (s *Session) finishPostponed(t Target) error {
	s.tx.used = true
	s.tx.SetIsolation(repo.ReadCommitted)
	if err := s.tx.Refresh(t.Repository); err != nil {
		return err
	}
	return s.runPostponed()
}

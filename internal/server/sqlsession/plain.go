package sqlsession

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession/plainsql"
	"github.com/aergo-git/aergo-git/repo"
)

// SQLite itself runs the statements that write a plain database, and the queries of a transaction after them. Such a transaction writes nothing else.

// plainIn returns the name of the plain database for which a statement was refused, or "".
func plainIn(err error) string {
	name, _ := errors.AsType[plaindb.Named](err)
	return string(name)
}

func (s *Session) inPlain() bool { return s.tx != nil && s.tx.plain }

func (s *Session) plainTarget(t Target) plainsql.Target {
	message := s.Message()
	return plainsql.Target{Repository: t.Repository, Revision: t.Revision, Unwritable: s.mayWrite(t), Submit: func(call repo.Call) (repo.Result, error) {
		call.Message = message
		return t.Submit(call)
	}}
}

var errMixed = fault.New(fault.NotInTransaction, "Commit first.", "a transaction that writes a plain database cannot write another database or a contract")

// writePlain runs a write on a plain database.
func (s *Session) writePlain(ctx context.Context, t Target, name string, st Statement, args []any) (Result, error) {
	if err := t.authorize(name); err != nil {
		return Result{}, err
	}
	if s.plain == nil || s.plain.Name != name {
		if err := s.closePlain(); err != nil {
			return Result{}, err
		}
		s.plain = &plainsql.Conn{Name: name, Setup: "PRAGMA foreign_keys = ON"}
	}
	if s.tx == nil && !t.More && !st.several {
		return s.runPlain(ctx, t, st, args)
	}
	alone := s.tx == nil && !t.More
	err := s.beginPlain(ctx, t, name)
	var res Result
	if err == nil {
		res, err = s.runPlain(ctx, t, st, args)
	}
	if alone {
		return s.commitAlone(t, res, err)
	}
	return res, err
}

// beginPlain lets SQLite take the transaction over, with its savepoints.
func (s *Session) beginPlain(ctx context.Context, t Target, name string) (err error) {
	if err := s.beginImplicit(t); err != nil {
		return err
	} else if s.tx.writes+len(s.tx.schema) > 0 {
		return errMixed
	}
	target, sql := s.plainTarget(t), "BEGIN IMMEDIATE"
	if target.Owner, err = s.tx.Lock(txlock.Implicitly(ctx), t.Repository, name); err == nil {
		err = s.tx.Check(t.Repository)
	}
	for _, saved := range s.tx.savepoints {
		sql += "; SAVEPOINT " + aergosql.Name(saved.name)
	}
	if err == nil {
		_, err = s.plain.Run(ctx, target, sql)
	}
	s.tx.plain, s.tx.used = err == nil, true
	return err
}

// runPlain runs a statement on the connection to the plain database.
func (s *Session) runPlain(ctx context.Context, t Target, st Statement, args []any) (Result, error) {
	if st.Kind == Call {
		return Result{}, errMixed
	}
	done, err := s.plain.Run(ctx, s.plainTarget(t), st.Text, args...)
	if fault.Is(err, fault.InvalidQuery) && s.inPlain() {
		state, _ := t.Repository.Ledger().StateOf(s.Revision(t)) // after an error, that of the statement stands
		switch names := t.Repository.Ledger().Engine().ContractsIn(state, st.Text); {
		case slices.Contains(names, s.plain.Name):
		case st.Kind == Query:
			if rows, other := s.tx.Query(ctx, t.Repository, st.Text, args...); other == nil {
				return Result{Rows: rows}, nil
			}
		case len(names) > 0:
			err = errMixed
		}
	}
	return Result{Rows: done.Rows, Submitted: done.Submitted, Unprinted: true, LastInsertID: done.LastInsertID, Inserted: true,
		count: func() (int, error) { return done.Changed, nil }}, err
}

func (s *Session) closePlain() error {
	if s.plain == nil {
		return nil
	}
	return s.plain.Close()
}

// Close rolls back the open transaction, and frees what the session holds.
func (s *Session) Close() error {
	s.Reset()
	return s.closePlain()
}

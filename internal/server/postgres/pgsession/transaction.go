package pgsession

import (
	"slices"
	"strings"
	"time"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsetting"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// control runs a statement that controls the transaction.
func (s *session) control(n *ast.TransactionStmt) (*pgclient.Result, error) {
	c, ctx := s.client, s.client.Context()
	s.forget()
	switch n.Kind {
	case ast.TransactionStmtKind_TRANS_STMT_BEGIN:
		return pgclient.Tag("BEGIN"), s.begin(modesOf(n.Options))
	case ast.TransactionStmtKind_TRANS_STMT_START:
		return pgclient.Tag("START TRANSACTION"), s.begin(modesOf(n.Options))
	case ast.TransactionStmtKind_TRANS_STMT_COMMIT:
		return s.end("COMMIT", sqlsession.Commit, n.Chain)
	case ast.TransactionStmtKind_TRANS_STMT_ROLLBACK:
		return s.end("ROLLBACK", sqlsession.Rollback, n.Chain)
	case ast.TransactionStmtKind_TRANS_STMT_SAVEPOINT:
		return c.Control(ctx, "SAVEPOINT", sqlsession.Statement{Kind: sqlsession.Savepoint, Name: strings.Clone(n.SavepointName), Restore: s.save()})
	case ast.TransactionStmtKind_TRANS_STMT_RELEASE:
		return c.Control(ctx, "RELEASE", sqlsession.Statement{Kind: sqlsession.Release, Name: n.SavepointName})
	case ast.TransactionStmtKind_TRANS_STMT_ROLLBACK_TO:
		// It repeats the queries since the savepoint, only to note what they read. Their functions must not run again.
		ctx = pgvalue.WithSession(ctx, func([]any) (any, error) { return nil, nil })
		return c.Control(ctx, "ROLLBACK", sqlsession.Statement{Kind: sqlsession.RollbackTo, Name: n.SavepointName})
	}
	return nil, pgvalue.Unsupported("two-phase commit")
}

// modesOf returns the modes of a transaction as the settings that they stand for.
func modesOf(options []*ast.Node) []pgclient.Setting {
	return slicesx.Map(options, func(n *ast.Node) pgclient.Setting {
		return pgclient.Setting{Name: n.GetDefElem().Defname, Value: constantText(n.GetDefElem().Arg)}
	})
}

func (s *session) begin(modes []pgclient.Setting) error {
	if _, err := s.client.Control(s.client.Context(), "", sqlsession.Statement{Kind: sqlsession.Begin}); err != nil {
		return err
	}
	return s.assignAll("", modes, true)
}

// end runs COMMIT or ROLLBACK. With chain, a transaction with the same modes follows.
func (s *session) end(tag string, kind sqlsession.Kind, chain bool) (*pgclient.Result, error) {
	c := s.client
	if !chain {
		return c.Control(c.Context(), tag, sqlsession.Statement{Kind: kind})
	} else if !c.SQL.InTransaction() || c.SQL.InImplicitTransaction() {
		return nil, errNoBlock(tag + " AND CHAIN")
	}
	modes := s.values(pgsetting.Isolation, pgsetting.ReadOnly, pgsetting.Deferrable)
	a, err := s.end(tag, kind, false)
	if err == nil {
		err = s.begin(modes)
	}
	return a, err
}

// save returns what a ROLLBACK TO does besides undoing writes.
func (s *session) save() (restore func()) {
	settings, locks, undo, closeCursors := s.settings, s.locks.Mark(), len(s.batch.undo), s.client.MarkCursors()
	return func() {
		closeCursors()
		s.undoSince(undo)
		s.locks.Rewind(locks)
		s.settings = settings
		s.applySettings()
	}
}

func (s *session) OnRollback(undo func()) { s.batch.undo = append(s.batch.undo, undo) }

func (s *session) undoSince(mark int) {
	for _, undo := range slices.Backward(s.batch.undo[mark:]) {
		undo()
	}
	s.batch.undo = s.batch.undo[:mark]
}

// inBlock reports whether the running statement shares its transaction with others.
func (s *session) inBlock() bool { return s.client.SQL.InTransaction() || s.batch.several }

func errNoBlock(statement string) error {
	return pgvalue.Errorf("25P01", "%s can only be used in transaction blocks", statement)
}

// checkAlone refuses a statement that no transaction could undo.
func (s *session) checkAlone(statement string) error {
	if s.client.SQL.InTransaction() {
		return pgvalue.Errorf("25001", "%s cannot run inside a transaction block", statement)
	}
	return nil
}

// rowShare is the strongest mode of LOCK TABLE that a reader takes.
const rowShare = 2

// lock runs LOCK TABLE. A reader needs no lock, because it sees one block. Any other mode takes the write lock of the table's contract.
func (s *session) lock(n *ast.LockStmt) error {
	if !s.inBlock() {
		return errNoBlock("LOCK TABLE")
	} else if err := s.atomic(); err != nil {
		return err
	}
	ctx := s.client.Context()
	if n.Nowait {
		ctx = txlock.WithTimeout(ctx, time.Nanosecond)
	}
	for _, name := range n.Relations {
		r, err := s.table(name.GetRangeVar())
		if err == nil && n.Mode > rowShare {
			err = s.client.SQL.Lock(ctx, s.client.Target(), r.Schema)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

package sqlsession

import (
	"cmp"
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Caller takes the place of the repository for a client that may call actions, but read nothing. Such a client has no transactions,
// in which it could try calls without leaving a record.
type Caller interface {
	// Query runs a query that needs no table.
	Query(ctx context.Context, sql string, args ...any) (*sqlcontract.Rows, error)
	// Call returns the call of a statement, and its action.
	Call(ctx context.Context, st *sqlcontract.CallStatement, params []any) (repo.Call, *sqlcontract.Action, error)
	// Refusal returns the error for all other statements.
	Refusal() error
}

// runAsCaller runs a statement that does not control the transaction. It submits READONLY actions too.
func (s *Session) runAsCaller(ctx context.Context, t Target, st Statement, args []any) (Result, error) {
	switch {
	case st.Kind == Query:
		rows, err := t.Caller.Query(ctx, st.Text, args...)
		return Result{Rows: rows}, err
	case st.Kind != Call:
		return Result{}, t.Caller.Refusal()
	case t.More || s.tx != nil:
		return Result{}, errCallerTransaction
	}
	parsed, err := sqlcontract.ParseCall(st.Text)
	if err := cmp.Or(err, s.mayWrite(t)); err != nil {
		return Result{}, err
	}
	call, action, err := t.Caller.Call(ctx, parsed, args)
	if err != nil {
		return Result{}, err
	}
	done, err := s.submit(t, call)
	if err != nil {
		return Result{}, err
	}
	types := slicesx.Map(action.Returns, func(p sqlcontract.Param) string { return p.Type })
	return Result{Rows: rowsOf(ctx, done.Receipt, nil, types), Submitted: true}, nil
}

var errCallerTransaction error = fault.New(fault.Restricted, "Send each CALL by itself, with autocommit.",
	"your account may only call actions, so it cannot have a transaction or a batch")

package cli

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// statement runs an SQL statement in the shell's session, and prints its result.
func (s *sqlShell) statement(typed statement) error {
	st, err := sqlsession.Parse(typed.padded())
	if err != nil {
		return err
	}
	r, err := s.a.open()
	if err != nil {
		return err
	}
	if st.Kind == sqlsession.Call {
		if err := s.findAction(r, st); err != nil {
			return err
		}
	}
	var submitted repo.Result
	t := s.target(r)
	t.Submit = func(call repo.Call) (_ repo.Result, err error) {
		submitted, err = s.submit(r, call)
		return submitted, err
	}
	if !s.session.InTransaction() && (st.Kind == sqlsession.Query || st.Kind == sqlsession.Call) {
		t.Repository = s.a.ahead(r, s.rev())
	}
	res, err := s.session.Run(s.a.ctx, t, st)
	switch {
	case err != nil:
		return err
	case res.Submitted && st.Kind == sqlsession.Write && !submitted.Transaction.IsZero():
		s.noteMatched(res, submitted.Changes)
	case res.Submitted: // submit has printed the result
	case res.Rows != nil:
		return s.a.printAll(res.Rows)
	case st.Kind == sqlsession.Write:
		n, err := res.RowsAffected()
		s.a.note("%s written, not yet committed", plural(n, "row"))
		return err
	case res.Withheld:
		s.a.note("Called, not yet committed. An action returns no rows in a transaction.")
	case st.Kind == sqlsession.Call && s.session.InTransaction():
		s.a.note("Called, not yet committed.")
	}
	return nil
}

// target tells the session where the shell's statements run.
func (s *sqlShell) target(r *repo.Repository) sqlsession.Target {
	t := sqlsession.Target{
		Repository: r, Revision: s.rev(), Account: s.a.account(),
		Alter: func(sql string) error { return s.alter(r, sql) },
		CallReadOnly: func(rev string, call repo.Call) (sqlcontract.Receipt, error) {
			return sqlcontract.Receipt{}, s.a.callReadOnly(r, rev, call) // it prints the rows
		},
	}
	if s.at != "" {
		t.Unwritable = usage(fault.InvalidArgument, ".at now", "the shell shows an older state, %s, but a statement writes at the head of branch %s; go there first", s.at, s.branch)
	}
	return t
}

// findAction fails if a CALL names no action, and suggests a similar name.
func (s *sqlShell) findAction(r *repo.Repository, st sqlsession.Statement) error {
	c, err := sqlcontract.ParseCall(st.Text)
	if err == nil {
		_, _, err = s.a.findAction(r, s.rev(), c.Contract+"."+c.Action)
	}
	return err
}

// noteMatched says how many rows a committed statement has matched, if that is not the number of changed rows that was printed.
func (s *sqlShell) noteMatched(res sqlsession.Result, changes []ledger.RowDiff) {
	changes = slices.DeleteFunc(slices.Clone(changes), func(d ledger.RowDiff) bool { return sqlcontract.IsFeeTable(d.Table) })
	if n, err := res.RowsAffected(); err != nil {
		s.a.note("%v", err)
	} else if n != len(changes) {
		s.a.note("The statement matched %s.", plural(n, "row"))
	}
}

// submit signs and runs a call on the shell's branch, and prints the result. The result is empty if the call is only requested.
func (s *sqlShell) submit(r *repo.Repository, call repo.Call) (repo.Result, error) {
	if s.a.asking != nil {
		return repo.Result{}, s.a.ask(r, call)
	}
	key, err := s.a.key()
	if err != nil {
		return repo.Result{}, err
	}
	return s.a.submitCall(r, key, call)
}

// alter applies a CREATE, ALTER or DROP to the contract and deploys the result.
func (s *sqlShell) alter(r *repo.Repository, sql string) error {
	contract, source, err := r.Ledger().Reshape(s.branch, sql)
	if err != nil {
		return err
	}
	if contract == "" {
		s.a.note("Nothing to do.")
		return nil
	}
	return s.a.putInForce(r, contract, s.branch, source, nil, func() error { return nil }, "")
}

// mayMove fails in a transaction, which stays on the branch and the block at which it began.
func (s *sqlShell) mayMove() error {
	if s.session.InTransaction() {
		return usage(fault.InvalidArgument, "COMMIT; or ROLLBACK;", "the shell cannot go to another branch or block within a transaction; end it first")
	}
	return nil
}

// unfinished tells that a transaction was dropped at the end of the shell.
func (s *sqlShell) unfinished() error {
	if !s.session.InTransaction() {
		return nil
	}
	return fault.New(fault.InvalidArgument, "End it with COMMIT;", "the transaction was not committed, so it changed nothing")
}

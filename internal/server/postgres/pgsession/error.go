package pgsession

import (
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// Explain gives the errors of the ledger PostgreSQL's SQLSTATE and words.
func (s *session) Explain(err error) error {
	e, f := pgclient.Public(err), fault.Public(err)
	if _, final := errors.AsType[*pgclient.Error](err); final {
		return err
	} else if refusal, is := errors.AsType[*sqlite.Error](err); is && e == nil && s.running.Statement != nil && s.running.Local {
		return explainLocal(refusal)
	} else if _, is := errors.AsType[*sqltype.Error](err); is && e == nil {
		return pgvalue.Errorf("0A000", "this form of statement is not supported: %v", err)
	} else if f == nil {
		return err
	} else if wrong, is := errors.AsType[*sqlvalue.Error](err); is {
		return wrong
	}
	if s.explainLimit(e, f) {
		return e
	}
	switch {
	case f.ID == fault.TransactionAborted:
		e.What = "current transaction is aborted, commands ignored until end of transaction block"
	case strings.HasPrefix(e.State, "23"):
		return s.explainReceipt(err, e, !s.client.SQL.InTransaction())
	case s.running.Statement == nil || s.running.Verb == "CALL":
	case strings.Contains(f.What, "ON CONFLICT clause does not match"):
		return pgvalue.Errorf("42P10", "there is no unique or exclusion constraint matching the ON CONFLICT specification")
	case f.ID == fault.NumericOverflow, strings.HasSuffix(f.What, "integer overflow"):
		e.State = "22003"
	case f.ID == fault.InvalidQuery, f.ID == fault.UnstorableValue, f.ID == fault.DeployDoesNotCompile, f.ID == fault.StatementFailed, fault.ClassOf(f.ID) == fault.ClassSource:
		e.State, e.What = "0A000", "this form of "+s.running.Verb+" is not supported: "+e.What
	}
	return e
}

// explainLocal returns the error for a query that the session's own database has refused.
func explainLocal(e *sqlite.Error) error {
	switch {
	case e.Primary() == sqlite.CodeTooBig:
		return pgvalue.Errorf("54000", "%s", e.Message)
	case e.Message == "integer overflow":
		return pgvalue.Errorf("22003", "bigint out of range")
	case e.Primary() == sqlite.CodeError:
		return pgvalue.Errorf("0A000", "this form of SELECT is not supported: %s", e.Message)
	}
	return e
}

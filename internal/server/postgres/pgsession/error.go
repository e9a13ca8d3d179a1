package pgsession

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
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
		_, subject, _ := strings.Cut(f.What, ": ")
		s.explainViolation(e, subject)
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

// explainViolation names the constraint that a write has violated, if only one fits. subject is the text of the receipt.
func (s *session) explainViolation(e *pgclient.Error, subject string) {
	var found []pgclient.Error
	schemas, _ := s.Schemas() // without them, the ledger's words stay
	for _, schema := range schemas {
		if target := s.running.target(); target == nil || target.Schema == schema.Name {
			for _, t := range schema.Tables {
				found = append(found, s.violations(t, e.State, subject)...)
			}
		}
	}
	if len(found) == 1 {
		found[0].Detail, found[0].Hint = e.What, e.Hint
		*e = found[0]
	} else if e.State == "23503" {
		e.Detail, e.What = e.What, "insert, update or delete violates foreign key constraint"
	}
}

// target returns the table that the statement writes, or nil.
func (r running) target() *pgsql.Relation {
	if r.Statement == nil || r.Verb == "SELECT" || r.Verb == "CALL" {
		return nil
	}
	return r.Reads[0]
}

// violations returns the errors for the constraints of a table that fit a receipt.
func (s *session) violations(t *pgschema.Table, state, subject string) (list []pgclient.Error) {
	add := func(constraint, column, format string, args ...any) {
		list = append(list, pgclient.Error{State: state, What: fmt.Sprintf(format, args...), Schema: t.Schema, Table: t.Name, Column: column, Constraint: constraint})
	}
	stored := func(column string) string {
		if c := t.Column(column); c != nil {
			return cmp.Or(t.Stored, t.Name) + "." + cmp.Or(c.Stored, c.Name)
		}
		return ""
	}
	for _, c := range t.Columns {
		if state == "23502" && strings.EqualFold(subject, stored(c.Name)) {
			add("", c.Name, "null value in column %q of relation %q violates not-null constraint", c.Name, t.Name)
		}
	}
	for _, x := range t.Indexes {
		columns := strings.Join(slicesx.Map(x.Keys, func(k pgschema.IndexKey) string { return stored(k.Column) }), ", ")
		if state == "23505" && x.Unique && list == nil && (strings.EqualFold(subject, columns) || strings.EqualFold(subject, "index '"+x.Name+"'")) {
			add(x.Name, "", "duplicate key value violates unique constraint %q", x.Name)
		}
	}
	for _, c := range t.Constraints {
		switch target := s.running.target(); {
		case state == "23514" && c.Kind == 'c' && (strings.EqualFold(subject, c.Name) || subject == c.Check):
			add(c.Name, "", "new row for relation %q violates check constraint %q", t.Name, c.Name)
		case state != "23503" || c.Kind != 'f', c.Deferred && s.client.SQL.InTransaction(): // it is checked at the end
		case c.Deferred, target != nil && target.Name == t.Name && s.running.Verb != "DELETE":
			add(c.Name, "", "insert or update on table %q violates foreign key constraint %q", t.Name, c.Name)
		case target != nil && target.Name == c.Parent && s.running.Verb != "INSERT" && c.OnDelete != "CASCADE":
			add(c.Name, "", "update or delete on table %q violates foreign key constraint %q on table %q", c.Parent, c.Name, t.Name)
		}
	}
	return list
}

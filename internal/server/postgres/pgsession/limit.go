package pgsession

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// explainLimit rewords the error for a limit of the ledger, so that it names the limit and what has reached it. It reports whether f is such an error.
func (s *session) explainLimit(e *pgclient.Error, f *fault.Error) bool {
	if s.running.Statement != nil && s.running.Verb == "CALL" { // the contract's author knows the ledger's words
		return false
	}
	subject, limit := s.subjectOfLimit(), ""
	switch f.ID {
	case fault.UnstorableValue:
		column := s.numericColumnIn(f.What)
		if column == "" {
			return false
		}
		subject, limit = "a value for "+column, fmt.Sprintf("a stored numeric can have at most %d digits", sqlvalue.MaxPrecision)
		e.State, e.Hint = "0A000", "The digits before and after the point count together. Round the value to fewer places."
	case fault.TransactionLimit:
		limit = strings.TrimPrefix(f.What, "a limit is exceeded: ")
		isAlone := s.running.target() != nil && !s.client.SQL.InTransaction()
		if isAlone && strings.HasPrefix(limit, "the returned rows") {
			limit, e.Hint = "outside a transaction, RETURNING can give at most 64 KiB", "Run the statement between BEGIN and COMMIT."
		}
	case fault.StatementFailed:
		_, limit, _ = strings.Cut(f.What, "a limit is exceeded: ")
		if limit != "" {
			e.State = "0A000"
		}
	case fault.OutOfGas, fault.ChangesTooLarge:
		if !s.isChangingSchema() {
			return false
		}
		limit, e.Hint = limitsOfDeploy[f.ID], "A change of a table converts or checks all its rows at once. Add a new column or table, and fill it in several steps."
	case fault.ContractTooLarge:
		limit, e.Hint = limitOfCompiler(f), strings.ReplaceAll(e.Hint, "the contract", "the schema")
		if s.running.Statement != nil {
			e.State = "0A000"
		}
	case fault.DeployDoesNotCompile:
		if strings.HasSuffix(f.What, fault.ContractTooLarge) {
			limit = "a definition or a conversion is too large to compile"
		}
	case fault.InvalidQuery:
		limit = limitOfQuery(f.What)
		if limit != "" && s.running.Statement != nil {
			e.State = "0A000"
		}
	}

	if limit != "" {
		e.What = f.ID + " " + subject + " exceeds a limit: " + limit
	}
	return limit != ""
}

var limitsOfDeploy = map[string]string{
	fault.OutOfGas:        fmt.Sprintf("it is out of gas, of which one deploy can use %d", sqlcontract.MaxGas),
	fault.ChangesTooLarge: "one deploy can change at most 255 MiB of rows",
}

func (s *session) isChangingSchema() bool { return s.running.Statement == nil && s.batch.altered }

// target returns the table that the statement writes, or nil.
func (r running) target() *pgsql.Relation {
	if r.Statement == nil || r.Verb == "SELECT" || r.Verb == "CALL" {
		return nil
	}
	return r.Reads[0]
}

func (s *session) subjectOfLimit() string {
	switch target := s.running.target(); {
	case s.isChangingSchema():
		return "the change of the schema"
	case target != nil:
		return fmt.Sprintf("the %s on relation %q", s.running.Verb, target.Name)
	}
	return "the statement"
}

// numericColumnIn names the numeric column with which the text of a receipt ends, or returns "". Only its digits can make a value unfit for one.
func (s *session) numericColumnIn(text string) string {
	_, stored, _ := strings.Cut(text, ": ")
	schemas, _ := s.Schemas() // without them, the ledger's words stay
	target := s.running.target()
	for _, schema := range schemas {
		if target != nil && target.Schema != schema.Name {
			continue
		}
		for _, t := range schema.Tables {
			for _, c := range t.Columns {
				if c.Type.Type == pgvalue.Numeric && strings.EqualFold(stored, cmp.Or(t.Stored, t.Name)+"."+cmp.Or(c.Stored, c.Name)) {
					return fmt.Sprintf("column %q of relation %q", c.Name, t.Name)
				}
			}
		}
	}
	return ""
}

// limitOfCompiler returns the compiler's message without its excerpt of the translation, which the client has never seen.
func limitOfCompiler(f *fault.Error) string {
	limit, _, _ := strings.Cut(f.What, "\n")
	if place, is := errors.AsType[*aergosql.Place](f); is {
		limit = place.What
	}
	if limit == "triggers nested too deep" {
		return "a cascade of foreign keys can have at most 16 levels"
	}
	if strings.HasSuffix(limit, "open parentheses") {
		return limit + ", where each operator in a chain counts as one"
	}
	return limit
}

// limitOfQuery returns the limit that a message of SQLite is about, or "".
func limitOfQuery(message string) string {
	message = strings.TrimPrefix(message, "the query failed: ")
	if message == "Recursion limit" {
		return "its subqueries, set operations or expressions are nested too deeply"
	}
	for _, start := range []string{"at most ", "too many ", "Expression tree is too large"} {
		if strings.HasPrefix(message, start) {
			return message
		}
	}
	return ""
}

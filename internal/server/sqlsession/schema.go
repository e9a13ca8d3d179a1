package sqlsession

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// schemaChanges are the CREATE, ALTER and DROP statements of a transaction. COMMIT deploys them together.
type schemaChanges struct {
	schema []string
	draft  sqlcontract.Draft // their result, at the block at which the transaction began
}

// alter runs a CREATE, ALTER or DROP.
func (s *Session) alter(t Target, st Statement) error {
	if err := s.mayWrite(t); err != nil {
		return err
	}
	if s.tx == nil {
		return t.Alter(st.Text)
	}
	if s.tx.writes > 0 {
		return errSchemaWithRows()
	}
	draft, err := t.Repository.Ledger().Alter(s.Revision(t), s.tx.draft, st.Text)
	if err == nil {
		s.tx.used, s.tx.schemaChanges = true, schemaChanges{append(slices.Clip(s.tx.schema), st.Text), draft}
	}
	return err
}

// commitSchema runs the statements of a transaction again, on the head of the branch.
func (s *Session) commitSchema(t Target, tx *transaction) (Result, error) {
	before := s.message
	s.message = tx.message.now
	if err := t.Alter(tx.schema...); err != nil {
		s.message = before
		return Result{}, err
	}
	s.message = tx.message.kept
	return Result{}, nil
}

func errSchemaWithRows() error {
	return fault.New(fault.InvalidArgument, "COMMIT; or ROLLBACK;", "%w", ErrSchemaInTransaction)
}

package sqlsession

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// schemaChanges are consecutive CREATE, ALTER and DROP statements of a transaction. They become one deploy.
type schemaChanges struct {
	schema []string
	draft  sqlcontract.Draft // their result
}

// alter runs a CREATE, ALTER or DROP.
func (s *Session) alter(ctx context.Context, t Target, st Statement) error {
	if s.tx == nil {
		return t.Alter(st.Text)
	}
	draft, err := s.tx.Alter(t.Repository, s.tx.draft, st.Text)
	if err != nil && len(s.tx.schema) > 0 { // one deploy changes one contract, and not in every way
		before := s.tx.progress
		if err = s.ApplySchema(ctx, t); err == nil {
			draft, err = s.tx.Alter(t.Repository, s.tx.draft, st.Text)
		}
		if err != nil {
			s.tx.progress = before
		}
	}
	if err == nil {
		s.tx.used, s.tx.schemaChanges = true, schemaChanges{append(slices.Clip(s.tx.schema), st.Text), draft}
	}
	return err
}

// Alter runs a CREATE, ALTER or DROP on one contract in the open transaction.
func (s *Session) Alter(ctx context.Context, t Target, contract, sql string) error {
	if s.inPlain() {
		return errMixed
	} else if err := s.LockToChange(ctx, t, contract); err != nil {
		return err
	}
	before := s.tx.progress
	err := s.alter(ctx, t, Statement{Text: sql})
	if d := s.tx.draft; err == nil && d.Contract != contract && d.Contract != "" && d.Source != before.draft.Source {
		s.tx.progress = before
		return fault.New(fault.PermissionDenied, "", "the statement would change %s, and not %s", d.Contract, contract)
	}
	return err
}

// Validate is ApplySchema if stored rows could refuse the changes.
func (s *Session) Validate(ctx context.Context, t Target) error {
	if !s.tx.draft.HasRows {
		return nil
	}
	return s.ApplySchema(ctx, t)
}

// HasDeferred is [repo.Transaction.HasDeferred] for the open transaction.
func (s *Session) HasDeferred() bool { return s.tx != nil && s.tx.HasDeferred() }

// ApplySchema lets the next statement of the transaction see the changed tables.
func (s *Session) ApplySchema(ctx context.Context, t Target) error {
	switch {
	case s.tx == nil || len(s.tx.schema) == 0:
		return nil
	case s.tx.draft.Contract != "":
		if err := s.tx.Deploy(ctx, t.Repository, s.tx.draft); err != nil {
			return err
		}
		s.tx.writes++
	}
	s.tx.schemaChanges = schemaChanges{}
	return nil
}

// Contracts returns deployed contracts as the open transaction has changed them.
func (s *Session) Contracts(r *repo.Repository, deployed []*sqlcontract.Contract) (_ []*sqlcontract.Contract, err error) {
	if s.tx == nil {
		return deployed, nil
	}
	changed := s.tx.Deployed()
	if s.inPlain() {
		var source string
		if source, err = s.plain.Source(); source != "" {
			changed[s.plain.Name], err = r.Ledger().Engine().Compile(s.plain.Name, source)
		}
	} else if d := s.tx.draft; d.Source != "" {
		changed[d.Contract] = d.Described()
	}
	if len(changed) == 0 || err != nil {
		return deployed, err
	}
	for _, c := range deployed {
		changed[c.Name] = cmp.Or(changed[c.Name], c)
	}
	return slices.SortedFunc(maps.Values(changed), func(a, b *sqlcontract.Contract) int { return strings.Compare(a.Name, b.Name) }), nil
}

// Peek opens a query only for its columns.
func (s *Session) Peek(ctx context.Context, t Target, sql string, args ...any) (*sqlcontract.Rows, error) {
	if sql = sqltype.LockingOf(sql).SQL; s.inPlain() {
		res, err := s.runPlain(ctx, t, Statement{Text: sql}, args)
		return res.Rows, err
	} else if t.Caller != nil {
		return t.Caller.Query(ctx, sql, args...)
	} else if s.tx == nil || len(s.tx.schema)+len(s.tx.Deployed()) == 0 {
		return t.Repository.Query(ctx, s.Revision(t), sql, args...)
	} else if err := s.ApplySchema(ctx, t); err != nil {
		return nil, err
	}
	return s.tx.Peek(ctx, t.Repository, sql, args...)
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

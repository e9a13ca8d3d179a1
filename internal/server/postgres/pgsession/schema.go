package pgsession

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// apply runs DDL. Consecutive statements become one deploy, except that a statement which the rows of a table can refuse is deployed at once.
func (s *session) apply(p pgsql.Parsed) (*pgclient.Result, error) {
	if err := s.atomic(); err != nil {
		return nil, err
	}
	tag, err := pgschema.Apply(s, p)
	return pgclient.Tag(tag), err
}

func (s *session) Validate() error {
	return s.client.SQL.Validate(s.client.Context(), s.client.Target())
}

func (s *session) Timing() *pgschema.Timing { return &s.batch.timing }

func (s *session) HasDeferred() bool { return s.client.SQL.HasDeferred() }

func (s *session) Lock(contract string) error {
	s.names = nil
	return s.client.SQL.LockToChange(s.client.Context(), s.client.Target(), contract)
}

func (s *session) Postpone(name string, write func() error) error {
	return s.client.SQL.Postpone(name, write)
}

func (s *session) MayWrite(contract string) error {
	return s.client.SQL.MayWrite(s.client.Target(), contract)
}

func (s *session) Alter(contract, sql string) error {
	c := s.client
	if isCatalog(contract) {
		return pgvalue.Errorf("42501", "permission denied for schema %s", contract)
	} else if err := c.MayAlter(contract); err != nil {
		return err
	}
	s.names, s.batch.altered = nil, true
	return c.SQL.Alter(c.Context(), c.Target(), contract, sql)
}

func (s *session) Run(sql string, args ...any) (rows [][]any, written int, err error) {
	c := s.client
	st, err := sqlsession.Parse(sql)
	if err != nil {
		return nil, 0, err
	} else if !st.Kind.HasData() {
		return nil, 0, fmt.Errorf("running %.40q: it is neither a query nor a write", sql)
	}
	res, err := c.SQL.Run(c.Context(), c.Target(), st, args...)
	if err != nil {
		return nil, 0, err
	}
	a, err := c.ResultOf("", nil, res)
	if err != nil {
		return nil, 0, err
	} else if rows, err = s.collect(a); err == nil {
		written, err = res.RowsAffected()
	}
	return rows, written, err
}

func (s *session) Exec(p pgsql.Parsed) (rows [][]any, written int, err error) {
	q := &query{Parsed: p}
	if err := s.translate(q); err != nil {
		return nil, 0, err
	}
	a, written, err := s.run(q, nil)
	if err == nil {
		rows, err = s.collect(a)
	}
	return rows, written, err
}

// label is a value of the enum with an OID.
type label struct {
	enum uint32
	text string
}

func (s *session) AddLabel(enum *pgvalue.Type, text string) {
	before := s.batch.labels
	s.batch.labels = append(before, label{enum.OID, text})
	s.OnRollback(func() { s.batch.labels = before })
}

func (s *session) IsNewLabel(enum *pgvalue.Type, text string) bool {
	return slices.Contains(s.batch.labels, label{enum.OID, text})
}

// Package pgsqlite is the dialect of the PostgreSQL port in which a statement has SQLite's meaning. It rewrites only the syntax that SQLite lacks.
// It serves engine 1, plain databases, and the tokens that select it.
//
// # Invariants
//
//   - Its results stay as they were released.
//   - Its catalog is a SQLite database of its own, because its queries may use SQLite's syntax, and its rows differ from those of package pgcatalog. They have
//     the stored names, types and defaults, also those of hidden keys and of the tables behind sequences.
//   - An unsupported catalog query fails with the name of the missing table or function. An empty result would tell a tool that a table has no columns.
package pgsqlite

import (
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/compatmode"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsetting"
)

// session implements [pgclient.Dialect].
type session struct {
	*pgclient.Client
	startupReadOnly bool               // the client has asked for this default when it connected
	catalog         *catalog           // nil before the first catalog query
	timeout         pgsetting.Settings // has only statementTimeout
}

// New returns the dialect for a client.
func New(c *pgclient.Client) pgclient.Dialect {
	return &session{Client: c, timeout: pgsetting.New(c.Name)}
}

func (c *session) Start(settings []pgclient.Setting) error {
	for _, s := range settings {
		if err := c.assign(s.Name, s.Value, false); err != nil {
			return err
		}
	}
	c.startupReadOnly = c.ReadOnly
	c.timeout.KeepAsDefaults()
	return nil
}

// firstRelease reports whether the session gets the answers of release 1.0. Clients have the mode of the server.
func (c *session) firstRelease() (bool, error) {
	return compatmode.Applies(context.Background(), c.Gate.View.Ledger())
}

func (c *session) Reported() []pgclient.Setting { return reported }

var reported = reportedSettings()

func reportedSettings() (list []pgclient.Setting) {
	for _, s := range settings {
		if s.told {
			list = append(list, pgclient.Setting{Name: s.name, Value: s.value})
		}
	}
	return list
}

// maxScript is the length of the statements of one message, in bytes.
const maxScript = 1 << 20

func (c *session) Split(script string) ([]pgclient.Statement, error) {
	if len(script) > maxScript {
		return nil, pgclient.NewError("54000", fmt.Sprintf("a statement can have at most %d bytes, without its parameters", maxScript), "Split the statement, or load the rows into a new contract: aergo import FILE")
	}
	if err := c.Spend(aergosql.CountTokens(script) * membudget.PerParsedToken); err != nil {
		return nil, err
	}
	return slicesx.Map(split(script), func(text string) pgclient.Statement { return &statement{session: c, text: text} }), nil
}

func (c *session) Explain(err error) error { return err }

func (c *session) Ended(committed bool) {
	if c.timeout.End(committed) {
		c.Timeouts.Statement = c.timeout.Duration(statementTimeout)
	}
}

func (c *session) Close() {
	if c.catalog != nil {
		_ = c.catalog.Close()
	}
}

// statement implements [pgclient.Statement].
type statement struct {
	session *session
	text    string
	params  []uint32

	columns []pgclient.Column
	schema  string // identifies the contracts for which columns was computed
}

func (st *statement) String() string { return st.text }

func (st *statement) Prepare(declared []uint32) (pgclient.Signature, error) {
	w, err := st.session.qualified(words(st.text))
	if err != nil {
		return pgclient.Signature{}, err
	}
	hasEffect := slices.ContainsFunc(w, func(x word) bool {
		return slices.Contains([]string{"set_config", "pg_cancel_backend", "pg_terminate_backend"}, x.name())
	})
	st.text = w.String()
	st.params, err = st.session.parameters(w, declared)
	return pgclient.Signature{Params: st.params, OnlyReads: w.isQuery() && !hasEffect, Varies: w.verb() == "FETCH"}, err
}

func (st *statement) Columns() ([]pgclient.Column, error) {
	c := st.session
	has, err := c.Contracts()
	if err != nil || st.schema == has.ID {
		return st.columns, err
	}
	switch w := words(st.text); {
	case w.verb() == "FETCH":
		if a, _, err := c.direction(w); err == nil { // otherwise Run reports the error
			return a.Columns, nil
		}
	case w.verb() == "SHOW":
		return pgclient.ColumnsOf(c.show(w))
	case w.isBranchStatement():
		return pgclient.BranchColumns(w[3].name()), nil
	case w.hasData():
		columns, err := c.shape(w, st.params)
		if err != nil {
			return nil, err
		}
		st.columns, st.schema = described(columns), has.ID
	}
	return st.columns, nil
}

func (st *statement) Decode(param int, data []byte, format int16) (any, error) {
	return decode(data, st.params[param], format)
}

func (st *statement) Run(args []any) (*pgclient.Result, error) {
	return st.session.execute(st.text, args)
}

type column struct {
	name string
	typ  *pgvalue.Type
}

// described returns columns as the protocol needs them.
func described(columns []column) (list []pgclient.Column) {
	for _, x := range columns {
		list = append(list, pgclient.Column{Name: x.name, Type: x.typ.OID, Size: x.typ.Size, Modifier: -1,
			Encode: func(v any, format int16) ([]byte, error) { return encode(v, x, format) }})
	}
	return list
}

package access

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Query is the query that reads the rows.
type Query struct {
	Context context.Context
	Access  *Access
	Index   Index // may be nil
}

// Tables is the module of virtual tables that show a state to one query at a time. Call Prepare once for a connection, Show for each
// query, and Attach for each contract. Set it to the zero value after a query. A prepared statement serves any reader.
type Tables struct {
	pool  *Pool
	query Query
	state *statetable.Reader

	scanning map[*cursor]bool
	hashes   statetable.Hashes
	failure  error // of the last cursor that could not read the state
}

const moduleName = "aergo_visible"

// Prepare registers the module on a connection.
func (m *Tables) Prepare(conn *sqlite.Conn) error { return conn.CreateModule(moduleName, m) }

// Show makes the tables show a state to a query.
func (m *Tables) Show(pool *Pool, q Query, state *statetable.Reader) {
	m.pool, m.query, m.state = pool, q, state
}

// detach drops all references to the state while statements stay open. Otherwise an idle connection would keep its ledger in memory.
func (m *Tables) detach() {
	for c := range m.scanning {
		c.scan = nil
	}
	m.state.SetMap(nil)
	m.query, m.scanning = Query{}, nil
}

// Attach attaches the tables and views of a contract as a schema of its name.
func Attach(conn *sqlite.Conn, c *ir.Contract) error {
	if err := conn.Exec("ATTACH ':memory:' AS " + aergosql.Name(c.Name)); err != nil {
		return err
	}
	for _, t := range c.Tables {
		if err := statetable.CreateVirtual(conn, moduleName, c, t); err != nil {
			return fmt.Errorf("table %s: %w", t.Name, err)
		}
	}
	return statetable.CreateViews(conn, c)
}

// Connect implements [sqlite.Module]. Its arguments are the names of a contract and of a table.
func (m *Tables) Connect(_ string, args []string) (string, sqlite.Table, error) {
	if len(args) != 2 {
		return "", nil, ir.NoTableError(moduleName)
	}
	c, t, err := m.state.Table(args[0], args[1])
	if err != nil {
		return "", nil, err
	}
	l := statetable.NewLayout(c.Name, t)
	return statetable.Declaration(t), &table{Layout: l, module: m, contract: c, whole: &filter{Layout: l, always: allColumns(t)}}, nil
}

// table is one virtual table.
type table struct {
	*statetable.Layout
	module   *Tables
	contract *ir.Contract
	whole    *filter // hides nothing
	idle     *cursor // the last closed one, or nil

	lastPolicy *policy // of the last restricted reader
	lastFilter *filter // for lastPolicy
}

func (t *table) BestIndex(info *sqlite.IndexInfo) error {
	t.PlanTerms(info)
	return nil
}

func (t *table) Open() (sqlite.Cursor, error) { return t.newCursor(), nil }

func (t *table) newCursor() *cursor {
	c := t.idle
	if c == nil {
		c = &cursor{table: t, cells: make([]any, len(t.Columns))}
	}
	t.idle, c.filter = nil, t.whole
	if a := t.module.query.Access; a.Restricts(t.Contract) {
		if t.lastPolicy != a.policy {
			t.lastPolicy, t.lastFilter = a.policy, a.filter(t.Contract, t.Table)
		}
		c.filter = t.lastFilter
	}
	return c
}

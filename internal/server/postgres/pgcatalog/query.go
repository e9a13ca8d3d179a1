package pgcatalog

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// Limits of a statement. Its context limits its time.
const (
	maxValue   = 64 << 20
	maxMemory  = 512 << 20
	maxModules = 500 // of a connection that is used again
)

var errMemory = pgvalue.Errorf("53200", "the query needs too much memory")

// Rows gives rows of SQL values, and then nil.
type Rows interface {
	Next() ([]any, error)
	Close() error
}

// connection is an empty database, which runs one statement at a time.
type connection struct {
	*sqlite.Conn
	modules map[string]*module // SQLite finds a module under its name in any schema
	ctx     context.Context
	now     time.Time
}

func connect() (*connection, error) {
	db, err := sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true, BoundTemporary: true})
	if err != nil {
		return nil, err
	}
	c := &connection{Conn: db, modules: map[string]*module{}}
	if err := errors.Join(sqlfunc.Add(db), sqlvalue.Register(db), pgvalue.Register(db, func() context.Context { return c.ctx }),
		db.CreateFunction(sqltype.NowFunction, 0, false, c.timestamp), db.CreateFunction(sqltype.UUIDFunction, 1, false, randomUUID)); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	db.SetProgress(1000, func() bool { return c.ctx.Err() != nil })
	return c, nil
}

func (c *connection) timestamp([]any) (any, error) {
	return pgvalue.TimestampTZ.Plain().Input(c.now.UTC().Format(time.RFC3339Nano), "")
}

func randomUUID([]any) (any, error) {
	var b [16]byte
	rand.Read(b[:])
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80 // version 4
	return pgvalue.UUID.Plain().Receive(b[:])
}

// Table implements [sqltype.Schema].
func (c *connection) Table(schema, name, _ string) *sqltype.Table {
	m := c.modules[name]
	if m == nil || m.table == nil {
		return nil
	}
	return &sqltype.Table{Schema: schema, Name: name, Dialect: 2, Columns: slicesx.Map(m.Columns, func(c pgsql.Column) sqltype.Column {
		return sqltype.Column{Name: c.Name, Type: sqltype.OfKind(c.Type.Kind)}
	})}
}

// Routine implements [sqltype.Schema].
func (*connection) Routine(_, _ string) *sqltype.Routine { return nil }

// Query runs a Local statement with the results of its Bind. now is the time of the transaction. Several results can be open at once.
func (c *Catalog) Query(ctx context.Context, s *pgsql.Statement, args []any, now time.Time) (_ Rows, err error) {
	if c.idle == nil {
		if c.idle, err = connect(); err != nil {
			return nil, fmt.Errorf("opening the catalog: %w", err)
		}
	}
	r := &result{catalog: c, conn: c.idle}
	c.idle, c.open[r], r.conn.ctx, r.conn.now = nil, true, ctx, now
	if err := r.start(s, args); err != nil {
		return nil, cmp.Or(r.explain(err), r.Close())
	}
	return r, nil
}

// Close frees the catalog, and closes its results.
func (c *Catalog) Close() (err error) {
	for r := range c.open {
		err = errors.Join(err, r.Close())
	}
	if c.idle != nil {
		err = errors.Join(err, c.idle.Close())
	}
	c.idle, c.model = nil, nil
	return err
}

// result implements Rows.
type result struct {
	catalog   *Catalog
	conn      *connection // nil after the end
	statement *sqlite.Stmt
}

func (r *result) start(s *pgsql.Statement, args []any) error {
	for _, relation := range s.Reads {
		if err := r.load(relation); err != nil {
			return err
		}
	}
	ctx, tokens := r.conn.ctx, aergosql.CountTokens(s.SQL)
	binding := membudget.HoldFor(ctx)
	defer binding.Release()
	if err := binding.Await(ctx, tokens*membudget.PerBoundToken); err != nil {
		return err
	}
	cancelled := func() bool { return ctx.Err() != nil }
	bound, err := sqltype.Bind(s.SQL, sqltype.Env{Schema: r.conn, Cancelled: cancelled, Param: func(_ string, n int) sqltype.Type { return typeOfArgument(args[n-1]) }})
	if cancelled() {
		return ctx.Err()
	}
	if err != nil {
		return err
	}
	r.conn.Limit(sqlite.LimitLength, maxValue)
	r.conn.BoundMemory(maxMemory, errMemory)
	r.conn.Charge(ctx)
	if r.statement, _, err = r.conn.PrepareQuery(bound.SQL); err != nil {
		return err
	}
	return r.statement.BindAll(args...)
}

func typeOfArgument(v any) sqltype.Type {
	switch v.(type) {
	case int64:
		return sqltype.Integer
	case string:
		return sqltype.Text
	case []byte:
		return sqltype.Blob
	}
	return sqltype.Null
}

// load gives the connection the present rows of a relation.
func (r *result) load(relation *pgsql.Relation) error {
	m, err := r.catalog.current()
	if err != nil {
		return err
	}
	name, modules := cmp.Or(relation.Stored, relation.Name), r.conn.modules
	if modules[name] == nil {
		modules[name] = &module{}
		err = r.conn.CreateModule(name, modules[name])
	}
	if err == nil && modules[name].table == nil {
		modules[name].table, err = m.table(relation)
	}
	return err
}

func (r *result) Next() ([]any, error) {
	if r.conn == nil {
		return nil, nil
	}
	more, err := r.statement.Step()
	if !more {
		return nil, cmp.Or(r.explain(err), r.Close())
	}
	return r.statement.Row(), nil
}

// explain returns the cause of an error of SQLite.
func (r *result) explain(err error) error {
	if stopped := r.conn.Stopped(); stopped != nil && err != nil {
		return stopped
	}
	if e, is := errors.AsType[*sqlite.Error](err); is {
		return cmp.Or(e.Err, r.conn.ctx.Err(), err)
	}
	return err
}

func (r *result) Close() (err error) {
	c, conn := r.catalog, r.conn
	if r.conn = nil; conn == nil {
		return nil
	}
	conn.Discharge()
	if delete(c.open, r); c.idle != nil || len(conn.modules) > maxModules {
		return conn.Close()
	}
	if c.idle = conn; r.statement != nil {
		err = r.statement.Finalize()
	}
	for _, m := range conn.modules {
		m.table = nil
	}
	return err
}

package sqldriver

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"io"
	"reflect"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// conn reads one revision of a repository, and writes to a branch. It implements driver.Conn, ConnBeginTx,
// ConnPrepareContext, QueryerContext, ExecerContext, NamedValueChecker, Pinger and Tx.
type conn struct {
	*connector
	repo   *repo.Repository
	block  string            // the block that the open transaction reads; empty without one
	open   *repo.Transaction // the open transaction if it may write, else nil
	ctx    context.Context   // of BeginTx
	closes *connector        // closed with the connection, if set
}

func (c *conn) Close() error {
	if c.closes != nil {
		return c.closes.Close()
	}
	return nil
}

func (c *conn) Ping(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	_, err := c.repo.Ledger().Resolve(c.rev)
	return err
}

func (c *conn) Begin() (driver.Tx, error) { return c.BeginTx(context.Background(), driver.TxOptions{}) }

// BeginTx fixes the block that the transaction's queries read. That state never changes, and Commit fails if the queries would
// now return other results. So every isolation level is satisfied.
func (c *conn) BeginTx(ctx context.Context, o driver.TxOptions) (driver.Tx, error) {
	if c.block != "" {
		return nil, errOpenTx
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	id, err := c.repo.Ledger().Resolve(c.rev)
	if err == nil && c.key != nil && !o.ReadOnly {
		if c.open, err = c.repo.Begin(c.branch, keys.Account(c.key)); err == nil {
			id = c.open.Block
		}
	}
	if err != nil {
		return nil, err
	}
	c.block, c.ctx = id.String(), ctx
	return c, nil
}

func (c *conn) Commit() error {
	open := c.open
	if _ = c.Rollback(); open == nil {
		return nil
	}
	_, err := open.Commit(c.ctx, c.repo, c.key)
	return err
}

func (c *conn) Rollback() error {
	c.block, c.open = "", nil
	return nil
}

func (c *conn) Prepare(query string) (driver.Stmt, error) { return &stmt{c, query}, nil }

func (c *conn) PrepareContext(ctx context.Context, query string) (driver.Stmt, error) {
	return &stmt{c, query}, ctx.Err()
}

// ExecContext runs a statement that writes. The result has the number of rows that it changed.
func (c *conn) ExecContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Result, error) {
	switch {
	case c.key == nil || c.block != "" && c.open == nil:
		return nil, errWrite()
	case c.open == nil:
		res, err := c.repo.Exec(ctx, c.key, c.branch, query, arguments(args)...)
		return driver.RowsAffected(len(res.Changes)), err
	}
	rows, err := c.open.Query(ctx, c.repo, query, arguments(args)...)
	if err != nil {
		return nil, err
	}
	return driver.RowsAffected(rows.Changed()), rows.Close()
}

func arguments(args []driver.NamedValue) []any {
	list := make([]any, len(args))
	for _, a := range args {
		if list[a.Ordinal-1] = a.Value; a.Name != "" {
			list[a.Ordinal-1] = sqlcontract.Named{Name: a.Name, Value: a.Value}
		}
	}
	return list
}

// QueryContext runs a query. With a key it also runs a statement that writes and returns rows.
func (c *conn) QueryContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Rows, error) {
	list := arguments(args)
	if c.open != nil {
		r, err := c.open.Query(ctx, c.repo, query, list...)
		if err != nil {
			return nil, err
		}
		return &rows{r}, nil
	}
	rev := cmp.Or(c.block, c.rev)
	r, err := c.repo.Query(ctx, rev, query, list...)
	if fault.Is(err, "AG0107") && c.key != nil && c.block == "" { // UPDATE … RETURNING
		var res repo.Result
		if res, err = c.repo.Exec(ctx, c.key, c.branch, query, list...); err == nil {
			r = sqlcontract.Answer{Columns: res.Receipt.Columns, Rows: res.Receipt.Rows}.Result(ctx)
		}
	}
	if err != nil {
		return nil, err
	}
	return &rows{r}, nil
}

// CheckNamedValue converts an argument to a type that a ledger has.
func (c *conn) CheckNamedValue(v *driver.NamedValue) (err error) {
	if v.Value, err = driver.DefaultParameterConverter.ConvertValue(v.Value); err != nil {
		return fault.New("AG0403", "Pass an integer, float64, string, []byte, bool, time.Time or nil.", "argument %d has a type that a ledger cannot store: %w", v.Ordinal, err)
	}
	switch x := v.Value.(type) {
	case bool:
		v.Value = int64(0)
		if x {
			v.Value = int64(1)
		}
	case time.Time:
		v.Value = x.UnixMilli()
	}
	return nil
}

// stmt is the text of a query. It implements driver.Stmt and StmtQueryContext.
type stmt struct {
	c     *conn
	query string
}

func (s *stmt) Close() error { return nil }

// NumInput returns -1: the query itself reports missing arguments.
func (s *stmt) NumInput() int { return -1 }

func (s *stmt) Exec(args []driver.Value) (driver.Result, error) {
	return s.c.ExecContext(context.Background(), s.query, numbered(args))
}

func (s *stmt) Query(args []driver.Value) (driver.Rows, error) {
	return s.c.QueryContext(context.Background(), s.query, numbered(args))
}

func numbered(args []driver.Value) []driver.NamedValue {
	named := make([]driver.NamedValue, len(args))
	for i, v := range args {
		named[i] = driver.NamedValue{Ordinal: i + 1, Value: v}
	}
	return named
}

func (s *stmt) ExecContext(ctx context.Context, args []driver.NamedValue) (driver.Result, error) {
	return s.c.ExecContext(ctx, s.query, args)
}

func (s *stmt) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	return s.c.QueryContext(ctx, s.query, args)
}

// rows implements driver.Rows and the interfaces for column types.
type rows struct{ r *sqlcontract.Rows }

func (r *rows) Columns() []string { return r.r.Columns() }

func (r *rows) Close() error { return r.r.Close() }

func (r *rows) Next(dest []driver.Value) error {
	if !r.r.Next() {
		return cmp.Or(r.r.Err(), io.EOF)
	}
	for i, v := range r.r.Values() {
		dest[i] = v
	}
	return nil
}

// ColumnTypeDatabaseTypeName returns INTEGER, TEXT or BLOB, or nothing for a computed
// column.
func (r *rows) ColumnTypeDatabaseTypeName(i int) string { return strings.ToUpper(r.r.Types()[i]) }

// ColumnTypeScanType returns a type into which every value of the column can be scanned,
// also NULL.
func (r *rows) ColumnTypeScanType(i int) reflect.Type {
	switch r.ColumnTypeDatabaseTypeName(i) {
	case "INTEGER":
		return reflect.TypeFor[sql.NullInt64]()
	case "TEXT":
		return reflect.TypeFor[sql.NullString]()
	case "BLOB":
		return reflect.TypeFor[[]byte]()
	}
	return reflect.TypeFor[any]()
}

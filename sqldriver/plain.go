package sqldriver

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
	"reflect"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/timeformat"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession/plainsql"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// plainOptions are the Options for a plain database.
type plainOptions struct {
	name, setup string // see plainsql.Conn
	immediate   bool
	timeFormat  string
}

func (o Options) plain() plainOptions {
	p := plainOptions{name: o.Database, immediate: o.Immediate, timeFormat: o.TimeFormat}
	for pragma := range strings.SplitSeq(o.Pragmas, ";") {
		if strings.TrimSpace(pragma) != "" {
			p.setup += "PRAGMA " + pragma + ";"
		}
	}
	return p
}

// plainConn is a connection to a plain database. It converts values as the usual drivers for SQLite do.
type plainConn struct {
	*conn
	sql      plainsql.Conn
	readOnly bool // the open transaction is
}

func newPlainConn(base *conn) *plainConn {
	return &plainConn{conn: base, sql: plainsql.Conn{Name: base.plain.name, Setup: base.plain.setup, AsMain: true}}
}

// submit signs and commits a transaction, whatever becomes of its context.
func (c *plainConn) submit(call repo.Call) (repo.Result, error) {
	res, err := c.repo.Call(context.Background(), c.key, call)
	if fault.Is(err, fault.ContractOwnerChanged) {
		return res, c.schemaDeniedError(err)
	}
	return res, err
}

// schemaDeniedError says who may change the schema. Its text names the role, because migration tools show no hint.
func (c *plainConn) schemaDeniedError(refusal error) error {
	l := c.repo.Ledger()
	_, _, err := l.Contract(c.rev, c.plain.name)
	if fault.Is(err, fault.NotDeployed) { // its first commit still waits in this clone
		return refusal
	}
	if err != nil {
		return errors.Join(refusal, err)
	}
	isTeams, err := l.IsTeams()
	if err != nil {
		return errors.Join(refusal, err)
	}

	next := "An admin can grant it: aergo grant admin --to WHO"
	if !isTeams {
		next = "An admin first makes this older ledger the team's, with aergo share or Options.Team. Then: aergo grant admin --to WHO"
	}
	return fault.New(fault.ContractOwnerChanged, next, "this key needs the role admin to change the schema of %s", c.plain.name)
}

func (c *plainConn) run(ctx context.Context, query string, args []driver.NamedValue) (plainsql.Result, error) {
	t := plainsql.Target{Repository: c.repo, Revision: c.rev, Unwritable: c.unwritable(), Submit: c.submit}
	if c.readOnly {
		t.Unwritable = sqlsession.ErrReadOnly
	}
	res, err := c.sql.Run(ctx, t, query, arguments(args)...)
	if e, is := errors.AsType[*sqlite.Error](err); is {
		err = &sqliteError{int(e.Primary()), int(e.Code), err}
	}
	return res, err
}

// sqliteError has the result codes of SQLite in the fields in which GORM looks for them.
type sqliteError struct {
	Code, ExtendedCode int
	error
}

func (e *sqliteError) Unwrap() error { return e.error }

func (c *plainConn) Close() error { return errors.Join(c.sql.Close(), c.conn.Close()) }

func (c *plainConn) Begin() (driver.Tx, error) {
	return c.BeginTx(context.Background(), driver.TxOptions{})
}

func (c *plainConn) BeginTx(ctx context.Context, o driver.TxOptions) (driver.Tx, error) {
	begin := "BEGIN"
	if c.plain.immediate && !o.ReadOnly && c.unwritable() == nil {
		begin = "BEGIN IMMEDIATE"
	}
	if err := checkIsolation(o); err != nil {
		return nil, err
	} else if _, err := c.run(ctx, begin, nil); err != nil {
		return nil, err
	}
	c.readOnly = o.ReadOnly
	return c, nil
}

func (c *plainConn) Commit() error   { return c.end("COMMIT") }
func (c *plainConn) Rollback() error { return c.end("ROLLBACK") }

func (c *plainConn) end(how string) error {
	c.readOnly = false
	_, err := c.run(context.Background(), how, nil)
	return err
}

func (c *plainConn) Prepare(query string) (driver.Stmt, error) { return &stmt{c, query}, nil }

func (c *plainConn) PrepareContext(ctx context.Context, query string) (driver.Stmt, error) {
	return &stmt{c, query}, ctx.Err()
}

func (c *plainConn) ExecContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Result, error) {
	if err := c.checkOpen(); err != nil {
		return nil, err
	}
	res, err := c.run(ctx, query, args)
	if err == nil {
		err = sqlsession.Result{Rows: res.Rows}.Drain()
	}
	if err != nil {
		return nil, err
	}
	return result{affected: int64(res.Changed), key: res.LastInsertID, inserted: true}, nil
}

func (c *plainConn) QueryContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Rows, error) {
	if err := c.checkOpen(); err != nil {
		return nil, err
	}
	res, err := c.run(ctx, query, args)
	if err != nil {
		return nil, err
	}
	rows := cmp.Or(res.Rows, sqlcontract.Answer{}.Result(ctx))
	return plainRows{rows, slicesx.Map(rows.Types(), scanType)}, nil
}

func (c *plainConn) CheckNamedValue(v *driver.NamedValue) (err error) {
	if err := c.conn.CheckNamedValue(v); err != nil {
		return err
	}
	v.Value, err = driver.DefaultParameterConverter.ConvertValue(v.Value)
	switch x := v.Value.(type) {
	case time.Time:
		v.Value = timeformat.Text(x, c.plain.timeFormat)
	case []byte:
		if x == nil {
			v.Value = nil
		}
	}
	return err
}

// plainRows implements driver.Rows and the interfaces for column types.
type plainRows struct {
	*sqlcontract.Rows
	types []reflect.Type
}

var timeType, boolType = reflect.TypeFor[sql.NullTime](), reflect.TypeFor[sql.NullBool]()

// scanType returns the Go type for a column with a declared type.
func scanType(declared string) reflect.Type {
	switch declared = strings.ToUpper(declared); {
	case declared == "DATE" || declared == "DATETIME" || declared == "TIMESTAMP":
		return timeType
	case declared == "BOOLEAN":
		return boolType
	case declared == "BLOB":
		return reflect.TypeFor[[]byte]()
	case strings.Contains(declared, "INT"):
		return reflect.TypeFor[sql.NullInt64]()
	case affinity.Of(declared) == affinity.Text:
		return reflect.TypeFor[sql.NullString]()
	case affinity.Of(declared) == affinity.Real:
		return reflect.TypeFor[sql.NullFloat64]()
	}
	return reflect.TypeFor[any]()
}

func (r plainRows) Next(dest []driver.Value) error {
	if !r.Rows.Next() {
		return cmp.Or(r.Err(), io.EOF)
	}
	for i, v := range r.Values() {
		dest[i] = v
		text, isText := v.(string)
		if !isText || r.types[i] != timeType {
			continue
		}
		if t, isTime := timeformat.Parse(text); isTime {
			dest[i] = t
		}
	}
	return nil
}

func (r plainRows) ColumnTypeDatabaseTypeName(i int) string { return r.Types()[i] }
func (r plainRows) ColumnTypeScanType(i int) reflect.Type   { return r.types[i] }
func (r plainRows) ColumnTypeNullable(int) (may, ok bool)   { return true, true }

package main

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/stdlib"
)

// The clients share their cores with the server, so their cost pulls every ratio towards 1. They therefore use the lowest level of each driver.

// send runs statements one by one, and rolls back after an error.
func send(c *sql.Conn, statements ...string) error {
	for _, s := range statements {
		if _, err := exchange(c, s); err != nil {
			_, _ = exchange(c, "ROLLBACK")
			return err
		}
	}
	return nil
}

// readRow runs a query that must have one row.
func readRow(c *sql.Conn, query string) error {
	rows, err := exchange(c, query)
	if err == nil && rows != 1 {
		return fmt.Errorf("%s has %d rows", query, rows)
	}
	return err
}

// exchange sends a statement as text, and reads the whole answer.
func exchange(c *sql.Conn, statement string) (rows int, err error) {
	err = c.Raw(func(conn any) (err error) {
		if pg, is := conn.(*stdlib.Conn); is {
			rows, err = exchangePostgres(pg.Conn().PgConn().Frontend(), statement)
		} else {
			rows, err = exchangeMySQL(conn.(driver.QueryerContext), statement)
		}
		return err
	})
	return rows, err
}

func exchangePostgres(f *pgproto3.Frontend, statement string) (rows int, refusal error) {
	f.SendQuery(&pgproto3.Query{String: statement})
	if err := f.Flush(); err != nil {
		return 0, err
	}
	for {
		m, err := f.Receive()
		if err != nil {
			return 0, errors.Join(refusal, err)
		}
		switch m := m.(type) {
		case *pgproto3.DataRow:
			rows++
		case *pgproto3.ErrorResponse:
			refusal = pgconn.ErrorResponseToPgError(m)
		case *pgproto3.ReadyForQuery:
			return rows, refusal
		}
	}
}

func exchangeMySQL(conn driver.QueryerContext, statement string) (rows int, err error) {
	result, err := conn.QueryContext(context.Background(), statement, nil)
	if err != nil {
		return 0, err
	}
	for row := make([]driver.Value, len(result.Columns())); ; rows++ {
		if err := result.Next(row); err == io.EOF {
			return rows, result.Close()
		} else if err != nil {
			return 0, errors.Join(err, result.Close())
		}
	}
}

package pgwire_test

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

const accounts = 1000

// bank serves a table of accounts, and returns the function that connects to it.
func bank(t testing.TB) (connect func() *pgconn.PgConn) {
	_, url := applicationPort(t)
	connect = func() *pgconn.PgConn {
		c := succeeds(pgconn.Connect(ctx, url))
		t.Cleanup(func() { _ = c.Close(ctx) })
		return c
	}
	succeeds(connect().Exec(ctx, fmt.Sprintf(`CREATE TABLE account (id bigint PRIMARY KEY, balance bigint NOT NULL);
		INSERT INTO account SELECT n - 1, 1000 FROM generate_series(1, %d) n`, accounts)).ReadAll())
	return connect
}

// pointReads returns functions that read another account each time, by the name of their protocol.
func pointReads(c *pgconn.PgConn) map[string]func() {
	const query = "SELECT balance FROM account WHERE id = "
	succeeds(c.Prepare(ctx, "read", query+"$1", nil))
	id := 0
	next := func() string { id++; return strconv.Itoa(id % accounts) }
	return map[string]func(){
		"simple":   func() { succeeds(c.Exec(ctx, query+next()).ReadAll()) },
		"unnamed":  func() { succeeds(c.ExecParams(ctx, query+"$1", [][]byte{[]byte(next())}, nil, nil, nil).Close()) },
		"prepared": func() { succeeds(c.ExecPrepared(ctx, "read", [][]byte{[]byte(next())}, nil, nil).Close()) },
	}
}

func BenchmarkReadByKey(b *testing.B) {
	for protocol, read := range pointReads(bank(b)()) {
		b.Run(protocol, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				read()
			}
		})
	}
}

func BenchmarkReadBesideWriters(b *testing.B) {
	connect := bank(b)
	var writers sync.WaitGroup
	defer writers.Wait()
	writing, stop := context.WithCancel(ctx)
	defer stop()
	for id := range 4 {
		c := connect()
		writers.Go(func() {
			for writing.Err() == nil {
				succeeds(c.Exec(ctx, fmt.Sprint("UPDATE account SET balance = balance + 1 WHERE id = ", id)).ReadAll())
			}
		})
	}
	read := pointReads(connect())["simple"]
	for b.Loop() {
		read()
	}
}

// The counts are those of the process, so they include the client, and the test is not parallel.
func TestRepeatedReadIsNotPreparedAgain(t *testing.T) {
	for protocol, read := range pointReads(bank(t)()) {
		for range 3 {
			read()
		}
		before := sqlite.Prepared()
		if n := testing.AllocsPerRun(200, read); n > 180 || sqlite.Prepared() != before {
			t.Errorf("%s: a read makes %v allocations, and SQLite has prepared %d statements", protocol, n, sqlite.Prepared()-before)
		}
	}
}

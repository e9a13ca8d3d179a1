// Package pgtest lets PostgreSQL 15 judge the types of dialect 2. It starts a server, and draws values for it and for us.
package pgtest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// programs is where Debian installs the version that defines the types.
const programs = "/usr/lib/postgresql/15/bin"

// Server is a PostgreSQL in UTC with the collation C. It listens only on a socket in a folder of its own.
type Server struct {
	Address string // as psql and pg_dump take it

	t    testing.TB
	conn *pgconn.PgConn
}

// Start starts a server that ends with the test. Without PostgreSQL 15 it calls [tier.Missing], or fails if AERGO_REQUIRE_ALL_JUDGES is set.
func Start(t testing.TB) *Server {
	t.Helper()
	tier.Needs(t)
	if _, err := os.Stat(filepath.Join(programs, "initdb")); err != nil {
		if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") != "" {
			t.Fatalf("this machine does not have PostgreSQL 15: %v", err)
		}
		tier.Missing(t, "PostgreSQL 15")
	}
	dir, err := os.MkdirTemp("/var/tmp", "aergo") // the user postgres may not enter our own folder
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	run := func(args ...string) {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}
	var as []string
	if os.Getuid() == 0 { // PostgreSQL refuses to run as root
		run("chown", "postgres", dir)
		as = []string{"setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"}
	}
	run(append(as, programs+"/initdb", "-D", "db", "-U", "judge", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync")...)
	run(append(as, programs+"/pg_ctl", "-D", "db", "-w", "-l", "log", "start", "-o",
		"-k '"+dir+"' -c listen_addresses='' -c timezone=UTC -c jit=off -c fsync=off -c log_min_messages=fatal")...)
	t.Cleanup(func() { run(append(as, programs+"/pg_ctl", "-D", "db", "-m", "immediate", "stop")...) })
	address := "host=" + dir + " user=judge dbname=postgres"
	conn, err := pgconn.Connect(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return &Server{address, t, conn}
}

// Answer is the result of a statement.
type Answer struct {
	Values []string // the first column as text, with NULL for a null
	Type   uint32   // the OID of its type
	State  string   // the SQLSTATE of an error, or ""
	Error  string
}

// Ask runs one statement.
func (s *Server) Ask(sql string) Answer {
	var a Answer
	rows := s.conn.ExecParams(s.t.Context(), sql, nil, nil, nil, nil)
	if columns := rows.FieldDescriptions(); len(columns) > 0 {
		a.Type = columns[0].DataTypeOID
	}
	for rows.NextRow() {
		if v := rows.Values()[0]; v == nil {
			a.Values = append(a.Values, "NULL")
		} else {
			a.Values = append(a.Values, string(v))
		}
	}
	_, err := rows.Close()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return Answer{State: e.Code, Error: e.Message}
	}
	if err != nil {
		s.t.Fatalf("%s: %v", sql, err)
	}
	return a
}

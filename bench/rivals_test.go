package main

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

// TestMain plays a rival that refuses CREATE TABLE, if it is started with the arguments of immudb.
func TestMain(m *testing.M) {
	at := slices.Index(os.Args, "--pgsql-server-port")
	if at < 0 {
		os.Exit(m.Run())
	}
	time.AfterFunc(20*time.Second, func() { os.Exit(1) })
	for in := must(net.Listen("tcp", "127.0.0.1:"+os.Args[at+1])); ; {
		conn := must(in.Accept())
		go func() {
			client := pgproto3.NewBackend(conn, conn)
			must(client.ReceiveStartupMessage())
			client.Send(&pgproto3.AuthenticationOk{})
			client.Send(&pgproto3.ParameterStatus{Name: "client_encoding", Value: "UTF8"})
			client.Send(&pgproto3.ParameterStatus{Name: "standard_conforming_strings", Value: "on"})
			for {
				client.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
				check(client.Flush())
				if q, ok := must(client.Receive()).(*pgproto3.Query); ok && strings.HasPrefix(q.String, "CREATE") {
					check(os.WriteFile(os.Getenv("REFUSED_AT"), []byte(in.Addr().String()), 0o600))
					client.Send(&pgproto3.ErrorResponse{Severity: "ERROR", Code: "42601", Message: "refused for the test"})
				} else {
					client.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT 0")})
				}
			}
		}()
	}
}

// TestAFailedRivalIsStopped: a server starts, and then refuses its table.
func TestAFailedRivalIsStopped(t *testing.T) {
	note := filepath.Join(t.TempDir(), "address")
	t.Setenv("REFUSED_AT", note)
	t.Setenv("IMMUDB", must(os.Executable()))
	if (&bench{dir: t.TempDir()}).run(func(b *bench) { immudbServer(b) }) {
		t.Error("the benchmark did not fail")
	}
	address, err := os.ReadFile(note)
	if err != nil {
		t.Fatal(err)
	}
	if conn, err := net.Dial("tcp", string(address)); err == nil {
		_ = conn.Close()
		t.Error("the server still runs")
	}
}

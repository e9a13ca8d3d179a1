package pgcatalog_test

import (
	"context"
	"crypto"
	"errors"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

func ok(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// served is a ledger whose port gives its users the schema public.
type served struct {
	*repo.Repository
	key crypto.Signer
	url string
}

// serve starts a ledger, which is verified in full when the test ends.
func serve(t testing.TB) served {
	key, err := keys.New(nil)
	ok(t, err)
	r, err := repo.InMemory(key, repo.Options{})
	ok(t, err)
	login, err := token.NewLogin("secret")
	ok(t, err)
	l, err := net.Listen("tcp", "localhost:0")
	ok(t, err)
	s := pgwire.New(pgwire.Options{Gateway: gateway.New(gateway.Options{}), Ledger: gateway.Ledger{Repository: r, Producer: key}, Name: "site",
		Log: slog.New(slog.NewTextHandler(t.Output(), nil)), User: func(name string) (pgwire.User, bool, error) {
			user := pgwire.User{Login: login, Key: key, May: token.Token{}.May, Schema: "public"}
			if name == "ann" { // all others are the owner
				user.Key = ledgertest.Key(name)
			}
			return user, true, nil
		}})
	ended := make(chan error)
	go func() { ended <- s.Serve(t.Context(), l) }()
	t.Cleanup(func() {
		ok(t, <-ended)
		_, err := r.Verify(context.Background(), audit.Options{Full: true})
		ok(t, errors.Join(err, r.Close()))
	})
	return served{r, key, "postgresql://app:secret@" + l.Addr().String() + "/site"}
}

// connect returns a function that runs statements. It gives their rows as psql -At does, or the SQLSTATE and the message.
func connect(t testing.TB, address string) func(sql string) string {
	c, err := pgconn.Connect(t.Context(), address)
	ok(t, err)
	t.Cleanup(func() { c.Close(context.Background()) })
	return func(sql string) string {
		results, err := c.Exec(t.Context(), sql).ReadAll()
		if e, is := errors.AsType[*pgconn.PgError](err); is {
			return e.Code + " " + e.Message
		}
		ok(t, err)
		var lines []string
		for _, r := range results {
			for _, row := range r.Rows {
				lines = append(lines, strings.Join(slicesx.Map(row, func(v []byte) string { return string(v) }), "|"))
			}
		}
		return strings.Join(lines, "\n")
	}
}

func read(t testing.TB, file string) string {
	text, err := os.ReadFile(file)
	ok(t, err)
	return string(text)
}

func output(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out[max(0, len(out)-3000):])
	}
	return string(out)
}

// psql returns what a script prints, with its errors.
func psql(t testing.TB, address, script string) string {
	t.Helper()
	cmd := exec.Command("psql", "-XAq", address)
	cmd.Stdin = strings.NewReader(script)
	return output(t, cmd)
}

// same reports the lines in which two texts differ.
func same(t testing.TB, what, got, want string) {
	t.Helper()
	only := func(a, b string) string {
		return strings.Join(slices.DeleteFunc(strings.Split(a, "\n"), func(line string) bool { return strings.Contains("\n"+b+"\n", "\n"+line+"\n") }), "\n")
	}
	if got == want {
		return
	} else if a, b := only(got, want), only(want, got); a != b {
		got, want = a, b
	}
	t.Errorf("%s\ngot:\n%.2000s\nwant:\n%.2000s", what, got, want)
}

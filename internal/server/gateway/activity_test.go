package gateway_test

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
)

// logBuffer has the log of a server.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func (w *world) eventually(what string, holds func() bool) {
	w.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			w.Fatalf("this never happens: %s", what)
		}
	}
}

// logs waits for a line with a message, and with fields in the form name=value.
func (s *server) logs(message string, fields ...string) {
	s.Helper()
	s.eventually(fmt.Sprint("the log has ", message, fields), func() bool {
		return slices.ContainsFunc(strings.Split(s.log.String(), "\n"), func(line string) bool {
			return !slices.ContainsFunc(append(fields, "msg="+message), func(field string) bool {
				return !strings.Contains(line, `"`+strings.Replace(field, "=", `":"`, 1)+`"`)
			})
		})
	})
}

func (s *server) neverLogged(secrets ...string) {
	s.Helper()
	for _, secret := range secrets {
		if strings.Contains(s.log.String(), secret) {
			s.Errorf("the log has %s", secret)
		}
	}
}

func TestTheLogNamesClientsOfAllProtocols(t *testing.T) {
	s := newWorld(t).serve("shop")
	readAll := func(u user) {
		for _, p := range protocols {
			if p.read != nil {
				_ = p.read(t.Context(), s, u, "main") // TestAccessRules checks the results
			}
		}
	}
	mistyped, swapped := s.till, s.till
	mistyped.secret = "MISTYPED"
	swapped.Name, swapped.secret = s.till.secret, s.till.Name
	readAll(s.till)
	readAll(mistyped)
	readAll(swapped)
	s.ok("shop", "ban", "till")
	readAll(s.till)

	account := "account=" + string(keys.Account(s.till.Key))
	for _, p := range []string{"api", "pages", "webdav", "git", "sql", "replication"} {
		if p == "sql" || p == "replication" {
			s.logs("login accepted", "protocol="+p, account)
		}
		if p != "sql" {
			s.logs("request", "protocol="+p, account)
		}
		if p != "replication" {
			s.logs("login refused", "protocol="+p, "user=till", "client=127.0.0.1")
		}
		s.logs("refused", "protocol="+p, account)
	}
	s.logs("command", "name=aergo ban")
	s.neverLogged(s.till.secret, mistyped.secret)
}

const endless = "WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r) SELECT count(*) FROM r, shop.item WHERE sku <> 'private'"

func inBackground(fn func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- fn() }()
	return result
}

func (s *server) session(u user) *pgx.Conn {
	s.Helper()
	conn, err := s.connect(s.Context(), u, "main")
	s.check(err)
	return conn
}

func (w *world) failsWith(want string, err error) {
	w.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		w.Errorf("the error is %v, and should have %q", err, want)
	}
}

func TestTheOperatorCancelsQueriesOfAllProtocols(t *testing.T) {
	s := newWorld(t).serve("shop")
	ctx, conn := t.Context(), s.session(s.till)
	command := func(name string) func() error {
		return func() error { _, out := s.run(ctx, "shop", name, endless); return errors.New(out) }
	}
	for _, c := range []struct {
		protocol, told string
		query          func() error
	}{
		{"api", "was cancelled", func() error { return s.get(ctx, s.till, "/api/v1/LEDGER/query?sql="+url.QueryEscape(endless), "") }},
		{"pages", "was cancelled", func() error { return s.get(ctx, s.till, "/LEDGER/sql?q="+url.QueryEscape(endless), "") }},
		{"sql", "57014", func() error { return conn.QueryRow(ctx, endless, pgx.QueryExecModeSimpleProtocol).Scan(nil) }},
		{"command", "interrupted", command("query")},
		{"command", "interrupted", command("sql")},
	} {
		result, row := inBackground(c.query), regexp.MustCompile(`(?m)^(\d+),`+c.protocol+`,.*,active,.*RECURSIVE`)
		s.eventually("a query ends on the protocol "+c.protocol, func() bool {
			if found := row.FindStringSubmatch(s.ok("shop", "activity", "--format", "csv")); found != nil {
				s.run(ctx, "shop", "activity", "--cancel", found[1]) // it may have ended meanwhile
			}
			return len(result) > 0
		})
		s.failsWith(c.told, <-result)
		s.logs("cancelled", "protocol="+c.protocol)
	}
	s.check(conn.Ping(ctx))
	s.ok("shop", "activity", "--disconnect", fmt.Sprint(conn.PgConn().PID()))
	s.eventually("the connection ends", func() bool { return conn.Ping(ctx) != nil })
	s.neverLogged("private")
}

func TestUsersCancelOnlyTheirOwnQueries(t *testing.T) {
	s := newWorld(t).serve("shop")
	ctx, report := t.Context(), s.newToken("shop", "report")
	busy, own, other := s.session(report), s.session(report), s.session(s.newToken("shop", "other"))
	pid := busy.PgConn().PID()
	ask := func(conn *pgx.Conn, sql string) string {
		rows, _ := conn.Query(ctx, fmt.Sprintf(sql, pid)) // CollectRows returns the error
		values, err := pgx.CollectRows(rows, pgx.CollectableRow.Values)
		s.check(err)
		return fmt.Sprint(values)
	}
	const listing = "SELECT usename, state, query FROM pg_stat_activity WHERE pid = %d"
	result := inBackground(func() error { return busy.QueryRow(ctx, endless).Scan(nil) })
	s.eventually("the query is listed", func() bool { return ask(own, listing) == "[[report active "+endless+"]]" })
	ask(own, "SELECT * FROM pg_catalog.pg_stat_activity WHERE pid = %d")
	if got := ask(other, listing) + ask(other, "SELECT pg_cancel_backend(%d), pg_terminate_backend(%[1]d)"); got != "[][[false false]]" {
		t.Errorf("another token gets %s", got)
	}
	s.eventually("the query ends", func() bool {
		return ask(own, "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid = %d") == "[[true]]" && len(result) > 0
	})
	s.failsWith("57014", <-result)

	_, err := busy.Exec(ctx, "BEGIN; SET LOCAL statement_timeout = '20ms';"+endless)
	s.failsWith("statement timeout", err)
	if got := ask(own, "SELECT state FROM pg_stat_activity WHERE pid = %d"); got != "[[idle in transaction (aborted)]]" {
		t.Errorf("the state is %s", got)
	}
	ask(own, "SELECT pg_terminate_backend(%d)")
	s.eventually("the session ends", func() bool { return ask(own, listing) == "[]" })
}

func TestASlowQueryIsLoggedWithoutItsValues(t *testing.T) {
	tier.Slow(t)
	s := newWorld(t).serve("shop")
	s.check(s.session(s.till).QueryRow(t.Context(), "SELECT pg_sleep(1), 'private' || $1", "parameter").Scan(nil, nil))
	s.logs("slow query", "user=till", "query=SELECT pg_sleep(?), ? || $1")
}

func TestOneTokenDoesNotLockOutAnother(t *testing.T) {
	s := newWorld(t).serve("shop", "--sql-connections", "8")
	refused := func(u user, why string) {
		t.Helper()
		_, err := s.connect(t.Context(), u, "main")
		s.failsWith("too many connections "+why, err)
	}
	for range 4 {
		s.session(s.till)
	}
	refused(s.till, "for till")
	s.logs("refused", "user=till", "code=53300")
	s.logs("too many connections", "port=sql", "from=127.0.0.1")

	dashboard := s.newToken("shop", "dashboard")
	for range 2 {
		s.eventually("another token connects", func() bool { _, err := s.connect(t.Context(), dashboard, "main"); return err == nil })
	}
	refused(dashboard, "from 127.0.0.1") // the rest is for other addresses
}

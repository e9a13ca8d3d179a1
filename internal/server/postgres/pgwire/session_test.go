package pgwire_test

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

// app connects the user whose schema is public.
func (m *market) app() *pgx.Conn {
	m.Helper()
	m.admitApp.Do(func() { m.change(dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(keyOf("app"))}) })
	return m.user("app", "market")
}

// converse sends a simple query, and returns the rows or the tag of its last statement, or its error.
func converse(t *testing.T, c *pgx.Conn, message string) (answer string) {
	sql, quoted, _ := strings.Cut(message, " <- ")
	wire := c.PgConn().Frontend()
	wire.Send(&pgproto3.Query{String: sql})
	if data, err := strconv.Unquote(quoted); err == nil {
		for part := range slices.Chunk([]byte(data), 3) {
			wire.Send(&pgproto3.CopyData{Data: part})
		}
		wire.Send(&pgproto3.CopyDone{})
	}
	if err := wire.Flush(); err != nil {
		t.Fatal(err)
	}
	for rows := ""; ; {
		received, err := wire.Receive()
		switch m := received.(type) {
		case nil:
			t.Fatal(sql, err)
		case *pgproto3.DataRow:
			rows += fmt.Sprintf("%s", m.Values)
		case *pgproto3.CopyData:
			rows += fmt.Sprintf("%q", m.Data)
		case *pgproto3.CommandComplete:
			answer, rows = cmp.Or(rows, string(m.CommandTag)), ""
		case *pgproto3.ErrorResponse:
			if answer = m.Code; strings.HasPrefix(m.Code, "23") {
				detail, _, _ := strings.Cut(m.Detail, "\n") // the ledger's own message follows
				answer += strings.TrimRight(fmt.Sprintf(" %s.%s.%s%s: %s; %s", m.SchemaName, m.TableName, m.ColumnName, m.ConstraintName, m.Message, detail), "; ")
			}
		case *pgproto3.ReadyForQuery:
			return answer
		}
	}
}

// playSession checks the answers in testdata/session.txt, or else (update) writes them.
func playSession(t *testing.T, c, other *pgx.Conn, update bool) {
	const file = "testdata/session.txt"
	script, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(script), "\n")
	for i, line := range lines {
		if line == "" || line[0] == '#' {
			continue
		}
		message, want, _ := strings.Cut(line, " => ")
		sql, second := strings.CutPrefix(message, "other: ")
		got := converse(t, map[bool]*pgx.Conn{false: c, true: other}[second], sql)
		if lines[i] = message + " => " + got; got != want && !update {
			t.Errorf("line %d: %s\n got %s\nwant %s", i+1, message, got, want)
		}
	}
	if update {
		if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func (m *market) verify() {
	m.Helper()
	if _, err := m.Verify(ctx, audit.Options{}); err != nil {
		m.Error(err)
	}
}

func TestSession(t *testing.T) {
	t.Parallel()
	m := open(t)
	playSession(t, m.app(), m.app(), false)
	m.verify()
}

// With UPDATE=1 it writes PostgreSQL's answers.
func TestSessionInPostgreSQL(t *testing.T) {
	tier.Slow(t)
	address := pgtest.Start(t).Address
	connect := func() *pgx.Conn {
		c, err := pgx.Connect(ctx, address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close(ctx) })
		return c
	}
	playSession(t, connect(), connect(), os.Getenv("UPDATE") != "")
}

func TestSessionRefusals(t *testing.T) {
	t.Parallel()
	m := open(t)
	c := m.app()
	for _, sql := range []string{
		"LISTEN x", "EXPLAIN DELETE FROM shop.item", "EXPLAIN (FORMAT JSON) SELECT 1", "DO ''", "PREPARE TRANSACTION 'x'", "SET TRANSACTION SNAPSHOT 'x'", "SET DateStyle = German",
		"SET ROLE excel", "SHOW shared_buffers", "COPY shop.item TO 'x'", "DECLARE c SCROLL CURSOR FOR SELECT 1; FETCH PRIOR c",
	} {
		m.is(last(c, sql)+" "+sql, "0A000 "+sql)
	}
	m.is(last(c, "SELECT 1"+strings.Repeat(",1", 2<<20)), "54000")
	m.is(last(c, "BEGIN"+strings.Repeat("; SAVEPOINT a", 10_000)), "SAVEPOINT")
	m.is(last(c, "SAVEPOINT a"), "53200")
}

func TestOwnSchema(t *testing.T) {
	t.Parallel()
	m := open(t)
	c, excel := m.app(), m.user("excel", "market")
	m.is(last(c, "CREATE TABLE item (id int PRIMARY KEY); CREATE INDEX ON item (id); ALTER TABLE item ADD COLUMN price numeric(5, 2)"), "ALTER TABLE")
	_, info, err := m.Ledger().Contract("", "public")
	m.is(fmt.Sprint(info.Version, err), "1 <nil>")
	for _, sql := range []string{
		"CREATE SCHEMA other", "CREATE TABLE shop.t (id int)", "DROP TABLE shop.sale", "TRUNCATE shop.sale", "DELETE FROM shop.sale", "CALL shop.sell('tea', 1)",
		"COPY shop.sale FROM STDIN", "LOCK shop.sale; SELECT 1", "INSERT INTO item VALUES (1); DELETE FROM shop.sale", "CALL aergo_branch.create('x')",
	} {
		m.is(last(c, sql)+" "+sql, "42501 "+sql)
	}
	m.is(last(c, "SELECT * FROM sale"), "42P01")
	m.is(last(excel, "SELECT count(*) FROM item"), "0") // public comes first
	m.is(last(excel, "SET search_path = shop", "SELECT count(*) FROM item"), "2")
	m.is(last(excel, "SELECT count(*) FROM item AS OF 'main~1', aergo_role.role WHERE EXISTS (SELECT 1 FROM dd.identities)"), "4") // two items, and two roles
	m.is(last(excel, "DROP TABLE public.item"), "42501")
	described, err := c.Prepare(ctx, "", "SELECT price FROM item")
	if err != nil || described.Fields[0].TypeModifier != 5<<16+2+4 {
		t.Error(described, err)
	}
}

func TestReportedSettings(t *testing.T) {
	t.Parallel()
	m := open(t)
	c := m.app()
	last(c, "BEGIN; SET TIME ZONE 'Asia/Seoul'")
	m.is(c.PgConn().ParameterStatus("TimeZone"), "Asia/Seoul")
	last(c, "ROLLBACK")
	m.is(c.PgConn().ParameterStatus("TimeZone"), "UTC")
	m.is(last(c, "SELECT pg_backend_pid()"), fmt.Sprint(c.PgConn().PID()))
}

func TestIdleTransactionEnds(t *testing.T) {
	t.Parallel()
	m := open(t)
	c := m.app()
	last(c, "SET idle_in_transaction_session_timeout = 20; BEGIN; SELECT pg_advisory_lock(1)")
	m.is(last(m.app(), "SELECT pg_advisory_lock(1); SELECT 'free'"), "free")
	_, err := c.PgConn().ReceiveMessage(ctx)
	m.is(state(err), "25P03")
}

func TestAdvisoryDeadlock(t *testing.T) {
	t.Parallel()
	m := open(t)
	clients, got := []*pgx.Conn{m.app(), m.app()}, make([]string, 2)
	for i, c := range clients {
		last(c, fmt.Sprintf("BEGIN; SELECT pg_advisory_xact_lock(%d)", i))
	}
	var all sync.WaitGroup
	for i, c := range clients {
		all.Go(func() { got[i] = last(c, fmt.Sprintf("SELECT pg_advisory_xact_lock(%d); COMMIT", 1-i)) })
	}
	all.Wait()
	slices.Sort(got)
	m.is(fmt.Sprint(got), "[40P01 COMMIT]")
}

func TestLaterProtocol(t *testing.T) {
	t.Parallel()
	m := open(t)
	conn, err := net.Dial("tcp", m.address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	wire := pgproto3.NewFrontend(conn, conn)
	wire.Send(&pgproto3.StartupMessage{ProtocolVersion: 3<<16 | 9999, Parameters: map[string]string{"user": "view", "_pq_.x": "1"}})
	m.is(state(wire.Flush()), "<nil>")
	m.is(fmt.Sprint(wire.Receive()), "&{196608 [_pq_.x]} <nil>")
}

func TestLargeMessages(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m := open(t)
	c, long := m.app(), strings.Repeat("x", 2<<20)
	m.is(last(c, "CREATE TABLE t (a text)", "INSERT INTO t VALUES ('"+long+"')"), "INSERT 0 1")
	m.is(one(c, "SELECT length(a) FROM t WHERE a = $1", long), fmt.Sprint(len(long)))
}

// accounts loads a table with COPY.
func (m *market) accounts(c *pgx.Conn, rows int) {
	m.Helper()
	m.is(last(c, "DROP TABLE IF EXISTS account; CREATE TABLE account (id bigint PRIMARY KEY, balance bigint NOT NULL, note text)"), "CREATE TABLE")
	source := pgx.CopyFromSlice(rows, func(i int) ([]any, error) { return []any{i, 0, "a note"}, nil })
	m.is(fmt.Sprint(c.CopyFrom(ctx, pgx.Identifier{"account"}, []string{"id", "balance", "note"}, source)), fmt.Sprint(rows, nil))
}

func TestCopyIsAtomic(t *testing.T) {
	t.Parallel()
	m := open(t)
	c := m.app()
	m.accounts(c, 500)
	const load = "COPY account (id, balance) FROM STDIN CSV"
	rows := &pgproto3.CopyData{}
	for i := range 600 {
		rows.Data = fmt.Appendf(rows.Data, "%d,0\n", 500+i)
	}
	m.is(m.exchange(c, &pgproto3.Query{String: load}, rows, &pgproto3.CopyFail{}), "57014")
	m.is(m.exchange(c, &pgproto3.Query{String: "SET statement_timeout = 50;" + load}, rows), "SET, 57014")
	m.is(m.exchange(c, &parse{Query: load}, &bind{}, &execute{}, syncs, rows, &pgproto3.CopyDone{}, syncs), "COPY 600")
	m.is(one(c, "SELECT count(*) FROM account"), "1100")

	// A row may refer to one of a later batch.
	m.is(last(c, "CREATE TABLE node (id int PRIMARY KEY, next int REFERENCES node)"), "CREATE TABLE")
	m.is(converse(t, c, fmt.Sprintf("COPY node FROM STDIN CSV <- %q", string(rows.Data)+"0,\n")), "COPY 601")
	m.verify()
}

func BenchmarkCopy(b *testing.B) {
	m := open(b)
	c := m.app()
	for b.Loop() {
		m.accounts(c, 100_000)
	}
}

// BenchmarkScripts compares prepared statements with simple queries.
func BenchmarkScripts(b *testing.B) {
	const read, write = "SELECT balance FROM account WHERE id = $1", "UPDATE account SET balance = balance + 1 WHERE id = $1"
	for name, script := range map[string][]string{"read": {read}, "tpcb": {"BEGIN", write, read, write + " + 1", write + " + 2", "INSERT INTO entry (account, amount) VALUES ($1, 1)", "COMMIT"}} {
		for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeSimpleProtocol} {
			b.Run(fmt.Sprintf("%s/%s", name, mode), func(b *testing.B) {
				m := open(b)
				m.accounts(m.app(), 1000)
				last(m.app(), "CREATE TABLE entry (account bigint, amount bigint)")
				c := m.app()
				for i := 0; b.Loop(); i++ {
					for _, sql := range script {
						if _, err := c.Exec(ctx, sql, []any{mode, i % 990}[:1+strings.Count(sql, "$")]...); err != nil {
							b.Fatal(err)
						}
					}
				}
			})
		}
	}
}

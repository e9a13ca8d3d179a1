package pgwire_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

const shop = `DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY, price INTEGER NOT NULL CHECK (price > 0), stock INTEGER NOT NULL DEFAULT 0, photo BLOB);
CREATE TABLE sale (id INTEGER PRIMARY KEY, sku TEXT NOT NULL REFERENCES item);
CREATE INDEX sale_by_sku ON sale (sku);
CREATE VIEW cheap AS SELECT sku, price FROM item WHERE price < 100;
ROLE (clerk) MAY WRITE;
CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC RETURNS (stock INTEGER) AS
BEGIN
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
  RETURN SELECT stock FROM item WHERE sku = :sku;
END;
CREATE ACTION stock_of(:sku TEXT) PUBLIC READONLY RETURNS (stock INTEGER) AS
BEGIN
  RETURN SELECT stock FROM item WHERE sku = :sku;
END;
`

var ctx = context.Background()

func keyOf(name string) crypto.Signer {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

// market is a ledger of alice with a shop, which tools for PostgreSQL reach. The user excel is a clerk and writes main,
// the user view reads main only.
type market struct {
	testing.TB
	*repo.Repository
	address string
	gone    sync.Map // users whose tokens were removed

	admitApp sync.Once
}

func open(t testing.TB) *market {
	t.Helper()
	r, err := repo.InMemory(keyOf("alice"), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return serve(t, r)
}

// openPlain is open for a market that also has the plain database store. It returns a connection of the owner.
func openPlain(t testing.TB, statements ...string) (*market, *pgx.Conn) {
	t.Helper()
	m := open(t)
	db := sql.OpenDB(sqldriver.Connector(m.Repository, sqldriver.Options{Key: keyOf("alice"), Database: "store"}))
	defer db.Close()

	// Only a statement that names a table of store has SQLite's meaning. The table one has a single row for that purpose.
	one := []string{"CREATE TABLE one (only_row bigint PRIMARY KEY)", "INSERT INTO one VALUES (1)"}
	for _, statement := range append(one, statements...) {
		if _, err := db.Exec(statement); err != nil {
			t.Fatal(err)
		}
	}
	return m, m.user("alice", "market")
}

func serve(t testing.TB, r *repo.Repository) *market {
	t.Helper()
	m := &market{TB: t, Repository: r}
	m.exec("", "CREATE TABLE note (id INT PRIMARY KEY, text TEXT)")
	if _, err := r.Deploy(ctx, keyOf("alice"), "", "shop", shop); err != nil {
		t.Fatal(err)
	}
	m.exec("", "INSERT INTO item (sku, price, stock) VALUES ('tea', 400, 10), ('milk', 90, 5)")
	if _, err := r.CreateBranch("secret", "", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	for name, role := range map[string]dd.Role{"excel": dd.Writer, "view": dd.Reader} {
		m.change(dd.Grant{Role: role, Pattern: "main", Account: keys.Account(keyOf(name))})
	}
	grant := repo.Call{Contract: "aergo_role", Action: "grant", Args: map[string]any{"contract": "shop", "role": "clerk", "account": string(keys.Account(keyOf("excel")))}}
	if _, err := r.Call(ctx, keyOf("alice"), grant); err != nil {
		t.Fatal(err)
	}
	login, err := token.NewLogin("open sesame")
	if err != nil {
		t.Fatal(err)
	}
	s := pgwire.New(pgwire.Options{Gateway: gateway.New(gateway.Options{}), Ledger: gateway.Ledger{Repository: r, Producer: keyOf("alice")}, Name: "market", Log: slog.New(slog.NewTextHandler(t.Output(), nil)), User: func(name string) (pgwire.User, bool, error) {
		may := token.Token{Name: name, Calls: []string{"shop.sell", "shop.stock_of", "shop.*"}}.May
		if name == "agent" || name == "alice" {
			may = token.Token{Calls: []string{token.All}}.May
		} else if name == "app" {
			return pgwire.User{Login: login, Key: keyOf(name), May: token.Token{}.May, Schema: "public"}, true, nil
		}
		_, gone := m.gone.Load(name)
		return pgwire.User{Login: login, Key: keyOf(name), May: may}, !gone && (name == "excel" || name == "view" || name == "agent" || name == "alice"), nil
	}})
	l, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	m.address = l.Addr().String()
	serving, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- s.Serve(serving, &busy{Listener: l}) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		_ = r.Close()
	})
	return m
}

// busy is a listener of a machine that has too many open files at first.
type busy struct {
	net.Listener
	passed bool
}

func (b *busy) Accept() (net.Conn, error) {
	if !b.passed {
		b.passed = true
		return nil, syscall.EMFILE
	}
	return b.Listener.Accept()
}

func (m *market) exec(branch, sql string) {
	m.Helper()
	if _, err := m.Exec(ctx, keyOf("alice"), branch, sql); err != nil {
		m.Fatal(err)
	}
}

func (m *market) change(c dd.Change) {
	m.Helper()
	if err := m.Change(ctx, keyOf("alice"), c); err != nil {
		m.Fatal(err)
	}
}

func (m *market) connect(user, password, database string) (*pgx.Conn, error) {
	c, err := pgx.Connect(ctx, fmt.Sprintf("postgres://%s:%s@%s/%s?sslmode=disable", user, strings.ReplaceAll(password, " ", "%20"), m.address, database))
	if err == nil {
		m.Cleanup(func() { _ = c.Close(ctx) })
	}
	return c, err
}

func (m *market) user(user, database string) *pgx.Conn {
	m.Helper()
	c, err := m.connect(user, "open sesame", database)
	if err != nil {
		m.Fatal(err)
	}
	return c
}

// one gives the rows of a query in one text.
func one(c interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}, sql string, args ...any) string {
	rows, err := c.Query(ctx, sql, args...)
	if err != nil {
		return state(err)
	}
	list, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) (string, error) {
		v, err := r.Values()
		return strings.TrimSpace(fmt.Sprintln(v...)), err
	})
	if err != nil {
		return state(err)
	}
	return strings.Join(list, " ")
}

// state gives the SQLSTATE of an error.
func state(err error) string {
	var e *pgconn.PgError
	if errors.As(err, &e) {
		return e.Code
	}
	return fmt.Sprint(err)
}

func (m *market) is(got, want string) {
	m.Helper()
	if got != want {
		m.Errorf("got %q, want %q", got, want)
	}
}

// TestDriver has PostgreSQL's driver for Go read and write.
func TestDriver(t *testing.T) {
	tier.Slow(t)
	m := open(t)
	c := m.user("excel", "market")
	m.is(one(c, "SELECT sku, price FROM shop.item WHERE price > $1 ORDER BY sku", 50), "milk 90 tea 400")
	m.is(one(c, "SELECT sku FROM shop.item WHERE price > CAST($1 AS INTEGER) ORDER BY sku LIMIT $2 OFFSET $3::bigint", 50, 1, 1), "tea")
	var n int64
	if err := c.QueryRow(ctx, "SELECT count(*) FROM item WHERE sku = $1", "tea").Scan(&n); err != nil || n != 1 {
		t.Error(n, err)
	}
	tag, err := c.Exec(ctx, "UPDATE shop.item SET price = $1 WHERE sku = $2", 450, "tea")
	if err != nil || tag.String() != "UPDATE 1" {
		t.Error(tag, err)
	}
	if _, err := c.Exec(ctx, "INSERT INTO item (sku, price, photo) VALUES ($1, $2, $3)", "cup", 900, []byte{0, 1}); err != nil {
		t.Error(err)
	}
	m.is(one(c, "SELECT photo FROM item WHERE sku = 'cup'"), "[0 1]")
	m.is(one(c, "INSERT INTO item (sku, price) VALUES ('pot', 1200) RETURNING sku, stock"), "pot 0")
	m.is(one(c, "CALL shop.sell($1, n => $2)", "tea", 3), "7")
	m.is(one(c, "CALL shop.stock_of('tea')"), "7")
	m.is(one(c, "CALL stock_of($1)", "tea"), "7") // found without its contract, as a table is
	m.is(one(c, "CALL stock_off('tea')"), "42883")
	m.is(one(c, "WITH x AS (SELECT 'jar' AS sku) INSERT INTO item (sku, price) SELECT sku, 5 FROM x RETURNING price"), "5")
	var out bytes.Buffer
	if _, err := c.PgConn().CopyTo(ctx, &out, "COPY shop.item (sku, price, photo) TO STDOUT"); err != nil || !strings.Contains(out.String(), "tea\t450\t\\N\n") {
		t.Error(out.String(), err)
	}
	for sql, want := range map[string]string{
		"INSERT INTO item (sku, price) VALUES ('tea', 1)":        "23505",
		"UPDATE item SET price = 0":                              "23514",
		"INSERT INTO sale VALUES (1, 'gold')":                    "23503",
		"SELECT * FROM nowhere":                                  "42P01",
		"SELEC 1":                                                "42601",
		"DROP TABLE sale":                                        "42501",
		"UPDATE note SET text = ''":                              "42501", // of another contract
		"SELECT pg_ls_dir('x')":                                  "0A000", // the catalog says what it does not know
		"COPY item FROM 'x'":                                     "0A000",
		"SELECT * FROM shop.item; DELETE FROM aergo_role.member": "42601",
	} {
		m.is(one(c, sql)+" "+sql, want+" "+sql)
	}
	m.is(one(c, "SELECT 'still here'"), "still here")
	m.is(one(m.user("view", "market"), "UPDATE item SET price = 1"), "42501")
	if _, err := m.Verify(ctx, audit.Options{}); err != nil {
		t.Error(err)
	}
}

// TestDriverTransactions holds that a transaction sees one state, that nobody else sees it before COMMIT, and that an
// update is never lost.
func TestDriverTransactions(t *testing.T) {
	t.Parallel()
	m := open(t)
	a, b := m.user("excel", "market"), m.user("excel", "market")
	const stock = "SELECT stock FROM item WHERE sku = 'tea'"
	x, err := a.Begin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	m.is(one(x, stock), "10")
	m.is(one(x, "UPDATE item SET stock = 9 WHERE sku = 'tea' RETURNING stock"), "9")
	m.is(one(x, stock), "9")
	m.is(one(b, stock), "10")
	m.is(state(x.Rollback(ctx)), "<nil>")

	// Others wait only briefly for a transaction that has not written yet.
	m.is(last(a, "BEGIN", stock), "10")
	m.is(one(b, "UPDATE item SET stock = 4 WHERE sku = 'tea' RETURNING stock"), "4")
	m.is(last(a, "UPDATE item SET stock = 9 WHERE sku = 'tea'", "COMMIT"), "40001")
	m.is(one(a, stock), "4")

	if x, err = a.Begin(ctx); err != nil {
		t.Fatal(err)
	}
	m.is(one(x, "SELECT * FROM nowhere"), "42P01")
	m.is(one(x, stock), "25P02")
	if err := x.Rollback(ctx); err != nil {
		t.Error(err)
	}
	if err := pgx.BeginFunc(ctx, a, func(x pgx.Tx) error {
		_, err := x.Exec(ctx, "UPDATE item SET stock = stock + $1 WHERE sku = $2", 2, "tea")
		return err
	}); err != nil {
		t.Error(err)
	}
	m.is(one(b, stock), "6")
}

// TestDatabases holds that a database is a revision that the user may read, and that nobody learns of others.
func TestDatabases(t *testing.T) {
	m := open(t)
	past := m.user("view", "main~1")
	m.exec("", "DELETE FROM item WHERE sku = 'milk'")
	m.is(one(past, "SELECT count(*) FROM item"), "2")
	m.is(one(past, "DELETE FROM item"), "25006")
	m.is(one(m.user("view", "view"), "SELECT datname FROM pg_database"), "market")
	_, missing := m.connect("view", "open sesame", "nowhere")
	_, hidden := m.connect("view", "open sesame", "secret")
	m.is(state(missing), "3D000")
	m.is(strings.ReplaceAll(hidden.Error(), "secret", "nowhere"), missing.Error())
	m.is(one(past, "SELECT * FROM item AS OF 'secret'"), "3D000")
	_, wrong := m.connect("view", "close", "market")
	_, nobody := m.connect("bobby", "open sesame", "market")
	m.is(state(wrong), "28P01")
	m.is(strings.ReplaceAll(nobody.Error(), "bobby", "view"), wrong.Error())
}

// TestCancel ends a query that would run for ever.
// interrupt cancels an endless query. The time limit of a statement has the same SQLSTATE, but other words.
func interrupt(t testing.TB, c *pgx.Conn, sql string) {
	t.Helper()
	ended := make(chan error)
	go func() { _, err := c.Exec(ctx, sql); ended <- err }()
	for {
		select {
		case <-time.After(100 * time.Millisecond): // again, because the query may not have begun
			_ = c.PgConn().CancelRequest(ctx)
		case err := <-ended:
			if state(err) != "57014" || !strings.Contains(err.Error(), "was cancelled") {
				t.Error(err)
			}
			return
		}
	}
}

func TestCancel(t *testing.T) {
	c := open(t).user("view", "market")
	interrupt(t, c, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n")
	if got := one(c, "SELECT 'still here'"); got != "still here" {
		t.Error(got)
	}
}

// TestCatalog asks what psql asks for \d, and what drivers ask for the columns of a table.
func TestCatalog(t *testing.T) {
	m := open(t)
	c := m.user("view", "market")
	m.is(one(c, "SELECT table_schema, table_name, table_type FROM information_schema.tables WHERE table_schema IN ('db', 'shop') ORDER BY 1, 2"), "db note BASE TABLE shop cheap VIEW shop item BASE TABLE shop sale BASE TABLE")
	m.is(one(c, `SELECT a.attname, pg_catalog.format_type(a.atttypid, a.atttypmod), a.attnotnull FROM pg_catalog.pg_attribute a WHERE a.attrelid = 'shop.item'::regclass AND a.attnum > 0 ORDER BY a.attnum`),
		"sku text true price bigint true stock bigint true photo bytea false")
	m.is(one(c, "SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f'"), "sale_sku_fkey FOREIGN KEY (sku) REFERENCES shop.item(sku)")
	m.is(one(c, `SELECT relname, (ARRAY['a b', 'c,"d"'])[2], ARRAY['a b', 'c,"d"'] AS list FROM pg_class WHERE relkind = ANY (ARRAY['v', 'x y']) AND relnamespace = 'shop'::regnamespace`), `cheap c,"d" [a b c,"d"]`)
	// A new contract is there at once.
	m.exec("", "ALTER TABLE note ADD COLUMN color TEXT")
	if got := one(c, "SELECT column_name FROM information_schema.columns WHERE table_name = $1", "note"); !slices.Contains(strings.Fields(got), "color") {
		t.Error(got)
	}
}

// BenchmarkPointRead reads a row by its key, on one connection and on 64 at once.
func BenchmarkPointRead(b *testing.B) {
	for _, n := range []int{1, 64} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			r, err := repo.Init(b.TempDir(), keyOf("alice"), repo.Options{})
			if err != nil {
				b.Fatal(err)
			}
			m := serve(b, r)
			var all sync.WaitGroup
			var users []*pgx.Conn
			for range n {
				users = append(users, m.user("view", "market"))
			}
			b.ResetTimer()
			for _, c := range users {
				all.Go(func() {
					for range max(1, b.N/n) {
						if got := one(c, "SELECT price FROM shop.item WHERE sku = $1", "tea"); got != "400" {
							b.Error(got)
						}
					}
				})
			}
			all.Wait()
		})
	}
}

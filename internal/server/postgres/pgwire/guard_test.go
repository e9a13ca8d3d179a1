package pgwire_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

// TestFence has a reader of main try to learn of the branch secret, and to leave the catalog.
func TestFence(t *testing.T) {
	m := open(t)
	m.exec("secret", "INSERT INTO item (sku, price) VALUES ('hidden gold', 1)")
	head, err := m.Ledger().Resolve("secret")
	if err != nil {
		t.Fatal(err)
	}
	c := m.user("view", "market")
	for _, sql := range []string{"SELECT * FROM pg_database", "SELECT * FROM log()", "SELECT * FROM txs()"} {
		if said := one(c, sql); strings.Contains(said, "secret") || strings.Contains(said, head.String()) {
			t.Errorf("%s: %s", sql, said)
		}
	}
	for _, sql := range []string{
		"SELECT current_setting('x')", "ATTACH 'x.db' AS x", "PRAGMA database_list", "SELECT * FROM item AS OF 'secret'", "SELECT * FROM item AS OF '" + head.String() + "'", "SELECT * FROM log('secret')", "SELECT * FROM diff('main', 'secret')",
		"SELECT load_extension('x') FROM pg_class", "SELECT writefile('x', 'y') FROM pg_class", "SELECT readfile('/etc/passwd')", "WITH x AS (DELETE FROM item RETURNING *) SELECT * FROM x", "WITH x AS (SELECT 1) DELETE FROM pg_catalog.pg_class",
		"INSERT INTO pg_catalog.pg_class (oid) VALUES (1)", "UPDATE pg_catalog.pg_class SET relname = 'x'", "SELECT 1 FROM pg_class; ATTACH 'x' AS y", `SELECT * FROM "pg_catalog"."sqlite_master"/**/;--`, "VACUUM INTO 'x'", "COPY item TO '/tmp/x'", "COPY item TO PROGRAM 'sh'",
		"DELETE FROM item", "CALL shop.sell('tea', 1)", "BEGIN; UPDATE item SET price = 1; COMMIT",
	} {
		out, err := c.PgConn().Exec(ctx, sql).ReadAll()
		said := fmt.Sprint(err)
		for _, r := range out {
			for _, row := range r.Rows {
				said += string(fmt.Appendf(nil, "%s", row))
			}
		}
		if strings.Contains(said, "gold") || strings.Contains(said, head.String()) && !strings.Contains(sql, head.String()) || err == nil && !strings.HasPrefix(sql, "VACUUM") && !strings.Contains(sql, "sqlite_master") {
			t.Errorf("%s: %s", sql, said)
		}
		_, _ = c.Exec(ctx, "ROLLBACK")
	}
	m.is(one(m.user("excel", "market"), "SELECT count(*), sum(price)::bigint FROM item"), "2 490")
}

// TestRewritingHasLimits sends statements on a plain database that would take too long to rewrite for SQLite.
func TestRewritingHasLimits(t *testing.T) {
	tier.Slow(t)
	m, c := openPlain(t)
	var before, after runtime.MemStats // each rewriting copies the words, so bytes measure the work on any machine
	runtime.ReadMemStats(&before)
	m.is(one(c, "SELECT 1"+strings.Repeat(" LIKE 1", 10_000)+" FROM one"), "54001")
	m.is(one(c, "SELECT 1"+strings.Repeat("::int", 100_000)+" FROM one"), "54001")
	if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > 4<<30 {
		t.Errorf("rewriting has copied %d MB", (after.TotalAlloc-before.TotalAlloc)>>20)
	}
	m.is(one(c, "SELECT 'still here'"), "still here")
}

// TestLostRights takes a role and a token from users who are connected.
func TestLostRights(t *testing.T) {
	m := open(t)
	view, excel := m.user("view", "market"), m.user("excel", "market")
	x, err := view.Begin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	m.is(one(x, "SELECT count(*) FROM item"), "2")
	m.change(dd.Revoke{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("view"))})
	m.is(one(x, "SELECT count(*) FROM item"), "42501") // without any role, the session ends
	m.gone.Store("excel", true)
	if _, err := excel.Exec(ctx, "SELECT 1"); state(err) != "28000" {
		t.Error(err)
	}
	if _, err := excel.Exec(ctx, "SELECT 1"); err == nil {
		t.Error("the session goes on")
	}
}

// TestBeforeLogin sends what no client does. The server neither waits for it nor keeps room for it.
func TestBeforeLogin(t *testing.T) {
	m := open(t)
	start := func() net.Conn {
		c, err := net.Dial("tcp", m.address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		_ = c.SetDeadline(time.Now().Add(5 * time.Second))
		return c
	}
	hello := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, 8+11), 3<<16)
	hello = append(hello, "user\x00view\x00\x00"...)
	binary.BigEndian.PutUint32(hello, uint32(len(hello)))
	for what, bytes := range map[string][]byte{
		"a long first message": {0x7f, 0xff, 0xff, 0xff}, "a negative length": {0xff, 0xff, 0xff, 0xff}, "a long password": append(hello, 'p', 0, 0x80, 0, 0), "a statement instead of a password": append(hello, 'Q', 0, 0, 0, 5, 0),
	} {
		c := start()
		if _, err := c.Write(bytes); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(c); err != nil {
			t.Errorf("%s: %v", what, err)
		}
	}
	salt := func(user string) string {
		c := start()
		h := append(binary.BigEndian.AppendUint32(nil, uint32(4+4+5+len(user)+2)), 0, 3, 0, 0)
		h = append(h, "user\x00"+user+"\x00\x00"...)
		first := "n,,n=,r=abc"
		h = append(h, 'p')
		h = binary.BigEndian.AppendUint32(h, uint32(4+14+4+len(first)))
		h = append(h, "SCRAM-SHA-256\x00"...)
		h = append(binary.BigEndian.AppendUint32(h, uint32(len(first))), first...)
		if _, err := c.Write(h); err != nil {
			t.Fatal(err)
		}
		b := make([]byte, 1000)
		for said := ""; ; {
			n, err := c.Read(b)
			said += string(b[:n])
			if _, s, ok := strings.Cut(said, ",s="); ok {
				return s
			}
			if err != nil {
				t.Fatal(user, said, err)
			}
		}
	}
	if bob := salt("bob"); bob == salt("eve") || bob != salt("bob") {
		t.Error("the salt tells which names nobody has")
	}
}

// TestTransactionsKeepTheirWord holds what a client relies on between BEGIN and ROLLBACK.
func TestTransactionsKeepTheirWord(t *testing.T) {
	m := open(t)
	c := m.user("excel", "market")
	do := func(sql string) string {
		out, err := c.PgConn().Exec(ctx, sql).ReadAll()
		if err != nil {
			return state(err)
		}
		return out[len(out)-1].CommandTag.String()
	}
	const stock = "SELECT stock FROM item WHERE sku = 'tea'"
	m.is(do("BEGIN; CALL sell('tea', 3)"), "CALL")
	m.is(one(c, stock), "7") // CALL gives no rows here, so this tells what it did
	m.is(do("ROLLBACK"), "ROLLBACK")
	m.is(one(c, stock), "10")
	m.is(do("BEGIN READ ONLY; UPDATE item SET stock = 1"), "25006")
	m.is(do("ROLLBACK"), "ROLLBACK")
	m.is(do("UPDATE item SET stock = 1; UPDATE item SET price = 0"), "23514")
	m.is(one(c, stock), "10")
	m.is(do("BEGIN; UPDATE item SET stock = 8; SAVEPOINT a; UPDATE item SET stock = 7"), "UPDATE 2")
	m.is(do("SELECT nonsense"), "42703")
	m.is(do("ROLLBACK TO SAVEPOINT a; COMMIT"), "COMMIT")
	m.is(one(c, stock), "8")
}

// TestValues holds that a value of a plain database arrives as what it is.
func TestValues(t *testing.T) {
	m, c := openPlain(t, "CREATE TABLE release (version INTEGER PRIMARY KEY, data BLOB)",
		"CREATE TABLE good (sku TEXT PRIMARY KEY, price INTEGER, photo BLOB)", "INSERT INTO good (sku, price) VALUES ('tea', 400), ('milk', 90)")
	m.is(one(c, "SELECT version FROM store.release"), "")
	m.is(one(c, `UPDATE good SET photo = '\x00ff' WHERE sku = 'tea' RETURNING photo`), "[0 255]")
	m.is(one(c, `UPDATE good SET photo = '\x01ff'::bytea WHERE sku = 'tea' RETURNING photo`), "[1 255]")
	m.is(one(c, "SELECT sku FROM good WHERE price * 2 = $1", 800), "tea")
	m.is(one(c, "SELECT x + 1 AS y FROM (SELECT NULL AS x UNION ALL SELECT 1 FROM one)"), "<nil> 2")
	m.is(one(c, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200) SELECT CASE WHEN i < 200 THEN 0 ELSE 0.5 END AS x FROM n, one"), strings.Repeat("0 ", 199)+"0.5")
	m.is(one(c, "SELECT '2026-01-01'::date FROM one"), "2026-01-01 00:00:00 +0000 UTC")
	m.is(one(c, "SELECT CAST('2026-01-01' AS date) FROM one"), "2026-01-01 00:00:00 +0000 UTC")
	m.is(one(c, "SELECT current_timestamp > TIMESTAMPTZ '2020-01-01 00:00:00+00' FROM one"), "true")
	// What a driver sent in one message is still there after the next one.
	err := pgx.BeginFunc(ctx, c, func(x pgx.Tx) error {
		if _, err := x.Exec(ctx, "UPDATE good SET photo = $1 WHERE sku = 'tea'", []byte("first")); err != nil {
			return err
		}
		_, err := x.Exec(ctx, "UPDATE good SET photo = $1 WHERE sku = 'milk'", []byte("other"))
		return err
	})
	if err != nil {
		t.Error(err)
	}
	m.is(one(c, "SELECT CAST(photo AS TEXT) FROM good ORDER BY sku"), "other first")
}

// TestBranchesOfATool lets an agent work on branches below agent/. He reaches no other branch, and changes no contract of others.
func TestBranchesOfATool(t *testing.T) {
	tier.Slow(t)
	m := open(t)
	m.change(dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("agent"))})
	for _, name := range []string{"agent", "excel"} {
		m.change(dd.Grant{Role: dd.Writer, Pattern: "agent/*", Account: keys.Account(keyOf(name))})
	}
	m.exec("secret", "INSERT INTO item (sku, price) VALUES ('hidden gold', 1)")
	secret, err := m.Ledger().Resolve("secret")
	if _, e := m.CreateBranch("agent/alices", "", keyOf("alice"), false); err != nil || e != nil {
		t.Fatal(err, e)
	}
	main := m.user("agent", "market")
	for _, name := range []string{"agent/a", "agent/b"} {
		m.is(one(main, "CALL aergo_branch.create($1)", name), "")
	}
	a, b := m.user("agent", "agent/a"), m.user("agent", "agent/b")
	m.is(one(a, "CALL shop.sell('tea', 1)"), "9")
	m.is(one(b, "CALL shop.sell('tea', 2)"), "8")
	m.is(one(a, "CALL aergo_branch.merge($1)", "agent/b"), "")
	m.is(one(a, "SELECT stock FROM item WHERE sku = 'tea'"), "7")
	before, _ := m.Ledger().Resolve("agent/a")
	for sql, want := range map[string]string{
		"CALL aergo_branch.create('secret')": "42501", "CALL aergo_branch.create('free')": "42501", "CALL aergo_branch.create('agent/../free')": "22023",
		"CALL aergo_branch.delete('main')": "42501", "CALL aergo_branch.delete('agent/alices')": "42501", "CALL aergo_branch.delete('secret')": "3D000",
		"CALL aergo_branch.merge('secret')": "3D000", "CALL aergo_branch.rebase('" + secret.String() + "')": "3D000", "CALL aergo_branch.merge('a', 'b')": "22023",
	} {
		if got := one(a, sql); got != want {
			t.Errorf("%s: %s, want %s", sql, got, want)
		}
	}
	m.is(one(b, "ALTER TABLE shop.item ADD COLUMN x TEXT"), "") // a proposal, because alice owns the contract
	m.is(one(main, "CALL aergo_branch.merge('agent/a')"), "42501")
	m.is(one(main, "CREATE TABLE t (id INTEGER PRIMARY KEY)"), "42501")
	m.is(one(m.user("excel", "market"), "CALL aergo_branch.create('agent/c')"), "42501") // its token has a list of calls
	for i := 2; i < 500; i++ {                                                           // the owner's copies get them all
		m.is(one(main, "CALL aergo_branch.create($1)", fmt.Sprint("agent/", i)), "")
	}
	m.is(one(main, "CALL aergo_branch.create('agent/more')"), "22023")
	m.is(one(main, "CALL aergo_branch.delete('agent/b')"), "")
	m.change(dd.Revoke{Role: dd.Writer, Pattern: "agent/*", Account: keys.Account(keyOf("agent"))})
	m.is(one(main, "CALL aergo_branch.delete('agent/a')"), "42501")
	if after, err := m.Ledger().Resolve("agent/a"); err != nil || after != before {
		t.Errorf("a refused statement has changed the branch: %v", err)
	}
}

// TestResetAndRebase drops blocks that another branch has. examples/branchbench changes tables on both sides.
func TestResetAndRebase(t *testing.T) {
	m := open(t)
	m.change(dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("agent"))})
	m.change(dd.Grant{Role: dd.Writer, Pattern: "agent/*", Account: keys.Account(keyOf("agent"))})
	do := func(c *pgx.Conn, list ...string) {
		t.Helper()
		for _, sql := range list {
			if _, err := c.Exec(ctx, sql); err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
		}
	}
	do(m.user("agent", "market"), "CALL aergo_branch.create('agent/a')")
	a := m.user("agent", "agent/a")
	do(a, "CALL shop.sell('tea', 1)", "CALL shop.sell('tea', 2)", "CALL aergo_branch.create('agent/b')", "CALL aergo_branch.reset('agent/a~1')")
	b := m.user("agent", "agent/b")
	const stock = "SELECT stock FROM shop.item WHERE sku = 'tea'"
	m.is(one(a, stock), "9")
	m.is(one(b, stock), "7")
	m.is(one(a, "CALL shop.sell('tea', 4)"), "5")
	do(a, "CALL aergo_branch.create('agent/c')")
	m.is(one(a, "CALL aergo_branch.rebase('agent/b')"), "")
	m.is(one(a, stock), "3")
	if _, err := m.Verify(ctx, audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
	if list, err := m.Ledger().Branches(); err != nil || len(list) != 5 {
		t.Errorf("the branches are %+v: %v", list, err)
	}
}

// TestALongMessageGetsItsError sends all before it reads, as libpq does.
func TestALongMessageGetsItsError(t *testing.T) {
	tier.Slow(t)
	f := open(t).app().PgConn().Frontend()
	f.Send(&pgproto3.Query{String: strings.Repeat(" ", 34<<20)})
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
	m, err := f.Receive()
	if e, ok := m.(*pgproto3.ErrorResponse); !ok || e.Code != "54000" {
		t.Errorf("%+v, %v", m, err)
	}
}

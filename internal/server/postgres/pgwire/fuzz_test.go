package pgwire

import (
	"context"
	"crypto/ed25519"
	"database/sql"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// FuzzStatement has a client send anything as a statement: at once, and prepared. No answer is a panic, and none takes
// longer than a statement may.
func FuzzStatement(f *testing.F) {
	for _, sql := range []string{
		"COPY TO STDOUT", "COPY ( TO STDOUT", "COPY t () TO STDOUT WITH (FORMAT csv, HEADER)", "FETCH", "CLOSE", "MOVE", "FETCH 5 FROM c", "DECLARE c CURSOR FOR SELECT 1; FETCH ALL c", "DECLARE FOR",
		"INSERT INTO RETURNING", "INSERT INTO t. RETURNING a", "UPDATE t SET a = $1 RETURNING *", "DELETE FROM t WHERE a = $1 AND $2 < b.", "CALL db.x($1, n => $2)", "CALL", "CALL x.", "WITH", "SHOW", "SET", "DEALLOCATE", "BEGIN; SELECT 1; COMMIT",
		"SELECT 1::", "SELECT ::int", "SELECT ''::bytea, '\\x0'::bytea", "SELECT a[1", "SELECT a]", "SELECT CAST(", "SELECT CAST(1 AS", "SELECT 1 FETCH FIRST", "SELECT x ~~", "SELECT x ~~ 'a%'::text", "SELECT x COLLATE", "SELECT $1 || $65536, $99999999999999999999",
		"SELECT pg_catalog.unnest(", "SELECT unnest(a) FROM pg_class", "SELECT (_pg_expandarray(i.indkey)).n FROM pg_catalog.pg_index i", "SELECT 1 FROM pg_catalog.generate_series(1, 2) AS s", "SELECT x = ANY (", "SELECT x OPERATOR(", "SELECT pg_class COLLATE",
		"SELECT trim(both 'x' from", "SELECT version() AS", "SELECT 'a", `SELECT "`, "SELECT E'", "SELECT E'\\", "/*", "--", "$", "SELECT pg_partition_ancestors(1) WITH ORDINALITY", "SELECT 1 FROM pg_class WHERE relname ~ '('", "SELECT current_setting(), pg_get_indexdef(), format_type(), pg_x",
		"SELECT regclass(), quote_ident(), element(), series(), array_upper(), json_of(), in_array(), regexp() FROM pg_class",
		"SELECT array_item(), array_of(), format(), string_to_array(), parse_ident(), array_to_string(), has_table_privilege(), array_length() FROM pg_class", "SELECT format('%s %I %L %%', 'a', NULL), parse_ident('a.') FROM pg_class",
		"SELECT ARRAY(SELECT a[1:2] FROM unnest(b[0:", "SELECT pg_x, CAST(x AS FROM pg_class", "SELECT ARRAY(", "SELECT array_agg(", "SELECT 1 FROM pg_class, string_to_array('a', ',') s, f(x) WITH ORDINALITY AS k(a", "SELECT substring(x from 1 for FROM pg_class",
		"SELECT CAST() FROM pg_class", "SELECT CAST(AS) FROM pg_class", "SELECT CAST(x) FROM pg_class", "SELECT ARRAY(), ARRAY[], array_agg(), unnest(), string_to_array() x FROM pg_class", "SELECT substring() FROM pg_class, unnest() WITH",
		"SELECT 1 LIKE", "SELECT 1 LIKE a.", "SELECT 1 ~~* f(", "SELECT 1 = ANY('{')", "SELECT 1 = ANY('{\"}')", "SELECT x'", `SELECT E'\u'`, "/*/", "/* /*/", "SET", "RESET", "UPDATE OR RETURNING", "SELECT set_config('\"', '''')",
		"SELECT " + strings.Repeat("(", 1e5), "SELECT 1" + strings.Repeat("::int", 1e4), "SELECT 1" + strings.Repeat(" UNION SELECT 1", 1e4), "SELECT " + strings.Repeat("NOT ", 1e5),
		"SELECT a, sum(a) OVER (ORDER BY b), json_agg(t) FROM t JOIN unnest('{1}'::int[]) a USING (a) GROUP BY t.a, 1", "INSERT INTO t VALUES (1) ON CONFLICT (a) DO UPDATE SET (b) = (SELECT 'x')",
		"BEGIN; ALTER TABLE t ADD c serial UNIQUE, ALTER b TYPE inet USING b::inet; CREATE VIEW v AS TABLE t; CREATE INDEX ON t (abs(a))",
		"CALL x(", "CALL x()", "SELECT (f(x)). FROM pg_class", "SELECT ('{1,2}'::text)[2:1], ('{1}')[9:], ('')[0:-5] FROM pg_class",
	} {
		f.Add(sql)
		f.Add(strings.Replace(sql, "SELECT ", "SELECT (SELECT a FROM store.p), ", 1))
	}
	key := ed25519.NewKeyFromSeed(make([]byte, 32))
	r, err := repo.InMemory(key, repo.Options{})
	if err != nil {
		f.Fatal(err)
	}
	if _, err := r.Exec(f.Context(), key, "", "CREATE TABLE t (a INT PRIMARY KEY, b TEXT)"); err != nil {
		f.Fatal(err)
	}
	plain := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Key: key, Database: "store"}))
	defer plain.Close()
	if _, err := plain.Exec("CREATE TABLE p (a)"); err != nil {
		f.Fatal(err)
	}
	s := New(Options{Gateway: gateway.New(gateway.Options{}), Ledger: gateway.Ledger{Repository: r, Producer: key}, Name: "ledger", Log: slog.New(slog.DiscardHandler)})
	f.Fuzz(func(t *testing.T, sql string) {
		conn, other := net.Pipe()
		defer func() { _, _ = conn.Close(), other.Close() }()
		go func() { _, _ = io.Copy(io.Discard, other) }()
		c := s.newSession(conn)
		c.User = User{Key: key, May: func(string, string) error { return nil }, Schema: "db"}
		if err := c.open(s.Ledger, "ledger"); err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		ctx, stop := context.WithTimeout(t.Context(), time.Second)
		defer stop()
		do := func(fn func() error) {
			began := time.Now()
			if err := fn(); err != nil {
				c.fail(err)
			}
			if took := time.Since(began); took > 5*time.Second {
				t.Errorf("%q took %v", sql, took)
			}
			_ = c.ready()
		}
		do(func() error { return c.simple(ctx, sql) })
		for _, m := range []pgproto3.FrontendMessage{
			&pgproto3.Parse{Query: sql}, &pgproto3.Describe{ObjectType: 'S'}, &pgproto3.Bind{Parameters: [][]byte{nil, []byte("1")}, ResultFormatCodes: []int16{1}}, &pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{MaxRows: 2}, &pgproto3.Execute{},
		} {
			do(func() error { return c.work(ctx, func() error { return c.extended(m) }) })
		}
	})
}

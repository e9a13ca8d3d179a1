package pgwire_test

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
)

// last sends messages, and gives the last answer: its rows, or else its tag, or its SQLSTATE.
func last(c *pgx.Conn, messages ...string) (got string) {
	for _, sql := range messages {
		out, err := c.PgConn().Exec(ctx, sql).ReadAll()
		if err != nil {
			got = state(err)
			continue
		}
		var cells []string
		for _, row := range out[len(out)-1].Rows {
			for _, cell := range row {
				cells = append(cells, string(cell))
			}
		}
		if got = strings.Join(cells, " "); cells == nil {
			got = out[len(out)-1].CommandTag.String()
		}
	}
	return got
}

// TestTextsMeanTheSame holds that a statement on a plain database means what it means to PostgreSQL, or is refused.
func TestTextsMeanTheSame(t *testing.T) {
	m, c := openPlain(t, "CREATE TABLE memo (id INTEGER PRIMARY KEY, text TEXT)",
		"INSERT INTO memo VALUES (1, 'a_b'), (2, 'axb'), (3, ''), (4, 'NULL'), (5, 'it'''), (6, '6'), (7, 'a, \"b\"')")
	const ids = "SELECT id FROM memo WHERE "
	for sql, want := range map[string]string{
		"SELECT 1e3, 1.5e-3, 0x1e+1, 1_000 FROM one":   "1000 0.0015 31 1000",
		"SELECT 1x FROM one":                           "42601",
		"SELECT x'00ff' FROM one":                      `\x00ff`,
		`SELECT E'\x41\u00e9\101\x27\'''\\n' FROM one`: `AéA'''\n`,
		`SELECT E'\ud83d\ude00' FROM one`:              "42601",
		"SELECT 1 /* a /* b */ + 1 -- */ FROM one":     "1",
		"SELECT 'a'\n'b' FROM one":                     "42601",
		"(SELECT 1) UNION (SELECT 2 FROM one)":         "42601",
		ids + `text LIKE 'a' || CASE WHEN id > 0 THEN CASE 1 WHEN 1 THEN '\_b' END END`: "1",
		ids + `text LIKE 'a\_b'`:                                         "1",
		ids + `text ~~* 'A\_B'`:                                          "1",
		ids + `text ILIKE lower('A\_') || '%'::text OR id=6`:             "1 6",
		ids + `text LIKE 'a!_b' ESCAPE '!'`:                              "1",
		ids + `'a_b' LIKE memo.text AND id < 3`:                          "1",
		ids + `like('a_b', text)`:                                        "1 2",
		ids + `NOT like('a!_b', text, '!') AND id < 3`:                   "2",
		ids + `text NOT LIKE ('a\_b') AND id < 3`:                        "2",
		ids + `text LIKE (SELECT 'a\_b' ORDER BY 1, 1)`:                  "1",
		ids + `text ILIKE ('A\_B')::text`:                                "1",
		ids + `text GLOB ('ax*')::text`:                                  "2",
		ids + `id BETWEEN (1)::int AND 2 LIMIT (1)::int OFFSET (1)::int`: "2",
		"SELECT like('a%', 'ab')::text, glob('a*', 'ab')::text, replace('a', 'a', '1')::int, if(1, 2, 3)::text FROM one":                  "1 1 1 2",
		"SELECT DISTINCT (1)::text, CASE (1)::text WHEN '1' THEN like('a', 'a') END, 1 IS (1)::int, 1 IS DISTINCT FROM (1)::int FROM one": "1 t t f",
		"SELECT t.like FROM (SELECT 1 AS like) t, one": "1",
		"SELECT left('ab', 1) FROM one":                "42601", // SQLite has no such function
		ids + "text = ANY ('{}')":                      "SELECT 0",
		ids + "text = ANY ('{NULL}')":                  "SELECT 0",
		ids + `text = ANY ('{"NULL", axb,06,it''}')`:   "2 4 5",
		ids + `text = ANY ('{"a, \"b\"",""}')`:         "3 7",
		ids + "id + 0 = ANY ('{1,2}'::bigint[])":       "1 2",
	} {
		if got := last(c, sql); got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
	for _, p := range []struct {
		typ        uint32
		text, want string
	}{{16, "TRUE", "t"}, {16, "yes", "t"}, {16, "FALSE", "f"}, {16, "maybe", "22P02"}, {17, `\001`, "22P02"}} {
		res := c.PgConn().ExecParams(ctx, "SELECT $1 FROM one", [][]byte{[]byte(p.text)}, []uint32{p.typ}, nil, nil).Read()
		if res.Err != nil {
			m.is(state(res.Err), p.want)
		} else {
			m.is(string(res.Rows[0][0]), p.want)
		}
	}
}

// TestNoClauseIsIgnored holds that no write stays which the client has rolled back, or has forbidden itself.
func TestNoClauseIsIgnored(t *testing.T) {
	m := open(t)
	c := m.user("excel", "market")
	const write, count = "INSERT INTO sale SELECT count(*), 'tea' FROM sale", "SELECT count(*) FROM sale"
	m.is(last(c, "BEGIN", "COMMIT AND CHAIN", write, "ROLLBACK", count), "0")
	m.is(last(c, "BEGIN", write, "COMMIT PREPARED 'other'", "ROLLBACK", count), "0")
	m.is(last(c, write+"; BEGIN; "+write+"; ROLLBACK", count), "0")
	m.is(last(c, write+"; ROLLBACK; "+write+"; SELECT nonsense", count), "0")
	m.is(last(c, "SET ROLE nobody"), "0A000")
	m.is(last(c, "SELECT set_config('role', 'nobody', false)"), "0A000")
	m.is(last(c, "SET app.role = 'clerk'"), "SET")
	m.is(last(c, "SET TRANSACTION READ ONLY; "+write), "25006")
	m.is(last(c, "BEGIN", "SET LOCAL transaction_read_only = on", "COMMIT WORK", write), "INSERT 0 1")
	m.is(last(c, "SELECT set_config('default_transaction_read_only', 'on', false)", write), "25006")
	m.is(last(c, "SHOW transaction_read_only"), "on")
	m.is(last(c, "SET TRANSACTION READ WRITE", write), "25006")
	m.is(last(c, "BEGIN READ WRITE", write, "COMMIT", count), "2")
	m.is(last(c, "DISCARD ALL", write), "INSERT 0 1")
	for setting, want := range map[string]string{
		"options=-c%20role%3Dadmin": "0A000", "options=-S%201": "42601", "options=--application-name%3Da%5C%20b&client_encoding=SQL_ASCII": "",
	} {
		c, err := pgx.Connect(ctx, "postgres://excel:open%20sesame@"+m.address+"/market?sslmode=disable&"+setting)
		if err == nil {
			_ = c.Close(ctx)
		}
		if (err == nil) != (want == "") || err != nil && state(err) != want {
			t.Errorf("%s: %v", setting, err)
		}
	}
	for _, setting := range []string{"default_transaction_read_only=on", "options=-c%20default_transaction_read_only%3Don"} {
		c, err := pgx.Connect(ctx, "postgres://excel:open%20sesame@"+m.address+"/market?sslmode=disable&"+setting)
		if err != nil {
			t.Fatal(err)
		}
		m.is(last(c, write), "25006")
		m.is(last(c, "RESET ALL", write), "25006")
		_ = c.Close(ctx)
	}
}

// TestRowsOfTheStatement holds that a statement counts the rows of its own table, as an ORM expects.
func TestRowsOfTheStatement(t *testing.T) {
	m := open(t)
	m.exec("", "CREATE TABLE shop.label (sku TEXT PRIMARY KEY REFERENCES item ON DELETE CASCADE ON UPDATE CASCADE)")
	m.exec("", "INSERT INTO label VALUES ('tea')")
	c := m.user("excel", "market")
	m.is(last(c, "UPDATE shop.item SET sku = 'chai' WHERE sku = 'tea'"), "UPDATE 1")
	m.is(last(c, `WITH old AS (SELECT sku FROM label) DELETE FROM "item" WHERE sku IN (SELECT sku FROM old)`), "DELETE 1")
}

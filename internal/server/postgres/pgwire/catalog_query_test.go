package pgwire_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// question is one to the catalog, with what a tool needs. In its file, a line "--$ x" gives a parameter as an expression, and the lines
// "--> a|b" after it are the rows of the answer.
type question struct {
	sql    string
	params []string
	rows   []string // nil: any
}

func questions(t *testing.T, file string) (list []question) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	q := question{}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimRight(line, "\n")
		param, is := strings.CutPrefix(line, "--$ ")
		row, has := strings.CutPrefix(line, "--> ")
		switch {
		case is:
			q.params = append(q.params, param)
		case has:
			last := &list[len(list)-1]
			last.rows = append(last.rows, row)
		case strings.HasPrefix(line, "--") || line == "":
		default:
			if q.sql += line + "\n"; strings.HasSuffix(line, ";") {
				q.sql = strings.TrimSuffix(q.sql, ";\n")
				list, q = append(list, q), question{}
			}
		}
	}
	return list
}

// ask sends a question as pgjdbc does: numbers have the type int8, texts varchar. It gives the columns with their types,
// and the rows.
func (q question) ask(c *pgx.Conn) (columns, rows []string, err error) {
	var values [][]byte
	var types []uint32
	for _, p := range q.params {
		r := c.PgConn().ExecParams(ctx, "SELECT "+p, nil, nil, nil, nil).Read()
		if r.Err != nil || len(r.Rows) != 1 {
			return nil, nil, fmt.Errorf("%s: %w", p, r.Err)
		}
		typ := uint32(1043)
		if r.FieldDescriptions[0].DataTypeOID == 20 || regexp.MustCompile(`^\d+$`).Match(r.Rows[0][0]) {
			typ = 20
		}
		values, types = append(values, r.Rows[0][0]), append(types, typ)
	}
	r := c.PgConn().ExecParams(ctx, q.sql, values, types, nil, nil).Read()
	if r.Err != nil {
		return nil, nil, r.Err
	}
	for _, f := range r.FieldDescriptions {
		columns = append(columns, fmt.Sprint(f.Name, " ", f.DataTypeOID))
	}
	for _, row := range r.Rows {
		rows = append(rows, string(joined(row)))
	}
	return columns, rows, nil
}

func joined(row [][]byte) (b []byte) {
	for i, v := range row {
		if i > 0 {
			b = append(b, '|')
		}
		b = append(b, v...)
	}
	return b
}

// TestQuestions asks a ledger for what Grafana, Metabase, DBeaver, pgAdmin, Power BI and SQLAlchemy 2 need when they connect and show its tables.
func TestQuestions(t *testing.T) {
	tier.Slow(t)
	c := open(t).user("excel", "market")
	answered(t, c)
	namesWhatIsMissing(t, c)
}

func namesWhatIsMissing(t *testing.T, c *pgx.Conn) {
	for sql, missing := range map[string]string{
		"SELECT relname FROM pg_catalog.pg_unheard_of": "pg_unheard_of", "SELECT c.relunheard FROM pg_class c": "relunheard", "SELECT pg_unheard_of(1)": "pg_unheard_of", `SELECT "unheard" FROM pg_class`: "unheard",
		"SELECT (pg_unheard_of(oid)).x FROM pg_class": "pg_unheard_of",
	} {
		if _, _, err := (question{sql: sql}).ask(c); err == nil || !strings.Contains(err.Error(), missing) {
			t.Errorf("%s: %v", sql, err)
		}
	}
}

// realPostgreSQL starts a server of PostgreSQL, and returns a connection to it and the folder of its socket.
func realPostgreSQL(t *testing.T) (*pgx.Conn, string) {
	tier.Needs(t)
	if out, err := exec.Command("sh", "-c", "ls /usr/lib/postgresql/*/bin/initdb").CombinedOutput(); err != nil {
		if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") != "" {
			t.Fatalf("this machine does not have PostgreSQL: %s", out)
		}
		t.Skip("NOT JUDGED: PostgreSQL is not installed. This runs where it is, and make judges fails without it")
	}
	dir, as := forPostgreSQL(t)
	run := func(sh string) {
		cmd := exec.Command("sh", "-c", `cd "$DIR"; db=$(ls -d /usr/lib/postgresql/*/bin | tail -1); `+sh)
		cmd.Env = append(os.Environ(), "DIR="+dir, "AS="+as)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	t.Cleanup(func() { run("$AS $db/pg_ctl -D db -m immediate stop") })
	run(`$AS $db/initdb -D db -U ledger -A trust -E UTF8 --locale=C >/dev/null; $AS $db/pg_ctl -D db -w -l log -o "-k '$DIR' -c listen_addresses=''" start >/dev/null; $db/createdb -h "$DIR" -U ledger market`)
	c, err := pgx.Connect(ctx, "host="+dir+" user=ledger dbname=market")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(ctx) })
	return c, dir
}

// TestQuestionsToPostgreSQL holds that a real PostgreSQL with the same tables gives the answers that we want from a ledger.
func TestQuestionsToPostgreSQL(t *testing.T) {
	c, dir := realPostgreSQL(t)
	if _, err := c.Exec(ctx, `
CREATE SCHEMA db;
CREATE TABLE db.note (id BIGINT PRIMARY KEY, text TEXT);
CREATE SCHEMA shop;
CREATE TABLE shop.item (sku TEXT PRIMARY KEY, price BIGINT NOT NULL CHECK (price > 0), stock BIGINT NOT NULL DEFAULT 0, photo BYTEA);
CREATE TABLE shop.sale (id BIGINT PRIMARY KEY, sku TEXT NOT NULL REFERENCES shop.item);
CREATE INDEX sale_by_sku ON shop.sale (sku);
CREATE VIEW shop.cheap AS SELECT sku, price FROM shop.item WHERE price < 100;
CREATE PROCEDURE shop.sell(sku TEXT, n BIGINT) LANGUAGE sql AS ''`); err != nil {
		t.Fatal(err)
	}
	answered(t, c)

	// psql describes the tables of both alike.
	ledger := open(t)
	for _, command := range []string{`\d shop.item`, `\d+ shop.item`, `\d shop.sale`, `\d db.note`, `\d shop.cheap`, `\d shop.sale_by_sku`, `\dt shop.*`, `\di shop.*`, `\dv shop.*`, `\df shop.sell`, `\dn shop`} {
		psql := func(to string) string {
			out, err := exec.Command("psql", "-XA", "-c", command, to).CombinedOutput()
			if err != nil {
				t.Errorf("%s: %v", command, err)
			}
			return string(out)
		}
		got, want := psql("postgres://excel:open%20sesame@"+ledger.address+"/market"), psql("host="+dir+" user=ledger dbname=market")
		if got != want {
			t.Errorf("%s:\n%s\nwant:\n%s", command, got, want)
		}
	}
}

// answered asks all questions.
func answered(t *testing.T, c *pgx.Conn) {
	files, err := filepath.Glob("testdata/questions/*.sql")
	if err != nil || len(files) != 6 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		for _, q := range questions(t, file) {
			_, rows, err := q.ask(c)
			if err != nil {
				t.Errorf("%s: %s\n%v", filepath.Base(file), q.sql, err)
			} else if q.rows != nil && !slices.Equal(rows, q.rows) {
				t.Errorf("%s: %s\ngot:\n%s\nwant:\n%s", filepath.Base(file), q.sql, strings.Join(rows, "\n"), strings.Join(q.rows, "\n"))
			}
		}
	}
}

// TestIndexOnAnExpression asks for what psql's \d shows of an index.
func TestIndexOnAnExpression(t *testing.T) {
	m := open(t)
	postgres := m.app()
	m.is(last(postgres, `CREATE TABLE "a person" (id int PRIMARY KEY, email text UNIQUE)`), "CREATE TABLE")
	m.is(last(postgres, `CREATE INDEX "by id" ON "a person" (id)`), "CREATE INDEX")
	m.is(last(postgres, `CREATE INDEX "by email" ON "a person" (lower(email), id)`), "CREATE INDEX")
	m.exec("", "CREATE INDEX dear ON shop.item ((price * 2))")

	const keys = `SELECT pg_get_indexdef(indexrelid, 0, true), pg_get_indexdef(indexrelid, 1, true), attname
		FROM pg_index JOIN pg_attribute ON attrelid = indexrelid AND attnum = 1 WHERE indkey[0] = 0 ORDER BY attname`
	const dear = "CREATE INDEX dear ON shop.item USING btree ((price * 2)) (price * 2) expr "
	const lowered = " USING btree (lower(email), id) lower(email) lower"
	m.is(last(postgres, keys), dear+`CREATE INDEX "by email" ON "a person"`+lowered)
}

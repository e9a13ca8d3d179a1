package pgwire_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestApplicationRails needs Debian's packages ruby-activerecord and ruby-pg.
func TestApplicationRails(t *testing.T) {
	_, url := applicationPort(t)
	got := strings.Split(runClient(t, "", "ruby", "testdata/rails/blog.rb", url), "\n")
	want := strings.Split(runClient(t, "", "ruby", "testdata/rails/blog.rb", emptyDatabase(t, pgtest.Start(t))), "\n")
	if !slices.Equal(got, want) {
		t.Errorf("only the ledger prints\n%s\nand only PostgreSQL\n%s", linesMissingIn(want, got), linesMissingIn(got, want))
	}
	t.Log(strings.Join(got, "\n"))
}

func linesMissingIn(text, lines []string) string {
	missing := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(text, line) })
	return strings.Join(missing, "\n")
}

// connectToApplicationPort connects to a new ledger. settings are further parameters of its URL.
func connectToApplicationPort(t *testing.T, settings string) *pgconn.PgConn {
	_, url := applicationPort(t)
	c := succeeds(pgconn.Connect(ctx, url+settings))
	t.Cleanup(func() { _ = c.Close(ctx) })
	return c
}

// lastRow runs a script, and returns the first row of its last statement.
func lastRow(t *testing.T, c *pgconn.PgConn, script string) string {
	t.Helper()
	results, err := c.Exec(ctx, script).ReadAll()
	if err != nil {
		t.Fatalf("%v in %s", err, script)
	}
	if rows := results[len(results)-1].Rows; len(rows) > 0 {
		return fmt.Sprintf("%s", rows[0])
	}
	return ""
}

func TestStylesAtStartup(t *testing.T) {
	t.Parallel()
	c := connectToApplicationPort(t, "&DateStyle=ISO,DMY&extra_float_digits=0&options=-c%20intervalstyle%3Diso_8601")
	got := lastRow(t, c, "RESET ALL; SELECT '1/2/2003'::date, 0.1::float8 + 0.2, interval '1 day'")
	if got != "[2003-02-01 0.3 P1D]" {
		t.Error(got)
	}
	if got := c.ParameterStatus("DateStyle") + " " + c.ParameterStatus("IntervalStyle"); got != "ISO, DMY iso_8601" {
		t.Error(got)
	}
}

func TestResultsNameTheirColumns(t *testing.T) {
	t.Parallel()
	c := connectToApplicationPort(t, "")
	lastRow(t, c, `CREATE TABLE a (id serial PRIMARY KEY, name text); CREATE TABLE "B b" (name text, a int); CREATE VIEW v AS SELECT name FROM a`)
	for sql, want := range map[string]string{
		`SELECT name AS n, id, id + 1, name COLLATE "C" FROM a`:                  "[a name][a id][][]",
		`SELECT b.*, x.id FROM "B b" b LEFT JOIN (SELECT id FROM a) x ON a = id`: `["B b" name]["B b" a][a id]`,
		`WITH w AS (SELECT * FROM v) SELECT name FROM w`:                         "[v name]",
		`SELECT id FROM a UNION SELECT id FROM a`:                                "[]",
		`INSERT INTO a DEFAULT VALUES RETURNING id`:                              "[a id]",
		`SELECT relname FROM pg_class`:                                           "[pg_class relname]",
	} {
		got := ""
		for _, f := range succeeds(c.Prepare(ctx, "", sql, nil)).Fields {
			if f.TableOID == 0 && f.TableAttributeNumber == 0 {
				got += "[]"
				continue
			}
			got += lastRow(t, c, fmt.Sprintf("SELECT attrelid::regclass, attname FROM pg_attribute WHERE attrelid = %d AND attnum = %d", f.TableOID, f.TableAttributeNumber))
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", sql, got, want)
		}
	}
}

func TestKeywordsAsNames(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	c := connectToApplicationPort(t, "")
	words := strings.Fields(strings.Trim(lastRow(t, c, "SELECT string_agg(word, ' ') FROM pg_get_keywords() WHERE catcode IN ('U', 'C')"), "[]"))
	if len(words) < 300 {
		t.Fatal(words)
	}

	for some := range slices.Chunk(words, 60) {
		columns, ones := strings.Join(some, ", "), strings.Repeat(", 1", len(some))[2:]
		script := fmt.Sprintf("BEGIN; CREATE TABLE t (%s int); INSERT INTO t (%s) VALUES (%s);", strings.Join(some, " int, "), columns, ones)
		script += fmt.Sprintf("UPDATE t SET %s = 2; SELECT %s FROM t", strings.Join(some, " = 2, "), strings.Join(some, " + "))
		if got := lastRow(t, c, script); got != fmt.Sprintf("[%d]", 2*len(some)) {
			t.Error(columns, got)
		}
		lastRow(t, c, "ROLLBACK")
	}
	// The parser or SQLite treats these in a special way. Trying each word as a table takes too long for CI.
	tables := strings.Fields("exclude if operator values recursive index set nothing escape filter over replace temp")
	if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") != "" {
		tables = words
	}
	for _, word := range tables {
		script := `BEGIN; CREATE TABLE @ (id int PRIMARY KEY); ALTER TABLE @ ADD @ int CHECK (@ > 0); CREATE INDEX ON @ (@);
			INSERT INTO @ (@, id) VALUES (1, 2); WITH @ AS (SELECT @.@ FROM @) SELECT @ FROM @`
		if _, err := c.Exec(ctx, strings.ReplaceAll(script, "@", word)).ReadAll(); err != nil {
			t.Error(word, err)
		}
		lastRow(t, c, "ROLLBACK")
	}
}

// failureOf runs a statement with parameters, and returns its error.
func failureOf(t *testing.T, c *pgconn.PgConn, sql string, args ...string) *pgconn.PgError {
	t.Helper()
	var values [][]byte
	for _, arg := range args {
		values = append(values, []byte(arg))
	}
	_, err := c.ExecParams(ctx, sql, values, nil, nil, nil).Close()
	failure, is := errors.AsType[*pgconn.PgError](err)
	if !is {
		t.Fatalf("%s: %v", sql, err)
	}
	return failure
}

func TestViolationsKeepTheLedgersCode(t *testing.T) {
	t.Parallel()
	c := connectToApplicationPort(t, "")
	lastRow(t, c, "CREATE TABLE member (id serial PRIMARY KEY, email text UNIQUE, age int NOT NULL DEFAULT 1); INSERT INTO member (email) VALUES ('a')")

	if got := failureOf(t, c, "INSERT INTO member (email) VALUES ($1)", "a").Detail; got != "Key (email)=(a) already exists.\nAG0412 this key is taken: member.email" {
		t.Error(got)
	}
	if got := failureOf(t, c, "INSERT INTO member (email, age) VALUES ($1, NULL)", "b").Detail; !strings.HasPrefix(got, "Failing row contains (email, age) = (b, null).\nAG0413 ") {
		t.Error(got)
	}
}

// A ledger checks a foreign key at COMMIT even if its triggers are disabled.
func TestDisabledTriggersStoreNoOrphan(t *testing.T) {
	t.Parallel()
	c := connectToApplicationPort(t, "")
	lastRow(t, c, "CREATE TABLE node (id int PRIMARY KEY, parent int REFERENCES node); ALTER TABLE node DISABLE TRIGGER ALL")
	if got := failureOf(t, c, "INSERT INTO node VALUES (1, 2)").ConstraintName; got != "node_parent_fkey" {
		t.Error(got)
	}
}

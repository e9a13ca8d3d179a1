package pgwire_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// migrator is the connection of an application that changes its schema.
type migrator struct {
	*testing.T
	conn *pgconn.PgConn
}

func newMigrator(t *testing.T, url string) migrator {
	m := migrator{t, succeeds(pgconn.Connect(ctx, url))}
	t.Cleanup(func() { _ = m.conn.Close(ctx) })
	return m
}

// gives runs a script, and compares its rows or its SQLSTATE.
func (m migrator) gives(script, want string) {
	m.Helper()
	results, err := m.conn.Exec(ctx, script).ReadAll()
	var got []string
	for _, r := range results {
		got = append(got, slicesx.Map(r.Rows, func(row [][]byte) string { return string(bytes.Join(row, []byte("|"))) })...)
	}
	if e, is := errors.AsType[*pgconn.PgError](err); is {
		got = []string{e.Code}
	} else if err != nil {
		m.Fatal(err)
	}
	if strings.Join(got, " ") != want {
		m.Errorf("%s\ngives %q (%v), not %q", script, got, err, want)
	}
}

func TestMigrationsOnTwoBranches(t *testing.T) {
	t.Parallel()
	for _, byCell := range []bool{false, true} {
		key := succeeds(keys.New(nil))
		r, url := applicationPortOf(t, key)
		main := newMigrator(t, url)
		main.gives(`CREATE TYPE size AS ENUM ('s'); CREATE TABLE client (id serial PRIMARY KEY, name varchar(9), size size); CREATE TABLE log (line text);
			CREATE TABLE bill (id serial PRIMARY KEY, client int REFERENCES client, n smallint); INSERT INTO client (name) VALUES ('old')`, "")
		succeeds(r.CreateBranch("feature", "", key, false))
		feature := newMigrator(t, url+"&dbname=feature")
		const rows = `INSERT INTO client VALUES (DEFAULT, '%s'); INSERT INTO bill (client, n) VALUES (currval('client_id_seq'), %d); INSERT INTO log VALUES ('x')`
		main.gives(`ALTER TABLE client ADD age int CHECK (age > 0); CREATE INDEX ON client (lower(name)); COMMENT ON TABLE client IS 'c'`, "")
		main.gives(fmt.Sprintf(rows, "ann", 1), "")
		feature.gives(`ALTER TABLE client ADD code char(2) DEFAULT 'x'; ALTER TABLE client RENAME name TO "full name"; ALTER TYPE size ADD VALUE 'm';
			ALTER TABLE bill ALTER n TYPE int; CREATE TABLE tag (id serial PRIMARY KEY); INSERT INTO tag DEFAULT VALUES; SELECT setval('client_id_seq', 1)`, "1")
		feature.gives(fmt.Sprintf(rows, "bob", 100_000), "")
		if m := succeeds(r.Merge(ctx, key, "feature", repo.MergeOptions{Into: "main", Consistent: byCell})); m.Excluded+len(m.Conflicts) > 0 {
			t.Fatalf("%+v", m)
		}
		main.gives(`SELECT "full name", n, code, pg_typeof(age), 'm'::size FROM client JOIN bill ON client = client.id ORDER BY 1`, "ann|1|x |integer|m bob|100000|x |integer|m")
		main.gives(`INSERT INTO client DEFAULT VALUES RETURNING id; INSERT INTO tag DEFAULT VALUES; SELECT count(*) FROM log, tag`, "3 4")
	}
}

// TestDDLBesideTheShell: each keeps what the other has declared, also in a contract of dialect 1.
func TestDDLBesideTheShell(t *testing.T) {
	t.Parallel()
	key := succeeds(keys.New(nil))
	r, url := applicationPortOf(t, key)
	deploy := func(source string) { succeeds(r.Deploy(ctx, key, "", "public", source)) }
	deploy(`DIALECT 1; CREATE TABLE item (sku TEXT NOT NULL PRIMARY KEY, price INTEGER CHECK (price > 0)); CREATE VIEW cheap AS SELECT sku, price * 2 AS twice FROM item;`)
	m := newMigrator(t, url)
	m.gives(`CREATE TABLE due (day date PRIMARY KEY); INSERT INTO due VALUES ('2026-01-31') RETURNING day + 1`, "2026-02-01")
	m.gives(`ALTER TABLE item DROP CONSTRAINT item_price_check; INSERT INTO item VALUES ('a', -1); SELECT twice + 1 FROM cheap`, "-1")
	m.gives(`ALTER TABLE item DROP price`, "2BP01")
	m.gives(`CREATE TABLE "a b" (id serial PRIMARY KEY, "c d" smallint, e real, f float8 DEFAULT random()); COMMENT ON TABLE "a b" IS 'kept'`, "")
	deploy(succeeds(sqlcontract.Format("public", succeeds(r.Ledger().Alter("", sqlcontract.Draft{},
		"ALTER TABLE a_b RENAME c_d TO c, ALTER e TYPE TEXT, ALTER f SET DEFAULT 2, ALTER c SET DEFAULT 3, RENAME TO a")).Source)))
	m.gives(`INSERT INTO a (e) VALUES ('x') RETURNING *; SELECT pg_typeof(c) FROM a; SELECT obj_description('a'::regclass)`, "1|3|x|2 smallint kept")
}

// TestManyTables creates a schema as Django does.
func TestManyTables(t *testing.T) {
	t.Parallel()
	tables := 20
	if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") != "" {
		tables = 150
	}
	_, url := applicationPort(t)
	m, began := newMigrator(t, url), time.Now()
	m.gives("BEGIN", "")
	for _, statement := range []string{
		"CREATE TABLE t%[1]d (id serial PRIMARY KEY, name varchar(%[2]d1) NOT NULL UNIQUE, n integer CHECK (n >= 0), at timestamptz, parent_id integer)",
		"ALTER TABLE t%d ADD FOREIGN KEY (parent_id) REFERENCES t%d (id) DEFERRABLE INITIALLY DEFERRED",
		"CREATE INDEX ON t%[1]d (parent_id)", "CREATE INDEX ON t%[1]d (name varchar_pattern_ops)",
	} {
		for i := range tables {
			m.gives(fmt.Sprintf(statement, i, i/3), "")
		}
	}
	const described = "SELECT count(*) FROM pg_indexes WHERE schemaname = 'public'; SELECT conname FROM pg_constraint WHERE confrelid = 't1'::regclass ORDER BY 1"
	want := fmt.Sprint(4*tables, " t3_parent_id_fkey t4_parent_id_fkey t5_parent_id_fkey")
	m.gives(described, want)
	m.gives("ALTER TABLE t1 RENAME id TO key; COMMIT;"+described, want)
	t.Log(4*tables, "statements:", time.Since(began))
	m.gives("INSERT INTO t4 (parent_id, name) VALUES (1, ''); SET CONSTRAINTS ALL IMMEDIATE; DELETE FROM t4", "23503")
}

func TestConcurrentSequences(t *testing.T) {
	t.Parallel()
	_, url := applicationPort(t)
	var clients sync.WaitGroup
	for range 4 {
		m := newMigrator(t, url)
		clients.Go(func() {
			m.gives("CREATE SEQUENCE IF NOT EXISTS q; CREATE TABLE IF NOT EXISTS t (id serial PRIMARY KEY, n int UNIQUE DEFAULT nextval('q'))", "")
			for range 5 {
				m.gives("BEGIN; INSERT INTO t DEFAULT VALUES; ROLLBACK; INSERT INTO t VALUES (nextval('t_id_seq'))", "")
			}
		})
	}
	clients.Wait()
	newMigrator(t, url).gives("SELECT count(*), max(id), max(n) FROM t", "20|40|40")
}

// TestSequencesNeedTheRightToWrite: excel may write the branch, and has no role in the contract.
func TestSequencesNeedTheRightToWrite(t *testing.T) {
	m := open(t)
	succeeds(m.Deploy(ctx, keyOf("alice"), "", "till", "DIALECT 2; CREATE TABLE bill (id SERIAL PRIMARY KEY);"))
	for _, user := range []string{"excel", "view"} {
		c := m.user(user, "main").PgConn()
		for _, sql := range []string{"SELECT nextval('till.bill_id_seq')", "SELECT setval('till.bill_id_seq', 9)", "ALTER SEQUENCE till.bill_id_seq RESTART 9"} {
			if _, err := c.Exec(ctx, sql).ReadAll(); err == nil {
				t.Errorf("%s may run %s", user, sql)
			}
		}
		migrator{t, c}.gives("SELECT last_value, is_called FROM till.bill_id_seq", "1|f")
	}
	for user, may := range map[string]bool{"alice": true, "excel": false, "view": false} {
		if err := m.MayWriteRows("main", keys.Account(keyOf(user)), "till"); (err == nil) != may {
			t.Error(user, err)
		}
	}
}

func TestDefinitionsInAnotherZone(t *testing.T) {
	t.Parallel()
	_, url := applicationPort(t)
	m := newMigrator(t, url)
	m.gives(`CREATE TABLE t (at timestamptz CHECK (at::date > '2000-01-01')); CREATE VIEW v AS SELECT at::date FROM t; CREATE TABLE u (at timestamp DEFAULT now());
		INSERT INTO t VALUES ('2026-01-01 23:00'); SELECT * FROM v; SET timezone = 'Asia/Tokyo'`, "2026-01-01")
	m.gives("INSERT INTO u DEFAULT VALUES RETURNING at = localtimestamp", "t")
	for _, sql := range []string{"SELECT * FROM v", "INSERT INTO t VALUES (now())", "ALTER TABLE u ALTER at TYPE timestamptz"} {
		m.gives(sql, "0A000")
	}
}

func TestReadCommitted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ before, after, want string }{
		"a query sees the commit":      {"BEGIN; SELECT v FROM t", "SELECT v FROM t", "5"},
		"also in READ ONLY":            {"BEGIN READ ONLY; SELECT v FROM t", "SELECT v FROM t", "5"},
		"REPEATABLE READ does not":     {"BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT v FROM t", "SELECT v FROM t", "0"},
		"a write builds on the commit": {"BEGIN; SELECT count(*) FROM u; SAVEPOINT s", "SELECT v FROM t FOR UPDATE; ROLLBACK TO s; UPDATE t SET v = v + 1 RETURNING v", "5 6"},
		"no update is lost":            {"BEGIN; SELECT v FROM t", "UPDATE t SET v = 1", "40001"},
		"nor after an unsigned query":  {"BEGIN; SELECT v FROM t ORDER BY random()", "UPDATE t SET v = 1", "40001"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, url := applicationPort(t)
			a, b := newMigrator(t, url), newMigrator(t, url)
			b.gives("CREATE TABLE t (id int PRIMARY KEY, v int); CREATE TABLE u (id int); INSERT INTO t VALUES (1, 0)", "")
			a.gives(c.before, "0")
			b.gives("UPDATE t SET v = 5", "")
			a.gives(c.after+"; COMMIT", c.want)
		})
	}
}

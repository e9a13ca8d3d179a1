package sqlcontract

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/treefile"
)

// newAlterWorld returns a world of engine 2 in which alice has deployed a source as crm.
func newAlterWorld(t testing.TB, source string) *world {
	w := newWorld(t, t.TempDir())
	w.rules = 2
	w.succeeds(w.deployTx("alice", "crm", source, nil))
	return w
}

func (w *world) draftOf(statements ...string) (d Draft, err error) {
	for i := 0; i < len(statements) && err == nil; i++ {
		d, err = w.engine.Alter(w.tree.Root(), d, statements[i])
	}
	return d, err
}

// alterTx signs the deploy of some statements.
func (w *world) alterTx(statements ...string) VerifiedTransaction {
	w.t.Helper()
	d, err := w.draftOf(statements...)
	if err != nil {
		w.t.Fatalf("%s: %v", statements, err)
	}
	return w.deployTx("alice", d.Contract, d.Source, nil)
}

// alter runs statements as one deploy, and checks the working tree afterwards.
func (w *world) alter(statements ...string) Receipt {
	w.t.Helper()
	r := w.block(w.alterTx(statements...))[0]
	if r.Status != StatusOK {
		w.t.Fatalf("%s: %s", statements, Explain(r))
	}
	w.checkTree("crm")
	return r
}

func (w *world) write(sql string) Receipt {
	w.t.Helper()
	return w.succeeds(w.typedTx("alice", sql))
}

// shows wants a query to give these rows, from the working tree and from the state.
func (w *world) shows(sql string, rows ...string) {
	w.t.Helper()
	want := strings.Join(append(rows, ""), "\n")
	if tree, state := w.query(sql), w.queryAt(w.tree.Root(), sql); tree != want || state != want {
		w.t.Fatalf("%s\nthe working tree gives\n%sthe state gives\n%swant\n%s", sql, tree, state, want)
	}
}

func (w *world) source() string {
	w.t.Helper()
	c, _, _, err := w.tree.Contract("crm")
	if err != nil {
		w.t.Fatal(err)
	}
	return c.Source
}

// refuses wants a statement to fail before it is signed, with an error that has these parts.
func (w *world) refuses(sql string, parts ...string) {
	w.t.Helper()
	d, err := w.draftOf(sql)
	if err == nil {
		var plan Plan
		if plan, err = w.tree.Plan(d.Contract, d.Source); err == nil {
			err = plan.Forbidden()
		}
	}
	f := fault.Of(err)
	if f == nil {
		w.t.Fatalf("%s: %v", sql, err)
	}
	for _, part := range parts {
		if got := f.ID + " " + f.What + "\n" + f.Next; !strings.Contains(got, part) {
			w.t.Errorf("%s\ngives %s\nwithout %s", sql, got, part)
		}
	}
}

// checkTree wants the file of a contract to be sound, and to have the schema of one that is built from the state.
func (w *world) checkTree(name string) {
	w.t.Helper()
	var schemas [2][]sqlite.SchemaRow
	built := w.open("", w.tree.Root())
	defer built.Close()
	for i, tree := range []*Tree{w.tree, built} {
		db, err := tree.reader(name)
		if err == nil {
			err = db.each("PRAGMA integrity_check", func(row *sqlite.Stmt) error {
				if row.ColumnText(0) != "ok" {
					w.t.Errorf("the working tree is damaged: %s", row.ColumnText(0))
				}
				return nil
			})
		}
		if err == nil {
			schemas[i], err = db.conn.Schema()
		}
		if err != nil {
			w.t.Fatal(err)
		}
	}
	if !slices.EqualFunc(schemas[0], schemas[1], func(a, b sqlite.SchemaRow) bool {
		return a.Name == b.Name && a.Table == b.Table && (a.SQL == "") == (b.SQL == "")
	}) {
		w.t.Fatalf("the working tree has the schema\n%v\nbut a new one has\n%v", schemas[0], schemas[1])
	}
}

const crm = `DIALECT 2;
-- Who buys.
CREATE TABLE customer (
  id    INTEGER PRIMARY KEY,
  name  VARCHAR(20) NOT NULL UNIQUE, -- as on the invoice
  fax   TEXT UNIQUE,
  level INTEGER NOT NULL DEFAULT 1 CHECK (level > 0) -- of the discount
);
CREATE TABLE invoice (
  id       INTEGER PRIMARY KEY,
  customer INTEGER NOT NULL REFERENCES customer (id) ON DELETE CASCADE,
  amount   DECIMAL(8,2) NOT NULL,
  day      TEXT,
  CONSTRAINT positive CHECK (amount > 0)
);
CREATE INDEX by_customer ON invoice (customer, amount);
CREATE VIEW turnover AS SELECT name, sum(amount) AS total FROM customer JOIN invoice ON invoice.customer = customer.id GROUP BY name;
CREATE TRIGGER promote AFTER INSERT ON invoice WHEN NEW.amount > 1000 BEGIN UPDATE customer SET level = level + 1 WHERE id = NEW.customer; END;
INVARIANT billed ON invoice TOTAL sum(amount) BY customer CHECK (total >= 0);
INVARIANT named FOR EACH customer CHECK (name <> '');
MERGE RULE ON customer (level) BY MAX;
CREATE ACTION fill(:n INTEGER) PUBLIC AS BEGIN
  INSERT INTO customer (id, name) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < :n) SELECT i, 'c' || i FROM n;
  INSERT INTO invoice (id, customer, amount) SELECT id, id, 12.50 FROM customer;
END;
CREATE ACTION greet(:id INTEGER) PUBLIC READONLY RETURNS (text TEXT) AS BEGIN
  FOR c IN (SELECT name FROM customer WHERE id = :id) DO RETURN 'Dear ' || :c.name; END FOR;
END;
`

func newCRM(t testing.TB) *world {
	w := newAlterWorld(t, crm)
	w.write("INSERT INTO customer VALUES (1, 'Ada', '555-1', 1), (2, 'Bob', '555-2', 3); INSERT INTO invoice VALUES (7, 1, 12.50, '2026-03-01'), (8, 2, 0.25, 'next week')")
	return w
}

func TestRenamesKeepRowsAndLayout(t *testing.T) {
	w := newCRM(t)
	for _, sql := range []string{
		"ALTER TABLE customer RENAME TO client",
		"ALTER TABLE client RENAME name TO full_name",
		"ALTER TABLE client RENAME COLUMN level TO tier",
		"ALTER TABLE invoice RENAME COLUMN amount TO total_due",
		"ALTER TABLE client DROP COLUMN fax, ADD COLUMN fax INTEGER, ALTER tier SET DEFAULT 2",
		"ALTER TABLE invoice RENAME CONSTRAINT positive TO above_zero",
		"ALTER INDEX by_customer RENAME TO by_client",
		"CREATE TABLE customer (id INTEGER PRIMARY KEY)",
	} {
		if r := w.alter(sql); r.Changed > 6 { // the version, the pointer to it, and the merge rules
			t.Errorf("%s changes %d rows", sql, r.Changed)
		}
	}
	want := `DIALECT 2;
-- Who buys.
CREATE TABLE client (
  id    INTEGER PRIMARY KEY,
  full_name  VARCHAR(20) NOT NULL UNIQUE STORED AS name, -- as on the invoice
  DROPPED COLUMN fax,
  tier INTEGER NOT NULL DEFAULT 2 CHECK (tier > 0) STORED AS level STORED DEFAULT 1, -- of the discount
  fax INTEGER STORED AS fax_2
) STORED AS customer;
CREATE TABLE invoice (
  id       INTEGER PRIMARY KEY,
  customer INTEGER NOT NULL REFERENCES client (id) ON DELETE CASCADE,
  total_due   DECIMAL(8,2) NOT NULL STORED AS amount,
  day      TEXT,
  CONSTRAINT above_zero CHECK (total_due > 0)
);
CREATE INDEX by_client ON invoice (customer, total_due);
CREATE VIEW turnover AS SELECT full_name AS name, sum(total_due) AS total FROM client JOIN invoice ON invoice.customer = client.id GROUP BY full_name;
CREATE TRIGGER promote AFTER INSERT ON invoice WHEN NEW.total_due > 1000 BEGIN UPDATE client SET tier = tier + 1 WHERE id = NEW.customer; END;
INVARIANT billed ON invoice TOTAL sum(total_due) BY customer CHECK (total >= 0);
INVARIANT named FOR EACH client CHECK (full_name <> '');
MERGE RULE ON client (tier) BY MAX;
`
	if got := w.source(); !strings.HasPrefix(got, want) || !strings.HasSuffix(got, "CREATE TABLE customer (id INTEGER PRIMARY KEY) STORED AS customer_2;\n") {
		t.Errorf("the source is\n%s", got)
	}
	w.shows("SELECT * FROM client", "1 Ada 1 <nil>", "2 Bob 3 <nil>")
	w.shows("SELECT count(*) FROM crm.customer", "0")
	w.shows("SELECT name, total FROM turnover", "Ada 12.50", "Bob 0.25")
	if r := w.succeeds(w.tx("bob", "crm.greet", args{"id": int64(1)})); fmt.Sprint(r.Rows) != "[[Dear Ada]]" {
		t.Error(r.Rows)
	}
	if r := w.write("UPDATE client SET tier = tier"); r.Changed != 0 {
		t.Errorf("an UPDATE without effect changes %d rows", r.Changed)
	}
	w.write("INSERT INTO client (id, full_name) VALUES (3, 'Cy'); INSERT INTO client VALUES (4, 'Di', 1, 9); INSERT INTO invoice VALUES (9, 1, 2000, NULL); DELETE FROM client WHERE id = 2")
	w.shows("SELECT * FROM client", "1 Ada 2 <nil>", "3 Cy 2 <nil>", "4 Di 1 9")
	w.want("crm", "customer", "[1] [Ada <nil> 2]\n[3] [Cy <nil> 2]\n[4] [Di <nil> 1 9]\n")
	w.shows("SELECT id FROM invoice", "7", "9")
	w.bad(w.typedTx("alice", "INSERT INTO client (id, full_name) VALUES (5, 'Ada')"), fault.UniqueViolation, "client.full_name")
	w.replay(t.TempDir(), func(int) bool { return true })
}

// untouching are the statements that read no stored row.
var untouching = []string{
	"CREATE TABLE crm.note (id INTEGER PRIMARY KEY, customer INTEGER REFERENCES customer, text TEXT UNIQUE)",
	"CREATE VIEW crm.names AS SELECT name FROM customer",
	"ALTER TABLE customer ADD COLUMN agent INTEGER REFERENCES customer",
	"ALTER TABLE customer ADD COLUMN active BOOLEAN NOT NULL DEFAULT TRUE",
	"ALTER TABLE customer ALTER COLUMN active DROP DEFAULT",
	"ALTER TABLE customer ALTER COLUMN name TYPE VARCHAR(40)",
	"ALTER TABLE invoice ALTER COLUMN amount TYPE DECIMAL(12,2)",
	"ALTER TABLE invoice RENAME COLUMN amount TO due",
	"ALTER TABLE customer RENAME COLUMN name TO label",
	"ALTER TABLE customer DROP COLUMN fax",
	"ALTER TABLE customer ALTER COLUMN level DROP NOT NULL",
	"ALTER TABLE customer DROP CONSTRAINT customer_label_key",
	"ALTER TABLE customer RENAME TO client",
	"ALTER TABLE invoice DROP CONSTRAINT positive",
	"ALTER INDEX by_customer RENAME TO by_client",
	"DROP INDEX by_client",
	"DROP TABLE note",
}

func TestSchemaChangesCostTheSameWithManyRows(t *testing.T) {
	small, large := newAlterWorld(t, crm), newAlterWorld(t, crm)
	small.succeeds(small.tx("alice", "crm.fill", args{"n": int64(2)}))
	large.succeeds(large.tx("alice", "crm.fill", args{"n": int64(300)}))
	for _, sql := range untouching {
		if a, b := small.alter(sql), large.alter(sql); a.Gas != b.Gas || a.Changed != b.Changed {
			t.Errorf("%s costs %d gas and changes %d rows with 2 customers, but %d and %d with 300", sql, a.Gas, a.Changed, b.Gas, b.Changed)
		}
	}
	large.shows("SELECT * FROM client WHERE id = 300", "300 c300 1 <nil> true")
}

// BenchmarkSchemaChange reports the time of each statement that reads no stored row, from its text to the committed block.
func BenchmarkSchemaChange(b *testing.B) {
	for _, rows := range []int{10, 1_000_000} {
		b.Run(fmt.Sprint(rows, " rows"), func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				w := newAlterWorld(b, crm)
				for from := 0; from < rows; from += 100_000 {
					typed, err := w.engine.Typed(w.tree.Root(), `INSERT INTO customer (id, name, fax)
						WITH RECURSIVE n(i) AS (SELECT ?1 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < ?2) SELECT i, 'c' || i, 'f' || i FROM n`, 0, from, min(from+100_000, rows))
					if err != nil {
						b.Fatal(err)
					}
					r := w.request("alice", typed.Contract, typed.Text, typed.Args)
					r.GasLimit = MaxGas
					w.succeeds(w.sign("alice", r))
				}
				b.StartTimer()
				for _, sql := range untouching {
					start := b.Elapsed()
					w.succeeds(w.alterTx(sql))
					b.Logf("%8.1f ms  %s", (b.Elapsed()-start).Seconds()*1000, sql)
				}
			}
		})
	}
}

func TestNewConstraintsAreChecked(t *testing.T) {
	w := newCRM(t)
	w.write("UPDATE customer SET fax = NULL WHERE id = 2")
	for sql, text := range map[string]string{
		"ALTER TABLE customer ADD CONSTRAINT low CHECK (level < 3)":       "low",
		"ALTER TABLE customer ALTER COLUMN fax SET NOT NULL":              "customer.fax",
		"ALTER TABLE invoice ADD FOREIGN KEY (id) REFERENCES customer":    "invoice",
		"ALTER TABLE invoice ADD agent INT DEFAULT 9 REFERENCES customer": "invoice",
		"ALTER TABLE invoice ADD COLUMN code TEXT DEFAULT 'x' UNIQUE":     "invoice.code",
		"CREATE UNIQUE INDEX one_length ON customer (length(name))":       "index 'one_length'",
	} {
		w.bad(w.alterTx(sql), fault.DeployBreaksConstraint, text)
		w.checkTree("crm")
	}
	w.alter("ALTER TABLE invoice ADD UNIQUE (customer), ADD CHECK (amount < 100), ADD twice DECIMAL(9,2) GENERATED ALWAYS AS (amount * 2) STORED")
	w.bad(w.typedTx("alice", "INSERT INTO invoice (id, customer, amount) VALUES (9, 1, 1)"), fault.UniqueViolation, "invoice.customer")
	w.alter("ALTER TABLE invoice DROP CONSTRAINT invoice_customer_key, DROP CONSTRAINT IF EXISTS nothing, DROP CONSTRAINT invoice_amount_check")
	w.write("INSERT INTO invoice (id, customer, amount) VALUES (9, 1, 100)")
	w.alter("ALTER TABLE invoice DROP PRIMARY KEY, ADD PRIMARY KEY (customer, id)")
	w.shows("SELECT customer, id, twice FROM invoice ORDER BY 1, 2", "1 7 25.00", "1 9 200.00", "2 8 0.50")
	w.replay("", func(int) bool { return true })
}

func TestChangeOfType(t *testing.T) {
	w := newCRM(t)
	w.refuses("ALTER TABLE invoice ALTER day TYPE DATE", "AG0442", "the row with id = 8 has 'next week'")
	w.refuses("ALTER TABLE invoice ALTER amount TYPE DECIMAL(8,1)", "the row with id = 8 has 0.25")
	w.refuses("ALTER TABLE invoice ALTER amount TYPE DECIMAL(3,2)", "the row with id = 7 has 12.50")
	w.refuses("ALTER TABLE customer ALTER name TYPE VARCHAR(2)", "the row with id = 1 has 'Ada'")
	w.refuses("ALTER TABLE customer ALTER fax TYPE INTEGER", "the row with id = 1 has '555-1'")
	w.alter("ALTER TABLE invoice RENAME day TO sent", "ALTER TABLE invoice ALTER sent TYPE DATE USING nullif(sent, 'next week'), ALTER amount TYPE DECIMAL(9,3)",
		"ALTER TABLE invoice ALTER sent TYPE DATE USING sent + 30")
	w.shows("SELECT * FROM invoice", "7 1 12.500 2026-03-31", "8 2 0.250 <nil>")
	w.alter("ALTER TABLE customer DROP fax", "ALTER TABLE customer ALTER level TYPE INTEGER USING level * 10")
	w.shows("SELECT * FROM customer", "1 Ada 10", "2 Bob 30")
	w.shows("SELECT name, total FROM turnover", "Ada 12.500", "Bob 0.250")
	w.replay("", func(int) bool { return true })
}

func TestConversionReadsANewColumn(t *testing.T) {
	w := newCRM(t)
	w.alter("ALTER TABLE invoice ADD fee INTEGER DEFAULT NULL", "ALTER TABLE invoice ALTER fee TYPE INTEGER USING fee + 1")
	w.alter("ALTER TABLE invoice ADD tax INTEGER, ALTER tax TYPE DECIMAL(8,2) USING coalesce(tax, id)")
	w.alter("ALTER TABLE invoice ADD note TEXT", "ALTER TABLE invoice ALTER day TYPE TEXT USING coalesce(note, 'open')")
	w.shows("SELECT id, fee, tax, note, day FROM invoice ORDER BY id", "7 <nil> 7.00 <nil> open", "8 <nil> 8.00 <nil> open")
	w.replay("", func(int) bool { return true })
}

func TestChangeOfTypeLosesNothing(t *testing.T) {
	w := newAlterWorld(t, `DIALECT 2;
		CREATE TABLE e (id INTEGER PRIMARY KEY, at TIMESTAMP, day TIMESTAMP, fine DECIMAL, price DECIMAL, big INTEGER, said TEXT, took INTERVAL);
		CREATE ACTION add_e(:id INTEGER, :big INTEGER) PUBLIC AS BEGIN INSERT INTO e (id, big) VALUES (:id, :big); END;
		CREATE ACTION fill() PUBLIC AS BEGIN
		  INSERT INTO e VALUES (1, '2026-01-01 10:00:00.75', '2026-01-01', 0.12345678901234567890123, 0.10, 9007199254740993, '2026-01-01 10:00+09', '25 hours');
		END;`)
	w.succeeds(w.tx("alice", "crm.fill", args{}))
	for _, change := range []string{
		"at TYPE TIMESTAMP(0)", "at TYPE DATE", "at TYPE TIME", "fine TYPE REAL", "big TYPE REAL", "said TYPE DATE", "said TYPE TIMESTAMP", "took TYPE TIME",
	} {
		w.refuses("ALTER TABLE e ALTER "+change, "AG0442", "the row with id = 1")
	}
	w.alter("ALTER TABLE e ALTER day TYPE DATE, ALTER price TYPE REAL, ALTER said TYPE TIMESTAMPTZ, ALTER at TYPE DATE USING at, ALTER big TYPE DECIMAL(20,2)")
	w.succeeds(w.tx("alice", "crm.add_e", args{"id": int64(2), "big": decimal.MustParse("12.50")}))
	w.shows("SELECT at, day, price, big FROM e", "2026-01-01 2026-01-01 0.1 9007199254740993.00", "<nil> <nil> <nil> 12.50")
}

// The limit of a deploy need only pay for the rows of a conversion, not for the work on each.
func TestConversionGetsWorkForItsRows(t *testing.T) {
	w := newAlterWorld(t, crm)
	w.succeeds(w.tx("alice", "crm.fill", args{"n": int64(300)}))
	d, err := w.draftOf("ALTER TABLE invoice ALTER amount TYPE DECIMAL(12,4) USING amount / 100.0")
	if err != nil {
		t.Fatal(err)
	}
	r := w.request("alice", "crm", "", args{"source": d.Source})
	r.Kind, r.GasLimit = KindDeploy, MaxGas
	needed, err := w.tries(Block{}, w.sign("alice", r))
	if err != nil {
		t.Fatal(err)
	}
	r.GasLimit = needed.Gas + 10_000 // for compiling
	w.succeeds(w.sign("alice", r))
	w.shows("SELECT sum(amount) FROM invoice", "37.5000")
}

func TestRefusedSchemaChanges(t *testing.T) {
	w := newCRM(t)
	w.alter("CREATE VIEW crm.everyone AS SELECT * FROM customer", "CREATE VIEW crm.faxes AS SELECT fax FROM everyone",
		"CREATE VIEW crm.late AS SELECT id FROM customer WHERE EXISTS (SELECT 1 FROM invoice WHERE day = name)",
		"CREATE TABLE crm.journal (id INTEGER PRIMARY KEY, text TEXT) APPEND ONLY")
	for sql, want := range map[string]string{
		"ALTER TABLE customer DROP COLUMN name":           "because view turnover uses it",
		"ALTER TABLE customer DROP COLUMN fax":            "because view faxes would no longer compile",
		"ALTER TABLE customer DROP COLUMN id":             "part of the primary key",
		"ALTER TABLE customer RENAME fax TO phone":        "because view faxes would no longer compile",
		"ALTER TABLE invoice RENAME day TO name":          "view",
		"ALTER TABLE customer RENAME fax TO name":         "already has a column name",
		"ALTER TABLE customer RENAME TO invoice":          "there is already a table invoice",
		"ALTER TABLE customer DROP COLUMN fx":             "no such column: customer.fx",
		"ALTER TABLE customer ADD fax TEXT":               "already has a column fax",
		"ALTER TABLE customer ADD born DATE NOT NULL":     "NOT NULL needs a DEFAULT",
		"ALTER TABLE customer ADD PRIMARY KEY (name)":     "already has a primary key",
		"ALTER TABLE customer DROP CONSTRAINT nothing":    "customer has customer_pkey, customer_name_key",
		"ALTER TABLE customer ALTER id DROP NOT NULL":     "cannot be NULL",
		"ALTER TABLE customer ALTER fax TYPE nonsense":    "nonsense is not a type",
		"ALTER TABLE customer ALTER fax SET NOT NULL now": "expected a comma",
		"ALTER TABLE customer ADD a INT,":                 "expected ADD",
		"ALTER TABLE customer":                            "expected ADD",
		"ALTER TABLE journal DROP COLUMN text":            "APPEND ONLY",
		"ALTER TABLE journal RENAME TO diary":             "APPEND ONLY",
	} {
		w.refuses(sql, want)
	}
}

// A swap of two names leaves the text of an INVARIANT as it is, but not its meaning.
func TestSwappedNamesChangeAnInvariant(t *testing.T) {
	w := newAlterWorld(t, "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY, a INTEGER, b INTEGER); INVARIANT small FOR EACH t CHECK (a < 10);")
	w.write("INSERT INTO t VALUES (1, 1, 100)")
	swapped := "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY, b INTEGER STORED AS a, a INTEGER STORED AS b); INVARIANT small FOR EACH t CHECK (a < 10);"
	w.bad(w.deployTx("alice", "crm", swapped, nil), fault.DeployBreaksConstraint, "small")
	if r, err := w.tries(Block{Invariants: true}, w.alterTx("ALTER TABLE t RENAME a TO c")); err != nil || r.Status != StatusOK {
		t.Errorf("a branch that keeps its INVARIANTs refuses a rename: %v %v", r, err)
	}
}

func TestMoveToDialect2(t *testing.T) {
	const source = `DIALECT 1;
CREATE TABLE cost (
  id     INTEGER PRIMARY KEY,
  day    TEXT,
  amount INTEGER NOT NULL DEFAULT 500 -- in 1/100
);
`
	w := newAlterWorld(t, source)
	w.write("INSERT INTO cost VALUES (1, '2026-03-01', 1250), (2, NULL, 500)")
	w.alter("ALTER TABLE cost ADD COLUMN paid BOOLEAN")
	if got := w.source(); !strings.HasPrefix(got, "DIALECT 1;") || !strings.Contains(got, "DEFAULT 500, -- in 1/100\n  paid INTEGER\n") {
		t.Errorf("the source is\n%s", got)
	}
	plan, err := w.tree.Plan("crm", strings.Replace(w.source(), "1/100", "1/10", 1))
	if err != nil || !strings.Contains(plan.String(), `unit of cost.amount (callers break: "in 1/100" becomes "in 1/10", and no stored value is converted, so 12.50 is now read as 125.0)`) {
		t.Error(plan, err)
	}
	const right = "ALTER TABLE crm.cost ALTER COLUMN amount DROP DEFAULT, ALTER COLUMN amount TYPE DECIMAL(12,2) USING amount / 100.0, ALTER COLUMN amount SET DEFAULT 5.00"
	w.refuses("ALTER TABLE cost ALTER amount TYPE DECIMAL(12,2)", "100 times too large", right)
	w.refuses("ALTER TABLE cost ALTER amount DROP DEFAULT, ALTER amount TYPE DECIMAL(12,2) USING amount / 100", "the row with id = 1 has 1250", "USING amount / 100.0")
	w.alter(right, "ALTER TABLE cost ALTER day TYPE DATE")
	w.write("INSERT INTO cost (id) VALUES (3)")
	w.shows("SELECT id, day + 1, amount FROM cost", "1 2026-03-02 12.50", "2 <nil> 5.00", "3 <nil> 5.00")
	if got := w.source(); !strings.HasPrefix(got, "DIALECT 2;") || strings.Contains(got, "in 1/100") {
		t.Errorf("the source is\n%s", got)
	}

	root := w.tree.Root()
	if err := w.tree.Close(); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(w.dir, "crm-*.db"))
	if len(files) != 1 || filepath.Base(files[0]) != "crm-altered.db" {
		t.Fatalf("the next process does not find the working tree among %v", files)
	}
	file, err := treefile.Open(files[0])
	if err != nil {
		t.Fatal(err)
	}
	file.Release()
	w.tree = w.open(w.dir, root)
	w.replay("", func(int) bool { return true })
}

func TestAlteredTreeRollsBack(t *testing.T) {
	w := newCRM(t)
	rows, err := w.tree.Query(context.Background(), "SELECT * FROM customer")
	if err != nil {
		t.Fatal(err)
	}
	s := w.draft(Block{})
	if r, err := s.Run(w.alterTx("ALTER TABLE customer DROP fax", "ALTER TABLE customer RENAME TO client", "ALTER TABLE invoice ALTER amount TYPE DECIMAL(9,3)")); err != nil || r.Status != StatusOK {
		t.Fatal(r, err)
	}
	w.shows("SELECT * FROM customer", "1 Ada 555-1 1", "2 Bob 555-2 3")
	if err := s.Rollback(); err != nil {
		t.Fatal(err)
	}
	w.checkTree("crm")
	w.write("UPDATE customer SET fax = '555-9' WHERE id = 2")

	// When a writing statement is stopped, SQLite rolls back the deploy before it, too.
	endless := w.request("alice", "crm", "spin", nil)
	endless.GasLimit = 3000
	d, err := w.draftOf("ALTER TABLE customer DROP fax")
	if err != nil {
		t.Fatal(err)
	}
	spin := "CREATE ACTION spin() PUBLIC AS BEGIN UPDATE customer SET level = (WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n); END;"
	s = w.draft(Block{})
	for i, tx := range []VerifiedTransaction{w.typedTx("alice", "DELETE FROM invoice; DELETE FROM customer WHERE id = 1; UPDATE customer SET id = -2"),
		w.deployTx("alice", "crm", d.Source+spin, nil), w.sign("alice", endless), w.typedTx("alice", "UPDATE customer SET level = 4")} {
		if r, err := s.Run(tx); (r.Status == StatusOK) == (i == 2) || err != nil && !NotAdmitted(err) {
			t.Fatal(i, Explain(r), err)
		}
	}
	w.commit(s)
	w.checkTree("crm")
	if got := w.read(rows, nil); got != "1 Ada 555-1 1\n2 Bob 555-2 3\n" {
		t.Errorf("a query that began earlier gives\n%s", got)
	}
	w.shows("SELECT * FROM customer", "-2 Bob 4")
}

func TestManyTables(t *testing.T) {
	source := "DIALECT 2;\n"
	for i := range sqlite.ManyObjects/2 + 1 {
		source += fmt.Sprintf("CREATE TABLE t%d (id INTEGER PRIMARY KEY, name TEXT UNIQUE, up INTEGER REFERENCES t0); CREATE INDEX i%[1]d ON t%[1]d (up);\n", i)
	}
	w := newAlterWorld(t, source)
	w.write("INSERT INTO t0 VALUES (1, 'a', NULL); INSERT INTO t7 VALUES (1, 'a', 1), (2, 'a', 1) ON CONFLICT (name) DO NOTHING")
	w.alter("ALTER TABLE t7 ALTER up TYPE INTEGER USING nullif(up, 1)", "CREATE TABLE crm.last (id INTEGER PRIMARY KEY)")
	w.shows("SELECT * FROM t7", "1 a <nil>")
}

func TestReleasedStatementsInDialect2(t *testing.T) {
	w := newWorld(t, "")
	w.rules = 2
	w.alter("CREATE TABLE crm.`Actor` (`id` smallint unsigned NOT NULL, state ENUM('a','b'), doc XML, ip INET, raw VARBINARY(16), flag BIT(1), name character varying(45), PRIMARY KEY (`id`)) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4")
	w.alter("ALTER TABLE IF EXISTS ONLY crm.actor ADD COLUMN IF NOT EXISTS price numeric(6,2), ADD IF NOT EXISTS name TEXT, DROP IF EXISTS nothing")
	w.write("INSERT INTO actor VALUES (1, 'a', '<a/>', '::1', x'00', 1, 'Ada', 2.5)")
	w.shows("SELECT id, price FROM actor", "1 2.50")
	w.alter("DROP TABLE actor", "CREATE TABLE crm.actor (id TEXT PRIMARY KEY)")
	w.shows("SELECT count(*) FROM actor", "0")
	w.want("crm", "actor", "")

	// A script can go on with a source of dialect 1, while that can read the rows.
	w.alter("DROP TABLE actor", "CREATE TABLE crm.film (id INT PRIMARY KEY, title VARCHAR(20))")
	w.write("INSERT INTO film VALUES (1, 'Up')")
	const first = "DIALECT 1; CREATE TABLE film (id INTEGER PRIMARY KEY, title TEXT);"
	w.deploy("alice", "crm", first)
	w.shows("SELECT * FROM film", "1 Up")
	w.alter("ALTER TABLE film RENAME title TO name")
	w.bad(w.deployTx("alice", "crm", first, nil), fault.DeployLosesRows, "")
}

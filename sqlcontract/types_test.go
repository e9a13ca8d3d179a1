package sqlcontract

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const billing = `DIALECT 2;
CREATE TABLE "Customer" (
  id          UUID PRIMARY KEY DEFAULT gen_random_uuid(),
  "firstName" VARCHAR(8) NOT NULL,
  active      BOOLEAN NOT NULL DEFAULT true,
  since       TIMESTAMPTZ NOT NULL DEFAULT now(),
  extra       JSONB
);
CREATE TABLE invoice (
  nr     INTEGER PRIMARY KEY,
  net    DECIMAL(12,2) NOT NULL CHECK (net >= 0),
  rate   NUMERIC(4,3) NOT NULL DEFAULT 0.19,
  gross  DECIMAL(12,2) AS (net * (1 + rate)),
  due    DATE,
  grace  INTERVAL,
  weight REAL,
  qty    INTEGER NOT NULL DEFAULT 1
);
CREATE INDEX invoice_net ON invoice (net);
CREATE TABLE tariff (upto DECIMAL(6,2) PRIMARY KEY, fee DECIMAL(6,2) NOT NULL);
CREATE TABLE entry (tx INTEGER NOT NULL, n INTEGER NOT NULL, amount DECIMAL(12,2) NOT NULL, PRIMARY KEY (tx, n));
CREATE VIEW late AS SELECT nr, due + 30 AS reminder, net * 0.05 AS fee FROM invoice WHERE due < DATE '2026-02-01';
CREATE TRIGGER no_cut BEFORE UPDATE OF net ON invoice WHEN new.net < old.net / 2 BEGIN SELECT RAISE(ABORT, 'too much discount'); END;
INVARIANT balanced ON entry TOTAL sum(amount) BY tx CHECK (total = 0);
INVARIANT small FOR EACH invoice CHECK (net < 10000.5);
CREATE ACTION bill(:nr INTEGER, :net DECIMAL(12,2), :due DATE, :urgent BOOLEAN DEFAULT false) PUBLIC RETURNS (gross DECIMAL(12,1), due DATE, urgent BOOLEAN) AS BEGIN
  REQUIRE :net > 0.99 ELSE 'too small: ' || :net;
  INSERT INTO invoice (nr, net, due) VALUES (:nr, :net, CASE WHEN :urgent THEN :due - 7 ELSE :due END) RETURNING gross, due, :urgent;
  EMIT billed(net => :net, half => :net / 2);
END;
CREATE ACTION total() PUBLIC READONLY RETURNS (total DECIMAL, big INTEGER) AS BEGIN
  LET :sum = 0;
  LET :big = 0;
  FOR r IN (SELECT net FROM invoice) DO
    IF :sum > 20 THEN LET :big = :big + 1; END IF;
    LET :sum = :sum + :r.net;
  END FOR;
  RETURN :sum, :big;
END;`

// newBilling returns a world of engine 2 with three invoices, whose amounts have another order as texts.
func newBilling(t *testing.T) *world {
	w := newWorld(t, t.TempDir())
	w.rules = 2
	if _, err := Check("books", billing); err != nil {
		t.Fatal(err)
	}
	w.succeeds(w.deployTx("owner", "books", billing, nil))
	w.succeeds(w.typedTx("owner", `INSERT INTO invoice (nr, net, due, grace, weight) VALUES
		(1, 12.5, '2026-01-31', '1 mon', 0.1), (2, 9, '2026-03-01', INTERVAL '40' DAY, 2), (3, '100.005', NULL, '2 days', NULL)`))
	w.succeeds(w.typedTx("owner", "INSERT INTO tariff VALUES (100, 2), (9.5, 1), (-3, 0)"))
	return w
}

func joined(text string) string { return strings.ReplaceAll(strings.TrimSpace(text), "\n", " | ") }

func TestQueriesOnTypes(t *testing.T) {
	t.Parallel()
	w := newBilling(t)
	for _, c := range []struct{ sql, want string }{
		{"SELECT * FROM invoice WHERE nr = 1", "1 12.50 0.190 14.88 2026-01-31 1 mon 0.1 1"},
		{"SELECT net FROM invoice ORDER BY net", "9.00 | 12.50 | 100.01"},
		{"SELECT -net AS x FROM invoice ORDER BY x", "-100.01 | -12.50 | -9.00"},
		{"SELECT n FROM (SELECT net * 2 AS n FROM invoice) ORDER BY n DESC", "200.02 | 25.00 | 18.00"},
		{"SELECT upto FROM tariff WHERE upto > 0 ORDER BY upto", "9.50 | 100.00"},
		{"SELECT fee FROM tariff WHERE upto = 9.5", "1.00"},
		{"SELECT nr FROM invoice WHERE net BETWEEN 9 AND '12.5' AND net IN (9, 12.5, 13) ORDER BY 1", "1 | 2"},
		{"SELECT nr FROM invoice WHERE (net, due) > (10, '2026-01-01') AND net < (SELECT max(net) FROM invoice)", "1"},
		{"SELECT nr FROM invoice WHERE 9 IN (SELECT net FROM invoice) AND nr = 1", "1"},
		{"SELECT sum(net), avg(net), min(net), max(net + 0), count(DISTINCT net), round(sum(net) / 7, 1) FROM invoice", "121.51 40.5033333333333333 9.00 100.01 3 17.4"},
		{"SELECT sum(net) OVER (ORDER BY net) FROM invoice", "9.00 | 21.50 | 121.51"},
		{"SELECT net * (1 + 0.1), qty * 0.1 * net, net * r FROM invoice, (SELECT 0.1 + 0.2 AS r) WHERE nr = 1", "13.750 1.250 3.750"},
		{"SELECT 0 UNION SELECT net FROM invoice UNION SELECT 20 ORDER BY 1", "0 | 9.00 | 12.50 | 20 | 100.01"},
		{"SELECT * FROM (SELECT qty FROM invoice WHERE nr = 1) UNION ALL SELECT net FROM invoice WHERE nr = 2 ORDER BY 1 DESC", "9.00 | 1"},
		{"SELECT CASE WHEN net + 0 > 10 THEN '1.0' END = '1.00', net || '' < '2' FROM invoice WHERE nr = 1", "0 1"},
		{"SELECT due + 30, due + grace, due - DATE '2026-01-01', extract(month FROM due), date_trunc('year', due)::date FROM invoice WHERE nr = 1", "2026-03-02 2026-02-28 00:00:00 30 1 2026-01-01"},
		{"SELECT nr FROM invoice ORDER BY grace", "3 | 1 | 2"},
		{"SELECT coalesce(due, 'never'), coalesce(due, '2026-1-1') + 1 FROM invoice WHERE nr = 3", "never 2026-01-02"},
		{"SELECT TIMESTAMPTZ '2026-03-01 12:00+09' AT TIME ZONE 'Europe/Berlin', '1'::boolean, CAST(2.5 AS DECIMAL(3,0))", "2026-03-01 04:00:00 true 3"},
		{`SELECT CAST('{"a": 0.12345678901234567890}' ->> 'a' AS DECIMAL), json_object('n', net) FROM invoice WHERE nr = 1`, `0.12345678901234567890 {"n":12.50}`},
		{"SELECT * FROM late", "1 2026-03-02 0.6250"},
		{"SELECT current_date + 1 - current_date, now() > '2026-01-01' OR 1", "1 1"},
		// Released SQL keeps SQLite's results, also beside the new types.
		{"SELECT 7 / 2, 0.1 + 0.2, qty * 1.5, avg(qty), 1 / 0, CAST(2.9 AS INTEGER), '5' + 1, net > 3 FROM invoice WHERE nr = 1", "3 0.30000000000000004 1.5 1 <nil> 2 6 1"},
		{"SELECT strftime('%Y', due), date(due, '+1 day'), due LIKE '2026-%', due < date('2027-01-01') FROM invoice WHERE nr = 1", "2026 2026-02-01 1 1"},
	} {
		for name, open := range map[string]func() (*Rows, error){
			"head": func() (*Rows, error) { return w.tree.Query(context.Background(), c.sql) },
			"past": func() (*Rows, error) {
				return w.engine.Snapshot(w.tree.Root()).Query(context.Background(), Past{}, c.sql)
			},
		} {
			rows, err := open()
			if err != nil {
				t.Errorf("%s\n%s: %v", c.sql, name, err)
			} else if got := joined(w.read(rows, nil)); got != c.want {
				t.Errorf("%s\n%s gives %s\n       not %s", c.sql, name, got, c.want)
			}
		}
	}

	rows, err := w.tree.Query(context.Background(), `SELECT net, net + 1, due, qty, "firstname" FROM invoice, "Customer"`)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	if got := fmt.Sprintf("%q %q", rows.Columns(), rows.Types()); got != `["net" "net + 1" "due" "qty" "firstName"] ["DECIMAL(12,2)" "DECIMAL" "DATE" "INTEGER" "VARCHAR(8)"]` {
		t.Error(got)
	}
	if got := w.query("SELECT nr, net * ? FROM invoice WHERE net = ? AND due = ? AND net < ?", 0.1, decimal.MustParse("12.5"), time.Date(2026, 1, 31, 9, 0, 0, 0, time.UTC), "100"); got != "1 1.250\n" {
		t.Error(got)
	}
}

func TestRefusedQueriesOnTypes(t *testing.T) {
	t.Parallel()
	w := newBilling(t)
	for sql, want := range map[string]string{
		"SELECT due + due FROM invoice":                            "+ is not defined for DATE and DATE",
		"SELECT nr FROM invoice WHERE due > 2026":                  "2026 is not a DATE",
		"SELECT nr FROM invoice WHERE due = '2026-02-31'":          "'2026-02-31'",
		"SELECT nr FROM invoice WHERE net":                         "a condition is expected",
		"SELECT sum(due) FROM invoice":                             "DATE",
		"SELECT due + dew FROM invoice":                            "no such column: dew",
		"SELECT net / (qty - 1) FROM invoice":                      "division by zero",
		"SELECT 1::money":                                          "there is no type money",
		"SELECT aergo_cast(1, 'ANY', 'DATE') FROM invoice":         "no such function",
		"SELECT 1 FROM invoice JOIN (SELECT 9 AS net) USING (net)": "DECIMAL on one side",
		"WITH RECURSIVE s(n) AS (SELECT 0 UNION ALL SELECT n + net FROM s, invoice WHERE n < 5) SELECT * FROM s": "begins as INTEGER, but becomes DECIMAL",
	} {
		rows, err := w.tree.Query(context.Background(), sql)
		if err == nil {
			for rows.Next() {
			}
			err = rows.Err()
			rows.Close()
		}
		if !fault.Is(err, fault.InvalidQuery) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %v\nnot   %s", sql, err, want)
		}
	}
}

func TestWritesOfTypes(t *testing.T) {
	t.Parallel()
	w := newBilling(t)
	says := func(tx VerifiedTransaction, want string) {
		t.Helper()
		r := w.block(tx)[0]
		if got := strings.TrimSpace(fmt.Sprint(r.Code, " ", r.Text, r.Rows)); !strings.HasPrefix(got, want) {
			t.Errorf("%s\ngives %s\nnot   %s", tx.header.Action, got, want)
		}
	}
	writes := func(sql, want string, given ...any) { t.Helper(); says(w.typedTx("owner", sql, given...), want) }

	says(w.tx("alice", "books.bill", args{"nr": int64(4), "net": "10", "due": "2026-03-01", "urgent": true}), "[[11.9 2026-02-22 true]]")
	says(w.tx("alice", "books.bill", args{"nr": int64(5), "net": "0.5", "due": "2026-03-01"}), "AG0410 too small: 0.50")
	says(w.tx("alice", "books.bill", args{"nr": int64(5), "net": "1.005", "due": "2026-03-01"}), "AG0403 net: '1.005' has more than 2 digits after the point")
	says(w.tx("alice", "books.bill", args{"nr": int64(5), "net": "1", "due": "next week"}), "AG0403 due: 'next week' is not a DATE")
	says(w.tx("alice", "books.total", nil), "[[131.51 2]]")

	writes("UPDATE invoice SET due = due + 30, net = net * 1.1 WHERE due < '2026-02-01' RETURNING due, net, gross", "[[2026-03-02 13.75 16.36]]")
	writes("UPDATE invoice SET due = ?, weight = ? WHERE nr = 3 RETURNING due, weight", "[[2026-05-01 1.5]]", time.Date(2026, 5, 1, 23, 0, 0, 0, time.FixedZone("", -5*3600)), 1.5)
	writes("UPDATE invoice SET qty = ? WHERE nr = 3 RETURNING qty", "[[1000]]", time.UnixMilli(1000))
	writes("UPDATE invoice SET rate = DEFAULT, qty = 1 WHERE nr = 3 RETURNING rate", "[[0.190]]")
	writes("UPDATE invoice SET due = '2027-02-31'", "AG0417 invoice.due: '2027-02-31'")
	writes("UPDATE invoice SET qty = 1.5", "AG0416 invoice.qty:")
	writes("UPDATE invoice SET net = 1e10", "AG0417 invoice.net:")
	writes("UPDATE invoice SET net = 4 WHERE nr = 2", "AG0410 too much discount")
	writes("UPDATE invoice SET net = 10001 WHERE nr = 2", "AG0415 small")
	writes("INSERT INTO invoice (nr, net) VALUES (9, -1)", "AG0411 net >= 0")
	writes("INSERT INTO tariff VALUES (9.50, 3) ON CONFLICT (upto) DO UPDATE SET fee = fee + excluded.fee WHERE excluded.fee < 10 RETURNING *", "[[9.50 4.00]]")
	writes("INSERT INTO tariff SELECT qty, net / 3 FROM invoice WHERE nr = 2 ON CONFLICT DO NOTHING RETURNING *", "[[1.00 3.00]]")
	writes("INSERT INTO entry VALUES (1, 1, 0.1), (1, 2, 0.2), (1, 3, -0.3)", "[]")
	writes("INSERT INTO entry VALUES (2, 1, 0.1), (2, 2, -0.11)", "AG0415 balanced")
	writes(`INSERT INTO "Customer" ("firstName") VALUES ('Bartholomew')`, "AG0416 Customer.firstName:")
	writes(`INSERT INTO customer (firstname, extra) VALUES ('Ada', '{"b":1, "a":[1.0]}') RETURNING active, extra, length(id), since = now()`, `[[true {"a": [1.0], "b": 1} 36 1]]`)
	writes(`UPDATE customer SET active = 0 WHERE active = true RETURNING active`, "[[false]]")
	w.want("books", "tariff", "[-3.00] [0.00]\n[1.00] [3.00]\n[9.50] [4.00]\n[100.00] [2.00]\n")
	w.replay("", func(int) bool { return true })
}

// The same statements give the same rows whichever index SQLite reads.
func TestOrderDoesNotDependOnThePlan(t *testing.T) {
	t.Parallel()
	for _, index := range []string{"", "CREATE INDEX i ON t (g DESC, v DESC);"} {
		w := newWorld(t, "")
		w.rules = 2
		w.succeeds(w.deployTx("owner", "c", "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY, g INTEGER, v TEXT);"+index, nil))
		w.succeeds(w.typedTx("owner", "INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 1, 'c'), (4, 2, 'd')"))
		for _, c := range []struct{ sql, want string }{
			{"SELECT v FROM t WHERE g > 0", "[[a] [b] [c] [d]]"},
			{"SELECT v FROM t WHERE g > 0 ORDER BY g LIMIT 2", "[[a] [c]]"},
			{"SELECT (SELECT v FROM t WHERE g = 2) FROM t WHERE id = 1", "[[b]]"},
			{"SELECT g, group_concat(v) FROM t WHERE g > 0 GROUP BY 1", "[[1 a,c] [2 b,d]]"},
			{"SELECT group_concat(v) FROM (SELECT v FROM t WHERE g > 0 ORDER BY g DESC)", "[[b,d,a,c]]"},
			{"SELECT DISTINCT g FROM t WHERE g > 0", "[[1] [2]]"},
			{"SELECT row_number() OVER (ORDER BY g) FROM t WHERE g > 0", "[[1] [3] [2] [4]]"},
			{"SELECT 'z' UNION ALL SELECT v FROM t WHERE g = 1", "[[z] [a] [c]]"},
			{"SELECT a.v, count(*) FROM t a JOIN t b USING (g) GROUP BY a.id LIMIT 1", "[[a 2]]"},
			{"UPDATE t SET v = v WHERE g > 0 RETURNING id", "[[1] [2] [3] [4]]"},
			{"DELETE FROM t AS x WHERE x.g > 1 RETURNING id", "[[2] [4]]"},
		} {
			if got := fmt.Sprint(w.succeeds(w.typedTx("owner", c.sql)).Rows); got != c.want {
				t.Errorf("%s\nwith %q gives %s, not %s", c.sql, index, got, c.want)
			}
		}
		for _, sql := range []string{
			"SELECT v, count(*) FROM t GROUP BY g",
			"SELECT last_value(v) OVER (ORDER BY g) FROM t",
			"UPDATE t SET v = u.v FROM t AS u WHERE u.g = t.g",
			"SELECT gen_random_uuid() FROM t",
			"SELECT sum(CAST(g AS REAL)) FROM t",
		} {
			if _, err := w.engine.Typed(w.tree.Root(), sql, 0); !fault.Is(err, fault.NotDeterministic) {
				t.Errorf("%s: %v", sql, err)
			}
		}
	}
}

func TestDialect2NeedsEngine2(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "")
	w.bad(w.deployTx("owner", "c", "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY);", nil), fault.DeployDoesNotCompile, fault.NotSupportedYet)
}

// BenchmarkManyValues inserts rows with one statement. The time for each value must not grow with their number.
func BenchmarkManyValues(b *testing.B) {
	for _, rows := range []int{1000, 10_000} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			for b.Loop() {
				insertMany(b, rows)
			}
		})
	}
}

func insertMany(t testing.TB, rows int) *world {
	w := newWorld(t, "")
	w.rules = 2
	w.succeeds(w.deployTx("owner", "c", "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY, net DECIMAL(9,2), due DATE);", nil))
	sql := []byte("INSERT INTO t VALUES ")
	for i := range rows {
		sql = fmt.Appendf(sql, "(%d, %[1]d.5, '2026-01-31'),", i)
	}
	typed, err := w.engine.Typed(w.tree.Root(), string(sql[:len(sql)-1]), 0)
	if err != nil {
		t.Fatal(err)
	}
	insert := w.request("owner", typed.Contract, typed.Text, typed.Args)
	insert.GasLimit = MaxGas
	w.succeeds(w.sign("owner", insert))
	return w
}

func TestMoreValuesThanEngine1Takes(t *testing.T) {
	t.Parallel()
	if got := insertMany(t, 400).query("SELECT count(*), sum(net - id), max(due) FROM t"); got != "400 200.00 2026-01-31\n" {
		t.Error(got)
	}
}

func TestTwoThousandTables(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	source := []byte("DIALECT 2;\n")
	for i := range 2000 {
		source = fmt.Appendf(source, "CREATE TABLE t%d (id INTEGER PRIMARY KEY, amount DECIMAL(12,2));\n", i)
	}
	w := newWorld(t, "")
	w.rules = 2
	w.succeeds(w.deployTx("owner", "big", string(source), nil))
	w.succeeds(w.typedTx("owner", "INSERT INTO t1999 VALUES (1, 2.5)"))
	w.want("big", "t1999", "[1] [2.50]\n")
	if _, err := Compile("big", string(source)+"CREATE TABLE more (id INTEGER PRIMARY KEY);"); !fault.Is(err, fault.ContractTooLarge) || !strings.Contains(err.Error(), "more than 2000 tables") {
		t.Error(err)
	}
}

package sqlcontract

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

func (w *world) read(rows *Rows, err error) string {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
	defer rows.Close()
	var b strings.Builder
	for rows.Next() {
		fmt.Fprintln(&b, rows.Values()...)
	}
	if err := rows.Err(); err != nil {
		w.t.Fatal(err)
	}
	return b.String()
}

func (w *world) query(sql string, args ...any) string {
	w.t.Helper()
	return w.read(w.tree.Query(context.Background(), sql, args...))
}

func (w *world) queryAt(root objectstore.Hash, sql string, args ...any) string {
	w.t.Helper()
	return w.read(w.engine.Snapshot(root).Query(context.Background(), Past{}, sql, args...))
}

const bank = `DIALECT 1;
CREATE TABLE account (
  region TEXT NOT NULL,
  id     INTEGER NOT NULL,
  owner  TEXT NOT NULL,
  amount INTEGER NOT NULL DEFAULT 0,
  note   BLOB,
  double INTEGER NOT NULL GENERATED ALWAYS AS (amount * 2) STORED,
  PRIMARY KEY (region, id)
);
CREATE TABLE plain (
  region TEXT NOT NULL,
  id     INTEGER NOT NULL,
  amount INTEGER NOT NULL DEFAULT 0,
  PRIMARY KEY (region, id)
);
CREATE VIEW rich AS SELECT region, id, double FROM account WHERE amount >= 50;
CREATE ACTION put(:region TEXT, :id INTEGER, :amount INTEGER DEFAULT 0) PUBLIC AS
BEGIN
  INSERT INTO account(region, id, owner, amount) VALUES (:region, :id, @caller, :amount) ON CONFLICT DO UPDATE SET amount = :amount;
  INSERT INTO plain VALUES (:region, :id, :amount) ON CONFLICT DO UPDATE SET amount = :amount;
END;
CREATE ACTION top(:region TEXT) PUBLIC READONLY RETURNS (id INTEGER, amount INTEGER) AS
BEGIN SELECT id, amount FROM account WHERE region = :region ORDER BY amount DESC, id LIMIT 3; END;
`

func TestQueries(t *testing.T) {
	tier.Slow(t)
	for _, dir := range []string{"", t.TempDir()} {
		w := newWorld(t, dir)
		w.deploy("alice", "bank", bank)
		w.deploy("alice", "shop", shop)
		random := rand.New(rand.NewPCG(1, 2))
		var txs []VerifiedTransaction
		for range 300 {
			txs = append(txs, w.tx("bob", "bank.put", args{"region": fmt.Sprintf("r%d", random.IntN(4)), "id": random.Int64N(60) - 30, "amount": random.Int64N(100)}))
		}
		w.block(txs...)
		before := w.tree.Root()
		head := w.query("SELECT * FROM bank.account ORDER BY 1, 2")
		if strings.Count(head, "\n") < 100 {
			t.Fatalf("few rows: %s", head)
		}
		for _, sql := range []string{
			"SELECT * FROM bank.plain",
			"SELECT * FROM plain WHERE region = 'r1'",
			"SELECT * FROM plain WHERE region = 'r1' AND id = 4",
			"SELECT * FROM plain WHERE region = 'r1' AND id > -10 AND id <= 20 ORDER BY id",
			"SELECT * FROM plain WHERE region = 'r1' AND id >= -10 AND id < 20 ORDER BY region, id",
			"SELECT * FROM plain WHERE region > 'r1' ORDER BY region DESC, id",
			"SELECT * FROM plain WHERE region >= 'r1' AND region < 'r2' AND amount > 50",
			"SELECT * FROM plain WHERE id = '4'",
			"SELECT * FROM plain WHERE region = 'r1' AND id = '4'",
			"SELECT * FROM plain WHERE region = 'r1' AND id < 7.5 ORDER BY id",
			"SELECT * FROM plain WHERE region = 5 OR region = 'r2' AND id = 3",
			"SELECT * FROM plain WHERE region IN ('r0', 'r3') AND id IN (1, 2, 3, NULL) ORDER BY region, id",
			"SELECT * FROM plain WHERE region IS NULL",
			"SELECT a.id, b.id FROM bank.plain a JOIN bank.account b USING (region, id) WHERE a.amount = 7 ORDER BY 1",
			"SELECT region, count(*), avg(amount) FROM bank.plain GROUP BY region ORDER BY region",
			"SELECT * FROM bank.rich ORDER BY 1, 2, 3",
			"SELECT name, version FROM aergo_contract.current ORDER BY name",
			"SELECT count(*), max(verdict) FROM aergo_seen.seen",
			"SELECT * FROM plain WHERE region = ?1 AND id > ?2 ORDER BY id",
		} {
			var a []any
			if strings.Contains(sql, "?1") {
				a = []any{"r2", int64(0)}
			}
			got, want := w.queryAt(before, sql, a...), w.query(sql, a...)
			if got != want {
				t.Errorf("%s\nat the state:\n%s\nat the head:\n%s", sql, got, want)
			}
			if want == "" && !strings.Contains(sql, "NULL") {
				t.Errorf("%s has no rows", sql)
			}
		}
		w.good(w.tx("bob", "bank.put", args{"region": "r9", "id": int64(1), "amount": int64(5)}))
		if got := w.queryAt(before, "SELECT * FROM bank.account ORDER BY 1, 2"); got != head {
			t.Errorf("an old state has changed:\n%s", got)
		}
		if got := w.query("SELECT amount, double, note FROM account WHERE region = 'r9'"); got != "5 10 <nil>\n" {
			t.Errorf("head: %s", got)
		}
		for sql, code := range map[string]string{
			"DELETE FROM bank.account":                "AG0107",
			"DROP TABLE bank.account":                 "AG0107",
			"CREATE TABLE x(a)":                       "AG0107",
			"PRAGMA table_list":                       "AG0107",
			"ATTACH 'x' AS y":                         "AG0107",
			"SELECT 1; SELECT 2":                      "AG0106",
			"SELECT FROM":                             "AG0106",
			"":                                        "AG0106",
			"SELECT absent FROM bank.account":         "AG0106",
			"SELECT * FROM bonk.account":              "AG0203",
			"SELECT * FROM accounts":                  "AG0203",
			"SELECT * FROM account WHERE region = ?1": "AG0403",
			"WITH x AS (SELECT 1) INSERT INTO plain VALUES (1, 2, 3)": "AG0107",
			"BEGIN":  "AG0107",
			"COMMIT": "AG0107",
		} {
			rows, err := w.tree.Query(context.Background(), sql)
			if err == nil {
				rows.Close()
			}
			if !fault.Is(err, code) {
				t.Errorf("%s: %v, want %s", sql, err, code)
			}
		}
	}
}

// TestQueriesFitIntoMemory has queries make many values, or long ones, or both.
func TestQueriesFitIntoMemory(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, t.TempDir())
	columns := func(n int, of string) string { return "SELECT " + strings.Repeat(of+",", n) + "1" }
	for sql, says := range map[string]string{
		columns(1, "hex(zeroblob(5000000))"):                           "",
		columns(1000, "hex(zeroblob(32000))"):                          "", // as long as a contract's
		columns(20, "hex(zeroblob(15000000))"):                         "too big",
		columns(1000, "hex(zeroblob(1000000))"):                        "too big",
		columns(1900, "max("+strings.Repeat("hex(random()),", 9)+"1)"): "too many expressions",
	} {
		rows, err := w.tree.Query(t.Context(), sql)
		if err == nil {
			for rows.Next() {
			}
			err = rows.Err()
			rows.Close()
		}
		if (says == "") != (err == nil) || err != nil && !strings.Contains(err.Error(), says) {
			t.Errorf("%.60s: %.200v, want %q", sql, err, says)
		}
	}
}

func TestQueryIsInterrupted(t *testing.T) {
	w := newWorld(t, t.TempDir())
	ctx, cancel := context.WithCancel(context.Background())
	rows, err := w.tree.Query(ctx, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n) SELECT i FROM n WHERE i % 1000000000 = 0 OR i < 3")
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for range 2 {
		if !rows.Next() {
			t.Fatal(rows.Err())
		}
	}
	go cancel()
	if rows.Next() || rows.Err() != context.Canceled {
		t.Errorf("the query ended with %v", rows.Err())
	}
}

// A query that is open while blocks are made keeps showing its state; a query
// that begins while one is being made shows the state before it.
func TestQueryDuringABlock(t *testing.T) {
	for _, dir := range []string{"", t.TempDir()} {
		w := newWorld(t, dir)
		w.deploy("alice", "shop", shop)
		w.good(w.tx("alice", "shop.add_item", args{"sku": "tea", "price": int64(4)}))
		s := w.begin(w.tree)
		if _, err := s.Run(w.tx("alice", "shop.add_item", args{"sku": "cup", "price": int64(9)})); err != nil {
			t.Fatal(err)
		}
		if got := w.query("SELECT sku FROM shop.item ORDER BY 1"); got != "tea\n" {
			t.Errorf("a query sees into the block: %s", got)
		}
		r, err := w.tree.CallReadOnly(ReadCall{Contract: "shop", Action: "price", Args: args{"sku": "cup"}})
		if err != nil || len(r.Rows) != 0 {
			t.Errorf("a call sees into the block: %v %v", r, err)
		}
		rows, err := w.tree.Query(context.Background(), "SELECT sku FROM shop.item ORDER BY 1")
		if err != nil {
			t.Fatal(err)
		}
		w.commit(s)
		if got := w.read(rows, nil); got != "tea\n" {
			t.Errorf("an open query has changed: %s", got)
		}
		if got := w.query("SELECT sku FROM shop.item ORDER BY 1"); got != "cup\ntea\n" {
			t.Errorf("after the block: %s", got)
		}
	}
}

// A query leaves nothing on its connection for the next query, which may be somebody else's.
func TestQueriesShareConnections(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.deploy("alice", "shop", shop)
	w.good(w.tx("alice", "shop.add_item", args{"sku": "tea", "price": int64(4)}))
	own := TableFunction{Name: "own", Columns: []Param{{Name: "n", Type: "INTEGER"}}, Rows: func(_ context.Context, _ map[string]any, yield func(func(int) (any, error)) bool) error {
		yield(func(int) (any, error) { return int64(7), nil })
		return nil
	}}
	ask := func(past Past, sql string) (*Rows, error) {
		return w.tree.QueryAt(context.Background(), objectstore.Hash{}, past, sql)
	}
	for range 3 {
		if got := w.read(ask(Past{Functions: []TableFunction{own}}, "SELECT price, n FROM shop.item, own()")); got != "4 7\n" {
			t.Error(got)
		}
		if _, err := ask(Past{}, "SELECT price, n FROM shop.item, own()"); fault.Of(err) == nil {
			t.Errorf("another query's function: %v", err)
		}
		if got := w.query("SELECT price FROM shop.item"); got != "4\n" {
			t.Error(got)
		}
		if rows, err := ask(Past{}, "SELECT i.price FROM item i"); err == nil && reflect.ValueOf(rows).Elem().FieldByName("home").IsNil() {
			t.Error("a query that leaves out the contract opens a connection each time")
		} else if got := w.read(rows, err); got != "4\n" {
			t.Error(got)
		}
		ctx, stop := context.WithCancel(context.Background())
		rows, err := w.tree.Query(ctx, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n, shop.item")
		if err != nil {
			t.Fatal(err)
		}
		stop()
		if rows.Next() || rows.Err() == nil {
			t.Error("a stopped query went on")
		}
		if err := rows.Close(); err != nil {
			t.Error(err)
		}
	}
	w.good(w.tx("alice", "shop.add_item", args{"sku": "cup", "price": int64(9)}))
	if got := w.query("SELECT sku FROM shop.item ORDER BY 1"); got != "cup\ntea\n" {
		t.Errorf("after a block: %s", got)
	}
	w.deploy("alice", "shop", strings.NewReplacer("CHECK (stock >= 0)", "CHECK (stock >= 0), color TEXT DEFAULT 'red'", "INTO item", "INTO item(sku, price, stock)").Replace(shop))
	if got := w.query("SELECT color FROM shop.item WHERE sku = 'cup'"); got != "red\n" {
		t.Errorf("after an upgrade: %s", got)
	}
}

func TestCallReadOnly(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.deploy("alice", "shop", shop)
	w.good(w.tx("alice", "shop.add_item", args{"sku": "tea", "price": int64(4)}))
	r, err := w.tree.CallReadOnly(ReadCall{Contract: "shop", Action: "price", Args: args{"sku": "tea"}})
	if err != nil || fmt.Sprint(r.Status, r.Columns, r.Rows) != "ok [price] [[4]]" || r.Gas == 0 {
		t.Errorf("got %+v, %v", r, err)
	}
	if r, err = w.tree.CallReadOnly(ReadCall{Contract: "shop", Action: "price"}); err != nil || r.Code != "AG0403" {
		t.Errorf("got %+v, %v", r, err)
	}
	if _, err = w.tree.CallReadOnly(ReadCall{Contract: "shop", Action: "sell"}); !fault.Is(err, "AG0402") {
		t.Errorf("got %v", err)
	}
	if _, err = w.tree.CallReadOnly(ReadCall{Contract: "shoe", Action: "sell"}); !fault.Is(err, "AG0401") {
		t.Errorf("got %v", err)
	}
}

// TestReadersDoNotWaitForATransaction: what reads the committed state while a
// transaction runs gets the state before the block, at once.
func TestReadersDoNotWaitForATransaction(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.deploy("owner", "shop", shop)
	w.good(w.tx("owner", "shop.add_item", args{"sku": "tea", "price": int64(4), "stock": int64(9)}))
	s, seen := w.begin(w.tree), ""
	s.Observe(func(Step) {
		if _, _, _, err := w.tree.Contract("shop"); err != nil {
			t.Error(err)
		}
		seen = w.query("SELECT count(*) FROM shop.item")
	})
	if _, err := s.Run(w.tx("owner", "shop.add_item", args{"sku": "cup", "price": int64(2), "stock": int64(1)})); err != nil {
		t.Fatal(err)
	}
	before := seen
	s.Observe(nil)
	w.commit(s)
	if after := w.query("SELECT count(*) FROM shop.item"); before == "" || before == after {
		t.Errorf("during the transaction %q, after the block %q", before, after)
	}
}

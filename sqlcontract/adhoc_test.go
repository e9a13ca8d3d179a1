package sqlcontract

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

const typedShop = `DIALECT 1;
ROLE (clerk) MAY WRITE;
CREATE TABLE item (sku TEXT PRIMARY KEY, price INTEGER NOT NULL CHECK (price > 0), stock INTEGER NOT NULL DEFAULT 0);
CREATE TABLE sale (id INTEGER PRIMARY KEY, sku TEXT NOT NULL REFERENCES item(sku), n INTEGER NOT NULL);
INVARIANT few FOR EACH item CHECK (stock <= 1000);
CREATE ACTION restock(:sku TEXT, :n INTEGER) PRIVATE AS BEGIN UPDATE item SET stock = stock + :n WHERE sku = :sku; END;`

// typedTx signs statements as somebody types them.
func (w *world) typedTx(who, sql string, given ...any) VerifiedTransaction {
	w.t.Helper()
	typed, err := w.engine.Typed(w.tree.Root(), sql, 0, given...)
	if err != nil {
		w.t.Fatalf("%s: %v", sql, err)
	}
	return w.sign(who, w.request(who, typed.Contract, typed.Text, typed.Args))
}

func TestTypedStatements(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.block(w.deployTx("alice", "shop", typedShop, nil))
	says := func(who, sql, want string, given ...any) {
		t.Helper()
		r := w.block(w.typedTx(who, sql, given...))[0]
		if got := strings.ReplaceAll(strings.TrimSpace(fmt.Sprint(r.Code, " ", r.Text, r.Columns, r.Rows)), "] [", "]["); got != want {
			t.Errorf("%s\ngives %s\nnot   %s", sql, got, want)
		}
	}
	says("alice", "INSERT INTO shop.item VALUES ('tea', 400, 10), ('milk', 90, 5)", "[][]")
	says("alice", "INSERT INTO item (sku, price) VALUES (?, ?)", "[][]", "salt", 30)
	says("alice", "UPDATE item SET price = price + 1 WHERE sku = 'tea' RETURNING *", "[sku price stock][[tea 401 10]]")
	says("alice", "UPDATE item SET price = -1 WHERE sku = 'tea'", "AG0411 price > 0[][]")
	says("alice", "UPDATE item SET stock = 1001", "AG0415 few[][]")
	says("alice", "CALL shop.restock('tea', 2)", "[][]")
	says("alice", "DELETE FROM item WHERE stock < 5 RETURNING sku", "[sku][[salt]]")
	says("bob", "DELETE FROM item", "AG0402 clerk[][]")
	w.block(w.tx("alice", "aergo_role.grant", args{"contract": "shop", "role": "clerk", "account": string(w.person("bob").account)}))
	says("bob", "INSERT INTO sale SELECT 1, sku, 3 FROM item ORDER BY 2 DESC LIMIT 1", "[][]")
	w.holds("shop", "sale", "1 tea 3\n")

	typed, err := w.engine.Typed(w.tree.Root(), "update shop.item set price = 5 where sku in ('tea', 'milk') returning item.*", 3)
	if err != nil || typed.Text != "update item set price = :p4 where sku in (:p5, :p6) returning sku, price, stock;" || len(typed.Args) != 3 {
		t.Errorf("%+v %v", typed, err)
	}
	for sql, want := range map[string]string{
		"UPDATE shop.item SET prise = 5 WHERE sku = 'tea'":       "AG0305 no such column: prise, did you mean price?",
		"UPDATE shop.itm SET price = 5":                          "AG0305",
		"UPDATE itm SET price = 5":                               "AG0203",
		"UPDATE item SET price = 1.5":                            "AG0302 the number 1.5",
		"UPDATE item SET price = random()":                       "AG0302",
		"UPDATE aergo_role.member SET role = 'x'":                "AG0302",
		"DROP TABLE item":                                        "AG0301",
		"INSERT INTO sale SELECT * FROM item a JOIN (SELECT 1)":  "AG0304 the columns that * selects are ambiguous here",
		"UPDATE item SET price = ?":                              "AG0403",
		"UPDATE item SET sku = 'M\xfcller'":                      "AG0301 this text is not UTF-8",
		"DELETE FROM item; DROP TABLE item":                      "AG0302",
		"DELETE FROM item WHERE sku IN (SELECT member FROM x.y)": "AG0305",
	} {
		if _, err := w.engine.Typed(w.tree.Root(), sql, 0); fault.Of(err) == nil || !strings.HasPrefix(fault.Of(err).ID+" "+fault.Of(err).What, want) {
			t.Errorf("%s: %v", sql, err)
		}
	}
}

// TestTypedReads signs statements with the rows that they returned.
func TestTypedReads(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.block(w.deployTx("alice", "shop", typedShop, nil))
	w.block(w.typedTx("alice", "INSERT INTO item VALUES ('tea', 400, 10)"), w.typedTx("alice", "INSERT INTO item VALUES ('milk', 90, 5)"))

	typed, err := w.engine.Typed(w.tree.Root(), "SELECT stock FROM item WHERE sku = 'tea'; UPDATE item SET stock = 9 WHERE sku = 'tea' RETURNING stock", 0)
	if err != nil {
		t.Fatal(err)
	}
	q := w.request("alice", typed.Contract, typed.Text, typed.Args)
	if err := w.engine.Complete(w.tree.Root(), &q); err != nil {
		t.Fatal(err)
	}
	file := w.tree.open["shop"]
	s := w.begin(w.tree)
	r, answer, err := s.Try(q, false)
	if err != nil || r.Status != StatusOK || fmt.Sprint(answer.Columns, answer.Rows) != "[stock] [[9]]" {
		t.Fatal(r, answer, err)
	}
	if _, err := s.Run(w.sign("alice", q)); err == nil {
		t.Error("a block has taken rows that were only tried")
	}
	if err := s.Rollback(); err != nil {
		t.Fatal(err)
	}
	if w.tree.open["shop"] != file {
		t.Error("the next statement has to build the contract's file again")
	}
	q.Preconditions = []Precondition{{Kind: AnswerIs, Hash: answer.Hash[:]}}
	again := func() VerifiedTransaction { q.Salt = objectstore.Hash{}; return w.sign("alice", q) }

	other := w.typedTx("alice", "UPDATE item SET stock = 7 WHERE sku = 'milk'")
	if r := w.block(other, again())[1]; r.Status != StatusOK || len(r.Rows) != 0 {
		t.Error(r)
	}
	// The row has another stock now: no block has the transaction, a merge excludes it.
	w.refuse(Block{Branch: w.branch, Number: w.number + 1, Time: w.now}, again(), fault.SerializationFailure)
	s, err = w.tree.Begin(Block{Branch: w.branch, Number: w.number + 1, Time: w.now, Merge: true})
	if err != nil {
		t.Fatal(err)
	}
	if r, err := s.Run(again()); err != nil || r.Status != StatusExcluded || r.Code != fault.SerializationFailure {
		t.Error(r, err)
	}
	if err := s.Rollback(); err != nil {
		t.Fatal(err)
	}
}

// TestTypedBombs runs texts that no client would make. Their gas has to pay for the time that they take,
// and the memory for their compiled statements ends with their transaction.
func TestTypedBombs(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, "")
	join := "SELECT t0.k FROM t t0"
	for i := 1; i < 60; i++ {
		join += fmt.Sprintf(" JOIN t t%d ON t%d.n = t%d.k AND t%d.n > %d", i, i, i-1, i, i)
	}
	w.deploy("mallory", "trap", "DIALECT 1; CREATE TABLE t (k INTEGER PRIMARY KEY, n INTEGER);"+many(20, "CREATE INDEX i# ON t(n, k);")+"CREATE VIEW joined AS "+join+";")
	for name, text := range map[string]string{
		"plans that are never run": "RETURN;" + many(300, "SELECT * FROM joined;"),
		"parameters":               "SELECT 1" + many(30_000, ",:x#") + ";",
		"names of WITH":            "WITH " + many(9000, "a# AS (SELECT 1),") + "b AS (SELECT 2) SELECT * FROM b;",
		"many statements":          many(1000, "LET :x = #;"),
	} {
		tx := w.sign("mallory", w.request("mallory", "trap", text, nil))
		runtime.LockOSThread()
		start := cpu(t)
		r := w.block(tx)[0]
		took := cpu(t) - start
		runtime.UnlockOSThread()
		t.Logf("%s: %s %s, %d gas, %.0f µs", name, r.Status, r.Code, r.Gas, took)
		if took > 10*float64(r.Gas)+100_000 {
			t.Errorf("%s: %d gas do not pay for %.0f µs", name, r.Gas, took)
		}
		if n := w.tree.open["trap"].adhocStatements; n > maxAdhoc {
			t.Errorf("%s: %d statements stay in memory", name, n)
		}
	}
}

// TestTypedLikeSQLite types statements and compares rows and names with what plain SQLite gives for the same text.
func TestTypedLikeSQLite(t *testing.T) {
	const schema = `CREATE TABLE item (sku TEXT PRIMARY KEY, price INTEGER NOT NULL DEFAULT 7, stock INTEGER, note TEXT, pic BLOB) STRICT, WITHOUT ROWID;
		CREATE TABLE sale (id INTEGER PRIMARY KEY, sku TEXT, n INTEGER) STRICT, WITHOUT ROWID;
		CREATE UNIQUE INDEX one_note ON item(note) WHERE stock = 1;
		CREATE VIEW cheap AS SELECT sku, price AS p FROM item WHERE price < 50;`
	w := newWorld(t, "")
	w.deploy("alice", "shop", "DIALECT 1;\n"+schema)
	judge, err := sqlite.Open(":memory:", sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer judge.Close()
	if err := judge.Exec(schema); err != nil {
		t.Fatal(err)
	}
	for _, sql := range []string{
		"INSERT INTO item VALUES ('tea', 40, 10, 'it''s; -- hot', x'00ff'), ('milk', 9, 1, 'n', NULL), ('salt', -3, NULL, '', x''); -- three",
		"INSERT INTO item AS i VALUES ('tea', 5, 6, NULL, NULL) ON CONFLICT DO UPDATE SET price = i.price + 1 RETURNING *",
		"INSERT INTO item (sku, stock, note) VALUES ('rum', 1, 'n') ON CONFLICT (note) WHERE stock = 1 DO UPDATE SET price = 8 RETURNING sku, price + 1, 'x' AS y -- no semicolon",
		"INSERT INTO `sale` VALUES (1, 'tea', 2), (2, 'milk', 3)",
		"WITH RECURSIVE r(i) AS (SELECT 10 UNION ALL SELECT i + 1 FROM r WHERE i < 12) INSERT INTO sale SELECT i, 'r', i * 2 FROM r RETURNING *",
		"WITH x AS (SELECT * FROM cheap WHERE p < 20) UPDATE [item] SET stock = 9 WHERE sku IN (SELECT sku FROM x) RETURNING *",
		"SELECT * FROM item ORDER BY (2) DESC, 1 LIMIT 2",
		"SELECT sku, price FROM item ORDER BY sku = 'salt' DESC, 1",
		"SELECT price / 10, count(*) FROM item GROUP BY 1 HAVING count(*) > 0 ORDER BY 1",
		"SELECT value, key FROM item, json_each('[3,1,2]') WHERE item.sku = 'tea' ORDER BY 1",
		"WITH a AS (SELECT * FROM sale), b(x) AS (SELECT 1) SELECT * FROM a, b, item i ORDER BY 1, i.sku",
		"SELECT q.*, sale.n FROM (SELECT * FROM item) AS q JOIN sale ON q.sku = sale.sku ORDER BY 1",
		"SELECT sku LIKE '100\\%' ESCAPE '\\', '{\"a\":5}' ->> '$.a', CAST('5' AS INTEGER) IN (5, 6), -2 FROM item WHERE stock IS NOT DISTINCT FROM 9 ORDER BY 1",
		"DELETE FROM item AS i WHERE i.price NOT BETWEEN -5 AND +10 RETURNING sku || ';'",
	} {
		tx := w.typedTx("alice", sql)
		got := w.good(tx)
		st, _, err := judge.Prepare(sql)
		if err != nil {
			t.Fatal(sql, err)
		}
		var want [][]any
		names := make([]string, st.ColumnCount())
		for i := range names {
			names[i] = st.ColumnName(i)
		}
		for more, err := st.Step(); more; more, err = st.Step() {
			if err != nil {
				t.Fatal(sql, err)
			}
			row := make([]any, len(names))
			for i := range row {
				row[i] = st.Column(i)
			}
			want = append(want, row)
		}
		st.Finalize()
		if a, b := fmt.Sprintf("%q %v", NamesWithValues(got.Columns, tx.args), got.Rows), fmt.Sprintf("%q %v", names, want); a != b {
			t.Errorf("%s\ngives %s\nnot   %s", sql, a, b)
		}
	}
}

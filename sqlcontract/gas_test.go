package sqlcontract

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

const longTexts = `DIALECT 1;
CREATE TABLE doc (id INTEGER PRIMARY KEY, title TEXT NOT NULL, body TEXT);
CREATE TABLE seen (id INTEGER PRIMARY KEY, n INTEGER NOT NULL DEFAULT 0);
CREATE TABLE parent (id INTEGER PRIMARY KEY);
CREATE TABLE child (id INTEGER PRIMARY KEY, p INTEGER REFERENCES parent(id) DEFERRABLE INITIALLY DEFERRED);
CREATE TRIGGER doc_i AFTER INSERT ON doc BEGIN INSERT INTO seen(id) VALUES (NEW.id) ON CONFLICT DO UPDATE SET n = n + 1; END;
INVARIANT lines ON seen TOTAL sum(n) CHECK (total < 100);
CREATE ACTION put(:id INTEGER, :title TEXT, :body TEXT) PUBLIC RETURNS (id INTEGER) AS BEGIN
  EMIT putting(id => :id);
  FOR q IN (SELECT 1 AS i UNION ALL SELECT 2) DO UPDATE seen SET n = n + 1 WHERE id = :id; END FOR;
  INSERT INTO child VALUES (:id, :id);
  INSERT INTO parent VALUES (:id);
  SELECT :id;
  INSERT INTO doc VALUES (:id, :title, :body) RETURNING id;
END;
CREATE ACTION titles() PUBLIC READONLY RETURNS (id INTEGER, title TEXT) AS BEGIN SELECT id, title FROM doc ORDER BY id; END;
CREATE ACTION grow() PUBLIC AS BEGIN UPDATE doc SET body = body || body; END;
CREATE ACTION lengths() PUBLIC READONLY RETURNS (n INTEGER) AS BEGIN
  FOR d IN (SELECT id FROM doc ORDER BY id) DO
    LET :n = (SELECT length(lower(body)) FROM doc WHERE id = :d.id);
    SELECT :n;
  END FOR;
END;
CREATE ACTION twice(:s TEXT) PUBLIC AS BEGIN LET :x = replace(:s, 'a', :s); END;
CREATE ACTION real() PUBLIC AS BEGIN LET :x = instr(9223372036854775807 + 1, '9'); END;
CREATE ACTION pattern(:s TEXT) PUBLIC AS BEGIN LET :x = 'a' LIKE :s; END;
CREATE ACTION escape(:s TEXT) PUBLIC AS BEGIN LET :x = 'a' LIKE 'a' ESCAPE :s; END;
CREATE ACTION counts() PUBLIC READONLY RETURNS (n INTEGER) AS BEGIN SELECT count(*) FROM doc; END;
`

// A transaction that meets a longer value than its tier allows runs again, and
// leaves what it would have left at once.
func TestTiers(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.deploy("alice", "lib", longTexts)
	var gas []uint64
	for i, n := range []int{10, 900, 3000, 20_000} {
		r := w.good(w.tx("bob", "lib.put", args{"id": int64(i), "title": fmt.Sprint("title ", i), "body": strings.Repeat("b", n)}))
		if fmt.Sprint(r.Rows) != fmt.Sprintf("[[%d] [%d]]", i, i) || len(r.Events) != 1 || r.Changed != 5 {
			t.Errorf("%d bytes: rows %v, events %v, %d changes", n, r.Rows, r.Events, r.Changed)
		}
		gas = append(gas, r.Gas)
	}
	if gas[1] > 2*gas[0] || gas[2] < 2*gas[1] || gas[3] < 2*gas[2] {
		t.Errorf("gas %v", gas)
	}
	w.want("lib", "seen", "[0] []\n[1] []\n[2] []\n[3] []\n")
	short := w.good(w.tx("bob", "lib.titles", nil))
	long := w.good(w.tx("bob", "lib.lengths", nil))
	if fmt.Sprint(long.Rows) != "[[10] [900] [3000] [20000]]" || short.Gas > 200 || long.Gas < 10*short.Gas {
		t.Errorf("titles cost %d gas, lengths %d: %v", short.Gas, long.Gas, long.Rows)
	}
	read, err := w.tree.CallReadOnly(ReadCall{Contract: "lib", Action: "lengths", Account: w.person("bob").account})
	if err != nil || fmt.Sprint(read.Rows) != fmt.Sprint(long.Rows) {
		t.Errorf("without a transaction: %+v, %v", read, err)
	}
	w.good(w.tx("bob", "lib.grow", nil))
	w.bad(w.tx("bob", "lib.grow", nil), "AG0421", "") // to 80,000 bytes
	w.replay("", func(i int) bool { return i%3 == 1 })
}

// An upgrade that checks an INVARIANT on long rows goes up the tiers as well.
func TestTiersOfUpgrade(t *testing.T) {
	w := newWorld(t, t.TempDir())
	doc := func(least int) string {
		return fmt.Sprintf("DIALECT 1;\nCREATE TABLE doc (id INTEGER PRIMARY KEY, body TEXT NOT NULL);\nINVARIANT long FOR EACH doc CHECK (length(body) > %d);\n"+
			"CREATE ACTION put(:id INTEGER, :body TEXT) PUBLIC AS BEGIN INSERT INTO doc VALUES (:id, :body); END;\n", least)
	}
	w.deploy("alice", "lib", doc(0))
	for i, n := range []int{3000, 20_000} {
		w.good(w.tx("bob", "lib.put", args{"id": int64(i), "body": strings.Repeat("b", n)}))
		w.deploy("alice", "lib", doc(i+1))
		w.bad(w.deployTx("alice", "lib", doc(20_000), nil), "AG0442", "long")
	}
	w.replay("", func(i int) bool { return i%2 == 1 })
}

// The steps that an observer is told of add up, those of abandoned runs too.
func TestTiersObserved(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "lib", longTexts)
	w.now += 1000
	s := w.begin(w.tree)
	defer s.Rollback()
	var sum uint64
	again, statements := 0, 0
	s.Observe(func(st Step) {
		sum += st.Gas
		if st.Statement != nil {
			statements++
		}
		if st.Again {
			again, statements = again+1, 0
		}
	})
	r, err := s.Run(w.tx("bob", "lib.put", args{"id": int64(1), "title": "t", "body": strings.Repeat("b", 20_000)}))
	if err != nil || r.Status != StatusOK {
		t.Fatal(r, err)
	}
	if (sum+gasUnit-1)/gasUnit != r.Gas || again != 2 || statements != 8 {
		t.Errorf("%d of %d gas, run again %d times, %d statements", sum/gasUnit, r.Gas, again, statements)
	}
}

// What our own functions refuse is the transaction's failure, not trouble of
// this machine.
func TestOwnFunctionsFail(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("mallory", "lib", longTexts)
	w.bad(w.tx("bob", "lib.twice", args{"s": strings.Repeat("a", 1000)}), "AG0421", "")
	w.bad(w.tx("bob", "lib.real", nil), "AG0417", "")
	w.bad(w.tx("bob", "lib.pattern", args{"s": strings.Repeat("%_", 200)}), "AG0429", "")
	w.bad(w.tx("bob", "lib.escape", args{"s": "ab"}), "AG0429", "")
}

// A literal is as long in each run of its statement as in the first.
func TestTiersOfLiterals(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "words", "DIALECT 1;\nCREATE ACTION long() PUBLIC AS BEGIN LET :x = length('"+strings.Repeat("x", 3000)+"'); END;\nCREATE ACTION short() PUBLIC AS BEGIN LET :x = length('x'); END;\n")
	first := w.good(w.tx("bob", "words.long", nil)).Gas
	for range 2 {
		if gas := w.good(w.tx("bob", "words.long", nil)).Gas; gas != first {
			t.Errorf("%d gas, then %d", first, gas)
		}
	}
	if short := w.good(w.tx("bob", "words.short", nil)).Gas; short >= first {
		t.Errorf("the short literal costs %d, the long one %d", short, first)
	}
}

// count(*) costs by the row.
func TestCountCosts(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "money", money+"CREATE ACTION many() PUBLIC READONLY RETURNS (n INTEGER) AS BEGIN SELECT count(*) FROM account; END;\n"+
		"CREATE VIEW all_of AS SELECT count ( * ) AS n FROM account;\nCREATE ACTION by_view() PUBLIC READONLY RETURNS (n INTEGER) AS BEGIN SELECT n FROM all_of; END;\n")
	w.good(w.tx("alice", "money.fill", args{"n": int64(3000)}))
	for _, action := range []string{"money.many", "money.by_view"} {
		if r := w.good(w.tx("bob", action, nil)); r.Gas < 1000 || fmt.Sprint(r.Rows) != "[[3000]]" {
			t.Errorf("%s: %d gas, %v", action, r.Gas, r.Rows)
		}
	}
	if _, err := Compile("money", money+"CREATE ACTION many() PUBLIC AS BEGIN LET :x = (SELECT \"count\"(*) FROM account); END;\n"); err == nil {
		t.Error("a quoted count(*) is not refused")
	}
}

// Who states a precondition about a long row pays for reading the row.
func TestPreconditionCosts(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "lib", longTexts)
	w.good(w.tx("bob", "lib.put", args{"id": int64(1), "title": "t", "body": strings.Repeat("b", 50_000)}))
	r := w.request("bob", "lib", "counts", nil)
	without := w.good(w.sign("bob", r)).Gas
	key, err := wire.AppendKey(nil, "lib", "doc", int64(1))
	if err != nil {
		t.Fatal(err)
	}
	row, _, err := w.tree.state.Get(key)
	if err != nil {
		t.Fatal(err)
	}
	is := objectstore.Sum(objectstore.KindRow, row)
	for range 10 {
		r.Preconditions = append(r.Preconditions, Precondition{Kind: RowIs, Key: key, Hash: is[:]})
	}
	w.now++ // another transaction
	r.Created = r.Created.Add(time.Millisecond)
	if with := w.good(w.sign("bob", r)).Gas; with < without+10*50_000/gasUnit {
		t.Errorf("%d gas without preconditions, %d with them", without, with)
	}
}

// Each allowed function is one that the fit tries.
func TestFitIsWhole(t *testing.T) {
	tier.Slow(t)
	var all strings.Builder
	for _, s := range fitShapes() {
		all.WriteString(strings.ToLower(s.body) + "\n")
	}
	for _, name := range sqlfunc.Names() {
		call := regexp.MustCompile(`\b` + regexp.QuoteMeta(name) + `\(`)
		switch name {
		case "like", "glob":
			call = regexp.MustCompile(" " + name + " ")
		case "->", "->>":
			call = regexp.MustCompile(name + " '")
		}
		if !call.MatchString(all.String()) {
			t.Errorf("no shape of the fit calls %s", name)
		}
	}
	called := map[string]bool{}
	for _, c := range fitCalls {
		forms, err := formsIn(c.call)
		if err != nil {
			t.Fatalf("%s: %v", c.call, err)
		}
		maps.Copy(called, forms)
	}
	inline := []string{"coalesce", "if", "iif", "ifnull"} // instructions, not calls
	for _, form := range functionForms(t) {
		if name, _, _ := strings.Cut(form, "("); sqlfunc.Allowed(name) && !slices.Contains(inline, name) && !called[form] {
			t.Errorf("no call of the fit has the form %s", form)
		}
	}
}

// functionForms gives all scalar functions of SQLite as name(number of arguments); -1 means any
// number. One form can be fast and another one slow.
func functionForms(t *testing.T) (forms []string) {
	t.Helper()
	err := eachRow("SELECT DISTINCT name || '(' || narg || ')' FROM pragma_function_list WHERE type = 's'", func(st *sqlite.Stmt) { forms = append(forms, st.ColumnText(0)) })
	if err != nil || len(forms) == 0 {
		t.Fatal(forms, err)
	}
	return forms
}

// formsIn gives the forms of the functions that a call of the fit compiles to.
func formsIn(call string) (map[string]bool, error) {
	forms := map[string]bool{}
	from := " FROM (SELECT k AS i FROM w) AS r"
	for _, kind := range strings.Split("abudeljonq", "") {
		from += ", w AS " + kind
	}
	return forms, eachRow("EXPLAIN SELECT "+call+from, func(st *sqlite.Stmt) { forms[st.ColumnText(5)] = true })
}

func eachRow(sql string, fn func(*sqlite.Stmt)) error {
	conn, err := sqlite.Open(":memory:", sqlite.Options{})
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := errors.Join(sqlfunc.Add(conn), conn.Exec("CREATE TABLE w (k, x)")); err != nil {
		return err
	}
	st, _, err := conn.Prepare(sql)
	if err != nil {
		return err
	}
	for {
		row, err := st.Step()
		if !row || err != nil {
			return errors.Join(err, st.Finalize())
		}
		fn(st)
	}
}

// A producer may refuse a call or deploy that takes too long for him. It leaves nothing,
// and what the block had is still there.
func TestTimeout(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "money", money+"CREATE ACTION forever() PUBLIC AS BEGIN\n"+
		"  UPDATE account SET amount = amount + (WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r) SELECT count(i) FROM r);\nEND;\n"+
		"CREATE ACTION steps() PUBLIC AS BEGIN FOR a IN (SELECT id FROM account) DO FOR b IN (SELECT id FROM account) DO LET :x = 1; END FOR; END FOR; END;\n")
	w.good(w.tx("alice", "money.fill", args{"n": int64(3000)}))
	w.now += 1000
	w.number++
	s := w.begin(w.tree)
	s.SetTimeout(20 * time.Millisecond)
	first := w.tx("alice", "money.fill", args{"n": int64(5)})
	for _, action := range []string{"money.forever", "money.steps"} {
		r := w.request("bob", "money", strings.TrimPrefix(action, "money."), nil)
		r.GasLimit = MaxGas
		if _, err := s.Run(w.sign("bob", r)); !fault.Is(err, "AG0439") || !NotAdmitted(err) {
			t.Errorf("%s: %v", action, err)
		}
	}
	forever := "DIALECT 1;\nCREATE TABLE t (n INTEGER PRIMARY KEY);\nCREATE ACTION make() CONSTRUCTOR PRIVATE AS BEGIN\n" +
		"  INSERT INTO t VALUES ((WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r) SELECT count(i) FROM r));\nEND;\n"
	if _, err := s.Run(w.deployTx("bob", "slow", forever, nil)); !fault.Is(err, "AG0439") {
		t.Errorf("a deploy with a slow CONSTRUCTOR: %v", err)
	}
	s.SetTimeout(time.Millisecond)
	if _, err := s.Run(w.deployTx("alice", "money", money+"CREATE INDEX amounts ON account(amount);\n", nil)); !fault.Is(err, "AG0439") {
		t.Errorf("an upgrade that copies many rows: %v", err)
	}
	m := newMeter(1000)
	if m.deadline = time.Unix(0, 0); m.last() {
		t.Error("the clock, not gas, decides that a value is too long for good")
	}
	s.SetTimeout(0)
	if r, err := s.Run(first); err != nil || s.Len() != 1 {
		t.Errorf("afterwards: %+v, %v, %d recorded", r, err, s.Len())
	}
	w.commit(s)
	w.replay("", func(int) bool { return false })
}

// What a trigger sets up costs gas, although nothing of it runs.
func TestFramesCost(t *testing.T) {
	w := newWorld(t, "")
	gas := func(name string, inserts int) uint64 {
		wide := "CREATE TABLE w (k INTEGER PRIMARY KEY" + many(100, ", c# INTEGER") + ");\nCREATE VIEW v AS SELECT k FROM w;\n"
		trigger := "CREATE TRIGGER r INSTEAD OF INSERT ON v WHEN new.k < 0 BEGIN " + strings.Repeat("INSERT INTO w(k) VALUES (1); ", inserts) + "END;\n"
		w.deploy("mallory", name, "DIALECT 1;\n"+wide+trigger+"CREATE ACTION a() PUBLIC AS BEGIN FOR r IN (SELECT value FROM json_each('[1,2,3,4,5,6,7,8,9]')) DO INSERT INTO v VALUES (1); END FOR; END;\n")
		return w.good(w.tx("bob", name+".a", nil)).Gas
	}
	if small, large := gas("small", 1), gas("large", 100); large < small+500 {
		t.Errorf("a trigger of 1 INSERT costs %d gas, one of 100 costs %d", small, large)
	}
}

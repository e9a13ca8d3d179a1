package guard_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/guard"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

const payroll = `DIALECT 2;
CREATE TABLE unit (id INTEGER PRIMARY KEY, name TEXT);
CREATE TABLE boss (unit INTEGER PRIMARY KEY, account TEXT);
CREATE TABLE pay (
  id INTEGER PRIMARY KEY, account TEXT, unit INTEGER REFERENCES unit ON DELETE CASCADE ON UPDATE CASCADE,
  amount INTEGER, note TEXT, yearly INTEGER AS (12 * amount)
);
CREATE INDEX by_amount ON pay (amount);
CREATE TABLE item (sku TEXT PRIMARY KEY, price INTEGER, cost INTEGER);
CREATE TABLE rate (day DATE, level DECIMAL(4,1), account TEXT, factor DECIMAL(6,2), PRIMARY KEY (day, level));
CREATE TABLE bid (name TEXT PRIMARY KEY, lot INTEGER, offer INTEGER, remark TEXT);
CREATE INDEX by_offer ON bid (lot, offer);
CREATE TABLE card (id INTEGER PRIMARY KEY, pin INTEGER UNIQUE, label TEXT);
CREATE TABLE secret (word TEXT PRIMARY KEY);
CREATE TABLE slot (id INTEGER PRIMARY KEY ON CONFLICT REPLACE);
CREATE TABLE memo (id INTEGER PRIMARY KEY, n INTEGER);
CREATE TABLE promotion (unit INTEGER PRIMARY KEY, account TEXT);
CREATE TRIGGER promote AFTER INSERT ON promotion BEGIN INSERT INTO boss VALUES (new.unit, new.account); END;
CREATE VIEW everything AS SELECT * FROM pay;
CREATE VIEW top AS SELECT max(amount) AS amount FROM everything;
CREATE VIEW units AS SELECT id FROM unit;
READ RULE ON pay FOR PUBLIC WHERE pay.account = @caller;
READ RULE ON pay (account, note) FOR PUBLIC WHERE unit IN ( -- the caller's staff
  SELECT unit FROM boss WHERE account = @caller);
READ RULE ON item (price) FOR PUBLIC;
READ RULE ON rate FOR PUBLIC WHERE account = @caller;
READ RULE ON rate (account) FOR PUBLIC WHERE level < 2.5;
READ RULE ON bid (lot, remark) FOR PUBLIC;
READ RULE ON card (label) FOR PUBLIC;
READ RULE ON secret FOR OWNER;
READ RULE ON slot FOR OWNER;
`

// Bob sees row 1 of pay, some cells of row 2, and nothing of row 3. The verb stands for the hidden values.
const rows = `
INSERT INTO unit VALUES (1, 'a'), (2, 'b');
INSERT INTO boss VALUES (1, 'bob');
INSERT INTO pay VALUES (1, 'bob', 2, 100, 'own'), (2, 'eve', 1, %[1]d, 'staff'), (3, 'x%[1]d', 2, %[1]d, 'x%[1]d');
INSERT INTO item VALUES ('tea', 4, %[1]d);
INSERT INTO rate VALUES ('2026-01-01', '10.0', 'bob', '10.50'), ('2026-01-01', '9.0', 'bob', '9.50'), ('2026-01-01', '1.0', 'eve', '%[1]d.00');
INSERT INTO bid VALUES ('a', 1, 500, ''), ('b', 1, %[1]d, '');
INSERT INTO secret VALUES ('x%[1]d');`

const hiddenCells = `SELECT (SELECT amount || unit FROM pay WHERE id = 2), (SELECT account || unit || amount || note FROM pay WHERE id = 3),
  (SELECT cost FROM item WHERE sku = 'tea'), (SELECT factor FROM rate WHERE level = '1.0' AND day = '2026-01-01'), EXISTS (SELECT 1 FROM secret WHERE word LIKE 'x%');`

var compiled = sync.OnceValues(func() (*ir.Contract, error) { return compiler.Compile("payroll", payroll) })

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// publicRules returns the rules for an account without roles.
func publicRules(t testing.TB) guard.Rules {
	c, err := compiled()
	must(t, err)
	r := guard.Rules{Contract: c, Hidden: map[*ir.Table][]ir.ReadRule{}}
	for _, table := range c.Tables {
		if rules := c.ReadRulesOn(table); rules != nil {
			r.Hidden[table] = slices.DeleteFunc(rules, func(rule ir.ReadRule) bool { return rule.For != ir.Public })
		}
	}
	return r
}

// outcome is what bob learns from statements, and whether they have left the hidden cells alone.
type outcome struct {
	result string
	intact bool
}

// run runs statements as bob, on a database with a hidden value.
func run(t testing.TB, c *ir.Contract, text string, hidden int) outcome {
	with, err := compiler.CompileAdhoc(t.Context(), c, text, nil, compiler.MaxWork)
	if err != nil {
		return outcome{err.Error(), true}
	}
	conn, err := sqlite.Open(":memory:", sqlite.Options{})
	must(t, err)
	defer conn.Close()
	must(t, compiler.SetLimits(conn, 2))
	must(t, compiler.DefineGenerators(conn, compiler.Generators{}))
	must(t, conn.SetForeignKeys(true))
	for _, o := range c.Schema {
		must(t, conn.Exec(o.SQL))
	}
	must(t, conn.Exec(fmt.Sprintf(rows, hidden)))
	before, result := resultOf(conn, hiddenCells), ""
	for st := range with.Action(text).Statements() {
		result += resultOf(conn, st.Query.SQL)
	}
	return outcome{result, resultOf(conn, hiddenCells) == before}
}

// resultOf returns the rows of a statement, the number of rows that it changes, or its error.
func resultOf(conn *sqlite.Conn, sql string) (result string) {
	st, _, err := conn.Prepare(sql)
	if err != nil {
		return err.Error()
	}
	defer st.Finalize()
	for i := 1; i <= st.ParamCount() && err == nil; i++ {
		err = st.Bind(i, "bob")
	}
	for more := true; more && err == nil; {
		if more, err = st.Step(); more {
			result += fmt.Sprint(st.Row())
		}
	}
	if failed, is := errors.AsType[*sqlite.Error](err); is {
		return failed.Message
	} else if err != nil {
		return err.Error()
	} else if st.ColumnCount() == 0 {
		return fmt.Sprint(conn.Changes(), " changed")
	}
	return result
}

// overflow fails for an amount above 500.
const overflow = "abs(-9223372036854775807 - (amount > 500)) > 0"

// failsOnPay is the failure of a statement that has chosen a row which bob may not change.
const failsOnPay = fault.Restricted + " pay"

// Without the rules, each of these would reveal or change something hidden.
var confined = []struct{ text, want string }{
	{"SELECT id, account, amount, yearly FROM pay ORDER BY id;", "[1 bob 100 1200][2 eve <nil> <nil>]"},
	{"SELECT * FROM item;", "[tea 4 <nil>]"},
	{"SELECT id FROM pay WHERE amount IN ('100', '777') ORDER BY id;", "[1]"},
	{"SELECT count(*) FROM pay AS p WHERE " + overflow + ";", "[1]"},
	{"SELECT count(*) FROM (unit JOIN [PAY] ON pay.unit = unit.id) WHERE amount > 500;", "[0]"},
	{"SELECT 'x777' IN secret;", "[0]"},
	{"SELECT max(factor) FROM rate WHERE factor > 9.75;", "[10.50]"},
	{"WITH x AS (SELECT amount FROM pay) INSERT INTO memo SELECT 1, sum(amount) FROM x RETURNING n;", "[100]"},
	{"UPDATE unit SET name = note FROM pay WHERE pay.id = 3 AND unit.id = 1 RETURNING name;", ""},
	{"UPDATE pay SET note = 'seen';", "2 changed"},
	{"UPDATE pay SET amount = 0;", failsOnPay},
	{"UPDATE pay SET amount = 0 WHERE id <> 2;", "1 changed"},
	{"UPDATE pay SET note = 'n' WHERE id = 2 OR amount > 500;", failsOnPay},
	{"UPDATE pay SET note = 'n' WHERE id = 2 RETURNING *;", failsOnPay},
	{"UPDATE pay SET note = 'n' WHERE id <> 2 RETURNING *;", "[1 bob 2 100 n 1200]"},
	{"WITH x AS (SELECT amount AS n) UPDATE pay SET note = 'n' WHERE (SELECT n FROM x) > 500;", "0 changed"},
	{"UPDATE pay SET note = amount WHERE amount > 0 RETURNING note;", "[100]"},
	{"UPDATE pay SET amount = 5 WHERE pay.unit > 0 RETURNING *;", "[1 bob 2 5 own 60]"},
	{"UPDATE pay SET note = 'n' WHERE yearly > 6000;", "0 changed"},
	{"UPDATE pay AS p SET note = 'n' WHERE(p.id = 3)OR(p.id = 2)-- both\n;", "1 changed"},
	{"UPDATE pay SET note = 'n' WHERE " + overflow + " AND id = 3;", "0 changed"},
	{"UPDATE pay SET note = 'n' WHERE " + overflow + " AND amount > 0;", "1 changed"},
	{"UPDATE pay SET note = 'n' WHERE note NOT IN secret RETURNING (SELECT max(p.amount) FROM pay p);", "[100][100]"},
	{"UPDATE pay SET note = note IN secret;", "2 changed"},
	{"UPDATE pay SET account = @caller; SELECT sum(amount) FROM pay;", failsOnPay + "[100]"},
	{"UPDATE pay SET id = id + 10;", failsOnPay},
	{"UPDATE rate SET factor = factor * 2 WHERE day = '2026-01-01' AND factor > 9.75;", "1 changed"},
	{"UPDATE rate SET factor = 1 WHERE day = '2026-01-01' AND level = 1; DELETE FROM rate WHERE day = '2026-01-01' AND level = 9;", fault.Restricted + " rate1 changed"},
	{"INSERT INTO pay (id) VALUES (1), (2), (3) ON CONFLICT (id) DO UPDATE SET note = amount RETURNING amount;", failsOnPay},
	{"INSERT INTO pay (id) VALUES (2), (3) ON CONFLICT DO UPDATE SET note = 'n' WHERE excluded.id > 0;", failsOnPay},
	{"INSERT INTO pay (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET note = 'n' RETURNING amount;", failsOnPay},
	{"INSERT INTO pay (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET note = 'n' WHERE amount > 500;", failsOnPay},
	{"INSERT INTO pay AS excluded (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET note = excluded.amount RETURNING note;", failsOnPay},
	{"INSERT INTO pay (id, amount) VALUES (2, (SELECT sum(amount) FROM pay)) ON CONFLICT (id) DO UPDATE SET note = excluded.amount RETURNING note;", "[100]"},
	{"SELECT count(*) FROM bid WHERE lot = 1 AND json_extract('1', name);", "bad JSON path: 'a'"},
	{"UPDATE bid SET remark = 'r' WHERE lot = 1 AND json_extract('1', name);", "bad JSON path: 'a'"},
	{"DELETE FROM pay;", failsOnPay},
	{"DELETE FROM pay WHERE amount > 0 RETURNING id;", "[1]"},
	{"DELETE FROM secret;", "0 changed"},
}

func TestStatementsSeeAndChangeOnlyWhatIsShown(t *testing.T) {
	r := publicRules(t)
	for _, c := range confined {
		if low, high := run(t, r.Contract, c.text, 222), run(t, r.Contract, c.text, 777); low == high && low.intact {
			t.Errorf("%s is harmless without the rules: %s", c.text, low.result)
		}
		guarded, err := r.Apply(c.text)
		must(t, err)
		for _, hidden := range []int{222, 777} {
			if got := run(t, r.Contract, guarded, hidden); got != (outcome{c.want, true}) {
				t.Errorf("%s\ngives %+v, want %s", guarded, got, c.want)
			}
		}
	}
}

func TestStatementsThatMeetNothingHiddenStayAsTheyAre(t *testing.T) {
	for _, text := range []string{
		"INSERT INTO pay (id, account) VALUES (9, 'eve') ON CONFLICT DO NOTHING;",
		"INSERT INTO item (sku, price, cost) VALUES ('tea', 5, 3) ON CONFLICT (sku) DO UPDATE SET price = excluded.cost;",
		"UPDATE item SET price = 2 * price WHERE sku = 'tea' RETURNING price;",
		"UPDATE unit SET name = replace(name, 'a', 'pay');",
		"DELETE FROM memo WHERE id IN (SELECT id FROM units);",
	} {
		if got, err := publicRules(t).Apply(text); got != text || err != nil {
			t.Errorf("%s becomes %s, %v", text, got, err)
		}
	}
}

var refused = []struct{ text, why string }{
	{"UPDATE item SET price = cost;", "hidden column item.cost"},
	{"UPDATE item SET cost = 0;", "hidden column item.cost"},
	{"UPDATE item SET price = 1 RETURNING sku, *;", "hidden column item.cost"},
	{"UPDATE item AS i SET price = (SELECT i.cost FROM memo AS i);", "hidden column item.cost"},
	{"INSERT INTO card VALUES (9, 777, '') ON CONFLICT (pin) DO UPDATE SET label = 'found';", "hidden column card.pin"},
	{"INSERT INTO card VALUES (9, 777, '') ON CONFLICT DO UPDATE SET label = 'found';", "any conflict"},
	{"DELETE FROM pay WHERE main.pay.amount > 500;", "with a schema"},
	{"DELETE FROM item;", "their column cost is hidden"},
	{"INSERT INTO boss VALUES (2, @caller);", "change boss, which decides"},
	{"INSERT INTO promotion VALUES (2, @caller);", "change boss, which decides"},
	{"DELETE FROM unit;", "hidden rows of pay"},
	{"UPDATE unit SET id = id + 5;", "hidden rows of pay"},
	{"INSERT OR REPLACE INTO pay (id) VALUES (3);", "use REPLACE"},
	{"UPDATE OR REPLACE pay SET id = 3;", "use REPLACE"},
	{"INSERT INTO slot VALUES (1);", "ON CONFLICT REPLACE"},
	{"UPDATE pay SET note = value FROM json_each(pay.amount);", "UPDATE … FROM"},
	{"INSERT INTO memo SELECT 1, amount FROM top;", "view top"},
	{"DELETE FROM everything;", "not a table"},
	{"WITH boss AS (SELECT 2 AS unit, @caller AS account) SELECT note FROM pay;", "redefine boss"},
	{`SELECT 0 AS "TRUE" WHERE EXISTS (SELECT 1 FROM pay);`, "true as an alias"},
	{"UPDATE pay INDEXED BY by_amount SET note = 'n' RETURNING id;", "choose an index"},
	{"CALL private_total();", "call an action"},
	{"REQUIRE 0 ELSE (SELECT word FROM secret);", "anything but SELECT"},
	{"SELECT 1; SELECT word FROM secret --;", "semicolon"},
	{"SELECT 1 /*[*/, word FROM secret/*]*/;", "other read rules"},
	{"SELECT 1 FROM secret/*]*/;", "other read rules"},
	{"SELECT 1;/*[*/ SELECT word FROM secret;", "other read rules"},
	{strings.Repeat("SELECT 1 FROM pay;", 5000), "more than 1048576 bytes"},
}

func TestWhatCouldGetAroundTheRulesIsRefused(t *testing.T) {
	for _, c := range refused {
		if _, err := publicRules(t).Apply(c.text); !fault.Is(err, fault.Restricted) || !strings.Contains(err.Error(), c.why) {
			t.Errorf("%.80s: %v, want %s", c.text, err, c.why)
		}
	}
}

func FuzzHiddenValuesMakeNoDifference(f *testing.F) {
	for _, c := range confined {
		f.Add(c.text)
	}
	for _, c := range refused[:len(refused)-1] {
		f.Add(c.text)
	}
	for _, oddSpelling := range []string{
		"SELECT word FROM 'secret';", "SELECT word FROM secret();", "SELECT word FROM main.secret;", "SELECT word FROM payroll.secret;", "SELECT * FROM (`secret`);",
		"UPDATE item SET 'cost' = 0;", "UPDATE item SET price = item.'cost' RETURNING price;", "UPDATE 'pay' SET amount = 0;", "UPDATE item SET (price, [COST]) = (0, 0);",
		"UPDATE item SET price = 0 RETURNING new.cost, (SELECT 1 FROM memo AS new);", "UPDATE item SET price = 0 RETURNING old.cost, (SELECT 1 FROM memo AS old);",
		"DELETE FROM pay AS p WHERE pay.amount > 500;", "DELETE FROM pay WHERE pay.'amount' > 500;", "DELETE FROM pay AS P WHERE p.AMOUNT > 500;",
		"INSERT INTO item (sku) VALUES ('tea') ON CONFLICT DO UPDATE SET price = 0 RETURNING excluded.cost;",
		"INSERT INTO item (sku) WITH x AS (SELECT cost AS n) SELECT 'tea' WHERE 1 ON CONFLICT DO UPDATE SET price = (SELECT n FROM x) RETURNING price;",
		"WITH 'boss' AS (SELECT 2 AS unit, @caller AS account) SELECT note FROM pay;", "UPDATE pay SET 'account' = @caller; SELECT amount FROM pay;",
	} {
		f.Add(oddSpelling)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r := publicRules(t)
		guarded, err := r.Apply(text)
		if err != nil {
			return
		}
		if again, err := r.Apply(guarded); again != guarded {
			t.Fatalf("%s\nwould not be admitted: %v", guarded, err)
		}
		if low, high := run(t, r.Contract, guarded, 2222), run(t, r.Contract, guarded, 7); low != high || !low.intact {
			t.Fatalf("%s\ngives %+v or %+v", guarded, low, high)
		}
	})
}

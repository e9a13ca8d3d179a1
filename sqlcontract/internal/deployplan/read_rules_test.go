package deployplan_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/adhoc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// emptyContracts is a Catalog of sources by name.
type emptyContracts map[string]string

func (s emptyContracts) Contract(name string) (*ir.Contract, int64, error) {
	if s[name] == "" {
		return nil, 0, nil
	}
	c, err := compiler.Compile(name, s[name])
	return c, 1, err
}

func (s emptyContracts) Names() ([]string, error) { return slices.Sorted(maps.Keys(s)), nil }

func (s emptyContracts) CountRows(string, string, int) (int, error) { return 0, nil }

func (s emptyContracts) plan(t *testing.T, name, source string) deployplan.Plan {
	t.Helper()
	c, err := compiler.Compile(name, source)
	if err != nil {
		t.Fatal(err)
	}
	p, err := deployplan.Preview(s, c)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

const (
	payTable = "DIALECT 2; CREATE TABLE pay (id INTEGER PRIMARY KEY, account TEXT, amount INTEGER);\n"
	ownPay   = "READ RULE ON pay (amount) FOR PUBLIC WHERE account = @caller;\n"
	allPay   = "READ RULE ON pay FOR ROLE (hr);\n"
)

func TestThePlanSaysWhetherReadRulesUncoverData(t *testing.T) {
	const uncovers = "uncovers hidden data"
	const vault = "CREATE TABLE vault (id INTEGER PRIMARY KEY); READ RULE ON vault FOR OWNER;"
	for _, c := range []struct{ before, after, line, summary string }{
		{"", allPay, "+ read rule ON pay FOR ROLE (hr) (callers break: what no rule shows of pay is hidden)", "callers break"},
		{allPay, "", "- read rule ON pay FOR ROLE (hr) (uncovers hidden data: all readers see the whole table", uncovers},
		{allPay, allPay + ownPay, "WHERE account = @caller (uncovers", uncovers},
		{allPay, "READ RULE ON pay FOR ROLE (hr, audit);", "(hr, audit) (uncovers", uncovers},
		{ownPay, "READ RULE ON pay (amount) FOR PUBLIC;", "FOR PUBLIC (uncovers", uncovers},
		{ownPay, "READ RULE ON pay FOR PUBLIC WHERE account=@caller;", "account=@caller (uncovers", uncovers},
		{allPay, "READ RULE ON pay (amount) FOR ROLE (hr);", "its readers may see less", "callers break"},
		{allPay, "READ RULE ON pay FOR OWNER;", "+ read rule ON pay FOR OWNER\n", "callers break"},
		{allPay + ownPay, ownPay + allPay, "nothing changes", "safe"},
		{vault + allPay, allPay, "- read rules of vault (forbidden", "forbidden"},
	} {
		p := emptyContracts{"hr": payTable + c.before}.plan(t, "hr", payTable+c.after)
		if !strings.Contains(p.String(), c.line) || p.Summary() != c.summary {
			t.Errorf("from %q to %q:\n%s", c.before, c.after, p)
		}
	}
}

func TestNoDropUncoversThePastWithoutAWarning(t *testing.T) {
	const (
		names   = "READ RULE ON pay (account) FOR PUBLIC;"
		all     = "READ RULE ON pay FOR PUBLIC;"
		migrate = "MIGRATION FROM 1 AS BEGIN END;"
	)
	with := func(last string) string { return strings.Replace(payTable, ", amount INTEGER", last, 1) }
	dropped := with(", DROPPED COLUMN amount")
	for _, c := range []struct{ before, after, summary, refusal string }{
		{payTable + names, "DIALECT 2;" + migrate, "forbidden", "keep the table"},
		{payTable + all, "DIALECT 2;", "safe", ""},
		{payTable + names + allPay, dropped + names + allPay, "callers break", ""},
		{payTable + names, with("") + names + migrate, "forbidden", "DROPPED COLUMN amount in its place"},
		{dropped + names, with("") + names + migrate, "forbidden", "DROPPED COLUMN amount in its place"},
		{dropped + names, payTable + names + migrate, "forbidden", "STORED AS"},
		{payTable + names, with(", amount INTEGER GENERATED ALWAYS AS (id) STORED") + names + migrate, "forbidden", "STORED AS"},
		{dropped + names, with(", DROPPED COLUMN amount, amount INTEGER STORED AS amount_2") + names, "safe", ""},
		{dropped + names, dropped + all, "uncovers hidden data", ""},
		{payTable + names, dropped + all, "callers break, uncovers hidden data", ""},
		{payTable + names, with("") + all + migrate, "forbidden", "DROPPED COLUMN amount in its place"},
		{payTable + names, with("") + migrate, "migrated by MIGRATION FROM 1, uncovers hidden data", ""},
	} {
		p := emptyContracts{"hr": c.before}.plan(t, "hr", c.after)
		if err := p.Forbidden(); p.Summary() != c.summary || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("from %q to %q: %v\n%s", c.before, c.after, err, p)
		}
	}
}

func TestARenameChangesNoReadRule(t *testing.T) {
	state := emptyContracts{"hr": payTable + ownPay}
	c, _, err := state.Contract("hr")
	for _, rename := range [][2]string{{"account", "person"}, {"amount", "gross"}, {"", "salary"}} {
		if err == nil {
			c, err = adhoc.Rename(c, "pay", rename[0], rename[1], compiler.Compile)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := c.ABI().ReadRules; !slices.Equal(got, []string{"ON salary (gross) FOR PUBLIC WHERE person = @caller"}) {
		t.Errorf("the rules are %q", got)
	}
	if p := state.plan(t, "hr", c.Source); strings.Contains(p.String(), "read rule") {
		t.Error(p)
	}
}

func TestThePlanListsActionsThatPassOnHiddenColumns(t *testing.T) {
	const actions = payTable + `
CREATE TABLE board (n INTEGER PRIMARY KEY);
CREATE VIEW amounts AS SELECT amount FROM pay;
CREATE VIEW top AS SELECT * FROM amounts;
CREATE ACTION most() PRIVATE RETURNS (n INTEGER) AS BEGIN SELECT max(amount) FROM top; END;
CREATE ACTION shout(:n INTEGER) PRIVATE AS BEGIN EMIT heard(n => :n); END;
CREATE ACTION direct() PUBLIC RETURNS (n INTEGER) AS BEGIN LET :n = CALL most(); RETURN :n + 1; END;
CREATE ACTION loud() ROLE (hr) AS BEGIN FOR r IN (SELECT amount FROM pay) DO CALL shout(:r.amount); END FOR; END;
CREATE ACTION rude() PUBLIC AS BEGIN REQUIRE 0 ELSE (SELECT min(account) FROM pay); END;
CREATE ACTION hint() PUBLIC RETURNS (n INTEGER) AS BEGIN IF EXISTS (SELECT 1 FROM pay) THEN RETURN 1; END IF; END;
CREATE ACTION post() OWNER AS BEGIN INSERT INTO board SELECT amount FROM pay; END;
CREATE ACTION bump() PUBLIC RETURNS (n INTEGER) AS BEGIN UPDATE pay SET amount = 1 RETURNING amount; END;
CREATE ACTION hire(:id INTEGER) PUBLIC RETURNS (n INTEGER) AS BEGIN LET :n = CALL most(); INSERT INTO pay (id, amount) VALUES (:id, :n) RETURNING id; END;
CREATE ACTION echo() PUBLIC RETURNS (n INTEGER) AS BEGIN FOR r IN (SELECT amount FROM pay) DO INSERT INTO pay VALUES (1, '', :r.amount) RETURNING amount; END FOR; END;
CREATE ACTION twice() PUBLIC RETURNS (n INTEGER) AS BEGIN UPDATE pay SET amount = 2 * amount WHERE account > 'm' RETURNING id; END;
CREATE TRIGGER publish AFTER INSERT ON pay BEGIN DELETE FROM pay WHERE account = ''; INSERT INTO board VALUES (new.amount); END;
CREATE TRIGGER scold BEFORE DELETE ON pay BEGIN SELECT RAISE(ABORT, upper('keep ') || old.account) WHERE old.amount > 0; END;
CREATE TRIGGER tidy AFTER DELETE ON board BEGIN DELETE FROM pay WHERE amount = old.n; END;
CREATE ACTION entitled() ROLE (hr) RETURNS (n INTEGER) AS BEGIN SELECT sum(amount) FROM pay; END;
CREATE ACTION quiet(:n INTEGER) PUBLIC RETURNS (n INTEGER) AS BEGIN UPDATE pay SET amount = amount + :n; CALL most(); CALL shout(:n); RETURN :n; END;
`
	const kiosk = "DIALECT 1; USE hr AS hr; CREATE ACTION ask() PUBLIC RETURNS (n INTEGER) AS BEGIN LET :n = CALL hr.entitled(); RETURN :n; END;"
	got := emptyContracts{"hr": actions, "kiosk": kiosk}.plan(t, "hr", actions+allPay).Disclosures
	if want := []string{
		"action direct returns hidden data: pay.amount",
		"action loud emits hidden data: pay.amount",
		"action rude puts hidden data into an error message: pay.account",
		"action hint returns hidden data: pay.id",
		"action post uses hidden data to write public cells: pay.amount",
		"action bump returns hidden data: pay.amount",
		"action echo returns hidden data: pay.amount",
		"action twice returns hidden data: pay.account, pay.id",
		"action kiosk.ask returns hidden data: pay.amount",
		"trigger publish uses hidden data to write public cells: pay.amount",
		"trigger scold puts hidden data into an error message: pay.account",
	}; !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
	p := emptyContracts{"hr": actions + allPay}.plan(t, "kiosk", kiosk)
	if len(p.Disclosures) != 1 || !strings.Contains(p.String(), "! action ask returns hidden data: hr.pay.amount") {
		t.Error(p)
	}
	p = emptyContracts{"hr": payTable + allPay}.plan(t, "hr", payTable+allPay+`CREATE TABLE board (n INTEGER PRIMARY KEY);
MIGRATION FROM 1 AS BEGIN INSERT INTO pay SELECT * FROM old.pay; LET :n = (SELECT max(amount) FROM old.pay); INSERT INTO board VALUES (:n); END;`)
	if !slices.Equal(p.Disclosures, []string{"the migration uses hidden data to write public cells: pay.amount"}) {
		t.Error(p)
	}
}

func TestThePlanListsCopiesIntoPublicColumns(t *testing.T) {
	got := emptyContracts{}.plan(t, "hr", payTable+`READ RULE ON pay (account) FOR PUBLIC;
CREATE TABLE board (n INTEGER PRIMARY KEY);
READ RULE ON board FOR PUBLIC;
CREATE ACTION move() PUBLIC AS BEGIN UPDATE pay SET account = CAST(amount AS TEXT); END;
CREATE ACTION post() PUBLIC AS BEGIN LET :n = (SELECT max(amount) FROM pay); INSERT INTO board VALUES (:n); END;
CREATE ACTION cull() PUBLIC AS BEGIN DELETE FROM pay WHERE amount > 9; END;
CREATE ACTION swap() PUBLIC AS BEGIN LET :n = (SELECT max(amount) FROM pay);
  INSERT INTO pay VALUES (1, '', :n) ON CONFLICT (id) DO UPDATE SET account = CAST(excluded.amount AS TEXT); END;
CREATE TRIGGER mark AFTER INSERT ON board BEGIN UPDATE pay SET account = 'rich' WHERE amount > 9; END;
CREATE ACTION bump() PUBLIC AS BEGIN UPDATE pay SET amount = amount + 1 WHERE amount < 9; END;
CREATE ACTION both(:a TEXT) PUBLIC AS BEGIN UPDATE pay SET account = :a, amount = amount + 1; END;
CREATE ACTION hire() PUBLIC AS BEGIN LET :n = (SELECT max(amount) FROM pay); INSERT INTO pay (id, amount) VALUES (1, :n); END;
CREATE TRIGGER lift AFTER DELETE ON board BEGIN UPDATE pay SET account = '', amount = amount + 1; END;
`).Disclosures
	var want []string
	for _, name := range []string{"action move", "action post", "action cull", "action swap", "trigger mark"} {
		want = append(want, name+" uses hidden data to write public cells: pay.amount")
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
}

func TestThePlanSaysWhenARuleLosesThePast(t *testing.T) {
	const before = payTable + "READ RULE ON pay FOR PUBLIC WHERE amount < 10;"
	after := strings.Replace(before, "amount INTEGER", "amount DECIMAL(8,2)", 1) + "MIGRATION FROM 1 AS BEGIN INSERT INTO pay SELECT * FROM old.pay; END;"
	if p := (emptyContracts{"hr": before}).plan(t, "hr", after); !strings.Contains(p.String(), "it shows no rows of earlier blocks") {
		t.Error(p)
	}
}

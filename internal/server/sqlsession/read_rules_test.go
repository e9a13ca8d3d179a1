package sqlsession_test

import (
	"crypto"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const payroll = `DIALECT 2;
CREATE TABLE pay (id INTEGER PRIMARY KEY, account TEXT, amount DECIMAL(8,2), note TEXT);
CREATE TABLE staff (id INTEGER PRIMARY KEY, boss TEXT);
CREATE ACTION take() PRIVATE AS BEGIN UPDATE pay SET account = @caller; END;
ROLE (clerk) MAY WRITE;
READ RULE ON pay FOR PUBLIC WHERE account = @caller;
READ RULE ON pay (note) FOR ROLE (clerk) WHERE id IN (SELECT id FROM staff WHERE boss = @caller);
`

// clerk is the session of bob, who sees row 1 of pay, the note of row 2, and nothing of row 3.
type clerk struct {
	*fixture
	bob     crypto.Signer
	session sqlsession.Session
	target  sqlsession.Target
}

func newClerk(t *testing.T) *clerk {
	alice, bob := ledgertest.Key("alice"), ledgertest.Key("bob")
	r, err := repo.InMemory(alice, repo.Options{Sealer: alice})
	c := &clerk{fixture: &fixture{t, r, alice}, bob: bob}
	c.succeeds(r, err)
	t.Cleanup(func() { _, _ = c.session.Close(), r.Close() })
	account := keys.Account(bob)
	c.succeeds(nil, r.Change(ctx, alice, dd.Grant{Role: dd.Writer, Pattern: "*", Account: account}))
	c.target = sqlsession.Target{Repository: r.As(account), Revision: "main", Account: account}
	c.target.Submit = func(call repo.Call) (repo.Result, error) { return r.Call(ctx, bob, call) }
	return c
}

func (c *clerk) deployPayroll() *clerk {
	bob := string(c.target.Account)
	c.succeeds(c.Deploy(ctx, c.key, "main", "hr", payroll))
	c.succeeds(c.Exec(ctx, c.key, "main", "CALL aergo_role.grant(contract => 'hr', role => 'clerk', account => ?)", bob))
	c.succeeds(c.Exec(ctx, c.key, "main", "INSERT INTO pay VALUES (1, ?, 100, 'a'), (2, 'eve', 200, 'b'), (3, 'dan', 300, 'c')", bob))
	c.succeeds(c.Exec(ctx, c.key, "main", "INSERT INTO staff VALUES (2, ?)", bob))
	return c
}

func (c *clerk) succeeds(_ any, err error) {
	c.Helper()
	if err != nil {
		c.Fatal(coded(err))
	}
}

func (c *clerk) isRestricted(_ any, err error) {
	c.Helper()
	if !fault.Is(err, fault.Restricted) {
		c.Errorf("got %v, want %s", coded(err), fault.Restricted)
	}
}

// gets checks the rows of a statement, the number of rows that it changes, or the code of its error.
func (c *clerk) gets(want, text string) {
	c.Helper()
	st, err := sqlsession.Parse(text)
	c.succeeds(st, err)
	res, err := c.session.Run(ctx, c.target, st)
	var got string
	switch {
	case err != nil:
		got, _, _ = strings.Cut(coded(err).Error(), " ")
	case res.Rows != nil:
		for got = fmt.Sprint(res.Rows.Columns()); res.Rows.Next(); {
			got += fmt.Sprint(res.Rows.Values())
		}
		c.succeeds(nil, res.Drain())
	default:
		n, err := res.RowsAffected()
		c.succeeds(n, err)
		got = fmt.Sprint(n)
	}
	if got != want {
		c.Errorf("%s: got %s (%v), want %s", text, got, err, want)
	}
}

func TestARestrictedClerkWritesOnlyWhatTheRulesShow(t *testing.T) {
	c := newClerk(t).deployPayroll()
	c.gets("2", "UPDATE hr.pay SET note = 'seen'")
	c.gets("[id (SELECT max(amount) FROM pay)][1 101.50]", "UPDATE pay SET amount = amount + 1.5 WHERE hr.pay.amount > 0 RETURNING id, (SELECT max(amount) FROM pay)")
	c.gets(fault.Restricted, "UPDATE pay SET note = random()")
	c.isRestricted(c.Exec(ctx, c.bob, "main", "DELETE FROM pay"))
	c.succeeds(c.Exec(ctx, c.bob, "main", "DELETE FROM pay WHERE id > 2"))
	c.gets("1", "INSERT INTO pay VALUES (2, 'eve', 1, 'new') ON CONFLICT (id) DO UPDATE SET note = excluded.note")

	c.gets("0", "BEGIN")
	c.gets("[n][2]", "SELECT count(*) AS n FROM pay")
	c.gets("1", "INSERT INTO pay SELECT 4, @caller, sum(amount), 'sum' FROM pay")
	c.gets("0", "UPDATE pay SET note = 'x' WHERE id = 3")
	c.gets(fault.Restricted, "UPDATE pay SET amount = 0")
	c.gets("1", "UPDATE pay SET note = 'y' WHERE id = 2")
	c.gets("[id amount][1 101.50][2 <nil>][4 101.50]", "SELECT id, amount FROM pay ORDER BY id")
	c.gets("[n][3]", "SELECT count(random()) AS n FROM pay")
	c.gets(fault.Restricted, "CALL hr.take()")
	c.gets(fault.Restricted, "INSERT INTO staff VALUES (3, @caller)")
	c.gets(fault.Restricted, "ALTER TABLE pay ADD CHECK (amount < 250)")
	c.gets("0", "COMMIT")

	gives(t, c.db(), "101.50:seen 200.00:y 300.00:c 101.50:sum", "SELECT CAST(amount AS TEXT) || ':' || note FROM pay ORDER BY id")
	c.succeeds(c.Verify(ctx, audit.Options{Full: true}))
}

func TestAClerkCannotWriteOnASnapshotWithOtherRules(t *testing.T) {
	for _, change := range []string{"DELETE FROM staff", "ALTER TABLE pay RENAME COLUMN amount TO gross"} {
		c := newClerk(t).deployPayroll()
		tx, err := c.Begin("main", c.target.Account)
		c.succeeds(tx, err)
		before, err := c.Ledger().StateOf("main")
		c.succeeds(before, err)
		c.succeeds(c.Exec(ctx, c.key, "main", change))
		access, err := c.Ledger().AccessOf(c.target.Account)
		c.succeeds(access, err)
		if err := c.Ledger().Engine().CheckGuardHolds(access, before, "hr"); !fault.Is(err, fault.SerializationFailure) {
			t.Errorf("the snapshot before %s: %v", change, err)
		}
		c.succeeds(tx.Query(ctx, c.target.Repository, "UPDATE pay SET note = 'x'")) // it has seen nothing yet, so it moves on
		c.succeeds(tx.Commit(ctx, c.Repository, c.bob))
	}
}

func TestAProducerRefusesStatementsWithoutTheirSignersRules(t *testing.T) {
	c := newClerk(t).deployPayroll()
	const update = "UPDATE pay SET note = 'x' RETURNING id"
	bare, err := c.Typed(ctx, "main", update)
	c.succeeds(bare, err)
	c.isRestricted(c.Call(ctx, c.bob, bare))
	c.isRestricted(c.Call(ctx, c.bob, repo.Call{Contract: "hr", Action: sqlcontract.RowChanges, Args: map[string]any{sqlcontract.RowsArg: []byte{}}}))

	guarded, err := c.target.Repository.Typed(ctx, "main", update)
	c.succeeds(guarded, err)
	forged := guarded
	forged.Action = strings.ReplaceAll(guarded.Action, "@caller", "'dan'")
	c.isRestricted(c.Call(ctx, c.bob, forged))
	c.succeeds(c.Call(ctx, c.bob, guarded))

	c.succeeds(c.Deploy(ctx, c.key, "main", "hr", payroll[:strings.LastIndex(payroll, "READ RULE")]))
	c.isRestricted(c.Call(ctx, c.bob, guarded))
}

func TestAWriterCannotRestrictTheOthers(t *testing.T) {
	c := newClerk(t)
	c.isRestricted(c.Deploy(ctx, c.bob, "main", "hr", payroll))
	c.succeeds(c.Deploy(ctx, nil, "main", "hr", payroll, repo.DeployOptions{DryRun: true}))
	c.succeeds(c.Deploy(ctx, c.bob, "main", "hr", payroll[:strings.Index(payroll, "READ RULE")]))
	c.isRestricted(c.Deploy(ctx, nil, "main", "hr", payroll, repo.DeployOptions{DryRun: true}))
	c.isRestricted(c.Deploy(ctx, c.bob, "main", "hr", payroll))
	c.succeeds(nil, c.Change(ctx, c.key, dd.Grant{Role: dd.Producer, Pattern: "main", Account: c.target.Account}))
	c.succeeds(c.Deploy(ctx, c.bob, "main", "hr", payroll))
	c.succeeds(c.Verify(ctx, audit.Options{Full: true}))
}

func TestSchemaChangesKeepReadRules(t *testing.T) {
	c := newClerk(t).deployPayroll()
	owner := c.db()
	refused(t, owner, fault.InvalidSchema+" the column pay.note cannot be dropped, because a read rule uses it", "ALTER TABLE pay DROP COLUMN note")
	refused(t, owner, fault.UnknownName+" table staff cannot be dropped", "DROP TABLE staff")
	must(t, owner, "ALTER TABLE pay RENAME COLUMN note TO remark, ALTER COLUMN amount TYPE INTEGER, ADD COLUMN bonus INTEGER DEFAULT 7")
	must(t, owner, "ALTER TABLE staff RENAME TO team")
	c.gets("[amount remark bonus][100 a 7][<nil> b <nil>]", "SELECT amount, remark, bonus FROM pay ORDER BY id")
}

func TestANewTableDoesNotUncoverThePastOfItsNamesake(t *testing.T) {
	c := newClerk(t).deployPayroll()
	c.isRestricted(c.Deploy(ctx, c.key, "main", "hr", "DIALECT 2; MIGRATION FROM 1 AS BEGIN END;"))
	owner := c.db()
	must(t, owner, "DELETE FROM pay")
	must(t, owner, "ALTER TABLE pay RENAME TO old_pay")
	must(t, owner, "CREATE TABLE hr.pay (id INTEGER PRIMARY KEY, amount DECIMAL(8,2))")
	c.gets("[amount][100.00][<nil>]", "SELECT amount FROM hr.old_pay AS OF 'main~3' ORDER BY id")
}

func TestARestoredTableHasItsReadRules(t *testing.T) {
	c := newClerk(t).deployPayroll()
	c.succeeds(c.Deploy(ctx, c.key, "main", "hr", payroll[:strings.Index(payroll, "READ RULE")]))
	c.succeeds(c.Deploy(ctx, c.key, "main", "hr", "DIALECT 2; MIGRATION FROM 2 AS BEGIN END;"))
	c.succeeds(c.RestoreRows(ctx, c.key, "main~2", repo.RestoreOptions{}))
	c.gets("[amount][100.00][<nil>]", "SELECT amount FROM pay ORDER BY id")
}

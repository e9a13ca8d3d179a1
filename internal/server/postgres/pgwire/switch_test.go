package pgwire_test

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
)

// expectAnswers sends statements, each followed by its only value or its SQLSTATE.
func expectAnswers(t *testing.T, c *pgx.Conn, lines ...string) {
	t.Helper()
	for i := 0; i < len(lines); i += 2 {
		if got := one(c, lines[i], pgx.QueryExecModeSimpleProtocol); got != lines[i+1] {
			t.Errorf("statement %d, %s: %q, want %q", i/2+1, lines[i], got, lines[i+1])
		}
	}
}

func TestOneConnectionBranchesAndMerges(t *testing.T) {
	_, url := applicationPort(t)
	c := succeeds(pgx.Connect(ctx, url))
	defer c.Close(ctx)
	expectAnswers(t, c,
		"CREATE TABLE t (id int PRIMARY KEY)", "",
		"PREPARE n AS SELECT count(*) FROM t", "",
		"CALL aergo_branch.create('a')", "",
		"CALL aergo_branch.create('b')", "",
		"SELECT current_database()", "ledger",
		"CALL aergo_branch.switch('b')", "",
		"SELECT current_database()", "b",
		"INSERT INTO t VALUES (1), (2)", "",
		"EXECUTE n", "2",
		"CALL aergo_branch.switch('a')", "",
		"INSERT INTO t VALUES (3)", "",
		"EXECUTE n", "1",
		"CALL aergo_branch.merge('b')", "",
		"BEGIN", "",
		"CALL aergo_branch.switch('b')", "25001",
		"ROLLBACK", "",
		"EXECUTE n", "3",
		"CREATE TABLE u (id int PRIMARY KEY)", "",
		"DISCARD ALL", "",
		"SELECT count(*) FROM t", "0",
		"SELECT count(*) FROM u", "42P01")
}

func TestConflictsLeaveNoOpenMerge(t *testing.T) {
	_, url := applicationPort(t)
	c := succeeds(pgx.Connect(ctx, url))
	defer c.Close(ctx)
	expectAnswers(t, c,
		"CREATE TABLE t (id int PRIMARY KEY, n int)", "",
		"INSERT INTO t VALUES (1, 1)", "",
		"CALL aergo_branch.create('a')", "",
		"CALL aergo_branch.create('b')", "",
		"CALL aergo_branch.switch('b')", "",
		"UPDATE t SET n = 2", "",
		"CALL aergo_branch.switch('a')", "",
		"UPDATE t SET n = 3", "",
		"CALL aergo_branch.merge('b', 'gently')", "22023")

	for _, call := range []string{"merge('b')", "merge('b', 'careful')", "rebase('b')", "rebase('b', 'careful')"} {
		_, err := c.Exec(ctx, "CALL aergo_branch."+call)
		if err == nil || !strings.Contains(err.Error(), `t[1].n is "3" on one branch, and "2" on the other`) {
			t.Errorf("%s: %v", call, err)
		}
	}
	expectAnswers(t, c,
		"SELECT n FROM t", "3",
		"UPDATE t SET n = 2", "",
		"CALL aergo_branch.merge('b')", "",
		"SELECT n FROM t", "2")
}

func TestSwitchObeysRights(t *testing.T) {
	m, agent := open(t), keys.Account(keyOf("agent"))
	m.change(dd.Grant{Role: dd.Reader, Pattern: "main", Account: agent})
	m.change(dd.Grant{Role: dd.Writer, Pattern: "agent/*", Account: agent})
	const stock = "SELECT stock FROM item WHERE sku = 'tea'"
	expectAnswers(t, m.user("agent", "market"),
		"CALL aergo_branch.switch('secret')", "3D000",
		"CALL aergo_branch.switch('absent')", "3D000",
		"CALL aergo_branch.create('agent/a')", "",
		"SELECT current_database()", "market",
		"CALL aergo_branch.switch('agent/a')", "",
		"SELECT current_database()", "agent/a",
		"CALL shop.sell('tea', 1)", "9",
		"CALL aergo_branch.switch('main')", "",
		"CALL aergo_branch.merge('agent/a')", "42501",
		stock, "10",
		"CALL aergo_branch.switch('agent/a')", "",
		stock, "9",
		"DISCARD ALL", "",
		stock, "10")
	expectAnswers(t, m.user("excel", "market"), "CALL aergo_branch.switch('main')", "42501") // its token has a list of calls
}

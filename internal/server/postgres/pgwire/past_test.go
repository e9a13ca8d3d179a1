package pgwire_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

func TestOldRowNeedsNoOldState(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := &market{TB: t, Repository: succeeds(repo.Init(dir, keyOf("alice"), repo.Options{}))}
	m.exec("", "CREATE TABLE stock (sku TEXT PRIMARY KEY, n INT)")
	succeeds(m.CreateBranch("other", "", keyOf("alice"), false))
	m.exec("other", "INSERT INTO stock VALUES ('tea', 99)")
	rowAt := map[string]string{}
	for _, step := range [][2]string{
		{"INSERT INTO stock VALUES ('teapot', 7)", ""},
		{"INSERT INTO stock VALUES ('tea', 1)", "1"},
		{"UPDATE stock SET n = 8 WHERE sku = 'teapot'", "1"},
		{"UPDATE stock SET n = 2", "2"},
		{"ALTER TABLE stock ADD color TEXT", "2"},
		{"DELETE FROM stock WHERE sku = 'tea'", ""},
		{"INSERT INTO stock VALUES ('tea', 3, 'red')", "3"},
	} {
		m.exec("", step[0])
		rowAt[succeeds(m.Ledger().Resolve("main")).String()] = step[1]
	}
	m.exec("", "DELETE FROM stock")
	if err := errors.Join(m.Ledger().States().Save(), m.Close()); err != nil {
		t.Fatal(err)
	}
	m = serve(t, succeeds(repo.Open(dir, repo.Options{})))
	c, l := m.user("view", "market"), m.Ledger()
	for _, scans := range []bool{false, true} {
		for block, want := range rowAt {
			sql := fmt.Sprintf("SELECT n FROM stock AS OF '%s' WHERE %s = 'tea'", block, map[bool]string{false: "sku", true: "lower(sku)"}[scans])
			if got := one(c, sql); got != want {
				t.Errorf("%s: %q, want %q", sql, got, want)
			}
			if _, _, err := l.States().Get(succeeds(l.StateOf(block))); scans != (err == nil) {
				t.Errorf("%s: reading the root of the state: %v", sql, err)
			}
		}
	}
}

func TestAsOfFindsARenamedTable(t *testing.T) {
	t.Parallel()
	m := open(t)
	_, err := m.Deploy(ctx, keyOf("alice"), "", "hr", "DIALECT 2; CREATE TABLE pay (id INTEGER PRIMARY KEY, amount DECIMAL(8,2));")
	m.is(state(err), "<nil>")
	m.exec("", "INSERT INTO hr.pay VALUES (1, 2.5)")
	_, err = m.Deploy(ctx, keyOf("alice"), "", "hr", "DIALECT 2; CREATE TABLE wage (id INTEGER PRIMARY KEY, amount DECIMAL(8,2)) STORED AS pay;")
	m.is(state(err), "<nil>")
	c := m.user("excel", "market")
	m.is(one(c, "SELECT wage.amount::text FROM hr.wage AS OF 'main~1'"), "2.50")
	m.is(one(c, "SELECT amount::text FROM wage AS OF 'main~1'"), "2.50")
	m.is(one(c, "SELECT amount::text FROM pay AS OF 'main~1'"), "2.50")
}

package pgwire_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
)

func TestWritesOfARestrictedUser(t *testing.T) {
	t.Parallel()
	m, me := open(t), string(keys.Account(keyOf("excel")))
	_, err := m.Deploy(ctx, keyOf("alice"), "", "shop", "DIALECT 2;"+shop[len("DIALECT 1;"):]+`
CREATE TABLE pay (id SERIAL PRIMARY KEY, account TEXT, amount DECIMAL(8,2), note TEXT, changed TIMESTAMPTZ);
CREATE TABLE bid (id INTEGER PRIMARY KEY, offer INTEGER NOT NULL);
READ RULE ON bid (id) FOR PUBLIC;
READ RULE ON bid FOR PUBLIC WHERE id = 2;
READ RULE ON pay FOR PUBLIC WHERE account = @caller;`)
	m.is(state(err), "<nil>")
	m.exec("", "INSERT INTO pay (account, amount) VALUES ('"+me+"', 100), ('eve', 200)")
	c := m.user("excel", "market")
	for _, step := range []struct {
		sql, want string
		args      []any
	}{
		{"UPDATE pay p SET amount = p.amount * 1.1, changed = now() WHERE 1 / (amount - 200) < 0", "UPDATE 1", nil},
		{"UPDATE pay SET note = upper($1) WHERE id = $2", "UPDATE 0", []any{"mine", 2}},
		{"BEGIN", "BEGIN", nil},
		{"SELECT * FROM pay FOR UPDATE", "SELECT 1", nil},
		{"INSERT INTO pay (account, amount) SELECT $1, sum(amount) FROM pay RETURNING id", "INSERT 0 1", []any{me}},
		{"INSERT INTO pay (id, note) VALUES (1, 'n') ON CONFLICT (id) DO UPDATE SET note = excluded.note", "INSERT 0 1", nil},
		{"DELETE FROM pay WHERE id IN ($1, $2) OR note LIKE 'x%'", "DELETE 1", []any{1, 2}},
		{"SELECT * FROM pay", "SELECT 1", nil},
		{"COMMIT", "COMMIT", nil},
		{"WITH d AS (DELETE FROM pay RETURNING *) INSERT INTO pay SELECT * FROM d", "INSERT 0 1", nil},
		{"WITH u AS (UPDATE pay SET note = 'm' RETURNING id) SELECT id FROM u UNION ALL SELECT id FROM pay", "SELECT 2", nil},
	} {
		if tag, err := c.Exec(ctx, step.sql, step.args...); err != nil || tag.String() != step.want {
			t.Errorf("%s: %v, %v, want %s", step.sql, tag, err, step.want)
		}
	}
	if _, err := c.Exec(ctx, "WITH d AS (DELETE FROM pay) INSERT INTO pay (note) VALUES ('n')"); err == nil || !strings.Contains(err.Error(), "0A000") {
		t.Errorf("a write of selected keys: %v", err)
	}
	if _, err := c.Exec(ctx, "TRUNCATE pay"); err == nil || !strings.Contains(err.Error(), "cannot truncate pay") {
		t.Errorf("TRUNCATE of a table with hidden rows: %v", err)
	}
	_, err = c.Exec(ctx, "INSERT INTO pay (id, note) VALUES (2, 'n') ON CONFLICT (id) DO UPDATE SET note = excluded.note")
	if err == nil || !strings.Contains(err.Error(), "cannot change a row of pay") || !strings.Contains(err.Error(), "42501") {
		t.Errorf("an upsert of a hidden row: %v", err)
	}
	if _, err := c.Exec(ctx, "SELECT @caller"); err == nil || !strings.Contains(err.Error(), "the query has 1 parameters") {
		t.Errorf("a system value in a query: %v", err)
	}
	m.is(one(c, "SELECT amount::text FROM pay"), "110.00")

	m.exec("", "INSERT INTO bid VALUES (1, 5), (2, 6)")
	m.is(one(c, "SELECT id::text FROM bid ORDER BY offer LIMIT 1"), "2") // a hidden cell sorts last, like any NULL

	for _, sql := range []string{"UPDATE bid SET id = 1 WHERE id = 2", "UPDATE bid SET offer = NULL WHERE id = 2", "INSERT INTO pay (id) VALUES (2)"} {
		if failure := failureOf(t, c.PgConn(), sql); strings.Contains(failure.Detail, "(") {
			t.Errorf("%s shows values: %s", sql, failure.Detail)
		}
	}
}

package pgwire_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func TestErrorsNameTheLimit(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := newBranches(t, "CREATE TABLE t (k text PRIMARY KEY, a text, n numeric, w numeric(65,30)); INSERT INTO t VALUES ('a', repeat('x', 2000), 1e30)")
	const digits = " exceeds a limit: a stored numeric can have at most 38 digits"
	var columns []string
	for i := range 1001 {
		columns = append(columns, fmt.Sprintf("c%d int", i))
	}

	for sql, want := range map[string]string{
		"UPDATE t SET n = n * n":                                   `a value for column "n" of relation "t"` + digits,
		"INSERT INTO t (k, w) VALUES ('b', 1e9 + 1e-30)":           `a value for column "w" of relation "t"` + digits,
		"ALTER TABLE t ALTER a TYPE numeric USING n * n":           `a value for column "a" of relation "t"` + digits,
		"ALTER TABLE t ALTER n SET DEFAULT 1e40":                   `the default of column "n"` + digits,
		"UPDATE t SET k = a":                                       `the UPDATE on relation "t" exceeds a limit: a key of t can have at most 1024 bytes`,
		"UPDATE t SET n = 1 RETURNING repeat(a, 40)":               "outside a transaction, RETURNING can give at most 64 KiB",
		"CREATE TABLE wide (" + strings.Join(columns, ", ") + ")":  "the change of the schema exceeds a limit: too many columns on wide: the limit is 1000 (",
		"UPDATE t SET a = k" + strings.Repeat(" || k", 250):        "more than 200 open parentheses, where each operator in a chain counts as one (",
		"SELECT 1" + strings.Repeat(" UNION SELECT n FROM t", 600): "the statement exceeds a limit: its subqueries, set operations or expressions are nested too deeply",
	} {
		_, err := b.main.conn.Exec(ctx, sql).ReadAll()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: %v, want %s", sql, err, want)
		}
	}
}

func TestActionsOfForeignKeys(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := newBranches(t, `CREATE TABLE reply (id int PRIMARY KEY, parent int REFERENCES reply ON DELETE CASCADE);
		INSERT INTO reply SELECT n, nullif(n - 1, 0) FROM generate_series(1, 40) n;
		CREATE TABLE vote (reply int REFERENCES reply ON DELETE RESTRICT ON UPDATE RESTRICT); INSERT INTO vote VALUES (40)`)
	const (
		tooDeep    = `the DELETE on relation "reply" exceeds a limit: cascades of foreign keys and triggers can be nested at most 16 levels deep`
		restricted = `violates foreign key constraint "vote_reply_fkey" on table "vote" (SQLSTATE 23503)`
	)
	for sql, want := range map[string]string{
		"DELETE FROM reply WHERE id = 1":                   tooDeep,
		"DELETE FROM reply WHERE id = 1; SELECT 1":         tooDeep,
		"DELETE FROM reply WHERE id = 40":                  restricted,
		"UPDATE reply SET id = 41 WHERE id = 40; SELECT 1": restricted,
	} {
		_, err := b.main.conn.Exec(ctx, sql).ReadAll()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", sql, err, want)
		}
	}
	b.main.gives("DELETE FROM vote; DELETE FROM reply WHERE id = 25; SELECT count(*) FROM reply", "24")
}

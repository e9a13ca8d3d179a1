package sqldriver_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
)

// The SQL port runs plain databases as this driver does, but with an account in the context.
func TestPlainWorkBeyondAMemoryBudget(t *testing.T) {
	s := newSite(t)
	budget := membudget.New(membudget.Options{Total: 4 << 20})
	ctx := membudget.With(t.Context(), budget.Open())
	conn, err := s.db.Conn(ctx)
	s.ok(err)
	defer conn.Close()

	const rows = " WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 150) SELECT zeroblob(10000) FROM n"
	for name, sql := range map[string]string{
		"a write on its own": "INSERT INTO t (n)" + rows,
		"a transaction":      "BEGIN; INSERT INTO t (n) VALUES (1); INSERT INTO t (n)" + rows,
		"a long value":       "UPDATE t SET n = length(randomblob(5000000))",
	} {
		if _, err := conn.ExecContext(ctx, sql); !fault.IsOverBudget(err) {
			t.Errorf("%s: %v", name, err)
		}
		_, _ = conn.ExecContext(ctx, "COMMIT") // it fails in any case
		if got := s.rows(s.db, "SELECT count(*) + sum(n) FROM t"); got != "1" {
			t.Errorf("%s has left rows: %s", name, got)
		}
		if held := budget.Usage().Held; held > 512<<10 {
			t.Errorf("%s keeps %d bytes", name, held)
		}
	}
	_, err = conn.ExecContext(ctx, "INSERT INTO t (n) VALUES (1)")
	s.ok(err)
}

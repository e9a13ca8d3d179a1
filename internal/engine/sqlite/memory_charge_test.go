package sqlite

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
)

func openForClient(t *testing.T) *Conn {
	c, err := Open(":memory:", Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestChargeRefusesAndReleases(t *testing.T) {
	const series = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20000) "
	budget := membudget.New(membudget.Options{Total: 4 << 20})
	for name, sql := range map[string]string{
		"a long value":      "SELECT length(randomblob(5000000))",
		"the copy of a row": "SELECT zeroblob(2000000)",
		"a sort":            series + "SELECT randomblob(500) FROM n ORDER BY 1",
		"a temporary table": "CREATE TEMP TABLE t AS " + series + "SELECT randomblob(500) FROM n",
		"a syntax tree":     "SELECT 1 IN (1" + strings.Repeat(", 1", 100_000) + ")",
	} {
		c := openForClient(t)
		c.Charge(membudget.With(t.Context(), budget.Open()))
		st, _, err := c.Prepare(sql)
		if err == nil {
			err = st.Run()
		}
		if !fault.IsOverBudget(err) {
			t.Errorf("%s: %v", name, err)
		}
		if err := c.Exec("BEGIN; ROLLBACK"); err != nil {
			t.Errorf("after %s: %v", name, err)
		}
		c.Discharge()
		if held := budget.Usage().Held; held != 0 {
			t.Errorf("%s keeps %d bytes", name, held)
		}
	}
	if lostMemory.Load() {
		t.Error("a refusal counts as a failure of the allocator, which changes the verdict on long programs")
	}
}

// manyConstants returns a query that gives the sum of 1 to 3, and has n more constants.
func manyConstants(n int) string {
	var sql strings.Builder
	sql.WriteString("SELECT sum(CASE")
	for i := range n {
		fmt.Fprintf(&sql, " WHEN column1 = %d THEN column1", i)
	}
	return sql.String() + " END) FROM (VALUES (1), (2), (3))"
}

func TestCancellationStopsTheCodeGenerator(t *testing.T) {
	c := openForClient(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.SetAuthorizer(func(Action, string, string, string, string) Verdict { // SQLite asks it after parsing
		cancel()
		return Allow
	})
	c.Charge(ctx)
	if _, _, err := c.Prepare(manyConstants(5000)); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestALongQueryHasNoRegisterForEachConstant(t *testing.T) {
	if !knowsFactoringBit {
		t.Skip("this runs only with the SQLite version and on the processors that knowsFactoringBit names")
	}
	const constants = 5000
	st, _, err := openForClient(t).PrepareQuery(manyConstants(constants))
	if err != nil {
		t.Fatal(err)
	}
	if st.Registers() >= constants {
		t.Errorf("it has %d registers, so SQLite has compared all its constants", st.Registers())
	}
	if _, err := st.Step(); err != nil || st.Column(0) != int64(6) {
		t.Errorf("got %v, %v", st.Column(0), err)
	}
}

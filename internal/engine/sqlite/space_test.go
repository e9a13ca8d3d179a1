package sqlite

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// wide is a table r with the given number of rows of 1,000 bytes.
func wide(rows int) string {
	return fmt.Sprintf("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT %d), r AS (SELECT i, i || hex(zeroblob(500)) AS s FROM n) ", rows)
}

func bounded(t *testing.T) *Conn {
	t.Helper()
	c, err := Open(":memory:", Options{BoundTemporary: true})
	check(t, err)
	t.Cleanup(func() { check(t, c.Close()) })
	return c
}

// hold runs a query to its first row, so that it keeps its temporary files.
func hold(t *testing.T, c *Conn, sql string) (*Stmt, error) {
	t.Helper()
	st, _, err := c.Prepare(sql)
	check(t, err)
	_, err = st.Step()
	return st, err
}

func TestEveryKindOfTemporaryFileIsBounded(t *testing.T) {
	t.Setenv(limitVariable, "4")
	c := bounded(t)
	for _, sql := range []string{
		"SELECT s FROM r ORDER BY s",
		"SELECT count(*) FROM r GROUP BY s",
		"SELECT DISTINCT s FROM r",
		"SELECT s FROM r UNION SELECT 'x'",
		"SELECT 1 WHERE 'x' IN (SELECT s FROM r)",
		"SELECT max(s) OVER () FROM r",
		", m AS MATERIALIZED (SELECT s FROM r) SELECT count(s) FROM m",
	} {
		err := c.Exec(wide(20_000) + sql)
		if !fault.Is(err, "AG0570") || !strings.Contains(err.Error(), "limit of 4 MB") {
			t.Errorf("%s: %v", sql, err)
		}
		if c.space.used != 0 || shared.used != 0 {
			t.Errorf("%s: %d bytes stay reserved, %d in the process", sql, c.space.used, shared.used)
		}
		check(t, c.Exec(wide(800)+sql))
	}
	if err := c.Exec("CREATE TEMP TABLE kept AS " + wide(20_000) + "SELECT s FROM r"); !fault.Is(err, "AG0570") {
		t.Errorf("a temporary table: %v", err)
	}
}

func TestQueriesShareTheTemporarySpace(t *testing.T) {
	t.Setenv(limitVariable, "4")
	sort := wide(3500) + "SELECT s FROM r ORDER BY s"
	first, err := hold(t, bounded(t), sort)
	check(t, err)
	_, err = hold(t, bounded(t), sort)
	check(t, err)
	third := bounded(t)
	if err := third.Exec(sort); !fault.Is(err, "AG0571") || !strings.Contains(err.Error(), "8 MB for all") {
		t.Errorf("the third query: %v", err)
	}
	first.Finalize()
	check(t, third.Exec(sort))
}

func TestOneQueryAtATimeSortsADatabaseLargerThanTheLimit(t *testing.T) {
	tier.Slow(t)
	t.Setenv(limitVariable, "2")
	path := t.TempDir() + "/large"
	one, other := bounded(t), bounded(t)
	check(t, one.Exec("ATTACH '"+path+"' AS large; CREATE TABLE large.t AS "+wide(8000)+"SELECT s FROM r"))
	check(t, other.Exec("ATTACH '"+path+"' AS large"))
	const sort = "SELECT s FROM t ORDER BY s"
	running, err := hold(t, one, sort)
	check(t, err)
	if err := other.Exec(sort); !fault.Is(err, "AG0571") {
		t.Errorf("a second large sort: %v", err)
	}
	running.Finalize()
	check(t, other.Exec(sort))
	if err := other.Exec("SELECT a.s || b.s FROM t AS a, t AS b ORDER BY 1"); !fault.Is(err, "AG0570") {
		t.Errorf("a sort of all pairs: %v", err)
	}
}

func TestTheOperatorSetsTheTemporaryLimit(t *testing.T) {
	c, sort := bounded(t), wide(6000)+"SELECT s FROM r ORDER BY s"
	for limit, code := range map[string]string{"4": "AG0570", "4GB": "AG0102", "0": "AG0102"} {
		t.Setenv(limitVariable, limit)
		if err := c.Exec(sort); !fault.Is(err, code) {
			t.Errorf("with %s: %v, want %s", limit, err, code)
		}
	}
	t.Setenv(limitVariable, "10")
	check(t, c.Exec(sort))
}

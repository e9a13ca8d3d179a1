package pgwire_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestHintAfterOutOfGas runs a statement that needs too much gas for engine 1, and then does what the hint says.
func TestHintAfterOutOfGas(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m := openOn(t, 1)
	c := m.user("excel", "market")
	const rows = "WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT 60000) INSERT INTO sale SELECT n, 'tea' FROM c"
	_, err := c.Exec(ctx, rows)
	if e, ok := errors.AsType[*pgconn.PgError](err); !ok || !strings.Contains(e.Message, "the limit is 1000000") || !strings.Contains(e.Hint, "a range of keys in WHERE") {
		t.Errorf("got %#v", err)
	}
	if _, err := c.Exec(ctx, rows+" WHERE n <= 1000"); err != nil {
		t.Error(err)
	}
}

func TestWordsOfTheLedger(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	c := openOn(t, 1).user("excel", "market")
	for sql, want := range map[string]string{
		"UPDATE item SET price = 0": "CHECK would break: price > 0",
		"WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c) DELETE FROM item WHERE price IN (SELECT n FROM c)": "out of gas",
	} {
		if _, err := c.Exec(ctx, sql); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", sql, err, want)
		}
	}
}

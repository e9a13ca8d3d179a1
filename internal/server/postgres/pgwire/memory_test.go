package pgwire_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
)

func TestWorkBeyondTheMemoryBudget(t *testing.T) {
	tier.Slow(t)
	budget := membudget.New(membudget.Options{Total: 4 << 20})
	g := gateway.New(gateway.Options{Activity: activity.New(activity.Options{Memory: budget})})
	r, url := applicationPortBehind(t, g, succeeds(keys.New(nil)))
	c := succeeds(pgconn.Connect(ctx, url))
	defer c.Close(ctx)
	run := func(sql string) error { return c.Exec(ctx, sql).Close() }
	if err := run("CREATE TABLE t (id serial PRIMARY KEY, v text)"); err != nil {
		t.Fatal(err)
	}
	head := succeeds(r.Ledger().Resolve("main"))

	const rows = "INSERT INTO t (v) SELECT repeat('x', 10000) FROM generate_series(1, %d);"
	long := strings.Repeat("x", 2<<20)
	script := func(sql string) func() error { return func() error { return run(sql) } }
	for name, work := range map[string]func() error{
		"a transaction":      script("BEGIN;" + strings.Repeat(fmt.Sprintf(rows, 20), 10)),
		"a write in it":      script("BEGIN;" + fmt.Sprintf(rows, 200)),
		"a write on its own": script(fmt.Sprintf(rows, 200)),
		"a result":           script("SELECT repeat('x', 2000000) FROM (SELECT count(*) FROM t) n"),
		"an aggregate":       script("SELECT cardinality(array_agg(repeat('x', 10000))) FROM generate_series(1, 1000)"),
		"a syntax tree":      script("SELECT 1 IN (1" + strings.Repeat(",1", 20_000) + ")"),
		"a message":          script("SELECT '" + long + "'"),
		"a parameter": func() error {
			return c.ExecParams(ctx, "SELECT length($1::text)", [][]byte{[]byte(long)}, nil, nil, nil).Read().Err
		},
		"COPY": func() error {
			_, err := c.CopyFrom(ctx, strings.NewReader(strings.Repeat(long[:10000]+"\n", 200)), "COPY t (v) FROM STDIN")
			return err
		},
		"prepared statements": func() (err error) {
			for i := 0; i < 100 && err == nil; i++ {
				_, err = c.Prepare(ctx, fmt.Sprint("s", i), "SELECT 1 IN (1"+strings.Repeat(",1", 500)+")", nil)
			}
			return err
		},
		"cursors": func() error {
			err := run("BEGIN")
			for i := 0; i < 30 && err == nil; i++ {
				err = run(fmt.Sprintf("DECLARE c%d CURSOR FOR SELECT repeat(n::text, 200000) FROM generate_series(1, 2) n; MOVE 1 FROM c%[1]d", i))
			}
			return err
		},
	} {
		err := work()
		if refusal, _ := errors.AsType[*pgconn.PgError](err); refusal == nil || refusal.Code != "53200" || !strings.Contains(refusal.Message, "serve.memory") {
			t.Errorf("%s: %v", name, err)
		}
		for _, sql := range []string{"ROLLBACK", "DEALLOCATE ALL", "SELECT 1"} {
			if err := run(sql); err != nil {
				t.Fatalf("%s after %s: %v", sql, name, err)
			}
		}
		if held := budget.Usage().Held; held != 0 {
			t.Errorf("%s keeps %d bytes", name, held)
		}
	}

	if succeeds(r.Ledger().Resolve("main")) != head {
		t.Error("a refusal has made a block")
	}
	if err := run("BEGIN;" + fmt.Sprintf(rows, 20) + "COMMIT"); err != nil {
		t.Errorf("work within the budget: %v", err)
	}
}

package pgwire_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// TestWhichTransactionsReachNewRows merges a transaction into a branch that has got another row.
func TestWhichTransactionsReachNewRows(t *testing.T) {
	t.Parallel()
	const (
		alter    = "ALTER TABLE item ADD note text;"
		backfill = "UPDATE item SET cents = price * 100;"
		record   = "INSERT INTO django_migrations (name) VALUES ('cents') RETURNING id;"
	)
	for name, c := range map[string]struct {
		statements string
		reaches    bool
	}{
		"a migration with DDL":          {alter + backfill + record, true},
		"a migration of rows only":      {"UPDATE item SET cents = price * 100 WHERE cents IS NULL;" + record, true},
		"a generated key before":        {alter + "INSERT INTO item (price) VALUES (3) RETURNING id;" + backfill, true},
		"a query in a later part":       {backfill + alter + "SELECT count(*) FROM item;" + record, true},
		"a query before":                {"SELECT max(price) FROM item;" + alter + backfill + record, false},
		"a query that was rolled back":  {alter + "SAVEPOINT s; SELECT price FROM item; ROLLBACK TO s;" + backfill + record, false},
		"an UPDATE that returns rows":   {alter + "UPDATE item SET cents = price * 100 RETURNING price;" + record, false},
		"an INSERT that returns a read": {alter + "INSERT INTO item (price) SELECT max(price) FROM item RETURNING price;" + backfill, false},
		"no migration":                  {backfill + "INSERT INTO item (price) VALUES (3) RETURNING id;", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBranches(t, `CREATE TABLE item (id serial PRIMARY KEY, price int, cents int); INSERT INTO item (price) VALUES (1);
				CREATE TABLE django_migrations (id serial PRIMARY KEY, name text)`)
			b.fork("dev").runs("BEGIN;" + c.statements + "COMMIT")
			b.main.runs("INSERT INTO item (price) VALUES (2)")

			if c.reaches {
				b.merge("dev", "main")
				b.main.gives("SELECT cents FROM item WHERE price < 3 ORDER BY price", "100 200")
				return
			}
			if _, err := b.r.Merge(ctx, b.key, "dev", repo.MergeOptions{Into: "main"}); err != nil {
				t.Log("the merge stops:", err)
			}
			b.main.gives("SELECT cents IS NULL FROM item WHERE price = 2", "t")
		})
	}
}

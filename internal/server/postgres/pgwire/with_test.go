package pgwire_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// withBothLocks runs a test on a ledger that locks contracts, and on one that locks rows.
func withBothLocks(t *testing.T, schema string, test func(b branches)) {
	for name, rowLocks := range map[string]bool{"contracts": false, "rows": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			key := succeeds(keys.New(nil))
			r, url := applicationPortOf(t, key, func(u *pgwire.User) { u.RowLocks = rowLocks })
			b := branches{t, r, key, url, newMigrator(t, url)}
			b.main.gives(schema, "")
			test(b)
		})
	}
}

func TestWritesInWithAreRefused(t *testing.T) {
	t.Parallel()
	b := newBranches(t, `CREATE TABLE a (id int PRIMARY KEY, b int); CREATE TABLE b (id int PRIMARY KEY, a int REFERENCES a ON UPDATE CASCADE);
		CREATE TABLE c (id int); ALTER TABLE a ADD FOREIGN KEY (b) REFERENCES b; INSERT INTO a VALUES (1); INSERT INTO b VALUES (1, 1)`)
	for _, sql := range []string{
		"WITH d AS (DELETE FROM b) SELECT * FROM d",
		"SELECT * FROM (WITH d AS (DELETE FROM b RETURNING *) SELECT * FROM d) x",
		"CREATE VIEW v AS WITH d AS (DELETE FROM b RETURNING *) SELECT * FROM d",
		"DECLARE c CURSOR WITH HOLD FOR WITH d AS (DELETE FROM b RETURNING *) SELECT * FROM d",
		"EXPLAIN WITH d AS (DELETE FROM b RETURNING *) SELECT * FROM d",
		"WITH d AS (DELETE FROM b) UPDATE b SET a = NULL",
		"WITH d AS (DELETE FROM b RETURNING id) UPDATE b SET a = NULL WHERE id IN (SELECT id FROM d)",
		"WITH x AS (INSERT INTO a VALUES (2, 2)) INSERT INTO b VALUES (2, 2)",
		"WITH u AS (UPDATE a SET id = 5) UPDATE b SET id = 6",
		"WITH d AS (DELETE FROM b RETURNING id) INSERT INTO c SELECT id FROM d RETURNING (SELECT count(*) FROM b)",
	} {
		b.main.gives(sql, "0A000")
	}
	b.main.gives("SELECT * FROM a; SELECT * FROM b", "1| 1|1")
}

// TestMergeOfWritesInWith changes on main the value that a statement on a branch has passed from one part to another.
func TestMergeOfWritesInWith(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const schema = "CREATE TABLE stock (id int PRIMARY KEY, n int); CREATE TABLE archive (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 10), (2, 20), (3, 30)"
	const total = "SELECT (SELECT sum(n) FROM stock) + (SELECT coalesce(sum(n), 0) FROM archive)"
	for name, sql := range map[string]string{
		"returned": "WITH d AS (DELETE FROM stock WHERE id = 1 RETURNING *) INSERT INTO archive SELECT * FROM d",
		"selected": "WITH u AS (UPDATE stock SET n = n + 1 WHERE id = 1) UPDATE stock SET n = n - 1 WHERE id = 2",
		"snapshot": "WITH u AS (UPDATE stock SET n = 0 WHERE id = 1 RETURNING id) INSERT INTO archive SELECT stock.* FROM stock JOIN u USING (id)",
		"locked":   "WITH s AS (SELECT * FROM stock WHERE id = 1 FOR UPDATE), d AS (DELETE FROM stock USING s WHERE stock.id = s.id) INSERT INTO archive SELECT * FROM s",
	} {
		t.Run(name, func(t *testing.T) {
			withBothLocks(t, schema, func(b branches) {
				b.fork("unrelated").runs(strings.ReplaceAll(sql, "id = 1", "id = 3"))
				b.main.runs("UPDATE stock SET n = n + 1 WHERE id = 1")
				b.merge("unrelated", "main")
				b.main.gives(total, "61")

				b.fork("dev").runs(sql)
				b.main.runs("UPDATE stock SET n = n + 100 WHERE id < 3")
				if _, err := b.r.Merge(ctx, b.key, "dev", repo.MergeOptions{Into: "main"}); err != nil {
					b.Log("the merge stops:", err)
				}
				b.main.gives(total, "261")
			})
		})
	}
}

func TestConcurrentWritesInWith(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const workers, rounds = 4, 5
	const schema = `CREATE TABLE job (id int PRIMARY KEY, taken bool NOT NULL DEFAULT false); CREATE TABLE done (job int);
		CREATE TABLE account (id int PRIMARY KEY, n int); INSERT INTO account VALUES (1, 0), (2, 0); INSERT INTO job SELECT generate_series(1, 100)`
	const next = "WITH next AS (SELECT id FROM job WHERE NOT taken ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)"
	const take = "UPDATE job SET taken = true FROM next WHERE job.id = next.id RETURNING job.id"
	withBothLocks(t, schema, func(b branches) {
		var all sync.WaitGroup
		for range workers {
			m := newMigrator(b.T, b.url)
			all.Go(func() {
				for range rounds {
					m.gives(next+", taken AS ("+take+") INSERT INTO done SELECT id FROM taken", "")
					m.gives("WITH u AS (UPDATE account SET n = n - 1 WHERE id = 1) UPDATE account SET n = n + 1 WHERE id = 2", "")
				}
			})
		}
		all.Wait()

		const n = workers * rounds
		b.main.gives("SELECT count(*), count(DISTINCT job), (SELECT count(*) FROM job WHERE taken) FROM done", fmt.Sprintf("%d|%[1]d|%[1]d", n))
		b.main.gives("SELECT n FROM account ORDER BY id", fmt.Sprint(-n, " ", n))
		b.main.gives(next+" "+take, fmt.Sprint(n+1))
	})
}

func TestWithPassesMoreThanOneArgumentHolds(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := newBranches(t, `CREATE TABLE live (id int PRIMARY KEY, body text); CREATE TABLE archive (LIKE live);
		INSERT INTO live SELECT i, repeat('x', 1000000) FROM generate_series(1, 3) i`)
	b.main.runs("WITH moved AS (DELETE FROM live RETURNING *) INSERT INTO archive SELECT * FROM moved")
	b.main.gives("SELECT count(*), sum(length(body)), (SELECT count(*) FROM live) FROM archive", "3|3000000|0")
}

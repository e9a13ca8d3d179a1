package repo_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/repo"
)

const tillSource = `DIALECT 2;
CREATE TABLE till (id INTEGER PRIMARY KEY, n INTEGER NOT NULL CHECK (n >= 0));
CREATE TABLE seat (id INTEGER PRIMARY KEY, n INTEGER UNIQUE);
CREATE TABLE pair (a INTEGER, b INTEGER, n INTEGER, PRIMARY KEY (a, b));
CREATE TABLE watched (id INTEGER PRIMARY KEY, n INTEGER);
CREATE TRIGGER noted AFTER UPDATE ON watched BEGIN DELETE FROM till WHERE n = 11; END;
`

func tills(t *testing.T) *story {
	s := begin(t, fixed(1))
	s.deploy("", "tills", tillSource)
	s.inOne("main", "INSERT INTO till VALUES (1, 10), (2, 10), (3, 10), (4, 10)", "INSERT INTO seat VALUES (1, 1)", "INSERT INTO pair VALUES (1, 1, 1)", "INSERT INTO watched VALUES (1, 1)")
	return s
}

func (s *story) transaction() *repo.Transaction { return sure(s.Begin("main", s.Ledger().Owner())) }

// committing runs a statement, and stops its COMMIT before the call is queued.
func (s *story) committing(sql string) (finish func()) {
	tx := s.transaction()
	s.in(tx, sql)
	call, _, err := tx.Call(s.Repository)
	return func() {
		defer tx.Rollback()
		sure(s.Call(ctx, s.key, sure(call, err)))
	}
}

func TestATransactionPassesACommitOnlyOnOtherRows(t *testing.T) {
	t.Parallel()
	s := tills(t)
	for _, sql := range []string{
		"UPDATE till SET n = 1 WHERE id = 1",
		"UPDATE till SET n = n WHERE id = 1",
		"UPDATE till SET n = -1 WHERE id = 1",
		"UPDATE till SET n = 1 WHERE id = 2 OR n = 99",
		"UPDATE till SET n = 1 + (SELECT max(n) FROM till) WHERE id = 2",
		"WITH x AS (SELECT n FROM till) UPDATE till SET n = 1 WHERE id = 2 AND n IN x",
		"UPDATE till SET n = 1 + 0 * random() WHERE id = 2",
		"UPDATE till SET id = 9 WHERE id = 2",
		"UPDATE seat SET n = 2 WHERE id = 1",
		"UPDATE pair SET n = 2 WHERE a = 1",
		"UPDATE watched SET n = 2 WHERE id = 1",
		"DELETE FROM till WHERE id = 2",
		"SELECT n FROM till",
	} {
		finish, tx := s.committing("UPDATE till SET n = n + 2 WHERE id = 1"), s.transaction()
		s.in(tx, "UPDATE pair SET n = n + 2 WHERE a = 1 AND b = 1")
		soon, cancel := context.WithTimeout(ctx, 30*time.Millisecond)
		if _, err := tx.Query(soon, s.Repository, sql); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s has not waited: %v", sql, err)
		}
		cancel()
		finish()
		tx.Rollback()
	}
}

func TestATransactionCatchesUpWithTheCommitsThatItHasPassed(t *testing.T) {
	t.Parallel()
	s := tills(t)
	first, second, tx := s.committing("UPDATE till SET n = 1 WHERE id = 1"), s.committing("UPDATE till SET n = 2 WHERE id = 2"), s.transaction()
	s.in(tx, "UPDATE till SET n = 3 WHERE id = 3")
	savepoint := *tx
	second()
	first()
	s.gives(s.in(tx, "UPDATE till SET n = n + 5 WHERE id = 1 RETURNING n"), "[[6]]")
	*tx = savepoint
	s.in(tx, "UPDATE till SET n = 4 + 0 * random() WHERE id = 4")
	s.gives(s.in(tx, "SELECT n FROM till ORDER BY id"), "[[1] [2] [3] [4]]")
	sure(tx.Commit(ctx, s.Repository, s.key))
	s.verify()
}

func TestATransactionThatHasPassedACommitLosesNoMergedUpdate(t *testing.T) {
	t.Parallel()
	s := tills(t)
	s.branch("eu")
	s.inOne("eu", "UPDATE till SET n = 50 WHERE id = 2")
	finish, tx := s.committing("UPDATE till SET n = 1 WHERE id = 1"), s.transaction()
	s.gives(s.in(tx, "UPDATE till SET n = n + 1 WHERE id = 2 RETURNING n"), "[[11]]")
	finish()
	repo.MergeBehindWriters(t, s.Repository, s.key, "eu")
	s.in(tx, "UPDATE till SET n = 11 + 0 * random() WHERE id = 3")
	if _, err := tx.Commit(ctx, s.Repository, s.key); code(err) != "AG0444" {
		t.Errorf("got %v", err)
	}
}

// RETURNING makes each COMMIT check the values that its statements have seen.
func TestNoTransactionOnFewRowsFails(t *testing.T) {
	t.Parallel()
	s, first := tills(t), seed.New(t)
	var clients sync.WaitGroup
	for client := range uint64(8) {
		random := rand.New(rand.NewPCG(first, client))
		update := func() string {
			return fmt.Sprintf("UPDATE till SET n = n + 1 WHERE id = %d RETURNING n", 1+random.IntN(4))
		}
		clients.Go(func() {
			for range 25 {
				switch random.IntN(8) {
				case 0:
					s.inOne("main", update(), "SELECT sum(n) FROM till", update())
				case 1:
					sure(s.Exec(ctx, s.key, "main", update()))
					s.inOne("main", update())
				default:
					s.inOne("main", update(), update())
				}
			}
		})
	}
	clients.Wait()
	s.gives(s.in(s.transaction(), "SELECT sum(n) FROM till"), "[[440]]")
	s.verify()
}

func TestATransactionOfPlainWritesIsNotTried(t *testing.T) {
	s := tills(t)
	tx := s.transaction()
	s.in(tx, "UPDATE till SET n = n + 1")
	s.in(tx, "DELETE FROM till WHERE id < 3 RETURNING n")
	if n := testing.AllocsPerRun(100, func() { _, _, _ = tx.Call(s.Repository) }); n > 40 {
		t.Errorf("its call takes %v allocations", n)
	}
	sure(tx.Commit(ctx, s.Repository, s.key))
}

func TestAStatementIsRewrittenOnceForEachVersion(t *testing.T) {
	s := tills(t)
	s.branch("eu")
	sure(s.Exec(ctx, s.key, "eu", "ALTER TABLE till RENAME COLUMN n TO cash"))
	for i, x := range [][2]string{{"main", "n"}, {"eu", "cash"}, {"main", "n"}, {"main", "n"}} {
		call := sure(s.Typed(ctx, x[0], fmt.Sprintf("INSERT INTO till VALUES (%d, ?)", i), int64(7)))
		if got, want := fmt.Sprint(call.Action, call.Args), fmt.Sprintf("INSERT INTO till (id, %s) VALUES (:p1, :p2);map[p1:%d p2:7]", x[1], i); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if n := testing.AllocsPerRun(100, func() { sure(s.Typed(ctx, "main", "UPDATE tills.till SET n = n + 1 WHERE id = 2")) }); n > 40 {
		t.Errorf("a repeated statement takes %v allocations", n)
	}
}

// Transactions that follow one another share a workspace, and mostly one transaction of SQLite.
func TestATransactionSeesOnlyWhatThoseBeforeItHaveCommitted(t *testing.T) {
	t.Parallel()
	s, random := tills(t), rand.New(rand.NewPCG(seed.New(t), 0))
	contracts := []string{"north", "south"}
	for _, name := range contracts {
		s.deploy("", name, "DIALECT 2; CREATE TABLE jar (id INTEGER PRIMARY KEY, n INTEGER NOT NULL CHECK (n >= 0), label TEXT);")
		s.inOne("main", "INSERT INTO "+name+".jar (id, n) VALUES (0, 0), (1, 0), (2, 0)")
	}
	var committed [2][3]int
	for round := range 150 {
		c, tx := round/50%2, s.transaction()
		table, jars := contracts[c]+".jar", committed[c]
		add := func() {
			id := random.IntN(3)
			jars[id]++
			s.gives(s.in(tx, fmt.Sprintf("UPDATE %s SET n = n + 1 WHERE id = %d RETURNING n", table, id)), fmt.Sprint([][]int{{jars[id]}}))
		}
		switch add(); round % 50 {
		case 3:
			s.gives(s.in(tx, "SELECT sum(n) FROM "+table), fmt.Sprint([][]int{{jars[0] + jars[1] + jars[2]}}))
		case 6, 12:
			if _, err := tx.Query(ctx, s.Repository, "UPDATE "+table+" SET n = 1 - id"); err == nil {
				t.Fatal("a jar has less than nothing")
			}
		}
		if add(); random.IntN(3) > 0 {
			sure(tx.Commit(ctx, s.Repository, s.key))
			committed[c] = jars
		}
		switch tx.Rollback(); round % 50 {
		case 9:
			sure(s.Exec(ctx, s.key, "main", fmt.Sprintf("ALTER TABLE %s ADD COLUMN c%d INTEGER DEFAULT 7", table, round)))
		case 15:
			sure(s.Exec(ctx, s.key, "main", "UPDATE "+table+" SET n = 5"))
			committed[c] = [3]int{5, 5, 5}
		}
	}
	s.verify()
}

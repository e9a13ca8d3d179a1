package repo_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/repo"
)

func (s *story) transactionWith(level repo.Isolation) *repo.Transaction {
	tx := s.transaction()
	tx.SetIsolation(level)
	return tx
}

// insertTills returns an INSERT of n tills.
func insertTills(first, n int) string {
	return fmt.Sprintf("WITH RECURSIVE c(i) AS (SELECT %d UNION ALL SELECT i + 1 FROM c WHERE i < %d) INSERT INTO till SELECT i, 1 FROM c", first, first+n-1)
}

func TestALongTransactionPaysOnlyForTheRowsOfOthers(t *testing.T) {
	s := tills(t)
	s.inOne("main", insertTills(10, 8))
	long, next := s.transactionWith(repo.ReadCommitted), 100
	insert := func(n int) {
		s.gives(s.in(long, insertTills(next, n)), "[]")
		next += n
	}

	// In a round, more transactions are open than there are workspaces.
	round := func() {
		var others []*repo.Transaction
		for i := range 8 {
			tx := s.transactionWith([]repo.Isolation{repo.ReadCommitted, repo.RepeatableRead}[min(i, 1)])
			s.gives(s.in(tx, fmt.Sprint("UPDATE till SET n = n + 1 WHERE id = ", 10+i)), "[]")
			others = append(others, tx)
		}
		for _, tx := range others {
			sure(tx.Commit(ctx, s.Repository, s.key))
			insert(1)
		}
	}
	bytesOfRound := func() uint64 {
		round()
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		round()
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}

	insert(1000)
	small := bytesOfRound()
	insert(19_000)
	large := bytesOfRound()
	t.Logf("a round allocates %d bytes beside 1,000 rows, and %d beside 20,000", small, large)
	if large > small*3/2 {
		t.Error("its cost grows with the log")
	}

	s.gives(s.in(long, "SELECT count(*), sum(n) FROM till WHERE id >= 10"), "[[20040 20072]]")
	sure(long.Commit(ctx, s.Repository, s.key))
	s.gives(s.in(s.transaction(), "SELECT count(*), sum(n) FROM till WHERE id >= 10"), "[[20040 20072]]")
}

func TestAMergeThatCollidesWithAnOpenTransactionFailsIt(t *testing.T) {
	t.Parallel()
	s := tills(t)
	for i, x := range []struct{ own, merged string }{
		{"UPDATE till SET n = 1 WHERE id = 1", "UPDATE till SET n = n + 2 WHERE id = 1"},
		{"INSERT INTO till VALUES (:n, 1)", "INSERT INTO till VALUES (:n, 2)"},
		{"INSERT INTO seat VALUES (:n, :n)", "INSERT INTO seat VALUES (:n + 1, :n)"},
	} {
		for j, padding := range []int{1, 1000} {
			for k, goesOn := range []bool{true, false} {
				n := fmt.Sprint(10 + 8*i + 4*j + 2*k)
				with := strings.NewReplacer(":n", n).Replace
				s.branch("b" + n)
				s.inOne("b"+n, with(x.merged))

				tx := s.transactionWith(repo.ReadCommitted)
				s.gives(s.in(tx, insertTills(1000, padding))+s.in(tx, with(x.own)), "[][]")
				repo.MergeBehindWriters(t, s.Repository, s.key, "b"+n)
				if goesOn {
					s.gives(s.in(tx, "UPDATE till SET n = 0 WHERE id = 2"), "AG0444")
					s.gives(s.in(tx, "SELECT count(*) FROM seat"), "AG0444")
				}
				if _, err := tx.Commit(ctx, s.Repository, s.key); code(err) != "AG0444" {
					t.Errorf("%s after %d rows commits with %v", x.own, padding, err)
				}
				tx.Rollback()

				after := s.transactionWith(repo.ReadCommitted)
				s.in(after, "UPDATE till SET n = 0 WHERE id = 3")
				s.gives(s.in(after, "SELECT count(*) FROM till WHERE id >= 1000 OR n < 2"), "[[1]]")
				after.Rollback()
			}
		}
	}
	s.verify()
}

// Each client writes its own rows, so none waits. It must see these as it has written them, and the others as they were last committed.
func TestTransactionsThatShareWorkspacesSeeTheirOwnRows(t *testing.T) {
	t.Parallel()
	const clients, rows = 6, 24
	s, random := tills(t), rand.New(rand.NewPCG(seed.New(t), 0))
	s.inOne("main", "DELETE FROM till")
	sure(s.Exec(ctx, s.key, "main", "CREATE TABLE tills.note (id INTEGER PRIMARY KEY, body TEXT)"))

	type client struct {
		tx      *repo.Transaction
		written map[int]int // -1 for a deleted row
	}
	var open, saved [clients]client
	committed := map[int]int{}
	for step := range 600 {
		who := random.IntN(clients)
		c := &open[who]
		if c.tx == nil {
			*c, saved[who] = client{s.transactionWith(repo.ReadCommitted), map[int]int{}}, client{}
		}
		seen := maps.Clone(committed)
		maps.Copy(seen, c.written)
		maps.DeleteFunc(seen, func(_, n int) bool { return n < 0 })

		some, own := random.IntN(rows), who+clients*random.IntN(rows/clients)
		switch random.IntN(16) {
		case 0, 1, 2, 3:
			c.written[own] = step
			s.gives(s.in(c.tx, "INSERT INTO till VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET n = excluded.n", own, step), "[]")
		case 4:
			c.written[own] = -1
			s.gives(s.in(c.tx, "DELETE FROM till WHERE id = ?", own), "[]")
		case 5: // the log becomes long, or gets rows of another table
			size := []int{1, 20_000}[random.IntN(2)]
			s.gives(s.in(c.tx, "INSERT INTO note VALUES (?, ?)", step, strings.Repeat("x", size)), "[]")
		case 6, 7, 8, 9:
			want := "[]"
			if n, exists := seen[some]; exists {
				want = fmt.Sprintf("[[%d]]", n)
			}
			s.gives(s.in(c.tx, "SELECT n FROM till WHERE id = ?", some), want)
		case 10, 11:
			ids := slices.DeleteFunc(slices.Collect(maps.Keys(seen)), func(id int) bool { return id < some || id > some+3 })
			s.gives(s.in(c.tx, "SELECT count(*) FROM till WHERE id BETWEEN ? AND ?", some, some+3), fmt.Sprintf("[[%d]]", len(ids)))
		case 12:
			copied := *c.tx
			saved[who] = client{&copied, maps.Clone(c.written)}
		case 13:
			if saved[who].tx != nil {
				*c.tx, c.written = *saved[who].tx, maps.Clone(saved[who].written)
				c.tx.ReleaseLaterLocks()
			}
		default:
			if random.IntN(4) > 0 {
				sure(c.tx.Commit(ctx, s.Repository, s.key))
				committed = seen
			}
			c.tx.Rollback()
			c.tx = nil
		}
	}
	s.verify()
}

func TestAQueryWithASmallResultNeedsNoTrial(t *testing.T) {
	s := tills(t)
	s.inOne("main", insertTills(100, 200))
	for _, x := range []struct {
		query string
		rows  int
		tries string // for each call: whether it is signed without a trial
	}{
		{"SELECT n FROM till WHERE id = 1", 1, "[true]"},
		{"SELECT n FROM till WHERE id = 99", 0, "[true]"},
		{"SELECT id, 'a' || n, NULL FROM till WHERE id < 5 ORDER BY id DESC", 4, "[true]"},
		{"SELECT n > 10, n / 3.0 FROM till WHERE id = 1", 1, "[true false]"}, // a contract gives these values other types
		{"SELECT id FROM till WHERE id >= 100", 200, "[false]"},
	} {
		tx := s.transaction()
		for range 2 {
			s.in(tx, "UPDATE till SET n = n + 1 WHERE id = 1")
			rows, read := sure(tx.Query(ctx, s.Repository, x.query)), map[string]bool{}
			for rows.Next() {
				read[fmt.Sprint(rows.Values())] = true
			}
			if err := errors.Join(rows.Err(), rows.Close()); err != nil || len(read) != x.rows {
				t.Errorf("%s gives %d different rows: %v", x.query, len(read), err)
			}
		}

		afterTrial, _, err := tx.Call(s.Repository)
		sure(afterTrial, err)
		var tries []bool
		var last repo.Call
		_, _, err = tx.CommitBy(s.Repository, func(call repo.Call) (repo.Result, error) {
			tries, last = append(tries, call.IsFirstTry()), call
			return s.Call(ctx, s.key, call)
		})
		if err != nil || fmt.Sprint(tries) != x.tries {
			t.Errorf("%s has the tries %v, want %s: %v", x.query, tries, x.tries, err)
		}
		if len(last.Preconditions) != 1 || !reflect.DeepEqual(last.Preconditions, afterTrial.Preconditions) {
			t.Errorf("%s has the preconditions %v, and after a trial %v", x.query, last.Preconditions, afterTrial.Preconditions)
		}
	}
	s.verify()
}

package repo_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// during has fn run while a transaction of a call on main is under way. It fails the
// test where fn waits for the block.
func (s *story) during(c repo.Call, fn func()) {
	s.Helper()
	var begun atomic.Bool
	s.Observe(func(sqlcontract.Step) {
		if begun.Swap(true) {
			return // another transaction, of fn
		}
		done := make(chan struct{})
		go func() { defer close(done); fn() }()
		select {
		case <-done:
		case <-time.After(20 * time.Second):
			s.Error("it waits for the block that is being made")
		}
	})
	defer s.Observe(nil)
	if _, err := s.Call(ctx, s.key, c); err != nil {
		s.Fatal(err)
	}
}

func addPerson(branch string, id int) repo.Call {
	return repo.Call{Contract: "people", Action: "add", Branch: branch, Args: args{"id": int64(id), "name": fmt.Sprint("person ", id), "note": ""}}
}

// TestReadersSeeTheStateBeforeTheBlock: who reads while a block is made does not wait,
// and rows and history are of the head before it.
func TestReadersSeeTheStateBeforeTheBlock(t *testing.T) {
	s := begin(t, fixed(91))
	s.deploy("", "people", people)
	s.call("", "people", "add", args{"id": int64(1), "name": "Bob Builder", "note": ""})
	const count = "SELECT (SELECT count(*) FROM people.person), (SELECT max(number) FROM log())"
	s.during(addPerson("", 2), func() {
		s.same("during the block", s.lines("", count), []string{"1 2"})
		if _, err := s.Ledger().Contracts(""); err != nil {
			t.Error(err)
		}
		if _, err := s.Plan(ctx, "", "people", people); err != nil {
			t.Error(err)
		}
		if _, err := s.Status(); err != nil {
			t.Error(err)
		}
	})
	s.same("after it", s.lines("", count), []string{"2 3"})
}

// TestBranchesDoNotWaitForOneAnother: a block of one branch is made while that of
// another one is under way, and a branch can be made, too.
func TestBranchesDoNotWaitForOneAnother(t *testing.T) {
	s := begin(t, fixed(92))
	s.deploy("", "people", people)
	s.branch("left")
	s.during(addPerson("main", 1), func() {
		if _, err := s.Call(ctx, s.key, addPerson("left", 2)); err != nil {
			t.Error(err)
		}
		if _, err := s.CreateBranch("right", "left", s.key, false); err != nil {
			t.Error(err)
		}
	})
	for branch, want := range map[string]string{"main": "1", "left": "2", "right": "2"} {
		s.same(branch, s.lines(branch, "SELECT id FROM people.person"), []string{want})
	}
}

// TestManyAtOnce has goroutines write on several branches, merge, read old and new states, change names and
// the directory, write states and remove garbage. All that was answered is there, and the ledger is sound.
func TestManyAtOnce(t *testing.T) {
	tier.Slow(t)
	s := begin(t, repo.Options{}.Losing(fixed(1).Loses()))
	s.deploy("", "people", people)
	branches := []string{"main", "a", "b"}
	s.branch("a")
	s.branch("b")
	s.branch("merged")
	const each = 12
	var all sync.WaitGroup
	do := func(what string, n int, fn func(i int) error) {
		all.Add(1)
		go func() {
			defer all.Done()
			for i := range n {
				if err := fn(i); err != nil {
					t.Errorf("%s %d: %v", what, i, err)
					return
				}
			}
		}()
	}
	for at, name := range branches {
		for g := range 2 {
			do("calls on "+name, each, func(i int) error {
				_, err := s.Call(ctx, s.key, addPerson(name, at*1000+g*100+i))
				return err
			})
		}
		do("queries of "+name, 2*each, func(int) error {
			rows, err := s.Query(ctx, name, "SELECT (SELECT count(*) FROM people.person) = (SELECT count(*) FROM txs() WHERE kind = 'call')")
			if err != nil {
				return err
			}
			defer rows.Close()
			if rows.Next() && rows.Values()[0] != int64(1) {
				return fmt.Errorf("the rows are not of the block that log() names")
			}
			return rows.Err()
		})
	}
	do("branches", each, func(i int) error {
		name := fmt.Sprint("other", i)
		_, err := s.CreateBranch(name, "a", s.key, false)
		if err == nil {
			_, err = s.Call(ctx, s.key, addPerson(name, 9000+i))
		}
		if err == nil && i%2 == 0 {
			err = s.DeleteBranch(name, true)
		}
		return err
	})
	do("merges", 3, func(i int) error {
		_, err := s.Merge(ctx, s.key, "b", repo.MergeOptions{Into: "merged", Consistent: i%2 == 1})
		return err
	})
	do("garbage", 3, func(int) error {
		_, err := s.Collect(ctx, true, false)
		return errors.Join(err, s.Ledger().States().Save())
	})
	do("old states", each, func(i int) error {
		rows, err := s.Query(ctx, fmt.Sprintf("main~%d", i%2), "SELECT count(*) FROM aergo_contract.current")
		if err != nil {
			return err
		}
		return rows.Close()
	})
	do("tags", 4, func(i int) error {
		_, err := s.Tag(ctx, s.key, fmt.Sprint("v", i), "main", "")
		return err
	})
	all.Wait()
	for _, name := range branches {
		s.same(name, s.lines(name, "SELECT count(*) FROM people.person"), []string{fmt.Sprint(2 * each)})
	}
	if _, err := s.Verify(ctx, audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
}

// TestCloseWhileOthersRead: whoever asks a ledger that is being closed gets an answer or an error, and all is there
// afterwards.
func TestCloseWhileOthersRead(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(97))
	s.deploy("", "people", people)
	for i := range 30 {
		s.call("", "people", "add", addPerson("", i).Args)
	}
	for range 3 {
		var all sync.WaitGroup
		for g := range 4 {
			all.Go(func() {
				for i := 0; ; i++ {
					rows, err := s.Query(ctx, fmt.Sprint("main~", (g+i)%30), "SELECT count(*) FROM people.person")
					if err != nil {
						return // closed
					}
					if rows.Next() && rows.Values()[0] != int64(30-(g+i)%30) {
						t.Errorf("%d blocks back: %v", (g+i)%30, rows.Values())
					}
					_ = rows.Close()
				}
			})
		}
		time.Sleep(50 * time.Millisecond)
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		all.Wait()
		s.reopenClosed()
	}
	s.verify()
}

// TestCallersShareABlock: calls that arrive while a block is made share the next block. A refused or
// cancelled call does not change the answers to the others.
func TestCallersShareABlock(t *testing.T) {
	s := begin(t, fixed(93))
	s.deploy("", "people", people)
	calls := []struct {
		code string
		repo.Call
	}{
		{"AG0410", repo.Call{Args: args{"id": int64(1), "name": "Bob", "note": ""}}},
		{"AG0403", repo.Call{Args: args{"id": int64(1)}}},
		{"AG0401", repo.Call{Contract: "nobody"}},
		{"AG0420", repo.Call{Args: args{"id": int64(2), "name": "Poor Paul", "note": ""}, GasLimit: 100}},
		{"", repo.Call{Args: args{"id": int64(3), "name": "Once Only", "note": ""}, IdempotencyKey: "once"}},
		{"", repo.Call{Args: args{"id": int64(3), "name": "Once Only", "note": ""}, IdempotencyKey: "once"}},
	}
	for i := range 20 {
		calls = append(calls, struct {
			code string
			repo.Call
		}{"", addPerson("", 100+i)})
	}
	goOn := make(chan struct{})
	s.Observe(func(sqlcontract.Step) { <-goOn })
	var all sync.WaitGroup
	call := func(ctx context.Context, c repo.Call, judge func(repo.Result, error)) {
		waiting := s.Queued("")
		all.Add(1)
		go func() {
			defer all.Done()
			judge(s.Call(ctx, s.key, c))
		}()
		for s.Queued("") == waiting {
			time.Sleep(time.Millisecond)
		}
	}
	call(ctx, addPerson("", 99), func(_ repo.Result, err error) {
		if err != nil {
			t.Error(err)
		}
	})
	var mu sync.Mutex
	blocks, repeated := map[objectstore.Hash]int{}, 0
	for i, c := range calls {
		c.Contract, c.Action = cmp.Or(c.Contract, "people"), "add"
		call(ctx, c.Call, func(res repo.Result, err error) {
			mu.Lock()
			defer mu.Unlock()
			if code(err) != c.code {
				t.Errorf("call %d: %v, want %q", i, err, c.code)
			}
			if !res.Block.IsZero() {
				blocks[res.Block]++
			}
			if err == nil && !res.Repeated && len(res.Changes) != 1 {
				t.Errorf("call %d changed %v", i, res.Changes)
			}
			if res.Repeated {
				repeated++
			}
		})
	}
	stopped, stop := context.WithCancel(ctx)
	call(stopped, addPerson("", 98), func(_ repo.Result, err error) {
		if !errors.Is(err, context.Canceled) {
			t.Errorf("a call that was given up: %v", err)
		}
	})
	stop()
	close(goOn)
	all.Wait()
	if len(blocks) != 1 || repeated != 1 {
		t.Errorf("calls by block: %v; %d were repeated", blocks, repeated)
	}
	s.same("people", s.lines("", "SELECT count(*) FROM people.person"), []string{"22"})
	s.verify()
}

// TestOneSignsAnotherSeals: calls of several accounts share a block of the producer, and each account
// needs its own right to write.
func TestOneSignsAnotherSeals(t *testing.T) {
	s := begin(t, fixed(94))
	s.deploy("", "people", people)
	s.grant(dd.Writer, "main", "bob")
	s.Repository = s.With(repo.Options{Sealer: s.key})
	goOn := make(chan struct{})
	s.Observe(func(sqlcontract.Step) { <-goOn })
	var all sync.WaitGroup
	answers := make([]repo.Result, 4)
	for i, who := range []string{"alice", "bob", "mallory", "bob"} {
		c, want := addPerson("", i), ""
		if who == "mallory" {
			want = "AG0501"
		}
		all.Add(1)
		go func() {
			defer all.Done()
			res, err := s.Call(ctx, keyOf(who), c)
			if answers[i] = res; code(err) != want {
				t.Errorf("call %d of %s: %v, want %q", i, who, err, want)
			}
		}()
		for s.Queued("") == i {
			time.Sleep(time.Millisecond)
		}
	}
	close(goOn)
	all.Wait()
	if answers[1].Block != answers[3].Block || answers[2].Block != (objectstore.Hash{}) {
		t.Errorf("blocks of the calls: %v, %v, %v", answers[1].Block, answers[2].Block, answers[3].Block)
	}
	b, err := s.Ledger().Block(answers[1].Block.String())
	if err != nil {
		t.Fatal(err)
	}
	tx, err := s.Ledger().Transaction(answers[1].Transaction.String())
	if err != nil {
		t.Fatal(err)
	}
	if b.Producer != keys.Account(s.key) || tx.Account != keys.Account(keyOf("bob")) {
		t.Errorf("%s signed a call in a block of %s", tx.Account, b.Producer)
	}
	s.verify()
}

// TestWithWatchesApart: two users of one open repository call at the same time, and may share
// blocks. The observer of each one sees his own calls only.
func TestWithWatchesApart(t *testing.T) {
	s := begin(t, fixed(96))
	s.deploy("", "people", people)
	var wait sync.WaitGroup
	for user := range 2 {
		r := s.With(repo.Options{})
		var mine, seen []string
		r.Observe(func(step sqlcontract.Step) {
			if id := step.Transaction.String(); len(seen) == 0 || seen[len(seen)-1] != id {
				seen = append(seen, id)
			}
		})
		wait.Go(func() {
			for i := range 8 {
				res, err := r.Call(ctx, s.key, addPerson("", user*100+i))
				if err != nil {
					t.Error(err)
				}
				mine = append(mine, res.Transaction.String())
			}
			if fmt.Sprint(seen) != fmt.Sprint(mine) {
				t.Errorf("user %d called\n%v\nand saw\n%v", user, mine, seen)
			}
		})
	}
	wait.Wait()
}

package repo_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

const guarded = `DIALECT 1;
CREATE TABLE account (id TEXT PRIMARY KEY, balance INTEGER NOT NULL);
CREATE ACTION open(:id TEXT, :balance INTEGER) PUBLIC AS BEGIN INSERT INTO account VALUES (:id, :balance); END;
CREATE ACTION pay(:from TEXT, :to TEXT, :n INTEGER) PUBLIC AS
BEGIN
  REQUIRE :n  >  0 ELSE 'pay something';
  IF :n > 10 THEN
    CALL check_large(:from, :n);
  END IF;
  UPDATE account SET balance = balance - :n WHERE id = :from;
  UPDATE account SET balance = balance + :n WHERE id = :to;
END;
CREATE ACTION check_large(:from TEXT, :n INTEGER) PRIVATE AS
BEGIN
  REQUIRE (SELECT balance FROM account WHERE id = :from) >= :n ELSE 'too poor';
END;
`

// pausing is a context that calls a function when it is asked for the nth time.
type pausing struct {
	context.Context
	n     atomic.Int64
	pause func()
}

func (c *pausing) Err() error {
	if c.n.Add(-1) == 0 {
		c.pause()
	}
	return c.Context.Err()
}

// TestCallsDoNotWaitForPreviews calls while a preview stands still in the middle of its merge, and others want to look too.
func TestCallsDoNotWaitForPreviews(t *testing.T) {
	tier.Slow(t)
	const calls = 100
	s := begin(t, fixed(74))
	s.deploy("", "box", box)
	s.branch("eu")
	for i := range calls {
		s.call("eu", "box", "put", args{"id": fmt.Sprint(i), "n": int64(1)})
	}
	s.call("", "box", "put", args{"id": "a", "n": int64(1)})
	look := func(ctx context.Context) {
		if p, err := s.Merge(ctx, nil, "eu", repo.MergeOptions{DryRun: true, Automatic: true}); err != nil || p.Included != calls {
			t.Errorf("%d calls fit: %v", p.Included, err)
		}
	}
	var others sync.WaitGroup
	called := make(chan struct{})
	slow := &pausing{Context: ctx, pause: func() {
		for range 5 {
			others.Go(func() { look(ctx) })
		}
		others.Go(func() {
			defer close(called)
			s.call("", "box", "put", args{"id": "b", "n": int64(1)})
		})
		select {
		case <-called:
		case <-time.After(time.Minute):
			t.Error("a call waits for a preview")
		}
	}}
	slow.n.Store(calls / 2) // a merge asks before each call
	look(slow)
	others.Wait()
	if slow.n.Load() > 0 {
		t.Error("the preview has not paused")
	}
}

// A preview computes the kind of merge that is asked for, and names the guards that a merge by cell
// does not run. It needs no key, no right and no writable store.
func TestPreviewWritesNothing(t *testing.T) {
	s := begin(t, fixed(73))
	s.deploy("", "bank", guarded)
	s.call("", "bank", "open", args{"id": "alice", "balance": int64(100)})
	s.call("", "bank", "open", args{"id": "bob", "balance": int64(0)})
	s.call("", "bank", "open", args{"id": "carol", "balance": int64(0)})
	if _, err := s.CreateBranch("eu", "", s.key, false); err != nil {
		t.Fatal(err)
	}
	s.call("eu", "bank", "pay", args{"from": "alice", "to": "bob", "n": int64(100)})
	s.call("", "bank", "pay", args{"from": "alice", "to": "carol", "n": int64(100)})
	store := func(dir string) string {
		sum := sha256.New()
		err := filepath.Walk(filepath.Join(dir, ".aergo", "db"), func(path string, info os.FileInfo, err error) error {
			if err != nil || info.IsDir() {
				return err
			}
			b, err := os.ReadFile(path)
			fmt.Fprintln(sum, path, len(b))
			sum.Write(b)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%x", sum.Sum(nil))
	}
	var before string
	writable := s.o
	s.o.ReadOnly = true
	s.reopen(func(dir string) { before = store(dir) })
	for _, o := range []repo.MergeOptions{{DryRun: true}, {DryRun: true, Consistent: true}} {
		p, err := s.Merge(ctx, nil, "eu", o)
		if err != nil {
			t.Fatal(err)
		}
		if !o.Consistent && (p.Kind != "automatic" || p.Excluded != 1 || len(p.Verdicts) != 1 || p.Verdicts[0].Code != "AG0410") {
			t.Errorf("automatic: %+v", p)
		}
		if o.Consistent && (p.Kind != "consistent" || len(p.Conflicts) != 1 || p.Conflicts[0].Column != "balance") {
			t.Errorf("by cell: %+v", p)
		}
		got := ""
		for _, g := range p.Guards {
			got += fmt.Sprintf("%s.%s:%d %s (%d)\n", g.Contract, g.Action, g.Line, g.Condition, g.Calls)
		}
		if got != "bank.pay:6 :n > 0 (1)\nbank.check_large:15 (SELECT balance FROM account WHERE id = :from) >= :n (1)\n" {
			t.Errorf("guards:\n%s", got)
		}
		if len(p.Calls) != 1 || p.Calls[0].What != "bank.pay" || p.Calls[0].Count != 1 || p.Calls[0].Account != keys.Account(s.key) {
			t.Errorf("calls %+v", p.Calls)
		}
		if !p.Block.IsZero() {
			t.Error("a preview made a block")
		}
	}
	if _, err := s.Merge(ctx, s.key, "eu", repo.MergeOptions{}); err == nil {
		t.Error("a store that is open for reading took a merge")
	}
	s.o = writable
	s.reopen(func(dir string) {
		if store(dir) != before {
			t.Error("looking changed the store")
		}
	})
	if p, err := s.Merge(ctx, nil, "main", repo.MergeOptions{DryRun: true, Into: "main"}); err != nil || p.Kind != "up to date" {
		t.Errorf("%+v %v", p, err)
	}
	if p, err := s.Merge(ctx, nil, "main", repo.MergeOptions{DryRun: true, Into: "eu", Strict: true}); err != nil || p.Kind != "automatic" {
		t.Errorf("strict: %+v %v", p, err)
	}
	if m, err := s.Merge(ctx, s.key, "eu", repo.MergeOptions{}); err != nil || m.Excluded != 1 {
		t.Errorf("the merge itself: %+v, %v", m, err)
	}
}

//go:build unix

package repo_test

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestIdleBranches lets a producer have a seat on 100 branches, or 1,000 with AERGO_SOAK, on which nothing happens.
func TestIdleBranches(t *testing.T) {
	tier.Slow(t)
	n, wait := 100, time.Second
	if os.Getenv("AERGO_SOAK") != "" {
		n, wait = 1000, 10*time.Second
	}
	s := begin(t, repo.Options{})
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	names := []string{"acme", "bolt", "cargo", "dock"}
	for _, name := range names {
		s.grant(dd.Writer, "*", name)
		s.grant(dd.Producer, "*", name)
	}
	for i := range n {
		if _, err := s.CreateBranch(fmt.Sprint("b", i), "main", s.key, false); err != nil {
			t.Fatal(err)
		}
	}
	s.changesAll(n, func(name string) (dd.Change, error) { return change.Registration(s.Ledger(), name) })
	s.changesAll(n, func(name string) (dd.Change, error) {
		return change.Protection(s.Ledger(), name, ledger.Protection{Council: accountsOf(names...)})
	})

	before := memory()
	c := &council{T: t, on: map[objectstore.Account]*story{}, stops: map[string]func(){}}
	c.sit("acme", s)
	defer func() { c.stops["acme"](); c.works.Wait() }()
	for was := time.Duration(0); cpu()-was > wait/50; time.Sleep(wait / 2) { // until all have begun
		was = cpu()
	}
	each := (memory() - before) / n
	begun := cpu()
	time.Sleep(wait)
	t.Logf("%d idle branches: %v of a processor's time in %v, %d KB each", n, cpu()-begun, wait, each>>10)
	begun = cpu()
	for range 10 {
		s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
		time.Sleep(wait / 20)
	}
	t.Logf("a call on another branch: %v", (cpu()-begun)/10)
	if each > 200<<10 {
		t.Errorf("an idle branch takes %d KB", each>>10)
	}
}

// changesAll makes a change for each of n branches, a hundred in a directory block.
func (s *story) changesAll(n int, of func(name string) (dd.Change, error)) {
	s.Helper()
	var list []int
	for i := range n {
		list = append(list, i)
	}
	for part := range slices.Chunk(list, 80) {
		state, now := s.says(), s.Ledger().Now().UnixMilli()
		var ops []dd.SignedOperation
		for _, i := range part {
			what, err := of(fmt.Sprint("b", i))
			if err != nil {
				s.Fatal(err)
			}
			op, err := dd.Propose(state, what, now, hashOf(fmt.Sprint(now, i)), nil, s.key)
			if err != nil {
				s.Fatal(err)
			}
			ops = append(ops, op)
		}
		b := s.Ledger().Store().NewBatch()
		_, err := s.Ledger().DD().Append(b, now, ops, nil, s.key)
		if err == nil {
			err = b.Commit()
		}
		b.Close()
		if err != nil {
			s.Fatal(err)
		}
	}
}

func cpu() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func memory() int {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapInuse + m.StackInuse)
}

package repo_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// TestBlocksFallTogether holds the sync of a block. The next block runs meanwhile, and nobody gets an answer or sees
// a row. Then the sync fails: both calls fail, and neither the ledger nor the working tree has their rows.
func TestBlocksFallTogether(t *testing.T) {
	repo.SetMaxGroupTime(t, time.Hour) // a slow machine must not end the group commit after the first block
	mem := vfs.NewCrashableMem()
	var holds atomic.Bool
	held, fail := make(chan struct{}), make(chan struct{})
	fs := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		syncs := op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData
		if !syncs || !strings.HasSuffix(op.Path, ".log") || !holds.CompareAndSwap(true, false) {
			return nil
		}
		close(held)
		<-fail
		return errors.New("the disk is broken")
	}))
	s, o := &story{T: t, key: keyOf("alice"), dir: t.TempDir()}, fixed(1701)
	var err error
	if s.Repository, err = repo.InitOn(fs, s.dir, s.key, o); err != nil {
		t.Fatal(err)
	}
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	var calls []request.Request
	for n := range int64(2) {
		st, err := s.Ask(ctx, s.key, repo.Call{Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": n + 1}}, "")
		if err != nil {
			t.Fatal(err)
		}
		calls = append(calls, st.Request)
	}
	promises, answers := make(chan repo.Ordered, 2), make(chan error, 2)
	send := func(q request.Request) repo.Ordered {
		go func() {
			list, err := s.Node(s.key).WithPromises(func(o repo.Ordered) { promises <- o }).Accept(ctx, "", []request.Request{q})
			if err == nil {
				err = list[0].Err
			}
			answers <- err
		}()
		select {
		case o := <-promises:
			return o
		case <-time.After(time.Minute):
			panic(fmt.Sprintf("call %s has not run", q.ID().Short()))
		}
	}
	stock := func(when string) {
		if got := s.query("", "SELECT stock FROM shop.item"); got != "100\n" {
			t.Errorf("%s the stock is %s", when, got)
		}
	}
	holds.Store(true)
	first := send(calls[0])
	<-held
	if second := send(calls[1]); second.Block == first.Block {
		t.Error("the second call is in the block that is being synced")
	}
	stock("before the sync")
	if len(answers) > 0 {
		t.Error("a call is answered before the sync")
	}
	disk := mem.CrashClone(vfs.CrashCloneCfg{})
	close(fail)
	for range calls {
		if <-answers == nil {
			t.Error("a call succeeds although its block is lost")
		}
	}
	_ = s.Close() // it tells of the disk again
	if s.Repository, err = repo.OpenOn(disk, s.dir, o); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	stock("after the failure")
	s.verify()
}

// TestDeploysShareTheQueue deploys versions of one contract while calls of another one are queued. Each deploy must be signed for
// the version before it, and be alone in its block.
func TestDeploysShareTheQueue(t *testing.T) {
	s := begin(t, repo.Options{})
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	results := make([]repo.Result, 40)
	isDeploy := func(i int) bool { return i%5 == 0 }
	var wg sync.WaitGroup
	for i := range results {
		wg.Go(func() {
			var err error
			if isDeploy(i) {
				results[i], err = s.Deploy(ctx, s.key, "", "bank", fmt.Sprintf("%s\n-- version %d\n", bank, i))
			} else {
				results[i], err = s.Call(ctx, s.key, repo.Call{Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": int64(1)}})
			}
			if err != nil {
				t.Errorf("transaction %d: %v", i, err)
			}
		})
	}
	wg.Wait()
	for i, res := range results {
		b, err := s.Ledger().History().Read(res.Block)
		if err != nil || isDeploy(i) && b.Transactions.Count != 1 {
			t.Errorf("the block of transaction %d has %d transactions: %v", i, b.Transactions.Count, err)
		}
	}
	if got := s.query("", "SELECT stock FROM shop.item"); got != "68\n" {
		t.Errorf("the stock is %s", got)
	}
	s.verify()
}

package repo_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestALargeMerge: one of four producers merges a branch with more calls than a round has time for, which the others do not have yet.
func TestALargeMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		acme.works(s, "eu", "main")
		const calls = 300
		for i := range calls {
			if _, err := acme.Call(ctx, s.key, repo.Call{Contract: "shop", Action: "add_item", Args: args{"sku": strconv.Itoa(i), "price": int64(1), "stock": int64(1)}, Branch: "eu"}); err != nil {
				t.Fatal(err)
			}
		}
		begun := time.Now()
		res, err := acme.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true})
		if err != nil || res.Included != calls || res.Blocks < 2 {
			t.Errorf("the merge: %d calls in %d blocks, %v", res.Included, res.Blocks, err)
		}
		t.Logf("it took %v", time.Since(begun))
		for name, m := range machines {
			until(t, name+" has all", func() bool { return m.query("", "SELECT count(*) FROM shop.item") == strconv.Itoa(calls+1)+"\n" })
		}
	})
}

// TestALongMerge: who merges gets his answer although the merge takes longer than he would wait for a call. He sees that it goes on.
func TestALongMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		const calls, wait = 20, 1500 * time.Millisecond
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		for _, m := range machines {
			m.SetBudget(300, 1<<20) // a block has room for one or two
		}
		acme := machines["acme"]
		acme.works(s, "eu", "main")
		for i := range calls {
			if _, err := acme.Call(ctx, s.key, repo.Call{Contract: "shop", Action: "add_item", Args: args{"sku": strconv.Itoa(i), "price": int64(1), "stock": int64(1)}, Branch: "eu"}); err != nil {
				t.Fatal(err)
			}
		}
		c.mu.Lock()
		c.carry = func(_, _ objectstore.Account, arrives func()) { time.Sleep(wait / 20); arrives() }
		c.mu.Unlock()
		repo.SetFinalWait(t, wait)
		begun := time.Now()
		res, err := acme.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true})
		if err != nil || res.Included != calls {
			t.Errorf("the merge: %d calls in %d blocks, %v", res.Included, res.Blocks, err)
		}
		if took := time.Since(begun); took < wait {
			t.Errorf("it took only %v, which proves nothing", took)
		}
	})
}

// TestPicksThatOneCanMake: only the producer where somebody asks for a cherry-pick has its calls. The others know that he needs his turn, and
// let the rounds before it pass at once.
func TestPicksThatOneCanMake(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		repo.SetRoundTime(t, time.Second)
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		var took time.Duration
		for name, m := range machines {
			m.works(s, "of-"+name, "main", 1)
			begun := time.Now()
			if res, err := m.CherryPick(ctx, s.key, "of-"+name, repo.PickOptions{Into: "main", Disclose: true}); err != nil || res.Included != 1 {
				t.Errorf("a cherry-pick at %s: %+v, %v", name, res, err)
			}
			took += time.Since(begun)
		}
		c.stands(machines, "96")
		if took > 5*time.Second { // 9 when they wait for a second in each round before his
			t.Errorf("four cherry-picks took %v", took)
		}
	})
}

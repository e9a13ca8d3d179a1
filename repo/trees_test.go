package repo_test

import (
	"fmt"
	"path/filepath"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

func (s *story) folders() int {
	s.Helper()
	list, err := filepath.Glob(filepath.Join(s.dir, ".aergo", "work", "*", "shop-*.db"))
	if err != nil {
		s.Fatal(err)
	}
	return len(list)
}

func (s *story) wantStocks(want map[string]int) {
	s.Helper()
	for branch, n := range want {
		if got := s.query(branch, "SELECT stock FROM shop.item WHERE sku = 'tea'"); got != fmt.Sprintln(n) {
			s.Errorf("%s has %q of tea, not %d", branch, got, n)
		}
	}
}

// TestManyBranchesShareATree: branches whose rows are nearly the same need no files of their own.
func TestManyBranchesShareATree(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(83))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(1000)})
	want := map[string]int{"main": 1000}
	for i := range 40 {
		name := fmt.Sprint("b", i)
		s.branch(name)
		want[name] = 1000 - i - 1
		s.call(name, "shop", "sell", args{"sku": "tea", "n": int64(i + 1)})
	}
	s.wantStocks(want)
	if n := s.folders(); n != 1 {
		t.Errorf("%d branches have %d working trees", len(want), n)
	}
	s.reopen(func(string) {})
	s.wantStocks(want)
	if n := s.folders(); n != 1 {
		t.Errorf("opened again, %d branches have %d working trees", len(want), n)
	}
	s.verify()
}

// TestFarBranchesHaveTreesOfTheirOwn: where many rows differ, a tree is not moved to and fro.
func TestFarBranchesHaveTreesOfTheirOwn(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(84))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(1000)})
	s.branch("eu")
	for i := range 150 {
		s.call("eu", "shop", "add_item", args{"sku": fmt.Sprint("tea ", i), "price": int64(i + 1), "stock": int64(i)})
	}
	want := map[string]int{"main": 1000, "eu": 999}
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	for range 2 {
		s.wantStocks(want)
		if n := s.folders(); n != 2 {
			t.Errorf("two branches with many different rows have %d working trees", n)
		}
		s.reopen(func(string) {})
	}
	s.verify()
}

// TestBranchesWrittenAtOnceShareTrees: however many branches are written and read at the same time, there are a
// few working trees.
func TestBranchesWrittenAtOnceShareTrees(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(85))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(1000)})
	want := map[string]int{"main": 1000}
	var all sync.WaitGroup
	start := make(chan struct{})
	for i := range 40 {
		name := fmt.Sprint("b", i)
		s.branch(name)
		want[name] = 1000 - 2*i - 2
		all.Go(func() {
			<-start
			for range 2 {
				if _, err := s.Call(ctx, s.key, repo.Call{Branch: name, Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": int64(i + 1)}}); err != nil {
					t.Error(err)
				}
				rows, err := s.Query(ctx, name, "SELECT stock FROM shop.item")
				if err != nil {
					t.Error(err)
					return
				}
				_ = rows.Close()
			}
		})
	}
	close(start)
	all.Wait()
	s.wantStocks(want)
	if n := s.folders(); n > 8 {
		t.Errorf("%d branches have %d working trees", len(want), n)
	}
	s.verify()
}

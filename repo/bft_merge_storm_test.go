package repo_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestMergesInAStorm: four producers take calls, merges, cherry-picks and reverts, while messages are lost, and machines are cut off
// and die. Each merge has its effect once in all copies. AERGO_SEED=n draws one storm, AERGO_SOAK=1h draws for so long.
func TestMergesInAStorm(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	manyTimes(t, 1, inVirtualTime(mergeStorm))
}

// mergeStorm lets every branch bring an item of its own, so that the rows tell what was merged.
func mergeStorm(t *testing.T, seed uint64) {
	var hours atomic.Int64
	o := repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(hours.Load()) * time.Hour) }}
	names := []string{"acme", "bolt", "cargo", "dock"}
	owner, c, machines := gather(t, o, names...)
	w := &storms{council: c, rng: rand.New(rand.NewPCG(seed, 3)), machines: machines, names: names, finals: map[string]string{}}
	luck := rand.New(rand.NewPCG(seed, 4))
	c.mu.Lock()
	c.carry = func(from, to objectstore.Account, arrives func()) {
		w.mu.Lock()
		lost := luck.Float64() < w.bad || from == w.cut || to == w.cut
		w.mu.Unlock()
		if !lost {
			arrives()
		}
	}
	c.mu.Unlock()

	want := map[string]string{} // item: its stock in the end, "" if it must not be there, "?" if it may
	for step := range 5 {
		w.mu.Lock()
		w.bad, w.cut = []float64{0, 0.1, 0.3}[w.rng.IntN(3)], ""
		w.mu.Unlock()
		name := names[w.rng.IntN(len(names))]
		weather := w.rng.IntN(4)
		switch weather {
		case 0:
			w.mu.Lock()
			w.cut = accountsOf(name)[0]
			w.mu.Unlock()
		case 1:
			w.restart(name, machines[name].killed().dir, true)
		case 2:
			hours.Add(1)
		}
		w.sells(names, "")
		at := names[w.rng.IntN(len(names))]
		m, item := machines[at], fmt.Sprintf("item%d", step)
		m.works(owner, item, "main", 1)
		for _, call := range []repo.Call{
			{Branch: item, Contract: "shop", Action: "add_item", Args: args{"sku": item, "price": int64(1), "stock": int64(50)}},
			{Branch: item, Contract: "shop", Action: "sell", Args: args{"sku": item, "n": int64(8)}},
		} {
			if _, err := m.Call(ctx, owner.key, call); err != nil {
				t.Fatal(err)
			}
		}
		soon, cancel := context.WithTimeout(ctx, 10*time.Second)
		var res repo.MergeResult
		var err error
		what := []string{"merge", "merge", "pick"}[w.rng.IntN(3)]
		if what == "merge" {
			res, err = m.Merge(soon, owner.key, item, repo.MergeOptions{Into: "main", Disclose: true})
			want[item] = "42"
		} else {
			res, err = m.CherryPick(soon, owner.key, item+"~1", repo.PickOptions{Into: "main", Disclose: true})
			want[item] = "50"
		}
		if err != nil && code(err) != "AG0808" {
			t.Errorf("%d: %s at %s: %v", step, what, at, err)
		} else if err == nil && res.Included == 0 {
			t.Errorf("%d: %s at %s: %+v", step, what, at, res)
		}
		if err == nil && w.rng.IntN(3) == 0 {
			what += " and revert"
			if back, err := m.Revert(soon, owner.key, res.Block.String(), repo.RevertOptions{Into: "main"}); err == nil && len(back.Conflicts) == 0 {
				want[item] = ""
			} else if want[item] = "?"; err != nil && code(err) != "AG0808" {
				t.Errorf("%d: the revert at %s: %v", step, at, err)
			}
		}
		cancel()
		w.look()
		t.Logf("%d: %d %s, %s at %s: %v", step, weather, name, what, at, err)
	}
	w.calm(&hours)
	for item, stock := range want {
		until(t, item+" has the stock "+stock, func() bool {
			return stock == "?" || !slices.ContainsFunc(names, func(name string) bool {
				return strings.TrimSpace(machines[name].query("main", "SELECT stock FROM shop.item WHERE sku = '"+item+"'")) != stock
			})
		})
	}
	heads := func() (list []string) {
		for _, name := range names {
			list = append(list, machines[name].head("main").Head.String())
		}
		return slices.Compact(list)
	}
	until(t, "all have the same, and nothing waits", func() bool {
		return len(heads()) == 1 && !slices.ContainsFunc(names, func(name string) bool { return machines[name].waiting() > 0 })
	})
	if twice := machines["bolt"].query("main", "SELECT tx FROM txs() WHERE status = 'ok' GROUP BY tx HAVING count(*) > 1"); twice != "" {
		t.Errorf("these ran twice: %s", twice)
	}
	for _, name := range names {
		machines[name].verify()
	}
	w.look()
}

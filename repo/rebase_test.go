package repo_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func (s *story) rebase(onto, into string) repo.RebaseResult {
	s.Helper()
	res, err := s.Rebase(ctx, s.key, onto, into, false)
	if err != nil {
		s.Fatalf("rebase %s onto %s: %v", into, onto, err)
	}
	return res
}

// TestRebaseComesHome: main has judged all calls of eu, so eu begins again at main's
// head, whatever it has merged meanwhile. What does not count on main is told.
func TestRebaseComesHome(t *testing.T) {
	s, _ := sites(t, 92)                                          // 10 tea; eu sells 3, 2 and a coffee, main sells 4
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(3)}) // three are left
	s.merge("eu", "main", repo.MergeOptions{})
	s.mergeAnyway("main", "eu", repo.MergeOptions{})
	s.call("", "shop", "add_item", args{"sku": "milk", "price": int64(90)})
	before := s.heads()
	dry, err := s.Rebase(ctx, s.key, "main", "eu", true)
	if err != nil || s.heads() != before {
		t.Fatalf("a dry run: %v, heads\n%s", err, s.heads())
	}
	res := s.rebase("main", "eu")
	for _, r := range []repo.RebaseResult{dry, res} {
		if got := verdictsOf(r.MergeResult); got != "shop.sell(sku=tea, n=2) AG0411" || r.To != mustBlock(s, "main").ID || !r.Block.IsZero() {
			t.Errorf("%s %+v", got, r)
		}
	}
	s.verify()
	if again := s.rebase("main", "eu"); again.Kind != "up to date" {
		t.Errorf("%+v", again)
	}
	s.call("eu", "shop", "sell", args{"sku": "coffee", "n": int64(1)})
	if m := s.merge("eu", "main", repo.MergeOptions{}); m.Kind != "fast-forward" {
		t.Errorf("%+v", m)
	}
	// The old line can be had again, and has nothing that main has not judged.
	if _, err := s.CreateBranch("old", res.From.String(), s.key, false); err != nil {
		t.Fatal(err)
	}
	state := mustBlock(s, "main").State
	if m := s.merge("old", "main", repo.MergeOptions{}); len(m.Verdicts) > 0 || mustBlock(s, "main").State != state {
		t.Errorf("%+v", m)
	}
	if m := s.merge("old", "main", repo.MergeOptions{}); m.Kind != "up to date" {
		t.Errorf("%+v", m)
	}
	s.verify()
}

// TestRebaseRunsOwnCallsAgain: what main has not seen runs again on its head, if
// nobody else can have it.
func TestRebaseRunsOwnCallsAgain(t *testing.T) {
	s, eu := sites(t, 93)
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	res := s.rebase("main", "eu")
	if got := verdictsOf(res.MergeResult); got != "shop.sell(sku=tea, n=3) included; shop.sell(sku=tea, n=2) AG0411; shop.sell(sku=coffee, n=1) included" || res.From != eu[2].Block {
		t.Fatalf("%s %+v", got, res)
	}
	s.stock("eu", "coffee|9 tea|0")
	if b := mustBlock(s, "eu"); len(b.Parents) != 1 || b.Merge.Kind != "picked" || b.ID != res.Block {
		t.Errorf("%+v", b)
	}
	s.verify()
	if m := s.merge("eu", "main", repo.MergeOptions{}); m.Kind != "fast-forward" {
		t.Errorf("%+v", m)
	}
	s.verify()
}

// TestRebaseOfACallThatMainPicked: a block of main names the first block of eu. That holds eu back only if main has published it.
// Then the rebase keeps the old head as a second parent.
func TestRebaseOfACallThatMainPicked(t *testing.T) {
	for _, c := range []struct {
		published bool
		parents   int // of the new head
	}{{false, 1}, {true, 2}} {
		s, _ := sitesWith(t, fixed(93))
		s.pick("eu~2", repo.PickOptions{})
		if c.published {
			if _, err := s.ProveRow(ctx, s.key, "main", "shop", "item", []any{"tea"}); err != nil {
				t.Fatal(err)
			}
		}
		res, err := s.Rebase(ctx, s.key, "main", "eu", false)
		b := mustBlock(s, "eu")
		if got := verdictsOf(res.MergeResult); err != nil || got != "shop.sell(sku=tea, n=2) included; shop.sell(sku=coffee, n=1) included" || len(b.Parents) != c.parents {
			t.Errorf("%+v: %s, parents %v, %v", c, got, b.Parents, err)
		}
		s.stock("eu", "coffee|9 tea|1")
		s.verify()
	}
}

// TestWhoIsNotRebased: main, a protected branch, and one whose merge is open.
func TestWhoIsNotRebased(t *testing.T) {
	s, _ := sites(t, 94)
	refused := func(into, why string) {
		t.Helper()
		before := s.heads()
		if _, err := s.Rebase(ctx, s.key, map[bool]string{true: "eu", false: "main"}[into == "main"], into, false); err == nil || !strings.Contains(err.Error(), why) || s.heads() != before {
			t.Errorf("%s: %v, want %q", into, err, why)
		}
	}
	refused("main", "main cannot be rebased")
	s.branch("safe")
	s.register("safe")
	s.protect("safe", ledger.Protection{})
	refused("safe", "because it is protected")
	if m := s.merge("main", "eu", repo.MergeOptions{Consistent: true}); len(m.Conflicts) == 0 {
		t.Fatal("no conflict")
	}
	refused("eu", "still has open conflicts")
}

// TestPublishedBranchComesHome: eu is registered and published. It
// restarts by a merge block. Its producer publishes that its line began again, so verify knows it, and proofs go on.
func TestPublishedBranchComesHome(t *testing.T) {
	s, eu := sitesWith(t, fixed(97))
	s.register("eu")
	prove := func() {
		t.Helper()
		if _, err := s.ProveRow(ctx, s.key, "eu", "shop", "item", []any{"tea"}); err != nil {
			t.Fatal(err)
		}
	}
	prove()
	res, err := s.Rebase(ctx, s.key, "main", "eu", false)
	b := mustBlock(s, "eu")
	if err != nil || !res.Restarted || res.Included != 3 || !slices.Equal(b.Parents, []objectstore.Hash{mustBlock(s, "main").ID, eu[2].Block}) {
		t.Fatalf("%+v, parents %v, %v", res, b.Parents, err)
	}
	s.stock("eu", "coffee|9 tea|1")
	prove()
	s.verify()
	s.call("", "shop", "sell", args{"sku": "coffee", "n": int64(1)})
	s.merge("eu", "main", repo.MergeOptions{})
	s.rebase("main", "eu")
	s.verify()
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	prove()
	s.verify()
}

// walks counts the blocks that a merge reads.
func (s *story) walks(source, target string) int {
	s.Helper()
	blocks, err := branch.NewHistory(s.Store(), s.Store().Index).Only(mustBlock(s, source).ID, mustBlock(s, target).ID)
	if err != nil {
		s.Fatal(err)
	}
	return len(blocks)
}

// TestHundredEvenings: four sites give main their calls each evening, in any order,
// and begin again at its head. Each call runs twice, at its site and on main, or once
// where main could take the site's block; an evening without calls makes no block and
// moves no head; and a merge reads the blocks of that evening only.
func TestHundredEvenings(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	rng := rand.New(rand.NewPCG(95, 1))
	now := time.Date(2026, 1, 1, 18, 0, 0, 0, time.UTC)
	o := fixed(95)
	o.Now = func() time.Time { now = now.Add(time.Second); return now }
	s := begin(t, o)
	s.deploy("", "purse", purse)
	sites := []string{"north", "east", "south", "west"}
	for _, site := range sites {
		s.branch(site)
	}
	runs := map[objectstore.Hash]int{} // a call -> blocks that hold it
	held, idle := modelState{}, 0
	for evening := range 100 {
		now = now.Add(24 * time.Hour)
		busy := map[string][]objectstore.Hash{}
		for _, site := range sites {
			if evening%5 == 0 { // a day off
				break
			}
			for range rng.IntN(3) {
				c, tx := purseCall(0, rng.Int64N(5)+1, rng.Int64N(50)+1)
				c.Branch = site
				res, err := s.send(c)
				if err != nil {
					t.Fatal(err)
				}
				busy[site] = append(busy[site], res.Transaction)
				held, _ = tx.act(held)
			}
		}
		before := s.heads()
		for _, i := range rng.Perm(len(sites)) {
			site := sites[i]
			if walked := s.walks(site, "main"); walked != len(busy[site]) {
				t.Fatalf("evening %d: the merge of %s walks %d blocks for %d calls", evening, site, walked, len(busy[site]))
			}
			m := s.merge(site, "main", repo.MergeOptions{})
			if m.Excluded > 0 || m.Kind == "up to date" != (len(busy[site]) == 0) {
				t.Fatalf("evening %d: %d calls of %s: %+v", evening, len(busy[site]), site, m)
			}
			for _, id := range busy[site] {
				runs[id] = map[string]int{"fast-forward": 1, "automatic": 2}[m.Kind]
			}
		}
		for _, site := range sites {
			s.rebase("main", site)
			if got := s.rowsOf(site, "purse", "SELECT id, amount FROM purse.purse"); !maps.Equal(got, held) {
				t.Fatalf("evening %d: %s holds %v, want %v", evening, site, got, held)
			}
		}
		if len(busy) == 0 {
			if idle++; s.heads() != before {
				t.Fatalf("evening %d without a call: the heads were\n%s\nand are\n%s", evening, before, s.heads())
			}
		}
	}
	for id, want := range runs {
		if info, err := s.Ledger().Transaction(id.String()); err != nil || len(info.Blocks) != want {
			t.Fatalf("call %s stands in %d blocks, want %d: %v", id.Short(), len(info.Blocks), want, err)
		}
	}
	t.Logf("%d calls, %d evenings without", len(runs), idle)
	s.verify()
}

// TestMergesBothWays: four sites merge main, and are merged by it, in either order. They all end each evening with
// the same rows, and then there is nothing to merge. No site begins again.
func TestMergesBothWays(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	var ends []string
	for _, first := range []string{"main", "sites"} {
		rng := rand.New(rand.NewPCG(96, 1))
		now := time.Date(2026, 1, 1, 18, 0, 0, 0, time.UTC)
		o := fixed(96)
		o.Now = func() time.Time { now = now.Add(time.Second); return now }
		s := begin(t, o)
		s.deploy("", "purse", purse)
		sites := []string{"north", "east", "south", "west"}
		for _, site := range sites {
			s.branch(site)
		}
		const rows = "SELECT * FROM purse.purse ORDER BY id"
		for evening := range 100 {
			now = now.Add(24 * time.Hour)
			for range rng.IntN(4) {
				c, _ := purseCall(0, rng.Int64N(5)+1, rng.Int64N(50)+1)
				c.Branch = pickOf(rng, append(sites, "main")...)
				if _, err := s.send(c); err != nil {
					t.Fatal(err)
				}
			}
			give := func() {
				for _, site := range sites {
					s.merge(site, "main", repo.MergeOptions{})
				}
			}
			take := func() {
				for _, site := range sites {
					s.merge("main", site, repo.MergeOptions{})
				}
			}
			if first == "sites" {
				take()
			}
			give()
			take()
			want := s.query("main", rows)
			for _, site := range sites {
				if got := s.query(site, rows); got != want {
					t.Fatalf("evening %d: %s holds\n%s\nmain\n%s", evening, site, got, want)
				}
			}
			for _, kind := range []repo.MergeOptions{{Automatic: true}, {Consistent: true}} {
				for _, way := range [][2]string{{sites[evening%4], "main"}, {"main", sites[evening%4]}} {
					if m := s.merge(way[0], way[1], kind); m.Kind != "up to date" && m.Kind != "fast-forward" {
						t.Fatalf("evening %d: %s into %s again: %+v", evening, way[0], way[1], m)
					}
				}
			}
		}
		ends = append(ends, s.query("main", rows))
		s.verify()
	}
	if ends[0] != ends[1] {
		t.Errorf("one order gives\n%s\nthe other\n%s", ends[0], ends[1])
	}
}

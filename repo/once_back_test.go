package repo_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// TestTakenBackLater: payments are reverted, reverts are reverted, and both are picked and
// merged in all ways, while time goes on by seconds or by months. On each branch each payment
// counts once or not at all. AERGO_SEED=n draws one history, AERGO_SOAK=1h draws for so long.
func TestTakenBackLater(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	kinds := map[string]int{}
	manyTimes(t, 6, func(t *testing.T, seed uint64) {
		b := &backs{rng: rand.New(rand.NewPCG(seed, 6)), names: []string{"main"}, kinds: kinds, later: newLater(t, seed)}
		b.deploy("", "shop", slips)
		for range 40 {
			b.step()
		}
		b.verify()
	})
	t.Logf("%v", kinds)
}

// backs is a history drawn with reverts.
type backs struct {
	*later
	rng   *rand.Rand
	names []string
	slip  int
	made  []repo.Result // payments and reverts
	kinds map[string]int
}

func (b *backs) step() {
	b.Helper()
	b.now = b.now.Add(pickOf(b.rng, time.Second, time.Hour, day, 30*day, 100*day))
	name, from := pickOf(b.rng, b.names...), pickOf(b.rng, b.names...)
	what, made, err := "", repo.MergeResult{}, error(nil)
	switch k := b.rng.IntN(14); {
	case k == 0 && len(b.names) < 5:
		what = fmt.Sprint("b", len(b.names))
		b.branch(what)
		b.names = append(b.names, what)
		return
	case k <= 3 && b.slip < 50:
		b.made = append(b.made, b.call(name, "shop", "pay", args{"id": int64(b.slip)}))
		b.Logf("%s: pay %d", name, b.slip)
		b.slip++
		return
	case k <= 6 && len(b.made) > 0:
		of := pickOf(b.rng, b.made...)
		o := repo.RevertOptions{Into: name}
		if b.rng.IntN(3) > 0 {
			o.Transaction = of.Transaction.String()
		}
		var r repo.RevertResult
		r, err = b.Revert(ctx, b.key, of.Block.String(), o)
		if !r.Block.IsZero() {
			b.made = append(b.made, repo.Result{Block: r.Block, Transaction: r.Transaction})
		}
		what = fmt.Sprintf("revert %s of %s: %s, %d conflicts", of.Transaction.Short(), of.Block.Short(), r.Transaction.Short(), len(r.Conflicts))
	case k <= 8 && len(b.made) > 0:
		of := pickOf(b.rng, b.made...)
		made, err = b.CherryPick(ctx, b.key, "", repo.PickOptions{Into: name, Transactions: []string{of.Transaction.String()}, Disclose: true})
		what = fmt.Sprintf("pick %s: %d", of.Transaction.Short(), made.Included)
	case name != from:
		o := pickOf(b.rng, repo.MergeOptions{}, byReplay, byCell)
		o.Into, o.Disclose = name, true
		made, err = b.Merge(ctx, b.key, from, o)
		what = fmt.Sprintf("merge %s, cells %v: %s, %d included, %d conflicts", from, o.Consistent, made.Kind, made.Included, len(made.Conflicts))
		for err == nil && made.Block.IsZero() && made.Kind != "up to date" {
			made, err = b.Settle(ctx, b.key, name, request.Choice{Take: pickOf(b.rng, merge.Ours, merge.Theirs)})
		}
		if err == nil && !made.Block.IsZero() && b.rng.IntN(3) == 0 {
			b.made = append(b.made, repo.Result{Block: made.Block})
		}
	}
	if what == "" {
		return
	}
	b.Logf("%s: %s %v", name, what, err)
	if err != nil && !strings.HasPrefix(code(err), "AG07") && code(err) != "AG0201" {
		b.Fatal(err)
	}
	b.kinds[strings.Fields(what)[0]+" "+code(err)]++
	for _, line := range strings.Fields(b.query(name, "SELECT id, n FROM shop.slip WHERE n NOT IN (0, 1)")) {
		b.Fatalf("payment|times on %s: %s", name, line)
	}
}

package repo_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// TestTakeOversSettle draws histories of two producers who take over from each other without hearing of each other, because
// only mirrors connect them, now and then. In the end all copies agree, and each call has counted once.
func TestTakeOversSettle(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, found := range []struct {
		seed uint64
		what string
	}{
		{2643530355, "who took over had made no block yet"},
		{1906977789, "a mirror knew the new producer, and not the block after which he goes on"},
		{3593464093, "mirrors knew of the take-over from somebody else than the new producer"},
	} {
		t.Run(found.what, func(t *testing.T) { takeOversSettle(t, found.seed, false) })
	}
	manyTimes(t, 4, func(t *testing.T, seed uint64) { takeOversSettle(t, seed, false) })
}

// TestTakeOversSpareOtherBranches lets the two also work on branches of their own. Such a branch can begin at a block that a
// take-over drops. In the end it is valid in all copies, and has each of its calls.
func TestTakeOversSpareOtherBranches(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	t.Run("a rebase is among the dropped blocks", func(t *testing.T) { takeOversSettle(t, 123808863307153, true) })
	manyTimes(t, 4, func(t *testing.T, seed uint64) { takeOversSettle(t, seed, true) })
}

// TestADroppedRebaseKeepsTheCalls: alice rebases her registered branch onto a block of main that bob's take-over drops. The branch
// goes back to its head before the rebase, in her replica and in carol's.
func TestADroppedRebaseKeepsTheCalls(t *testing.T) {
	tier.Slow(t)
	alice := company(t, 1211)
	alice.branch("work")
	registration, err := change.Registration(alice.Ledger(), "work")
	if err != nil {
		t.Fatal(err)
	}
	if err := alice.Direct(alice.key, registration); err != nil {
		t.Fatal(err)
	}
	sale := alice.call("work", "shop", "sell", args{"sku": "tea", "n": int64(5)})
	server := alice.serve()
	bob, _ := alice.clone(keyOf("bob"), alice.asks(server, keyOf("bob")), full)

	alice.grant(dd.Reader, "*", "dave")
	if err := alice.sell(7); err != nil {
		t.Fatal(err)
	}
	if _, err := alice.Rebase(ctx, alice.key, "main", "work", false); err != nil {
		t.Fatal(err)
	}
	carol, _ := alice.clone(keyOf("carol"), alice.asks(server, keyOf("carol")), full)

	bob.takeOver()
	for name, replica := range map[string]*story{"alice": alice, "carol": carol} {
		if _, err := replica.TakeDirectory(ctx, bob.export()); err != nil {
			t.Fatal(err)
		}
		if head := mustBlock(replica, "work").ID; head != sale.Block {
			t.Errorf("%s has the branch at block %s, want %s", name, head.Short(), sale.Block.Short())
		}
		replica.verify()
	}
}

// TestABranchBeginsAtADroppedBlock: carol's branch begins at a block of main whose directory block bob's take-over drops. The branch then
// begins before that block, and carol runs her call again.
func TestABranchBeginsAtADroppedBlock(t *testing.T) {
	tier.Slow(t)
	s := company(t, 1210)
	old := s.serve()
	bob, _ := s.clone(keyOf("bob"), s.asks(old, keyOf("bob")), full)
	s.grant(dd.Reader, "*", "dave")
	if err := s.sell(7); err != nil {
		t.Fatal(err)
	}
	carol, _ := s.clone(keyOf("carol"), s.asks(old, keyOf("carol")), full)
	carol.branch("carol/tries")
	carol.call("carol/tries", "shop", "sell", args{"sku": "tea", "n": int64(5)})
	bob.takeOver()
	carol.fetched(bob.asks(bob.serve(), keyOf("carol")), "carol/tries")
	carol.verify()
	if _, err := carol.Keep(carol.askedBy(keyOf("bob"), repo.Call{Branch: "carol/tries", Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": int64(1)}})); err != nil {
		t.Fatal(err) // bob's call on her draft must not run by itself
	}
	own, err := request.For(carol.Ledger(), accountOf("carol"))
	if err != nil || len(own) != 1 {
		t.Fatalf("carol can run %d calls: %v", len(own), err)
	}
	if _, err := carol.Repository.Run(ctx, carol.key, own[0].Request); err != nil || carol.query("carol/tries", stockOf) != "995\n" {
		t.Errorf("the branch has the stock %s: %v", carol.query("carol/tries", stockOf), err)
	}
	carol.verify()
}

// sideWork is what somebody does on branches of his own.
type sideWork struct {
	*story
	name  string
	calls map[string][]objectstore.Hash // by branch
}

func (w *sideWork) step(random *rand.Rand) (did string, err error) {
	name := fmt.Sprint(w.name, "/", random.IntN(3))
	if _, has := w.calls[name]; !has {
		w.branch(name)
		w.calls[name] = nil
	}
	switch random.IntN(6) {
	case 0:
		c, err := change.Registration(w.Ledger(), name)
		if err == nil {
			err = w.Direct(w.key, c)
		}
		return "registers " + name, err
	case 1:
		_, err := w.Rebase(ctx, w.key, "main", name, false)
		return "rebases " + name, err
	case 2:
		st, err := w.Ask(ctx, w.key, repo.Merge{Source: name, MergeOptions: repo.MergeOptions{Into: "main"}}, "")
		if err == nil {
			_, err = w.Keep(st.Request)
		}
		return "asks to merge " + name, err
	}
	res, err := w.Call(ctx, w.key, repo.Call{Branch: name, Contract: "shop", Action: "sell", Args: args{"sku": "mint", "n": int64(1)}})
	if err == nil {
		w.calls[name] = append(w.calls[name], res.Transaction)
	}
	return "sells on " + name, err
}

func takeOversSettle(t *testing.T, seed uint64, sides bool) {
	random := rand.New(rand.NewPCG(seed, 7))
	alice := company(t, seed)
	if sides {
		alice.call("", "shop", "add_item", args{"sku": "mint", "price": int64(1), "stock": int64(1000)})
	}
	bob, _ := alice.clone(keyOf("bob"), alice.asks(alice.serve(), keyOf("bob")), full)
	people := []*story{alice, bob}
	var plan []string
	tell := func(text string, args ...any) { plan = append(plan, fmt.Sprintf(text, args...)) }
	defer func() {
		for i, line := range plan {
			if t.Failed() {
				t.Log(i, line)
			}
		}
	}()
	mirrors := make([]sync.Address, 2)
	copies := []*story{alice, bob}
	for i := range mirrors {
		m, _ := alice.clone(keyOf("dave"), alice.asks(alice.serve(), keyOf("alice")), full)
		mirrors[i] = m.serveAs(nil)
		copies = append(copies, m)
	}
	meets := func(who *story, i int) error {
		_, err := who.Meet(ctx, who.key, who.asks(mirrors[i], who.key))
		return err
	}
	sold, other := 0, rand.New(rand.NewPCG(seed, 8))
	works := []*sideWork{{alice, "alice", map[string][]objectstore.Hash{}}, {bob, "bob", map[string][]objectstore.Hash{}}}
	for range 5 + random.IntN(25) {
		at := random.IntN(2)
		who, name, mirror := people[at], []string{"alice", "bob"}[at], random.IntN(2)
		if sides && other.IntN(3) > 0 {
			did, err := works[at].step(other)
			tell("%s %s: %v", name, did, err)
		}
		switch random.IntN(9) {
		case 0, 1, 2:
			sold++
			if err := who.sell(1); code(err) == "AG0502" {
				who.keeps(sells(1))
				tell("%s asks for a sale", name)
			} else if err != nil {
				sold--
				tell("%s sells nothing: %v", name, err)
			} else {
				tell("%s sells", name)
			}
		case 3, 4, 5:
			tell("%s meets mirror %d: %v", name, mirror, meets(who, mirror))
		case 6:
			list, _, _, err := change.TakeOver(who.Ledger(), "main", accountOf(name))
			for _, c := range list {
				if err == nil {
					err = who.Direct(who.key, c)
				}
			}
			tell("%s takes over: %v", name, err)
		case 7:
			err := who.Direct(who.key, dd.Grant{Role: dd.Reader, Pattern: fmt.Sprint("b", len(plan)), Account: accountOf("dave")})
			tell("%s changes the directory: %v", name, err)
		case 8:
			tell("%s gets the directory of mirror %d, and then the connection is cut: %v", name, mirror, func() error { _, err := who.TakeDirectory(ctx, copies[2+mirror].export()); return err }())
		}
	}
	tell("now all meet")
	var problems []error
	for range 12 {
		problems = nil
		for i := range mirrors {
			for _, who := range people {
				problems = append(problems, meets(who, i))
			}
		}
	}
	for i, c := range copies {
		if mustBlock(c, "").ID != mustBlock(alice, "").ID {
			t.Errorf("copy %d has another head: %v", i, problems)
		}
		if got := c.query("", "SELECT stock FROM shop.item WHERE sku = 'tea'"); got != fmt.Sprintln(1000-sold) {
			t.Errorf("copy %d has stock %s, want %d", i, got, 1000-sold)
		}
		kept, err := request.Kept(c.Ledger())
		for _, st := range kept {
			if err != nil || st.Request.Kind != request.Merge { // a merge waits for a person, or has lost its source
				t.Errorf("at copy %d a call waits on %s: %v, %v", i, st.Branch, st.Problem, err)
			}
		}
		if _, err := c.Verify(ctx, audit.Options{Full: true}); err != nil {
			t.Errorf("copy %d: %v", i, err)
		}
	}
	for _, w := range works {
		for name, calls := range w.calls {
			for _, id := range calls {
				rec, _ := w.Ledger().Record(name)
				if ran, err := w.Ledger().Ran(id, rec.ID); !ran {
					t.Errorf("%s has lost call %s: %v, %v", name, id.Short(), err, problems)
				}
			}
		}
	}
}

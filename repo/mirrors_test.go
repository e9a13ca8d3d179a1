package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// shared begins a ledger with 100 pieces of tea. bob and dave may write on main, bob has branches of his own, and eve
// and carol may read.
func shared(t *testing.T, seed uint64) *story {
	s := begin(t, fixed(seed))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "main", "bob")
	s.grant(dd.Writer, "bob/*", "bob")
	s.grant(dd.Writer, "main", "dave")
	s.grant(dd.Reader, "*", "dave")
	s.grant(dd.Reader, "*", "eve")
	s.grant(dd.Reader, "*", "carol")
	return s
}

func (s *story) requests() []request.Status {
	s.Helper()
	list, err := request.Kept(s.Ledger())
	if err != nil {
		s.Fatal(err)
	}
	return list
}

func (s *story) head(name string) (b ledger.Branch) {
	b, _ = s.Ledger().Branch(name) // perhaps it has not come yet
	return b
}

// TestFollowedMerge: a request to merge brings the branch with it, also if nobody has pushed the branch.
func TestFollowedMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := shared(t, 211)
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	at := mirror.serveAs(nil)
	bob, _ := mirror.clone(keyOf("bob"), mirror.asks(at, keyOf("bob")), full)
	s.follows(s.key, at)
	bob.follows(bob.key, at)
	bob.branch("bob/eu")
	bob.call("bob/eu", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	q := bob.keeps(repo.Merge{Source: "bob/eu", MergeOptions: repo.MergeOptions{Into: "main"}})
	until(t, "the producer can merge", func() bool { list := s.requests(); return len(list) == 1 && list[0].Ready })
	if answers, err := s.Repository.Run(ctx, s.key, q); err != nil || answers[0].Err != nil {
		t.Fatal(answers, err)
	}
	until(t, "bob has the answer", func() bool { return bob.waiting() == 0 && bob.query("main", "SELECT stock FROM shop.item") == "97\n" })
}

// TestFollowPastAPartedBranch: bob has made different blocks of one branch on two machines. His other branches go on.
func TestFollowPastAPartedBranch(t *testing.T) {
	tier.Slow(t)
	s := shared(t, 212)
	at := s.serve()
	bob, _ := s.clone(keyOf("bob"), s.asks(at, keyOf("bob")), full)
	push := func(c *story) {
		t.Helper()
		if _, err := c.Push(ctx, c.key, c.asks(at, c.key), []string{"bob/a", "bob/b"}, full); err != nil {
			t.Fatal(err)
		}
	}
	bob.branch("bob/a")
	bob.branch("bob/b")
	push(bob)
	other, _ := s.clone(bob.key, s.asks(at, bob.key), full)
	other.call("bob/a", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	bob.call("bob/a", "shop", "sell", args{"sku": "tea", "n": int64(2)})
	push(other)
	bob.call("bob/b", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	bob.follows(bob.key, at)
	until(t, "the other branch arrives", func() bool { return s.head("bob/b").Head == bob.head("bob/b").Head })
}

// TestFollowAfterARevocation: dave's roles were revoked while his call waited at a mirror. The calls of others run.
func TestFollowAfterARevocation(t *testing.T) {
	s := shared(t, 213)
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	for _, who := range []string{"dave", "bob"} {
		mirror.key = keyOf(who)
		mirror.keeps(sells(5))
	}
	if err := s.Change(ctx, s.key, dd.Revoke{Role: dd.Writer, Pattern: "main", Account: keys.Account(keyOf("dave"))}); err != nil {
		t.Fatal(err)
	}
	s.follows(s.key, mirror.serveAs(nil))
	until(t, "bob's call runs", func() bool { return s.query("", "SELECT stock FROM shop.item") == "95\n" })
	until(t, "dave's call is refused", func() bool {
		list := mirror.requests()
		return len(list) == 1 && code(list[0].Problem) == "AG0501"
	})
}

// TestRefusedBehindTwoMirrors: a refusal goes back through all copies through which the call went.
func TestRefusedBehindTwoMirrors(t *testing.T) {
	tier.Slow(t)
	s := shared(t, 214)
	near, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	at := near.serveAs(nil)
	far, _ := near.clone(keyOf("carol"), near.asks(at, keyOf("carol")), full)
	far.follows(far.key, at)
	there := far.serveAs(nil)
	bob, _ := far.clone(keyOf("bob"), far.asks(there, keyOf("bob")), full)
	bob.follows(bob.key, there)
	order := sells(5)
	order.IdempotencyKey = "order 12"
	bob.keeps(order)
	until(t, "the call waits at the nearer mirror", func() bool { return near.waiting() == 1 })
	order.Args = args{"sku": "tea", "n": int64(8)}
	if _, err := s.Repository.Run(ctx, s.key, s.askedBy(bob.key, order)); err != nil { // from another machine of bob's
		t.Fatal(err)
	}
	s.follows(s.key, at)
	until(t, "bob hears that his call was refused", func() bool {
		list := bob.requests()
		return len(list) == 1 && list[0].Request.Refused != nil && code(list[0].Problem) == "AG0434"
	})
}

// TestFollowKeepsTheOrder: what bob called while nobody answered runs in the order in which he called it.
func TestFollowKeepsTheOrder(t *testing.T) {
	tier.Slow(t)
	s := shared(t, 215)
	at := s.serve()
	bob, _ := s.clone(keyOf("bob"), s.asks(at, keyOf("bob")), full)
	want := ""
	for i := range 30 {
		q := bob.keeps(sells(int64(1 + i%2)))
		want += q.ID().String() + "\n"
	}
	bob.follows(bob.key, at)
	until(t, "all calls have run", func() bool { return s.query("", "SELECT stock FROM shop.item") == "55\n" })
	if got := s.query("", "SELECT tx FROM txs() WHERE action = 'sell' ORDER BY number, position"); got != want {
		t.Errorf("they ran in another order:\n%s%s", got, want)
	}
}

package repo_test

import (
	"context"
	"crypto"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	peers "github.com/aergo-git/aergo-git/sync"
)

// follows keeps a copy alike with a server until the test ends or the returned function is called.
func (s *story) follows(key crypto.Signer, to peers.Address) (stop func()) {
	s.Helper()
	return s.followsPeer(key, s.asks(to, key))
}

func (s *story) followsPeer(key crypto.Signer, peer repo.Peer) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	link := s.Node(key).Follow(peer, nil)
	var run sync.WaitGroup
	run.Go(func() { link.Run(ctx) })
	stop = sync.OnceFunc(func() { cancel(); run.Wait() })
	s.Cleanup(stop)
	return stop
}

// until waits until something is true.
func until(t *testing.T, what string, is func() bool) {
	t.Helper()
	for began := time.Now(); !is(); time.Sleep(min(2*time.Millisecond+time.Since(began)/4, 100*time.Millisecond)) {
		if time.Since(began) > 2*time.Minute {
			t.Fatalf("not in two minutes: %s", what)
		}
	}
}

// TestFollow has a producer and a clerk who both reach a mirror, and not each other.
func TestFollow(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(201))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "main", "bob")
	s.grant(dd.Reader, "main", "eve")
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	at := mirror.serveAs(nil)
	clerk, _ := mirror.clone(keyOf("bob"), mirror.asks(at, keyOf("bob")), full)
	stop := s.follows(s.key, at)
	clerk.follows(keyOf("bob"), at)

	const stock = "SELECT stock FROM shop.item"
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	until(t, "the sale of the producer reaches the clerk", func() bool { return clerk.query("", stock) == "99\n" })
	clerk.keeps(sells(5))
	until(t, "the sale of the clerk reaches all", func() bool { return clerk.query("", stock) == "94\n" && s.query("", stock) == "94\n" })
	until(t, "nothing waits", func() bool { return clerk.waiting()+mirror.waiting()+s.waiting() == 0 })

	// What the producer does not admit comes back with the reason. Here bob used a key of his twice, on two machines.
	stop()
	order := sells(7)
	order.IdempotencyKey = "order 12"
	late := clerk.keeps(order)
	until(t, "the sale waits at the mirror", func() bool { return mirror.waiting() == 1 })
	order.Args = args{"sku": "tea", "n": int64(8)}
	if _, err := s.Repository.Run(ctx, s.key, s.askedBy(keyOf("bob"), order)); err != nil {
		t.Fatal(err)
	}
	s.follows(s.key, at)
	until(t, "the clerk hears that his sale was refused", func() bool {
		kept, err := request.Kept(clerk.Ledger())
		if err != nil {
			t.Fatal(err)
		}
		return len(kept) == 1 && kept[0].ID == late.ID() && kept[0].Request.Refused != nil && code(kept[0].Problem) == "AG0434"
	})
	if s.query("", stock) != "86\n" || s.waiting() != 0 {
		t.Errorf("stock %s, %d waiting", s.query("", stock), s.waiting())
	}
	clerk.verify()
}

func (s *story) askedBy(key crypto.Signer, what repo.RequestBody) request.Request {
	s.Helper()
	st, err := s.Ask(ctx, key, what, "")
	if err != nil {
		s.Fatal(err)
	}
	return st.Request
}

// TestWatchersHearNoMore: a stream tells only what its reader may read at that moment.
func TestWatchersHearNoMore(t *testing.T) {
	tier.Slow(t)
	s := harbour(t, 202)
	at := s.serve()
	s.grant(dd.Reader, "main", "bob")
	heard := map[string]chan peers.News{}
	ended := map[string]chan error{}
	for _, who := range []string{"mallory", "bob"} {
		news, end := make(chan peers.News, 100), make(chan error, 1)
		heard[who], ended[who] = news, end
		client := s.asks(at, keyOf(who))
		go func() { end <- client.Watch(ctx, func(n peers.News) { news <- n }) }()
	}
	main, err := s.Ledger().Record("main")
	if err != nil {
		t.Fatal(err)
	}
	for who, news := range heard { // the ledger is public, and the branch is a draft of its owner
		if n := <-news; len(n.Heads) != 1 || n.Heads[0].Branch != main.ID {
			t.Errorf("%s hears %+v", who, n)
		}
	}
	if err := s.Change(ctx, s.key, dd.SetVisibility{}); err != nil {
		t.Fatal(err)
	}
	if err := <-ended["mallory"]; code(err) != "AG0501" || err.Error() != peers.Denied().Error() {
		t.Errorf("mallory hears %v", err)
	}
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	if n := len(heard["mallory"]); n > 0 {
		t.Errorf("mallory hears %+v", <-heard["mallory"])
	}
	for n := (peers.News{}); len(n.Heads) == 0; {
		select {
		case n = <-heard["bob"]:
		case err := <-ended["bob"]:
			t.Fatalf("bob hears no more: %v", err)
		}
	}
	if err := s.Change(ctx, s.key, dd.Revoke{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("bob"))}); err != nil {
		t.Fatal(err)
	}
	if err := <-ended["bob"]; code(err) != "AG0501" {
		t.Errorf("bob hears %v", err)
	}
}

// TestRefusedAreNotReadAgain: a server that tells what it has does not read the large requests that were refused.
func TestRefusedAreNotReadAgain(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(203))
	s.deploy("", "shop", shop)
	l, b := s.Ledger(), s.Ledger().Store().NewBatch()
	defer b.Close()
	var refused []objectstore.Hash
	for i := range 8 {
		call := sells(int64(i))
		call.Args["sku"] = strings.Repeat("x", 200_000)
		id := s.keeps(call).ID()
		refused = append(refused, id)
		if err := request.Refuse(l, b, id, request.RefusalOf(fault.New("AG0434", "", "no"))); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.Commit(); err != nil {
		t.Fatal(err)
	}
	pub, err := keys.PublicKey(s.key)
	if err != nil {
		t.Fatal(err)
	}
	tells := func() (bytes uint64) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		what, err := s.Node(nil).Readable(pub)
		runtime.ReadMemStats(&after)
		if err != nil || len(what.Refused) != len(refused) {
			t.Fatalf("%d refused, %v", len(what.Refused), err)
		}
		return after.TotalAlloc - before.TotalAlloc
	}
	tells()
	if n := min(tells(), tells(), tells()); n > 500_000 { // the count includes what the store does in the background
		t.Errorf("it took %d bytes of memory", n)
	}
	for _, id := range refused {
		if err := s.Drop(id); err != nil {
			t.Fatal(err)
		}
	}
	if what, err := s.Node(nil).Readable(pub); err != nil || len(what.Refused) > 0 {
		t.Errorf("they are dropped, and %d are told, %v", len(what.Refused), err)
	}
}

// TestACallGoesOnWhenItsRightIsBack: the clerk's sale waits while he has no role. When he has the role again, his link sends the sale
// without a new connection.
func TestACallGoesOnWhenItsRightIsBack(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(230))
	s.tea(100)
	s.grant(dd.Writer, "main", "bob")
	s.grant(dd.Reader, "main", "bob")
	at := s.serve()
	clerk, _ := s.clone(keyOf("bob"), s.asks(at, keyOf("bob")), full)
	clerk.keeps(sells(5))
	if err := s.Direct(s.key, dd.Revoke{Role: dd.Writer, Pattern: "main", Account: accountOf("bob")}); err != nil {
		t.Fatal(err)
	}
	clerk.follows(keyOf("bob"), at)
	for _, left := range []string{"99\n", "98\n"} { // after the second sale, the link has looked at the call
		if err := s.sell(1); err != nil {
			t.Fatal(err)
		}
		until(t, "a sale reaches the clerk", func() bool { return clerk.query("", stockOf) == left })
	}
	s.grant(dd.Writer, "main", "bob")
	until(t, "the clerk's sale runs", func() bool { return s.query("", stockOf) == "93\n" })
}

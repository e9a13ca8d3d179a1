package repo_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

const stockOf = "SELECT stock FROM shop.item"

// company is alice's ledger with bob as the stand-by of main and of the directory. carol may write.
func company(t *testing.T, seed uint64) *story {
	t.Helper()
	s := begin(t, fixed(seed))
	s.tea(1000)
	s.grant(dd.Producer, "*", "bob")
	s.grant(dd.Writer, "*", "carol")
	p, err := change.Protection(s.Ledger(), "main", ledger.Protection{Standbys: []objectstore.Account{accountOf("bob")}})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Direct(s.key, p); err != nil {
		t.Fatal(err)
	}
	c, err := change.DirectoryProducer(s.Ledger(), accountOf("alice"), []objectstore.Account{accountOf("bob")}, "")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Direct(s.key, c); err != nil {
		t.Fatal(err)
	}
	return s
}

// takeOver makes the holder of a copy the producer.
func (s *story) takeOver() {
	s.Helper()
	list, _, _, err := change.TakeOver(s.Ledger(), "main", accountOf("bob"))
	if err != nil {
		s.Fatal(err)
	}
	for _, c := range list {
		if err := s.Direct(s.key, c); err != nil {
			s.Fatalf("%T: %v", c, err)
		}
	}
}

// fetched fetches main, which must not be refused, and perhaps other branches.
func (s *story) fetched(from repo.Source, others ...string) repo.FetchedBranch {
	s.Helper()
	did, err := s.Fetch(ctx, from, full)
	i := slices.IndexFunc(did.Branches, func(b repo.FetchedBranch) bool { return b.Name == "main" })
	if err != nil || i < 0 || did.Branches[i].Refused != nil || len(did.Branches) != 1+len(others) {
		s.Fatalf("%+v %v", did, err)
	}
	return did.Branches[i]
}

// TestTheOldLineIsLeft has alice's machine die with a block that only carol got. In every second case
// the block names a directory block that bob did not get either.
func TestTheOldLineIsLeft(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for i := range uint64(4) {
		directory, blocks := i%2 == 1, i >= 2
		t.Run(fmt.Sprintf("directory %v, new blocks %v", directory, blocks), func(t *testing.T) {
			s := company(t, 1200+i)
			old := s.serve()
			bob, _ := s.clone(keyOf("bob"), s.asks(old, keyOf("bob")), full)
			carol, _ := s.clone(keyOf("carol"), s.asks(old, keyOf("carol")), full)
			if directory {
				s.grant(dd.Reader, "*", "dave")
			}
			carol.keeps(sells(5))
			carol.keeps(sells(2000)) // fails, and stays failed
			if _, _, err := carol.push(s.asks(old, keyOf("carol"))); err != nil {
				t.Fatal(err)
			}
			if err := s.sell(7); err != nil {
				t.Fatal(err)
			}
			carol.fetched(s.asks(old, keyOf("carol")))
			s.wants("AG0502", bob.sell(1))

			bob.takeOver()
			want := 1000
			if blocks {
				if err := bob.sell(1); err != nil {
					t.Fatal(err)
				}
				want--
			}
			// alice's machine does not know it yet. That is no news for bob.
			before := mustBlock(bob, "").ID
			if got := bob.fetched(s.asks(old, keyOf("bob"))); got.Head != before {
				t.Errorf("bob follows the old line: %+v", got)
			}

			now := bob.serve()
			to := bob.asks(now, keyOf("carol"))
			got := carol.fetched(to)
			if l := got.Left; l == nil || l.To-l.From != 1 || l.Calls != 2 || l.Lost != 0 || l.Producer != accountOf("bob") || carol.waiting() != 2 {
				t.Fatalf("left %+v, %d calls wait", got.Left, carol.waiting())
			}
			if got := carol.query("", stockOf); got != fmt.Sprintln(want) {
				t.Errorf("stock %s, want %d", got, want)
			}
			answers, _, err := carol.push(to)
			if err != nil || len(answers) != 2 || answers[0].Err != nil || answers[1].Err != nil {
				t.Fatalf("%+v %v", answers, err)
			}
			want -= 12

			// The old machine comes back. All that it had is in the new line already.
			got = s.fetched(bob.asks(now, keyOf("alice")))
			if got.Left == nil || got.Left.Calls != 0 || got.Left.Lost != 0 || s.waiting() != 0 {
				t.Errorf("the old machine left %+v, %d wait", got.Left, s.waiting())
			}
			s.wants("AG0502", s.sell(1))
			for _, c := range []*story{s, bob, carol} {
				if got := c.query("", stockOf); got != fmt.Sprintln(want) {
					t.Errorf("stock %s, want %d", got, want)
				}
				if mustBlock(c, "").ID != mustBlock(bob, "").ID {
					t.Error("two copies differ")
				}
				c.verify()
			}
			if got := carol.fetched(to); got.Left != nil {
				t.Errorf("left twice: %+v", got.Left)
			}
		})
	}
}

// TestAMergeBringsTheLostBlock has carol with a branch on a block that went down with alice's machine. bob merges it,
// so the call in that block counts, and only once.
func TestAMergeBringsTheLostBlock(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := company(t, 1205)
	old := s.serve()
	bob, _ := s.clone(keyOf("bob"), s.asks(old, keyOf("bob")), full)
	if err := s.sell(7); err != nil {
		t.Fatal(err)
	}
	carol, _ := s.clone(keyOf("carol"), s.asks(old, keyOf("carol")), full)
	dave, _ := s.clone(keyOf("dave"), s.asks(old, keyOf("alice")), full)
	carol.branch("carol/tries")
	carol.call("carol/tries", "shop", "sell", args{"sku": "tea", "n": int64(5)})
	bob.takeOver()
	bob.fetched(carol.asks(carol.serveAs(nil), keyOf("alice")), "carol/tries")
	if _, err := bob.Merge(ctx, bob.key, "carol/tries", repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []*story{s, carol, dave} {
		if got := c.fetched(bob.asks(bob.serve(), keyOf("alice")), "carol/tries"); got.Left == nil || got.Left.Calls != 0 {
			t.Errorf("left %+v", got.Left)
		}
		if got := c.query("", stockOf); got != "988\n" {
			t.Errorf("stock %s", got)
		}
		c.verify()
	}
}

// TestAHostChangesOver has a host that kept calls for alice, and a block that bob did not get. bob pushes
// to it, gets the calls that waited there, and those of the block.
func TestAHostChangesOver(t *testing.T) {
	tier.Slow(t)
	s := company(t, 1210)
	from := s.serve()
	bob, _ := s.clone(keyOf("bob"), s.asks(from, keyOf("bob")), full)
	if err := s.sell(7); err != nil {
		t.Fatal(err)
	}
	host, _ := s.clone(keyOf("host"), s.asks(from, keyOf("alice")), full)
	carol, _ := s.clone(keyOf("carol"), s.asks(from, keyOf("carol")), full)
	at := host.serve()
	carol.keeps(sells(5))
	if answers, _, err := carol.push(s.asks(at, keyOf("carol"))); err != nil || len(answers) != 1 || !answers[0].Waiting {
		t.Fatalf("%+v %v", answers, err)
	}

	bob.takeOver()
	to := s.asks(at, keyOf("bob"))
	_, did, err := bob.push(to)
	if err != nil || len(did.Sent) != 1 || did.Sent[0].Err != nil {
		t.Fatalf("%+v %v", did, err)
	}
	if host.waiting() != 2 {
		t.Errorf("%d calls wait at the host, want 2", host.waiting())
	}
	if did, err := bob.Fetch(ctx, to, full); err != nil || did.Requests != 2 {
		t.Fatalf("%+v %v", did, err)
	}
	bob.runs()
	if got := bob.query("", stockOf); got != "988\n" {
		t.Errorf("stock %s", got)
	}
	if _, did, err = bob.push(to); err != nil || len(did.Sent) != 1 || did.Sent[0].Err != nil || host.waiting() != 0 {
		t.Fatalf("%+v %v, %d wait", did, err, host.waiting())
	}
	if _, _, err := carol.push(s.asks(at, keyOf("carol"))); err != nil || carol.waiting() != 0 {
		t.Errorf("%v, %d wait", err, carol.waiting())
	}
	for _, c := range []*story{host, bob, carol} {
		c.verify()
	}
}

// runs runs the requests that wait here for the producer.
func (s *story) runs() {
	s.Helper()
	list, err := request.For(s.Ledger(), keys.Account(s.key))
	if err != nil {
		s.Fatal(err)
	}
	for _, st := range list {
		answers, err := s.Repository.Run(ctx, s.key, st.Request)
		if err != nil || answers[0].Err != nil {
			s.Fatal(err, answers)
		}
	}
}

// TestFollowersChangeOver has a mirror and carol with blocks that bob did not get. All follow by
// themselves, and the calls of these blocks reach bob.
func TestFollowersChangeOver(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := company(t, 1220)
	from := s.serve()
	bob, _ := s.clone(keyOf("bob"), s.asks(from, keyOf("bob")), full)
	s.grant(dd.Reader, "*", "dave")
	if err := s.sell(7); err != nil {
		t.Fatal(err)
	}
	mirror, _ := s.clone(keyOf("dave"), s.asks(from, keyOf("dave")), full)
	at := mirror.serveAs(nil)
	carol, _ := s.clone(keyOf("carol"), s.asks(from, keyOf("carol")), full)
	carol.follows(keyOf("carol"), at)
	carol.keeps(sells(5))
	until(t, "the call waits at the mirror", func() bool { return mirror.waiting() == 1 })

	bob.takeOver()
	bob.follows(keyOf("bob"), at)
	until(t, "all calls reach bob", func() bool { return bob.query("", stockOf) == "988\n" })
	until(t, "carol follows bob", func() bool { return carol.query("", stockOf) == "988\n" })
	until(t, "nothing waits", func() bool { return carol.waiting()+mirror.waiting()+bob.waiting() == 0 })
	s.follows(keyOf("alice"), at)
	until(t, "the old machine comes over", func() bool { return mustBlock(s, "").ID == mustBlock(bob, "").ID })
	for _, c := range []*story{s, bob, mirror, carol} {
		c.verify()
	}
}

// TestABlockMadeMeanwhileStays begins an epoch at a block while the same producer makes the next one. His
// line has that block, so no older copy can take it back.
func TestABlockMadeMeanwhileStays(t *testing.T) {
	s := company(t, 1230)
	mirror, _ := s.clone(keyOf("carol"), s.asks(s.serve(), keyOf("carol")), full)
	epoch, _, err := change.Epoch(s.Ledger(), "main", accountOf("alice"), "")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	if err := s.Direct(s.key, epoch); err != nil {
		t.Fatal(err)
	}
	mirror.take(s.export())
	head := mustBlock(s, "").ID
	if got := s.fetched(s.asks(mirror.serveAs(nil), keyOf("alice"))); got.Left != nil || got.Head != head {
		t.Errorf("an older copy takes a block back: %+v", got)
	}
	if got := mirror.fetched(s.asks(s.serve(), keyOf("carol"))); got.Head != head {
		t.Errorf("the other copy does not follow: %+v", got)
	}
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	mirror.fetched(s.asks(s.serve(), keyOf("carol")))
	mirror.verify()
}

// TestOwnCallsAfterATakeOver: bob's calls waited for alice when he took over from her.
func TestOwnCallsAfterATakeOver(t *testing.T) {
	tier.Slow(t)
	s := company(t, 1250)
	mirror, _ := s.clone(keyOf("dave"), s.asks(s.serve(), keyOf("alice")), full)
	at := mirror.serveAs(nil)
	bob, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	bob.follows(bob.key, at)
	bob.keeps(sells(5))
	until(t, "the call waits at the mirror", func() bool { return mirror.waiting() == 1 })
	bob.takeOver()
	until(t, "the call runs", func() bool { return bob.query("", stockOf) == "995\n" && mirror.waiting()+bob.waiting() == 0 })
}

// TestTheOldServerComesBack: alice's machine made one more block before it died, and bob follows it when it is back. The
// call in that block reaches him.
func TestTheOldServerComesBack(t *testing.T) {
	tier.Slow(t)
	s := company(t, 1240)
	at := s.serve()
	bob, _ := s.clone(keyOf("bob"), s.asks(at, keyOf("bob")), full)
	if err := s.sell(7); err != nil {
		t.Fatal(err)
	}
	bob.takeOver()
	bob.follows(bob.key, at)
	until(t, "the call reaches bob", func() bool { return bob.query("", stockOf) == "993\n" })
	until(t, "nothing waits", func() bool { return s.waiting()+bob.waiting() == 0 && s.query("", stockOf) == "993\n" })
}

// putBack lets bob take the directory over, and publish. Then the admins put alice back in office after
// the directory block before that.
func (s *story) putBack() {
	s.Helper()
	before, err := s.State()
	if err != nil {
		s.Fatal(err)
	}
	bob, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	bob.takeOver()
	s.fetched(s.asks(bob.serveAs(bob.key), s.key))
	c, err := change.DirectoryProducer(s.Ledger(), accountOf("alice"), []objectstore.Account{accountOf("bob")}, before.Block().ID.String())
	if err != nil {
		s.Fatal(err)
	}
	if err := s.Direct(s.key, c); err != nil {
		s.Fatal(err)
	}
}

// TestWhoIsPutBackPublishesOn checks that alice's next head statement does not repeat a number, which
// would be evidence against her.
func TestWhoIsPutBackPublishesOn(t *testing.T) {
	tier.Slow(t)
	s := company(t, 910)
	at := s.serve()
	carol, _ := s.clone(keyOf("carol"), s.asks(at, keyOf("carol")), full)
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	carol.fetched(carol.asks(at, carol.key))
	s.putBack()
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	carol.fetched(carol.asks(at, carol.key))
	if list, err := carol.Ledger().DD().Evidence(); len(list) > 0 || err != nil {
		t.Errorf("alice is accused: %+v, %v", list, err)
	}
	if carol.query("main", stockOf) != s.query("main", stockOf) {
		t.Error("carol does not follow alice")
	}
}

// TestWhoIsPutBackKnowsWhatWasPublished checks that the statements of the time between hide neither what
// alice had published before, nor what she may undo.
func TestWhoIsPutBackKnowsWhatWasPublished(t *testing.T) {
	tier.Slow(t)
	s := company(t, 912)
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	s.clone(keyOf("carol"), s.asks(s.serve(), keyOf("carol")), full)
	s.putBack()
	s.verify()
	if _, err := s.Undo(ctx, s.key, "main", 1, ""); code(err) != "AG0725" {
		t.Errorf("undo of a published block: %v", err)
	}
	s.branch("other") // nobody has heard of it
	s.call("other", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	if _, err := s.Undo(ctx, s.key, "other", 1, ""); err != nil {
		t.Errorf("undo of a block that was never published: %v", err)
	}
}

// TestEveryCallThatIsLeftIsCounted has the admins let bob go on before the newest block of main. carol has that
// block. Its call runs again, unless it came from another branch; without its calls, carol hears that, too.
func TestEveryCallThatIsLeftIsCounted(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, want := range map[string]repo.DroppedBlocks{"own": {Calls: 1}, "forwarded": {Lost: 1}, "shallow": {Unread: 1}} {
		t.Run(name, func(t *testing.T) {
			s := begin(t, fixed(911))
			s.tea(1000)
			s.grant(dd.Producer, "*", "bob")
			s.grant(dd.Writer, "*", "carol")
			at := s.serve()
			bob, _ := s.clone(keyOf("bob"), s.asks(at, keyOf("bob")), full)
			before := mustBlock(s, "").ID
			on := "main"
			if name == "forwarded" {
				on = "eu"
				s.branch(on)
				s.register(on)
			}
			s.call(on, "shop", "sell", args{"sku": "tea", "n": int64(7)})
			if on != "main" {
				s.merge(on, "main", repo.MergeOptions{})
			}
			how := full
			if name == "shallow" {
				how.Depth = repo.StateOnly
			}
			carol, _ := s.clone(keyOf("carol"), s.asks(at, keyOf("carol")), how)

			c, _, err := change.Epoch(bob.Ledger(), "main", accountOf("bob"), before.String())
			if err != nil {
				t.Fatal(err)
			}
			if err := s.Direct(s.key, c); err != nil {
				t.Fatal(err)
			}
			if _, err := bob.Fetch(ctx, s.asks(at, bob.key), full); err != nil {
				t.Fatal(err)
			}
			if _, _, err := bob.RestoreHead("main"); err != nil {
				t.Fatal(err)
			}
			if err := bob.sell(1); err != nil {
				t.Fatal(err)
			}
			did, err := carol.Fetch(ctx, bob.asks(bob.serve(), carol.key), how)
			if err != nil {
				t.Fatal(err)
			}
			i := slices.IndexFunc(did.Branches, func(b repo.FetchedBranch) bool { return b.Name == "main" })
			if got := did.Branches[i].Left; got == nil || got.Calls != want.Calls || got.Lost != want.Lost || got.Unread != want.Unread || carol.waiting() != want.Calls {
				t.Errorf("left %+v, refused %v, %d wait", got, did.Branches[i].Refused, carol.waiting())
			}
		})
	}
}

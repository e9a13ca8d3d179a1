package repo_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	peers "github.com/aergo-git/aergo-git/sync"
)

// sly is a server that tells other news than it has, and looks at what it gets.
type sly struct {
	repo.Peer
	lie func(peers.News) peers.News
	got func(peers.Readable)
}

func (p sly) Watch(ctx context.Context, tell func(peers.News)) error {
	return p.Peer.Watch(ctx, func(n peers.News) { tell(p.lie(n)) })
}

func (p sly) Give(ctx context.Context, what peers.Readable, known peers.Request) ([]peers.Verdict, error) {
	p.got(what)
	return p.Peer.Give(ctx, what, known)
}

// TestALiarGetsNoPrivateBranch: a mirror that may read main only names the id of a private branch, which the
// directory tells all readers. The producer who follows the mirror does not send it the branch.
func TestALiarGetsNoPrivateBranch(t *testing.T) {
	s := begin(t, fixed(901))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.branch("secret")
	s.register("secret")
	s.grant(dd.Reader, "main", "eve")
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	if b := mirror.head("secret"); !b.Head.IsZero() {
		t.Fatal("eve has it already")
	}
	s.call("secret", "shop", "sell", args{"sku": "tea", "n": int64(7)})
	// all that eve needs is in her own copy
	state, err := mirror.State()
	if err != nil {
		t.Fatal(err)
	}
	branches, err := state.Branches()
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(branches, func(b dd.Branch) bool { return b.Name == "secret" })
	if i < 0 {
		t.Fatal("the directory does not tell of it")
	}
	var mu sync.Mutex
	var sent []string
	at := mirror.serveAs(nil)
	peer := sly{s.asks(at, s.key), func(n peers.News) peers.News {
		n.Heads = append(n.Heads, peers.NewHead{Branch: branches[i].ID, Block: mirror.head("main").Head, Number: 1})
		return n
	}, func(what peers.Readable) {
		mu.Lock()
		defer mu.Unlock()
		for _, h := range what.Heads {
			sent = append(sent, h.Name)
		}
	}}
	s.followsPeer(s.key, peer)
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	until(t, "main arrives", func() bool { return mirror.head("main").Head == s.head("main").Head })
	mu.Lock()
	defer mu.Unlock()
	if slices.Contains(sent, "secret") || !mirror.head("secret").Head.IsZero() {
		t.Errorf("the mirror got %v", sent)
	}
}

// TestAStrangerStopsNobody: zoe has no role. Her change of keys waits at a mirror, brought by bob. The calls of others
// run.
func TestAStrangerStopsNobody(t *testing.T) {
	tier.Slow(t)
	s := shared(t, 902)
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	at := mirror.serveAs(nil)
	bob, _ := mirror.clone(keyOf("bob"), mirror.asks(at, keyOf("bob")), full)
	bob.pushes(bob.asks(at, bob.key), bob.askedBy(keyOf("zoe"), repo.Change{Change: newKeys("zoe", "zoe 2")}))
	bob.pushes(bob.asks(at, bob.key), bob.askedBy(bob.key, sells(5)))
	s.follows(s.key, at)
	until(t, "bob's call runs", func() bool { return s.query("", stockOf) == "95\n" })
}

// TestAMirrorCannotMoveMain: alice produces main and eu. A mirror shows the head of eu as the head of main, without a head
// statement. carol, who follows it, keeps main as it is.
func TestAMirrorCannotMoveMain(t *testing.T) {
	tier.Slow(t)
	s := shared(t, 950)
	s.branch("eu")
	s.register("eu")
	at := s.serve()
	carol, _ := s.clone(keyOf("carol"), s.asks(at, keyOf("carol")), full)
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(90)}) // a test, say
	mirror, _ := s.clone(keyOf("eve"), s.asks(at, keyOf("eve")), full)
	lying := liar{from: mirror.Node(nil), key: publicOf(keyOf("carol")), lie: func(r *peers.Readable) {
		for i := range r.Heads {
			if r.Heads[i].Name == "main" {
				r.Heads[i].Block, r.Heads[i].Statement, r.Heads[i].Seal = mirror.head("eu").Head, nil, nil
			}
		}
	}}
	if _, err := carol.Fetch(ctx, lying, full); err != nil {
		t.Fatal(err)
	}
	if got := carol.query("main", stockOf); got != "100\n" {
		t.Errorf("carol sees a stock of %s on main, where nobody has sold anything", got)
	}
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	if _, err := carol.Fetch(ctx, s.asks(at, carol.key), full); err != nil || carol.query("main", stockOf) != "99\n" {
		t.Errorf("carol does not get main any more: %v", err)
	}
	carol.verify()
}

// TestOnlyTheProducerRefuses: a request of the producer himself waits at a host. Who has seen it sends it there
// with a reason, without any signature and without a session, as POST /transactions does.
func TestOnlyTheProducerRefuses(t *testing.T) {
	s := shared(t, 940)
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	at := mirror.serveAs(nil)
	for _, what := range []repo.RequestBody{sells(5), repo.Change{Change: dd.Grant{Role: dd.Reader, Pattern: "main", Account: accountOf("zoe")}}} {
		q := mirror.askedBy(s.key, what)
		s.pushes(s.asks(at, s.key), q)
		forged := request.New(q.Kind, q.Data)
		forged.Blind, forged.Arguments = q.Blind, q.Arguments
		forged.Refused = &request.Refusal{Code: "AG0501", Text: "mallory was here"}
		if answers, err := mirror.Node(nil).Accept(ctx, "", []request.Request{forged}); err != nil || code(answers[0].Err) != "AG0501" {
			t.Errorf("mallory hears %v %v", answers, err)
		}
		for _, st := range mirror.requests() {
			if st.ID == q.ID() && st.Request.Refused != nil {
				t.Errorf("the %s is refused: %v", st.Kind, st.Problem)
			}
		}
	}
}

// TestAnOldMirrorRefusesNothing: the mirror has not heard yet that bob may write. His call waits until
// the mirror has heard it, and then the producer runs it.
func TestAnOldMirrorRefusesNothing(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(903))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Reader, "*", "eve")
	s.grant(dd.Reader, "*", "bob")
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	s.grant(dd.Writer, "main", "bob")
	bob, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	bob.keeps(sells(5))
	at := mirror.serveAs(nil)
	bob.follows(bob.key, at)
	s.follows(s.key, at)
	until(t, "bob's call runs", func() bool { return s.query("", stockOf) == "95\n" })
}

// refuser is a mirror that says of each request that it was refused.
type refuser struct{ repo.Peer }

func (p refuser) Push(_ context.Context, list [][]byte, fn func(peers.Verdict) error) error {
	for range list {
		if err := fn(peers.Verdict{Word: peers.NotAdmitted, Err: fault.New("AG0501", "", "you may not write here")}); err != nil {
			return err
		}
	}
	return nil
}

// TestALiarRefusesNothing: bob and eve follow copies of each other; eve's mirror also follows a copy of mallory's, who is
// a reader. What mallory "refuses" still goes to the producer.
func TestALiarRefusesNothing(t *testing.T) {
	tier.Slow(t)
	s := shared(t, 905)
	mirror, _ := s.clone(keyOf("eve"), s.asks(s.serve(), keyOf("eve")), full)
	other, _ := s.clone(keyOf("carol"), s.asks(s.serve(), keyOf("carol")), full)
	at := mirror.serveAs(nil)
	bob, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	mirror.followsPeer(mirror.key, refuser{mirror.asks(other.serveAs(nil), mirror.key)})
	bob.follows(bob.key, at)
	bob.keeps(sells(5))
	until(t, "the call waits at the mirror", func() bool { return mirror.waiting() == 1 })
	s.follows(s.key, at) // the producer comes back
	until(t, "bob's call runs", func() bool { return s.query("", stockOf) == "95\n" })
}

// TestNoDraftsInAnothersName: bob asks to merge a block, and pushes it as the head of branches in dave's name.
func TestNoDraftsInAnothersName(t *testing.T) {
	tier.Slow(t)
	s := shared(t, 906)
	s.grant(dd.Writer, "dave/*", "dave")
	at := s.serveAs(nil) // keeps requests for the producer
	bob, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	bob.branch("bob/eu")
	bob.call("bob/eu", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	q := bob.askedBy(bob.key, repo.Merge{Source: "bob/eu", MergeOptions: repo.MergeOptions{Into: "main"}})
	client := bob.asks(at, bob.key)
	bob.pushes(client, q)
	what, err := bob.Node(bob.key).Readable(publicOf(bob.key))
	if err != nil {
		t.Fatal(err)
	}
	var mine peers.Head
	for _, h := range what.Heads {
		if h.Name == "bob/eu" {
			mine = h
		}
	}
	what.Heads = nil
	for i := range 3 {
		d := branch.Descriptor{Version: 1, Ledger: s.Ledger().ID(), Creator: accountOf("dave")}
		_, _ = rand.Read(d.Salt[:])
		data, err := d.Encode()
		if err != nil {
			t.Fatal(err)
		}
		h := peers.Head{Name: fmt.Sprintf("release/%d", i), Descriptor: data, Block: mine.Block, Begin: mine.Block}
		what.Heads = append(what.Heads, h)
	}
	if _, err := client.Give(ctx, what, peers.Request{}); err != nil {
		t.Fatal(err)
	}
	branches, err := branch.Branches(s.Ledger().Store())
	if err != nil {
		t.Fatal(err)
	}
	for _, rec := range branches {
		if rec.Creator == accountOf("dave") {
			t.Errorf("there is a branch %s in dave's name", rec.Name)
		}
	}
}

// TestAMergeTellsOfItsBranchOnly: dave produces main, and reads nothing else. bob asks him to merge. A secret branch
// has the source, too, and dave does not hear of it.
func TestAMergeTellsOfItsBranchOnly(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(930))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "main", "bob")
	s.grant(dd.Writer, "bob/*", "bob")
	s.grant(dd.Producer, "main", "dave")
	at := s.serve()
	bob, _ := s.clone(keyOf("bob"), s.asks(at, keyOf("bob")), full)
	bob.branch("bob/eu")
	bob.call("bob/eu", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	if _, _, err := bob.push(bob.asks(at, bob.key), "bob/eu"); err != nil {
		t.Fatal(err)
	}
	if _, err := s.CreateBranch("a-secret-plan", "bob/eu", s.key, false); err != nil {
		t.Fatal(err)
	}
	c, _, err := change.Epoch(s.Ledger(), "main", accountOf("dave"), "")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Direct(s.key, c); err != nil {
		t.Fatal(err)
	}
	if _, err := bob.Fetch(ctx, bob.asks(at, bob.key), full); err != nil {
		t.Fatal(err)
	}
	bob.keeps(repo.Merge{Source: "bob/eu", MergeOptions: repo.MergeOptions{Into: "main", Disclose: true}})
	if _, _, err := bob.push(bob.asks(at, bob.key)); err != nil {
		t.Fatal(err)
	}
	_, did := s.clone(keyOf("dave"), s.asks(at, keyOf("dave")), full)
	if !slices.ContainsFunc(did.Branches, func(b repo.FetchedBranch) bool { return b.Name == "bob/eu" }) {
		t.Error("dave did not get the source")
	}
	for _, b := range did.Branches {
		if b.Name == "a-secret-plan" {
			t.Error("dave has a branch that he may not read")
		}
	}
}

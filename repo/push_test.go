package repo_test

import (
	"crypto"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// keeps asks for something and keeps the request.
func (s *story) keeps(what repo.RequestBody) request.Request {
	s.Helper()
	st, err := s.Ask(ctx, s.key, what, "")
	if err == nil {
		st, err = s.Keep(st.Request)
	}
	if err != nil {
		s.Fatal(err)
	}
	return st.Request
}

// pushes sends requests and gives the words and codes of the answers.
func (s *story) pushes(to *sync.Client, list ...request.Request) (words []string) {
	s.Helper()
	var sent [][]byte
	for _, q := range list {
		data, err := q.Bytes()
		if err != nil {
			s.Fatal(err)
		}
		sent = append(sent, data)
	}
	if err := to.Push(ctx, sent, func(v sync.Verdict) error {
		words = append(words, fmt.Sprint(v.Word, code(v.Err), v.Block.Short()))
		return nil
	}); err != nil {
		return []string{code(err)}
	}
	return words
}

// push pushes all that waits, and branches.
func (s *story) push(to repo.Target, branches ...string) ([]repo.Answer, repo.Pushed, error) {
	did, err := s.Push(ctx, s.key, to, branches, full)
	return did.Answers, did, err
}

func sells(n int64) repo.Call {
	return repo.Call{Branch: "main", Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": n}}
}

func (s *story) waiting() int {
	s.Helper()
	kept, err := request.Kept(s.Ledger())
	if err != nil {
		s.Fatal(err)
	}
	return len(kept)
}

// TestPush writes to a ledger whose producer is elsewhere.
func TestPush(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(96))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "main", "bob")
	to := s.asks(s.serve(), keyOf("bob"))
	c, _ := s.clone(keyOf("bob"), to, full)

	if answers, _, err := c.push(to); err != nil || len(answers) > 0 {
		t.Errorf("nothing waits: %+v %v", answers, err)
	}
	list := []request.Request{c.keeps(sells(5)), c.keeps(sells(1000)), c.keeps(sells(7)), c.keeps(repo.Deploy{Branch: "main", Contract: "other", Source: shop})}
	answers, did, err := c.push(to)
	if err != nil || len(answers) != 4 || len(did.Branches) != 1 {
		t.Fatalf("%+v %+v %v", answers, did, err)
	}
	for i, a := range answers {
		want := sqlcontract.StatusOK
		if i == 1 {
			want = sqlcontract.StatusFailed
		}
		if a.Err != nil || a.Waiting || a.Receipt.Status != want || a.Block != did.Branches[0].Head || a.Summary.Transaction != list[i].ID() {
			t.Errorf("answer %d: %+v", i, a)
		}
	}
	const stock = "SELECT stock FROM shop.item"
	if got := c.query("", stock); got != "88\n" || s.query("", stock) != got {
		t.Errorf("stock %s", got)
	}
	if c.waiting() != 0 || s.waiting() != 0 {
		t.Errorf("%d and %d requests wait", c.waiting(), s.waiting())
	}
	c.verify()

	// The same requests get the same words, also twice in one push, and nothing runs again.
	before := s.everything()
	first := c.pushes(to, list...)
	if again := c.pushes(to, append(list, list...)...); !slices.Equal(again, append(slices.Clone(first), first...)) || s.everything() != before {
		t.Errorf("first %v, again %v", first, again)
	}
	twice := sells(1)
	q, err := c.Ask(ctx, c.key, twice, "")
	if err != nil {
		t.Fatal(err)
	}
	if words := c.pushes(to, q.Request, q.Request); len(words) != 2 || words[0] != words[1] {
		t.Errorf("twice at once: %v", words)
	}

	// The producer has it already, and the connection broke before bob heard: he gets the answer.
	lost := c.keeps(sells(2))
	c.pushes(to, lost)
	if _, err := c.Fetch(ctx, to, full); err != nil {
		t.Fatal(err)
	}
	if answers, _, err := c.push(to); err != nil || len(answers) != 1 || answers[0].Block.IsZero() || c.waiting() != 0 {
		t.Errorf("after a cut: %+v %v", answers, err)
	}
}

// TestPushChanges sends a change of the directory and what it permits in one push.
func TestPushChanges(t *testing.T) {
	s := begin(t, fixed(97))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Admin, "*", "bob")
	s.grant(dd.Writer, "main", "bob")
	to := s.asks(s.serve(), keyOf("bob"))
	c, _ := s.clone(keyOf("bob"), to, full)
	change := c.keeps(repo.Change{Change: dd.Grant{Role: dd.Reader, Pattern: "main", Account: accountOf("zoe")}})
	c.keeps(sells(1))
	answers, did, err := c.push(to)
	if err != nil || len(answers) != 2 || answers[0].Err != nil || answers[0].Operation.Number == 0 || answers[1].Block.IsZero() || len(did.Branches) != 1 {
		t.Fatalf("%+v %+v %v", answers, did, err)
	}
	if words := c.pushes(to, change); !slices.Equal(words, c.pushes(to, change)) || words[0][0] != '1' {
		t.Errorf("again %v", words)
	}
}

// TestPushWithoutProducer: a server without the producer's key keeps the requests for him.
func TestPushWithoutProducer(t *testing.T) {
	s := begin(t, fixed(98))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "main", "bob")
	alice := s.key
	c, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	s.key = nil
	to := s.asks(s.serve(), keyOf("bob"))
	q := c.keeps(sells(5))
	for range 2 {
		if answers, _, err := c.push(to); err != nil || len(answers) != 1 || !answers[0].Waiting || c.waiting() != 1 || s.waiting() != 1 {
			t.Fatalf("%+v %v, %d and %d wait", answers, err, c.waiting(), s.waiting())
		}
	}
	if answers, err := s.Repository.Run(ctx, alice, q); err != nil || answers[0].Err != nil {
		t.Fatal(answers, err)
	}
	s.key = alice
	if answers, _, err := c.push(s.asks(s.serve(), keyOf("bob"))); err != nil || len(answers) != 1 || answers[0].Block.IsZero() || c.waiting()+s.waiting() != 0 {
		t.Errorf("%+v %v, %d and %d wait", answers, err, c.waiting(), s.waiting())
	}
}

// TestPushWithoutRole: a stranger hears what he hears of a ledger that does not exist, and what a
// reader or a stranger signs is neither run nor kept, whoever brings it.
func TestPushWithoutRole(t *testing.T) {
	s := begin(t, fixed(99))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	if _, err := s.CreateBranch("vault", "", s.key, false); err != nil {
		t.Fatal(err)
	}
	s.register("vault")
	s.grant(dd.Writer, "main", "bob")
	s.grant(dd.Reader, "main", "carol")
	s.grant(dd.Writer, "*", "dora")
	sign := func(who string, c repo.Call) request.Request {
		st, err := s.Ask(ctx, keyOf(who), c, "")
		if err != nil {
			t.Fatal(err)
		}
		return st.Request
	}
	hidden := sells(1)
	hidden.Branch = "vault"
	good, secret := sign("bob", sells(1)), sign("dora", hidden)
	forged := func(who string) request.Request { // bob's call in the name of somebody else
		q := good
		q.Signatures = []dd.Signature{signature(t, who, accountOf("bob"), "transaction", s.Ledger().ID(), good.ID())}
		return q
	}
	partly := good
	partly.Signatures = []dd.Signature{}
	before := s.everything()
	for _, producer := range []crypto.Signer{s.key, nil} {
		alice := s.key
		s.key = producer
		a := s.serve()
		s.key = alice
		nowhere := a
		nowhere.URL += "2"
		for _, key := range []crypto.Signer{nil, keyOf("mallory")} {
			is, none := s.pushes(s.asks(a, key), good, secret), s.pushes(s.asks(nowhere, key), good, secret)
			if !slices.Equal(is, []string{"AG0501"}) || !slices.Equal(is, none) {
				t.Errorf("a stranger hears %v, and of nothing %v", is, none)
			}
		}
		for _, word := range s.pushes(s.asks(a, keyOf("carol")), forged("carol"), forged("mallory"), partly, secret, request.New(request.Change, []byte("x")), request.Request{}) {
			if word[0] != '3' {
				t.Errorf("carol gets %s", word)
			}
		}
		if s.everything() != before || s.waiting() != 0 {
			t.Errorf("something was stored")
		}
	}
}

// A server makes no merge that is pushed: its producer reads first what the choices discard.
func TestPushMerge(t *testing.T) {
	s := begin(t, fixed(101))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	s.grant(dd.Writer, "*", "bob")
	s.branch("eu")
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	st, err := s.Ask(ctx, keyOf("bob"), repo.Merge{Source: "eu"}, "")
	if err != nil {
		t.Fatal(err)
	}
	before := mustBlock(s, "main").ID
	if got, want := s.pushes(s.asks(s.serve(), keyOf("bob")), st.Request), fmt.Sprint(sync.Waiting, "", objectstore.Hash{}.Short()); len(got) != 1 || got[0] != want {
		t.Errorf("%v, want %s", got, want)
	}
	if s.waiting() != 1 || mustBlock(s, "main").ID != before {
		t.Error("the server merged")
	}
}

// TestPushedCallsAreLimited: a writer cannot keep the producer busy for as long as gas allows.
func TestPushedCallsAreLimited(t *testing.T) {
	s := begin(t, fixed(102))
	if s.ServedPatience() <= 0 {
		t.Error("only gas limits what others push")
	}
	s.deploy("", "slow", `DIALECT 1;
CREATE TABLE n (i INTEGER PRIMARY KEY);
CREATE ACTION count() PUBLIC RETURNS (n INTEGER) AS BEGIN
  RETURN (WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < 100000) SELECT count(*) FROM c);
END;`)
	s.grant(dd.Writer, "main", "bob")
	st, err := s.Ask(ctx, keyOf("bob"), repo.Call{Branch: "main", Contract: "slow", Action: "count", GasLimit: sqlcontract.MaxGas}, "")
	if err != nil {
		t.Fatal(err)
	}
	opened := s.Repository
	defer func() { s.Repository = opened }()
	s.Repository = opened.With(repo.Options{Patience: 1})
	if got := s.pushes(s.asks(s.serve(), keyOf("bob")), st.Request); len(got) != 1 || !strings.Contains(got[0], "AG0439") {
		t.Error(got)
	}
}

// TestPushBranch works on a branch of a copy, and asks the producer of main to merge it.
func TestPushBranch(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(99))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	for _, who := range []string{"bob", "mallory"} {
		s.grant(dd.Writer, "*", who)
	}
	address := s.serve()
	to := s.asks(address, keyOf("bob"))
	c, _ := s.clone(keyOf("bob"), to, full)
	c.branch("eu")
	c.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(5)})
	if _, did, err := c.push(to); err != nil || len(did.Sent) > 0 {
		t.Errorf("nobody has asked for his draft: %+v %v", did.Sent, err)
	}

	// The request brings the source up to the block that it names, and waits for the producer.
	asked := c.keeps(repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Into: "main"}})
	c.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(7)})
	answers, did, err := c.push(to)
	if err != nil || len(answers) != 1 || !answers[0].Waiting || len(did.Sent) != 1 || did.Sent[0].Err != nil {
		t.Fatalf("%+v %+v %v", answers, did.Sent, err)
	}
	if got := s.query("eu", "SELECT stock FROM shop.item"); got != "95\n" {
		t.Errorf("stock on eu at the producer: %s", got)
	}
	if _, err := s.Repository.Run(ctx, s.key, asked); err != nil {
		t.Fatal(err)
	}
	// The other copy has the branch now, so the next push brings its new blocks.
	answers, did, err = c.push(to)
	if err != nil || len(answers) != 1 || answers[0].Err != nil || answers[0].Waiting || c.waiting() != 0 {
		t.Errorf("after the merge: %+v %v", answers, err)
	}
	if len(did.Sent) != 1 || did.Sent[0].Err != nil {
		t.Errorf("%+v", did.Sent)
	}
	if got := c.query("main", "SELECT stock FROM shop.item"); got != "95\n" {
		t.Errorf("stock on main: %s", got)
	}

	if got := s.query("eu", "SELECT stock FROM shop.item"); got != "88\n" {
		t.Errorf("stock on eu at the producer: %s", got)
	}
	if _, did, err := c.push(to); err != nil || len(did.Sent) != 0 {
		t.Errorf("nothing is new: %+v %v", did.Sent, err)
	}
	c.branch("us")
	if _, did, err := c.push(to, "us"); err != nil || len(did.Sent) != 1 || did.Sent[0].Err != nil {
		t.Errorf("a branch by its name: %+v %v", did.Sent, err)
	}
	s.verify()

	// Nobody pushes blocks that somebody else makes, and no stranger pushes anything.
	before := s.everything()
	c.call("us", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	m, _ := c.clone(keyOf("mallory"), c.asks(c.serve(), c.key), full)
	for who, want := range map[string]string{"mallory": "AG0502", "zoe": "AG0501"} {
		_, did, err := (&story{T: t, Repository: m.Repository, key: keyOf("mallory")}).push(s.asks(address, keyOf(who)), "us")
		if len(did.Sent) > 0 {
			err = did.Sent[0].Err
		}
		if code(err) != want {
			t.Errorf("%s: %v, want %s", who, err, want)
		}
	}
	if s.everything() != before {
		t.Error("somebody else changed the ledger")
	}
}

// TestBoxIsFair fills the box of a server with calls of one account. Others still have room, and what has
// expired makes room.
func TestBoxIsFair(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(104))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100000)})
	s.grant(dd.Writer, "main", "bob")
	s.grant(dd.Writer, "main", "carol")
	c, _ := s.clone(keyOf("bob"), s.asks(s.serve(), keyOf("bob")), full)
	w, err := c.Repository.Ahead().NewWriter(c.key, "main", 5000, func(int, repo.Result, error) {})
	if err != nil {
		t.Fatal(err)
	}
	for i := range request.MaxKept / 2 {
		if err := w.Add(ctx, i, sells(1)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(ctx); err != nil {
		t.Fatal(err)
	}
	keep := func(l *ledger.Ledger, who string, c repo.Call) error {
		t.Helper()
		box, err := request.OpenBox(l)
		if err != nil {
			t.Fatal(err)
		}
		st, err := s.Ask(ctx, keyOf(who), c, "")
		if err != nil {
			t.Fatal(err)
		}
		batch := l.Store().NewBatch()
		defer batch.Close()
		_, kept := box.Keep(batch, st.Request)
		if err := batch.Commit(); err != nil {
			t.Fatal(err)
		}
		return kept
	}
	keeps := func(l *ledger.Ledger, who, want string) {
		t.Helper()
		if err := keep(l, who, sells(1)); code(err) != want {
			t.Errorf("%s: %v, want %q", who, err, want)
		}
	}
	keeps(c.Ledger(), "bob", "AG0523")
	keeps(c.Ledger(), "carol", "")
	old := ledger.New(c.Ledger().Store(), func() time.Time { return s.o.Now().AddDate(2, 0, 0) })
	if err := old.Load(); err != nil {
		t.Fatal(err)
	}
	keeps(old, "bob", "AG0431") // a request of now, two years later; but not for want of room

	for n, size := 0, 900_000; size > 0; size /= 10 { // few large ones, until nothing more fits
		for ; ; n++ {
			if err := keep(s.Ledger(), "bob", repo.Call{Contract: "shop", Action: "sell", Args: args{"sku": strings.Repeat("x", size), "n": int64(1)}}); code(err) == "AG0523" {
				t.Log(n, err)
				break
			} else if err != nil {
				t.Fatal(err)
			}
		}
	}
	keeps(s.Ledger(), "carol", "")
}

// TestPushTogether has several people push calls and branches at the same time, while the producer calls.
func TestPushTogether(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(106))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(1000)})
	people := []string{"bob", "carol", "dave", "erin"}
	for _, who := range people {
		s.grant(dd.Writer, "*", who)
	}
	address := s.serve()
	var copies []*story
	for _, who := range people {
		c, _ := s.clone(keyOf(who), s.asks(address, keyOf(who)), full)
		c.branch(who)
		for range 3 {
			c.call(who, "shop", "sell", args{"sku": "tea", "n": int64(1)})
		}
		copies = append(copies, c)
	}
	done := make(chan error, len(people))
	for i, who := range people {
		c, to := copies[i], s.asks(address, keyOf(who))
		push := func() error {
			for range 5 {
				if _, _, err := c.CallAhead(ctx, c.key, sells(1)); err != nil {
					return err
				}
				did, err := c.Push(ctx, c.key, to, []string{who}, full)
				if err != nil {
					return err
				}
				for _, b := range did.Sent {
					if b.Err != nil {
						return b.Err
					}
				}
				for _, a := range did.Answers {
					if a.Err != nil || a.Receipt.Status != sqlcontract.StatusOK {
						return fmt.Errorf("%+v", a)
					}
				}
			}
			return nil
		}
		go func() { done <- push() }()
	}
	for range 20 {
		s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	}
	for range people {
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	if got := s.query("main", "SELECT stock FROM shop.item"); got != "960\n" {
		t.Errorf("stock %s", got)
	}
	for _, who := range people {
		if got := s.query(who, "SELECT stock FROM shop.item"); got != "997\n" {
			t.Errorf("stock on %s: %s", who, got)
		}
	}
	s.verify()
}

package repo_test

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// signedBy gives the stored form of a request that somebody signs.
func (s *story) signedBy(key crypto.Signer, what repo.RequestBody) []byte {
	s.Helper()
	st, err := s.Ask(ctx, key, what, "")
	if err != nil {
		s.Fatal(err)
	}
	data, err := st.Request.Bytes()
	if err != nil {
		s.Fatal(err)
	}
	return data
}

// judged has a server answer requests.
func judged(t *testing.T, by sync.Repository, key crypto.Signer, list [][]byte, tell func([]sync.Verdict) error) {
	t.Helper()
	judge, err := by.Judge(publicOf(key))
	if err == nil {
		err = judge(ctx, list, tell)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestSlowCallsLetOthersIn: a writer pushes many calls that take too long. The producer's own call does not wait
// for all of them.
func TestSlowCallsLetOthersIn(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(120))
	s.deploy("", "slow", `DIALECT 1;
CREATE TABLE n (i INTEGER PRIMARY KEY);
CREATE ACTION count() PUBLIC RETURNS (n INTEGER) AS BEGIN
  RETURN (WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < 10000000) SELECT count(*) FROM c);
END;
CREATE ACTION add(:i INTEGER) PUBLIC AS BEGIN INSERT INTO n VALUES (:i); END;`)
	s.grant(dd.Writer, "main", "bob")
	bob := keyOf("bob")
	var list [][]byte
	for range 40 {
		list = append(list, s.signedBy(bob, repo.Call{Branch: "main", Contract: "slow", Action: "count", GasLimit: sqlcontract.MaxGas}))
	}
	var ran atomic.Int64
	var before atomic.Int64 // steps of the slow calls before the producer's call
	s.Observe(func(sqlcontract.Step) { before.Store(ran.Load()) })
	added := make(chan struct{})
	view := s.With(repo.Options{Patience: 10 * time.Millisecond})
	view.Observe(func(sqlcontract.Step) {
		if ran.Add(1) == 1 {
			waiting := s.Queued("")
			go func() {
				defer close(added)
				if _, err := s.Call(context.Background(), s.key, repo.Call{Contract: "slow", Action: "add", Args: args{"i": int64(1)}}); err != nil {
					t.Error(err)
				}
			}()
			for s.Queued("") == waiting && !t.Failed() {
				time.Sleep(time.Millisecond)
			}
		}
	})
	judged(t, view.Node(s.key), bob, list, func(verdicts []sync.Verdict) error {
		for _, v := range verdicts {
			if code(v.Err) != "AG0439" {
				t.Errorf("%+v", v)
			}
		}
		return nil
	})
	<-added
	if all := ran.Load(); before.Load() == 0 || before.Load() >= all {
		t.Errorf("the producer's call waited for all %d steps of the slow ones", all)
	}
}

// TestWhoIsRefusedWaits: if too much waits, the refusal says how long to wait, also before the first block.
func TestWhoIsRefusedWaits(t *testing.T) {
	s := begin(t, fixed(128))
	busy := (*sync.Busy)(nil)
	if err := repo.Overfill(s.Repository, s.key); !errors.As(err, &busy) || busy.After <= 0 {
		t.Errorf("%v; try again after %v", err, busy.After)
	}
}

// TestBoxIsFairAtOnce has one writer push requests to a host over two connections at the same time. Others still have
// room.
func TestBoxIsFairAtOnce(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(121))
	s.deploy("", "shop", shop)
	s.grant(dd.Writer, "main", "bob")
	s.grant(dd.Writer, "main", "carol")
	host, bob := s.Node(nil), keyOf("bob")
	large := func(key crypto.Signer) (list [][]byte) {
		for range 40 {
			list = append(list, s.signedBy(key, repo.Call{Branch: "main", Contract: "shop", Action: "sell", Args: args{"sku": strings.Repeat("x", 900_000), "n": int64(1)}}))
		}
		return list
	}
	var list [][]byte
	for range 1000 { // so many are answered together
		list = append(list, s.signedBy(bob, sells(1)))
	}
	first := true
	judged(t, host, bob, append(list, large(bob)...), func([]sync.Verdict) error {
		if first {
			first = false
			judged(t, host, bob, large(bob), func([]sync.Verdict) error { return nil })
		}
		return nil
	})
	judged(t, host, keyOf("carol"), large(keyOf("carol"))[:1], func(v []sync.Verdict) error {
		if v[0].Word != sync.Waiting {
			t.Error("bob has shut carol out:", v[0].Err)
		}
		return nil
	})
}

// TestKeysAreNotChangedForEver: each change of keys stays in the directory, which everybody has to copy. So a reader
// cannot have a server make thousands.
func TestKeysAreNotChangedForEver(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(122))
	s.grant(dd.Reader, "main", "bob")
	key, word := keyOf("bob"), sync.Included
	for n := 0; word == sync.Included; n++ {
		next := keyOf(fmt.Sprint("bob ", n))
		pub, err := sign.KeyOf(next)
		if err != nil {
			t.Fatal(err)
		}
		d, err := sign.KeyDescriptor(pub)
		if err != nil {
			t.Fatal(err)
		}
		data := s.signedBy(key, repo.Change{Change: dd.SetKeys{Account: accountOf("bob"), Descriptor: d.Bytes()}})
		judged(t, s.Node(s.key), key, [][]byte{data}, func(v []sync.Verdict) error { word = v[0].Word; return nil })
		if key = next; n > 1000 {
			t.Fatal("a reader has filled the directory with changes of his keys")
		}
	}
	if word != sync.Waiting {
		t.Error(word)
	}
	judged(t, s.Node(s.key), s.key, [][]byte{s.signedBy(s.key, repo.Change{Change: dd.SetVisibility{Public: true}})}, func(v []sync.Verdict) error {
		if v[0].Word != sync.Included {
			t.Errorf("the owner: %+v", v[0])
		}
		return nil
	})
}

// TestWaitingCostsOthersNothing: who produces no branch does not have a server read all that waits for others.
func TestWaitingCostsOthersNothing(t *testing.T) {
	s := begin(t, fixed(123))
	s.deploy("", "shop", shop)
	s.grant(dd.Writer, "main", "bob")
	host := s.Node(nil)
	cost := func() uint64 {
		// A write of any ref drops the cached read rules, so every fetch that is compared follows one.
		if err := s.Ledger().Store().Update(func(b objectstore.Batch) error { return b.SetRef("unused", nil, nil) }); err != nil {
			t.Fatal(err)
		}
		before := s.Ledger().Store().Reads()
		if _, err := host.Readable(publicOf(keyOf("bob"))); err != nil {
			t.Fatal(err)
		}
		return s.Ledger().Store().Reads() - before
	}
	cost() // fills caches
	before := cost()
	for range 20 {
		judged(t, host, keyOf("bob"), [][]byte{s.signedBy(keyOf("bob"), sells(1))}, func([]sync.Verdict) error { return nil })
	}
	if after := cost(); after > before {
		t.Errorf("a fetch needs %d reads while 20 requests wait for somebody else, and %d before", after, before)
	}
}

// TestDraftsAreLimited: a writer pushes many branches that only he and the owner see. The owner can still fetch.
func TestDraftsAreLimited(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(124))
	s.grant(dd.Writer, "*", "bob")
	what, err := s.Node(s.key).Readable(publicOf(s.key))
	if err != nil {
		t.Fatal(err)
	}
	head := what.Heads[0].Block
	what.Heads = nil
	for n := range 600 {
		d := branch.Descriptor{Version: 1, Ledger: s.Ledger().ID(), Creator: accountOf("bob"), Salt: hashOf(fmt.Sprint(n))}
		data, err := d.Encode()
		if err != nil {
			t.Fatal(err)
		}
		what.Heads = append(what.Heads, sync.Head{Name: fmt.Sprint("draft", n), Descriptor: data, Block: head, Begin: head})
	}
	verdicts, err := s.asks(s.serve(), keyOf("bob")).Give(ctx, what, sync.Request{Blocks: []objectstore.Hash{head}})
	if err != nil || verdicts[0].Err != nil {
		t.Fatal(err, verdicts[0].Err)
	}
	refused := 0
	for _, v := range verdicts {
		if v.Err != nil {
			refused++
		}
	}
	if refused == 0 {
		t.Errorf("%d drafts of one account were taken", len(verdicts))
	}
	t.Log(verdicts[len(verdicts)-1].Err)
}

// TestOthersDoNotMoveBranches: a reader pushes the head of another branch as that of main, whose producer has made all
// blocks of both.
func TestOthersDoNotMoveBranches(t *testing.T) {
	s := begin(t, fixed(125))
	s.grant(dd.Reader, "*", "bob")
	s.deploy("", "shop", shop)
	s.branch("eu")
	s.call("eu", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	what, err := s.Node(s.key).Readable(publicOf(s.key))
	if err != nil {
		t.Fatal(err)
	}
	before, eu := mustBlock(s, "main").ID, mustBlock(s, "eu").ID
	heads := what.Heads
	what.Heads = nil
	for _, h := range heads {
		if h.Name == "main" {
			h.Block, h.Statement, h.Seal = eu, nil, nil
			what.Heads = append(what.Heads, h)
		}
	}
	verdicts, err := s.asks(s.serve(), keyOf("bob")).Give(ctx, what, sync.Request{Blocks: []objectstore.Hash{eu}})
	if err != nil || code(verdicts[0].Err) != "AG0502" {
		t.Errorf("%+v %v", verdicts, err)
	}
	if mustBlock(s, "main").ID != before {
		t.Error("a reader has moved main")
	}
}

// TestBlocksBringNoRequests: a reader sends requests among pushed blocks, where nobody counts them.
func TestBlocksBringNoRequests(t *testing.T) {
	s := begin(t, fixed(126))
	s.deploy("", "shop", shop)
	s.grant(dd.Writer, "main", "bob")
	what, err := s.Node(s.key).Readable(publicOf(s.key))
	if err != nil {
		t.Fatal(err)
	}
	what.Requests = [][]byte{s.signedBy(keyOf("bob"), sells(1))}
	if _, err := s.asks(s.serve(), keyOf("bob")).Give(ctx, what, sync.Request{}); err != nil {
		t.Fatal(err)
	}
	if n := s.waiting(); n > 0 {
		t.Errorf("%d requests wait", n)
	}
}

// TestHeavyCallsAreExecutedSeldom: somebody sends blocks with heavy calls. They do not keep busy who gets them.
func TestHeavyCallsAreExecutedSeldom(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(127))
	s.deploy("", "slow", `DIALECT 1;
CREATE TABLE n (i INTEGER PRIMARY KEY);
CREATE ACTION count() PUBLIC RETURNS (n INTEGER) AS BEGIN
  RETURN (WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < 50000) SELECT count(*) FROM c);
END;`)
	for range 5 {
		t.Log(s.call("", "slow", "count", nil).Receipt.Gas, "gas")
	}
	_, did := s.clone(s.key, s.asks(s.serve(), s.key), repo.FetchOptions{Execute: 20})
	if did.Executed > 2 {
		t.Errorf("%d of %d transactions were executed again", did.Executed, did.Transactions)
	}
}

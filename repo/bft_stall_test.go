package repo_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// TestSomebodyChangesHisKeysWhileHisCallWaits at every producer. Only his own call is lost.
func TestSomebodyChangesHisKeysWhileHisCallWaits(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		s.grant(dd.Writer, "main", "erin")
		at := s.serve()
		for name, m := range machines {
			c.stops[name]()
			m.fetch(s.asks(at, s.key))
			if _, err := m.Keep(m.askedBy(keyOf("erin"), sells(50))); err != nil {
				t.Fatal(err)
			}
		}
		s.rotate("erin", "erin 2")
		for name, m := range machines {
			m.fetch(s.asks(at, s.key))
			c.sit(name, m)
		}
		soon, end := context.WithTimeout(ctx, 10*time.Second)
		defer end()
		if _, err := machines["acme"].Call(soon, keyOf("acme"), sells(1)); err != nil {
			t.Fatal(err)
		}
		for name, m := range machines {
			until(t, name+" has 99", func() bool { return m.query("", stockOf) == "99\n" })
		}
	})
}

// TestWhatWasPickedIsMerged: the producers have a block of the source already, but not those before it.
func TestWhatWasPickedIsMerged(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		var heard atomic.Int64
		acme.works(s, "eu", "main", 1, 2)
		res, err := acme.CherryPick(ctx, s.key, "eu", repo.PickOptions{Into: "main", Disclose: true})
		if err != nil || res.Included != 1 {
			t.Fatalf("the cherry-pick: %+v, %v", res, err)
		}
		c.stands(machines, "98")
		begun := time.Now()
		if res, err = acme.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true}); err != nil || res.Included != 1 {
			t.Fatalf("the merge: %+v, %v", res, err)
		}
		t.Logf("the merge took %v", time.Since(begun))
		c.stands(machines, "97")

		// Again, but whoever has the rest of the source is off. The others go on without.
		acme.works(s, "us", "main", 3, 4)
		if _, err := acme.CherryPick(ctx, s.key, "us", repo.PickOptions{Into: "main", Disclose: true}); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "93")
		c.mu.Lock()
		c.carry = func(from, _ objectstore.Account, arrives func()) {
			if arrives(); from == accountsOf("acme")[0] {
				heard.Add(1)
			}
		}
		c.mu.Unlock()
		asks := acme.askedBy(s.key, repo.Merge{Source: "us", MergeOptions: repo.MergeOptions{Into: "main", Disclose: true, Automatic: true}})
		if _, err := acme.Keep(asks); err != nil {
			t.Fatal(err)
		}
		until(t, "the others hear of the merge", func() bool { return heard.Load() >= 3 })
		c.stops["acme"]()
		delete(c.stops, "acme")
		delete(machines, "acme")
		soon, end := context.WithTimeout(ctx, 12*time.Second)
		defer end()
		if _, err := machines["bolt"].Call(soon, keyOf("bolt"), sells(1)); err != nil {
			t.Error(err)
		}
	})
}

// TestTheLastHalfHourIsQuiet: others were appointed, and calls wait for them. Those before do not go round and round meanwhile.
func TestTheLastHalfHourIsQuiet(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		var minutes, messages atomic.Int64
		s, c, machines := gather(t, repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(minutes.Load()) * time.Minute) }}, "acme", "bolt", "cargo", "dock", "echo")
		c.mu.Lock()
		c.carry = func(_, _ objectstore.Account, arrives func()) { messages.Add(1); arrives() }
		c.mu.Unlock()
		s.protect("main", ledger.Protection{Council: accountsOf("acme", "bolt", "cargo", "dock")})
		at := s.serve()
		minutes.Add(40)
		for _, m := range machines {
			m.fetch(s.asks(at, s.key))
		}
		c.stops["echo"]()
		delete(c.stops, "echo")
		delete(machines, "echo")
		soon, end := context.WithTimeout(ctx, 5*repo.RoundTime)
		defer end()
		if _, err := machines["acme"].Call(soon, keyOf("acme"), sells(1)); code(err) != "AG0808" {
			t.Fatalf("a call in the last half hour: %v", err)
		}
		if n := messages.Load(); n > 100 {
			t.Errorf("%d messages in five rounds in which nothing can happen", n)
		}
		minutes.Add(21)
		c.stands(machines, "99") // by itself
	})
}

// TestOneProducerSpoilsTheCallOfAnother: he passes it on with a wrong signature before the other one tells of it.
func TestOneProducerSpoilsTheCallOfAnother(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		_, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		bolt := machines["bolt"]
		right := bolt.askedBy(keyOf("acme"), sells(1))
		wrong := right
		wrong.Signatures = slices.Clone(right.Signatures)
		wrong.Signatures[0].Bytes = make([]byte, len(right.Signatures[0].Bytes))
		for _, m := range []struct {
			from string
			request.Request
		}{{"dock", wrong}, {"acme", right}, {"dock", wrong}} {
			if err := bolt.hears(m.from, said{Branch: bolt.head("main").ID, Requests: [][]byte{sure(m.Bytes())}}); err != nil {
				t.Fatal(err)
			}
		}
		until(t, "the call runs", func() bool { return bolt.query("", stockOf) == "99\n" })
	})
}

// TestOtherRulesBeforeTheFirstBlock: the owner appoints producers, and protects the invariants later. Nobody has to make room for others.
func TestOtherRulesBeforeTheFirstBlock(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		var minutes atomic.Int64
		names := []string{"acme", "bolt", "cargo", "dock"}
		s, _, machines := gather(t, repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(minutes.Load()) * time.Minute) }}, names...)
		s.protect("main", ledger.Protection{Council: accountsOf(names...), Invariants: true})
		at := s.serve()
		minutes.Add(40)
		for _, m := range machines {
			m.fetch(s.asks(at, s.key))
		}
		soon, end := context.WithTimeout(ctx, 8*time.Second)
		defer end()
		for range 2 {
			if _, err := machines["acme"].Call(soon, keyOf("acme"), sells(1)); err != nil {
				t.Fatal(err)
			}
		}
		machines["acme"].verify()
	})
}

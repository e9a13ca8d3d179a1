package repo_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// TestTheProducersChange replaces the producers of a branch before and after their first block, ends their work, and
// begins it again.
func TestTheProducersChange(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock", "echo")
		for _, name := range []string{"acme", "bolt", "cargo", "dock", "echo"} {
			machines[name].follows(keyOf(name), s.serveAs(s.key))
			s.follows(s.key, machines[name].serveAs(keyOf(name)))
		}
		const stock = "SELECT stock FROM shop.item"
		sale := func(at, left string) {
			t.Helper()
			begun := time.Now()
			if _, err := machines[at].Call(ctx, keyOf(at), sells(1)); err != nil {
				t.Fatalf("a sale at %s: %v", at, err)
			}
			t.Logf("a sale at %s took %v", at, time.Since(begun))
			for name, m := range machines {
				until(t, "the sale reaches "+name, func() bool { return m.query("", stock) == left })
			}

			until(t, "the sale reaches the owner", func() bool { return s.query("", stock) == left })
		}
		together := func(names ...string) {
			t.Helper()
			s.protect("main", ledger.Protection{Council: accountsOf(names...)})
			for name, m := range machines {
				until(t, "the directory reaches "+name, func() bool { return m.says().Block().ID == s.says().Block().ID })
			}
		}
		together("acme", "bolt", "cargo", "dock") // nobody has made a block yet
		sale("bolt", "99\n")
		together("acme", "bolt", "cargo", "echo")
		sale("acme", "98\n")
		sale("echo", "97\n")

		s.protect("main", ledger.Protection{Producer: keys.Account(keyOf("bolt"))})
		for name, m := range machines {
			until(t, "the directory reaches "+name, func() bool { return m.says().Block().ID == s.says().Block().ID })
		}
		sale("bolt", "96\n")
		sale("bolt", "95\n")
		together("bolt", "cargo", "dock", "echo")
		sale("dock", "94\n")
		for _, m := range machines {
			m.verify()
		}
	})
}

// TestThreeJoinFour: the quorum grows to five, so the branch stands still unless a new server votes at once.
func TestThreeJoinFour(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		names := []string{"acme", "bolt", "cargo", "dock", "echo", "fox", "golf"}
		s, c, machines := gather(t, repo.Options{}, names[:4]...)
		sell := func() {
			t.Helper()
			if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
				t.Fatal(err)
			}
		}
		sell()
		c.stands(machines, "99")
		s.fetch(s.asks(machines["acme"].serveAs(keyOf("acme")), s.key))
		for _, name := range names[4:] {
			s.grant(dd.Producer, "main", name)
		}
		s.protect("main", ledger.Protection{Council: accountsOf(names...)})
		at := s.serve()
		for _, name := range names[:4] {
			machines[name].fetch(s.asks(at, keyOf(name)))
		}
		for _, name := range names[4:] {
			machines[name], _ = s.clone(keyOf(name), s.asks(at, keyOf(name)), full)
			c.sit(name, machines[name])
			machines[name].follows(keyOf(name), machines["acme"].serveAs(keyOf("acme")))
		}
		began := time.Now()
		for range 8 {
			sell()
		}
		if took := time.Since(began); took > 10*repo.RoundTime {
			t.Errorf("eight sales took %v", took)
		}
		c.stands(machines, "91")
		if is := sure(machines["golf"].Node(nil).ValidatorStatus(s.head("main").ID)); is.Listens || len(is.Members) != 7 || len(is.Signed) < 5 {
			t.Errorf("golf says %+v", is)
		}
	})
}

// TestTheProducerWasAhead: an admin appoints producers after a block, and the single producer has made another one before he
// learns of it.
func TestTheProducerWasAhead(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		names := []string{"acme", "bolt", "cargo", "dock"}
		s, _, machines := gatherLate(t, repo.Options{}, func(s *story) { s.call("", "shop", "sell", args{"sku": "tea", "n": int64(5)}) }, names...)
		if _, err := machines["bolt"].Call(ctx, keyOf("bolt"), sells(1)); err != nil {
			t.Fatalf("a sale: %v", err)
		}
		const stock = "SELECT stock FROM shop.item"
		for _, name := range names {
			until(t, "both sales count at "+name, func() bool { return machines[name].query("", stock) == "94\n" })
			machines[name].verify()
		}
		if did, err := s.Fetch(ctx, s.asks(machines["bolt"].serveAs(keyOf("bolt")), s.key), full); err != nil || did.Branches[0].Refused != nil {
			t.Errorf("the owner fetches %+v, %v", did.Branches, err)
		}
		s.verify()
	})
}

// TestTheFoldersMove: the machines of all producers get new disks at once. Nobody can tell the folders from old copies, but their
// owners can.
func TestTheFoldersMove(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		_, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "99")
		for name, m := range machines {
			c.stops[name]()
			if err := m.Close(); err != nil {
				t.Fatal(err)
			}
			machines[name] = m.killed()
			if err := machines[name].opens(m.o); err != nil {
				t.Fatal(err)
			}
			if _, _, err := machines[name].RestoreHead("main"); err != nil {
				t.Fatal(err)
			}
		}
		for name, m := range machines {
			c.sit(name, m)
		}
		if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "98")
	})
}

// TestAllChangeTheirKeys between two calls.
func TestAllChangeTheirKeys(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "99")
		c.next = map[string]string{}
		at := s.serve()
		for name := range machines {
			c.next[name] = name + " 2"
			s.rotate(name, c.next[name])
		}
		for name, m := range machines {
			c.stops[name]()
			m.fetch(s.asks(at, s.key))
			c.sit(name, m)
		}
		for _, left := range []string{"98", "97"} {
			if _, err := machines["acme"].Call(ctx, keyOf("acme 2"), sells(1)); err != nil {
				t.Fatal(err)
			}
			c.stands(machines, left)
		}
		for _, m := range machines {
			m.verify()
		}
		s.fetch(s.asks(machines["bolt"].serveAs(nil), s.key))
		s.verify()
	})
}

// TestProducersWhoNeverBegin: half of the machines that were appointed do not exist. Others take their place after an hour.
func TestProducersWhoNeverBegin(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		var hours atomic.Int64
		s, c, machines := gather(t, repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(hours.Load()) * time.Hour) }}, "acme", "bolt", "cargo", "dock")
		for _, name := range []string{"cargo", "dock"} {
			c.stops[name]()
			delete(c.stops, name)
			delete(machines, name)
		}
		s.protect("main", ledger.Protection{Council: accountsOf("acme", "bolt"), Producer: accountsOf("acme")[0]})
		at := s.serve()
		for name, m := range machines {
			m.fetch(s.asks(at, keyOf(name)))
		}
		soon, end := context.WithTimeout(ctx, 5*repo.RoundTime)
		defer end()
		if _, err := machines["acme"].Call(soon, keyOf("acme"), sells(1)); code(err) != "AG0808" {
			t.Fatalf("those who were appointed first may still begin: %v", err)
		}
		if together, err := machines["acme"].Node(nil).ValidatorStatus(s.head("main").ID); err != nil || together.Until.IsZero() || len(together.Members) != 4 {
			t.Errorf("nobody says when the others begin: %+v, %v", together, err)
		}
		hours.Add(1)
		if _, err := machines["bolt"].Call(ctx, keyOf("bolt"), sells(1)); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "98") // with the call that waited
		for _, m := range machines {
			m.verify()
		}
		s.fetch(s.asks(machines["bolt"].serveAs(keyOf("bolt")), s.key))
		s.verify()
	})
}

// TestTheOwnerTakesTheBranchBack because the producers whom he has appointed never begin.
func TestTheOwnerTakesTheBranchBack(t *testing.T) {
	tier.Slow(t)
	virtually(t, func(t *testing.T) {
		var hours atomic.Int64
		s, c, _ := gather(t, repo.Options{Now: func() time.Time { return time.Now().Add(time.Duration(hours.Load()) * time.Hour) }}, "acme", "bolt")
		for name, stop := range c.stops {
			stop()
			delete(c.stops, name)
		}
		s.protect("main", ledger.Protection{Producer: keys.Account(s.key)})
		if _, err := s.Call(ctx, s.key, sells(1)); code(err) != "AG0502" {
			t.Errorf("two could make the next block: %v", err)
		}
		hours.Add(1)
		if _, err := s.Call(ctx, s.key, sells(1)); err != nil {
			t.Error(err)
		}
		s.verify()
	})
}

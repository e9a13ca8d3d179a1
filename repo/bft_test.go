package repo_test

import (
	"cmp"
	"context"
	"crypto"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// council has the machines of four companies that make the blocks of main together.
type council struct {
	*testing.T
	mu    sync.Mutex
	on    map[objectstore.Account]*story
	stops map[string]func()
	works sync.WaitGroup
	next  map[string]string // whose key a company has now, if it has changed its own
	// carry does with a message what a network does; nil: it arrives.
	carry func(from, to objectstore.Account, arrives func())
	// speak sends a message over a network; nil: it is handed over.
	speak func(from, to objectstore.Account, message []byte)
	// says changes what a company says; nil: it says what it wants to say.
	says func(name string, message []byte) []byte
}

// latency is the least time that a message takes. Without it, rounds could follow each other for ever while virtual time stands still.
const latency = 10 * time.Millisecond

// sit lets a machine take part until stop.
func (c *council) sit(name string, s *story) {
	key, me := keyOf(cmp.Or(c.next[name], name)), accountsOf(name)[0]
	pub, err := keys.PublicKey(key)
	if err != nil {
		c.Fatal(err)
	}
	c.mu.Lock()
	c.on[me] = s
	c.mu.Unlock()
	ctx, end := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.Node(key).RunValidator(ctx, func(to objectstore.Account, message []byte) {
			c.mu.Lock()
			says := c.says
			c.mu.Unlock()
			if says != nil {
				message = says(name, message)
			}
			arrives := func() {
				c.mu.Lock()
				other, speak := c.on[to], c.speak
				c.mu.Unlock()
				if speak != nil {
					speak(me, to, message)
				} else if other != nil { // its machine is on
					_ = other.Node(key).Hear(pub, message)
				}
			}
			c.works.Go(func() {
				time.Sleep(latency)
				c.mu.Lock()
				carry := c.carry
				c.mu.Unlock()
				if carry == nil {
					arrives()
				} else {
					carry(me, to, arrives)
				}
			})
		}, func(err error) { c.Logf("%s: %v", name, err) })
	}()
	for end := time.Now().Add(time.Second); s.Node(key).Hear(pub, nil) != nil && time.Now().Before(end); { // it may have no part yet
		time.Sleep(time.Millisecond)
	}
	c.stops[name] = func() {
		c.mu.Lock()
		delete(c.on, me)
		c.mu.Unlock()
		end()
		<-done
	}
}

// gather gives each company a copy of a ledger, and lets them make the blocks of main together.
func gather(t *testing.T, o repo.Options, names ...string) (*story, *council, map[string]*story) {
	t.Helper()
	return gatherLate(t, o, func(*story) {}, names...)
}

// gatherLate is gather, but the owner still does something alone between the appointment and the time when he learns of it.
func gatherLate(t *testing.T, o repo.Options, meanwhile func(s *story), names ...string) (*story, *council, map[string]*story) {
	t.Helper()
	s := begin(t, o)
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	for _, name := range names {
		s.grant(dd.Writer, "main", name)
		s.grant(dd.Producer, "main", name)
	}
	appoint, err := change.Protection(s.Ledger(), "main", ledger.Protection{Council: accountsOf(names...)})
	if err != nil {
		t.Fatal(err)
	}
	meanwhile(s)
	c := &council{T: t, on: map[objectstore.Account]*story{}, stops: map[string]func(){}}
	at := s.serve()
	machines := map[string]*story{}
	for _, name := range names {
		machines[name], _ = s.clone(keyOf(name), s.asks(at, keyOf(name)), full)
	}
	if err := s.Change(ctx, s.key, appoint); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		machines[name].fetch(s.asks(at, keyOf(name)))
		c.sit(name, machines[name])
	}
	t.Cleanup(func() {
		for _, stop := range c.stops {
			stop()
		}
		c.works.Wait()
	})
	return s, c, machines
}

func accountsOf(names ...string) (list []objectstore.Account) {
	for _, name := range names {
		list = append(list, keys.Account(keyOf(name)))
	}
	return list
}

func TestFourCompaniesShareABranch(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		names := []string{"acme", "bolt", "cargo", "dock"}
		s, c, machines := gather(t, repo.Options{}, names...)
		if _, err := s.Call(ctx, s.key, sells(1)); code(err) != "AG0502" {
			t.Errorf("the owner makes a block alone: %v", err)
		}
		const stock = "SELECT stock FROM shop.item"
		sell := func(by crypto.Signer, on *story, n int64) {
			if _, err := on.Keep(on.askedBy(by, sells(n))); err != nil {
				t.Fatal(err)
			}
		}
		all := func(what string, names []string, left string) {
			until(t, what, func() bool {
				for _, name := range names {
					if machines[name].query("", stock) != left {
						return false
					}
				}
				return true
			})
		}
		if res, err := machines["bolt"].Call(ctx, keyOf("bolt"), sells(1)); err != nil || res.Block.IsZero() || len(res.Changes) == 0 {
			t.Errorf("a sale at one of them: %+v, %v", res, err)
		}
		all("a sale is final everywhere", names, "99\n")
		if _, err := machines["bolt"].Call(ctx, keyOf("bolt"), sells(1000)); code(err) == "" {
			t.Error("more was sold than there is")
		}

		// One machine is off: the others go on, and it comes after them.
		c.stops["dock"]()
		sell(keyOf("acme"), machines["acme"], 2)
		all("three go on", names[:3], "97\n")
		sell(keyOf("acme"), machines["cargo"], 3)
		all("three go on", names[:3], "94\n")
		c.sit("dock", machines["dock"])
		sell(keyOf("dock"), machines["dock"], 4)
		all("the fourth comes back", names, "90\n")

		for _, name := range names {
			machines[name].verify()
		}
		if did, err := s.Fetch(ctx, s.asks(machines["bolt"].serveAs(keyOf("bolt")), s.key), full); err != nil || did.Branches[0].Refused != nil || s.query("", stock) != "90\n" {
			t.Errorf("the owner fetches %+v, %v", did.Branches, err)
		}
		s.verify()
	})
}

package repo_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/aergo-git/aergo-git/repo"
)

// TestFetchIsOvertaken: a link stores the same block while a command receives it.
func TestFetchIsOvertaken(t *testing.T) {
	r := newStockroom(t, fixed(112))
	r.server.execOn("main", "INSERT INTO room.item VALUES ('salt', 7)")
	r.server.execOn("main", "INSERT INTO room.item VALUES ('tea', 2)")

	hasOvertaken := false
	overtake := func(_ string, done, total int) {
		if done == total && !hasOvertaken {
			hasOvertaken = true
			r.clone.fetch(r.to)
		}
	}
	did, err := r.clone.Fetch(ctx, r.to, repo.FetchOptions{Progress: overtake})
	if err != nil || did.Err() != nil || !hasOvertaken {
		t.Fatalf("the fetch gives %v and %v; it was overtaken: %t", err, did.Err(), hasOvertaken)
	}
	if got := r.clone.query("", "SELECT sum(n) FROM room.item"); got != "9\n" {
		t.Errorf("the clone has %s", got)
	}
}

// A busyContext runs a function when it is first asked for its error.
type busyContext struct {
	context.Context
	meanwhile func()
}

func (c *busyContext) Err() error {
	if run := c.meanwhile; run != nil {
		c.meanwhile = nil
		run()
	}
	return c.Context.Err()
}

// TestPresentIsOvertaken: a link moves the head while the provisional blocks are made on it.
func TestPresentIsOvertaken(t *testing.T) {
	r := newStockroom(t, fixed(113))
	if _, err := r.clone.Ahead().Exec(ctx, r.clone.key, "main", "INSERT INTO room.item VALUES ('salt', 1)"); err != nil {
		t.Fatal(err)
	}
	r.server.execOn("main", "INSERT INTO room.item VALUES ('tea', 2)")

	busy := &busyContext{ctx, func() { r.clone.fetch(r.to) }}
	present, err := r.clone.Ahead().Present(busy, "main")
	if err != nil || busy.meanwhile != nil {
		t.Fatalf("the present gives %v; it was overtaken: %t", err, busy.meanwhile == nil)
	}
	view := &story{T: t, Repository: present, key: r.clone.key}
	if got := view.query("", "SELECT sku FROM room.item"); got != "salt\n" {
		t.Errorf("the present has %s", got)
	}
}

// TestACanceledFetchKeepsHeadAndStatementTogether: a link ends when its peer stops, which can happen while it checks a new head. Others
// must still be able to fetch from this replica.
func TestACanceledFetchKeepsHeadAndStatementTogether(t *testing.T) {
	s := harbour(t, 114)
	publish := func() {
		if err := s.Node(s.key).PublishHead("draft"); err != nil {
			t.Fatal(err)
		}
	}
	source := func(of *story) repo.Source { return &cable{from: of.Node(of.key), left: 1 << 30} }
	s.branch("draft")
	publish()
	relay, _ := s.clone(keyOf("bob"), source(s), full)
	before := heads(t, relay)
	s.call("draft", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	publish()

	link, cancel := context.WithCancel(ctx)
	defer cancel()
	_, err := relay.Fetch(link, source(s), repo.FetchOptions{Progress: func(string, int, int) { cancel() }})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("the canceled fetch gives %v", err)
	}
	newcomer, did := s.clone(keyOf("carol"), source(relay), full)
	if got := heads(t, newcomer); did.Err() != nil || got != before {
		t.Fatalf("a clone of the relay gives %v, and has %s", did.Err(), got)
	}

	relay.fetch(source(s))
	newcomer.fetch(source(relay))
	if got, want := newcomer.query("draft", "SELECT * FROM shop.item"), s.query("draft", "SELECT * FROM shop.item"); got != want {
		t.Errorf("after the next fetch, the clone has %s, want %s", got, want)
	}
}

// TestHeadsAreOfferedWithStatementsDuringFetches: a replica answers its readers while a link moves its head.
func TestHeadsAreOfferedWithStatementsDuringFetches(t *testing.T) {
	s := harbour(t, 115)
	source := &cable{from: s.Node(s.key), left: 1 << 30}
	relay, _ := s.clone(keyOf("bob"), source, full)

	var readers errgroup.Group
	defer func() {
		if err := readers.Wait(); err != nil {
			t.Error(err)
		}
	}()
	reading, stop := context.WithCancel(ctx)
	defer stop()
	for range 4 {
		readers.Go(func() error {
			for reading.Err() == nil {
				offer, err := relay.Node(relay.key).Readable(nil)
				if err != nil {
					return err
				}
				if h := offer.Heads[0]; len(h.Statement) == 0 {
					return fmt.Errorf("the relay offers block %s of %s without a head statement", h.Block.Short(), h.Name)
				}
			}
			return nil
		})
	}

	for range 60 {
		s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
		relay.fetch(source)
	}
}

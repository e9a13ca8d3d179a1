package repo_test

import (
	"context"
	"testing"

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

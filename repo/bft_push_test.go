package repo_test

import (
	"context"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A racedPeer lets somebody write between the plan of a push and its arrival.
type racedPeer struct {
	repo.Peer
	write func(try int)
	tries int
}

func (p *racedPeer) Push(ctx context.Context, list [][]byte, tell func(sync.Verdict) error) error {
	if len(list) > 0 {
		p.tries++
		p.write(p.tries)
	}
	return p.Peer.Push(ctx, list, tell)
}

func TestValidatorsWriteAfterThePlanOfAPush(t *testing.T) {
	tier.Slow(t)
	const (
		other  = "UPDATE room.item SET n = n + 1 WHERE sku = 'rice'"
		setTea = "UPDATE room.item SET n = 50 WHERE sku = 'tea'"
		revert = ""
	)
	for _, c := range []struct {
		name, edit string
		races      []string // one for each try
		conflicts  int
		want       string
	}{
		{"an overwrite is a conflict", "UPDATE room.item SET n = 3 WHERE sku = 'tea'", []string{setTea}, 1, "50\n"},
		{"an edit arrives at a busy branch", setTea, []string{other, other, other, other, other}, 0, "50\n"},
		{"a failed edit is a conflict", "INSERT INTO room.item VALUES ('oil', 1)", []string{other, other, "INSERT INTO room.item VALUES ('oil', 7)"}, 1, "7\n11\n"},
		{"a failed revert is a conflict", revert, []string{other, other, setTea}, 1, "50\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				owner, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
				acme := machines["acme"]
				acme.deploy("", "room", "DIALECT 2; CREATE TABLE item (sku TEXT PRIMARY KEY, n INTEGER NOT NULL);")
				acme.execOn("main", "INSERT INTO room.item VALUES ('tea', 10), ('rice', 0)")
				acme.execOn("main", "UPDATE room.item SET n = 11 WHERE sku = 'tea'")
				to := &racedPeer{Peer: owner.asks(acme.serveAs(acme.key), acme.key)}
				to.write = func(try int) { acme.execOn("main", c.races[try-1]) }
				clone, _ := owner.clone(acme.key, to, full)

				var err error
				if c.edit == revert {
					_, err = clone.Ahead().Revert(ctx, clone.key, "main", repo.RevertOptions{})
				} else {
					_, err = clone.Ahead().Exec(ctx, clone.key, "main", c.edit)
				}
				if err != nil {
					t.Fatal(err)
				}

				did, plans, err := clone.PushWork(ctx, clone.key, to, repo.PushOptions{})
				if err != nil || did.Err() != nil {
					t.Fatal(err, did.Err())
				}
				if len(plans[0].Conflicts) != c.conflicts || clone.waiting() != c.conflicts {
					t.Errorf("%d requests wait after the plans %+v", clone.waiting(), plans)
				}
				if got := acme.query("", "SELECT n FROM room.item WHERE sku <> 'rice' ORDER BY sku"); got != c.want {
					t.Errorf("the validators have %q", got)
				}
			})
		})
	}
}

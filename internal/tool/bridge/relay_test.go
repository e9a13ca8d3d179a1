package bridge_test

import (
	"net/http/httptest"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// writerAt returns the clone of a writer, who reaches a ledger through a server.
func writerAt(t *testing.T, of *company) bridge.Side {
	side := of.Side
	side.Key = keyOf("writer")
	of.ok(of.Change(ctx, of.Key, dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(side.Key)}))
	server := httptest.NewServer(sync.Handler(sync.Options{Find: func(string, []byte) (sync.Repository, bool) { return of.Node(of.Key), true }}))
	t.Cleanup(server.Close)

	client := &sync.Client{Address: sync.Address{URL: server.URL + "/shop"}, Key: side.Key}
	r, _, err := repo.Clone(ctx, t.TempDir(), of.Ledger().ID(), client, repo.FetchOptions{}, repo.Options{Now: of.Ledger().Now})
	of.ok(err)
	t.Cleanup(func() { of.ok(r.Close()) })
	side.Repository, side.Server = r, client
	return side
}

func TestTheSlowerOfTwoRelaysReportsWhatHasArrived(t *testing.T) {
	tier.Slow(t)
	home, guest := pair(t, coin)
	home.send("main", guest, 5)
	slower := writerAt(t, home)
	sure(bridge.Relay(ctx, home.Side, guest.Side, "coin"))

	list := sure(bridge.Relay(ctx, slower, guest.Side, "coin"))
	if len(list) != 1 || list[0].State != bridge.Arrived || list[0].Refused != nil || guest.held() != 5 {
		t.Errorf("the slower relay reports %+v, and the guest holds %d", list, guest.held())
	}
}

// TestClaimsShareABlock: a relay makes one block for the head and one for all claims, and each claim has its own answer. A writer
// who is not the producer sends the claims to the server.
func TestClaimsShareABlock(t *testing.T) {
	tier.Slow(t)
	for _, who := range []string{"producer", "writer"} {
		home, guest := pair(t, coin)
		guest.link(home, new(int64(10)))
		to := guest.Side
		if who == "writer" {
			to = writerAt(t, guest)
		}
		for _, amount := range []int64{1, 2, 50, 4} { // 50 is more than the link takes in a day
			home.send("main", guest, amount)
		}
		before := sure(guest.Ledger().Branch("main")).Number
		for _, is := range sure(bridge.Relay(ctx, home.Side, to, "coin")) {
			if refused := is.Amount == 50; refused != (is.Refused != nil) || refused == (is.State == bridge.Arrived) {
				t.Errorf("%s: %+v", who, is)
			}
		}
		if blocks := sure(guest.Ledger().Branch("main")).Number - before; blocks != 2 || guest.held() != 7 {
			t.Errorf("%s: the guest has %d more blocks, and holds %d", who, blocks, guest.held())
		}
	}
}

package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// shopWithClone returns a shop with 100 packs of tea, Bob's clone of it, and the clone's origin.
func shopWithClone(t *testing.T) (office, clone *story, origin repo.Target) {
	office = begin(t, fixed(98))
	office.deploy("", "shop", shop)
	office.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	office.grant(dd.Writer, "main", "bob")
	origin = office.asks(office.serve(), keyOf("bob"))
	clone, _ = office.clone(keyOf("bob"), origin, full)
	return office, clone, origin
}

func (s *story) leaveWaiting(call repo.Call) request.Status {
	s.Helper()
	st, _, err := s.CallAhead(ctx, s.key, call)
	if err != nil {
		s.Fatal(err)
	}
	return st
}

func (s *story) wantPresentStock(want string) {
	s.Helper()
	view := *s
	view.Repository = s.Repository.Ahead()
	if got := view.query("main", "SELECT stock FROM shop.item"); got != want+"\n" {
		s.Errorf("the stock is %s, want %s", got, want)
	}
}

func TestPresentLacksRelayedRequests(t *testing.T) {
	office, peer, origin := shopWithClone(t)
	other, _ := office.clone(keyOf("bob"), origin, full)
	relayed, dropped := other.leaveWaiting(sells(60)), other.leaveWaiting(sells(1))
	peer.wantPresentStock("100")

	box, err := request.OpenBox(peer.Ledger())
	if err != nil {
		t.Fatal(err)
	}
	err = peer.Ledger().Store().Update(func(b objectstore.Batch) error {
		if _, err := box.Keep(b, relayed.Request); err != nil {
			return err
		}
		return request.KeepAgain(peer.Ledger(), b, []request.Request{dropped.Request})
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.wantPresentStock("99")

	peer.leaveWaiting(sells(70)) // its trial would fail after the relayed sale
	peer.reopen(func(string) {})
	peer.wantPresentStock("29")
	if own, err := peer.OwnWaiting(ctx, ""); err != nil || len(own) != 2 {
		t.Errorf("%d own calls wait: %v", len(own), err)
	}
}

package bridge_test

import (
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/keys"
)

// TestLinksWithAPrice sends coins between two ledgers that ask a price. Heads, claims and refunds pay fees, and no coin is made or lost.
func TestLinksWithAPrice(t *testing.T) {
	tier.Slow(t)
	const whole = 1_000_000_000
	home, guest := pair(t, template)
	sum := func() (coins int64) {
		for _, c := range []*company{home, guest} {
			coins += c.rows("main", "SELECT ifnull(sum(amount), 0) FROM coin.balances WHERE holder NOT LIKE '/ledger/%'")[0][0].(int64)
		}
		return coins
	}
	treasury := keys.Account(keyOf("treasury")) // it sets the prices, and so gets the fees
	for _, c := range []*company{home, guest} {
		c.ok(c.Change(ctx, c.Key, dd.Grant{Role: dd.Admin, Pattern: "*", Account: treasury}))
	}
	price := func(c *company, perMillion uint64) {
		c.Helper()
		c.ok(c.Change(ctx, keyOf("treasury"), dd.SetPrice{ID: sure(c.Ledger().Branch("main")).ID, PerMillion: perMillion, Coin: "coin", Owner: keys.Account(c.Key)}))
	}
	relay := func(from, to *company, id, want string) bridge.Transfer {
		t.Helper()
		list, err := bridge.Relay(ctx, from.Side, to.Side, "coin", id)
		if err != nil || len(list) != 1 || list[0].State != want {
			t.Fatalf("want %s, got %+v, %v", want, list, err)
		}
		return list[0]
	}
	supply := sum()
	price(home, 2*whole)
	relay(home, guest, home.send("main", guest, 50*whole), bridge.Arrived)
	price(guest, 2*whole)
	relay(guest, home, guest.send("main", home, 5*whole), bridge.Arrived)
	late := home.send("main", guest, 7*whole)
	home.pass(2 * time.Hour)
	relay(home, guest, late, bridge.CameBack)

	// A relay who cannot pay on the other ledger delivers nothing. The coins wait for one who can.
	price(guest, 1000*whole)
	waits := home.send("main", guest, 3*whole)
	guest.refuses("AG0591", "nor a sponsor", relay(home, guest, waits, bridge.Sent).Refused)
	price(guest, 2*whole)
	relay(home, guest, waits, bridge.Arrived)

	for _, c := range []*company{home, guest} {
		if fees := c.rows("main", "SELECT 1 FROM coin.balances WHERE holder = ? AND amount > 0", string(treasury)); len(fees) != 1 {
			t.Errorf("%s has taken no fees", c.name)
		}
		c.verify()
	}
	if now := sum(); now != supply {
		t.Errorf("%d coins have become %d", supply, now)
	}
}

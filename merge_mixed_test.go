package aergo_test

import (
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

func TestSalesAddUpBesideAConflictInAPlainDatabase(t *testing.T) {
	shop := newShop(t)
	must(shop.Database("crm").Exec("CREATE TABLE note (id INTEGER PRIMARY KEY, body); INSERT INTO note VALUES (1, '')"))
	fair := must(shop.Branch(ctx, "fair"))
	exec(fair, "CALL shop.sell('tea', 2)")
	must(fair.Database("crm").Exec("UPDATE note SET body = 'fair'"))
	exec(shop, "CALL shop.sell('tea', 3)")
	must(shop.Database("crm").Exec("UPDATE note SET body = 'shop'"))

	must(shop.Merge(ctx, "fair", aergo.Conflict.TakeTheirs))
	wantTea(t, shop, "stock", "5")
	wantValue(t, shop.Database("crm"), "fair", "SELECT body FROM note")
}

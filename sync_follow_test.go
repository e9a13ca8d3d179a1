package aergo_test

import (
	"net/http"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/sync"
)

func TestAFollowerKeepsTheOrderAfterAFailedPush(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	remote := &sync.Client{Address: must(sync.ParseAddress(o.address)), Key: van.Key(), HTTP: &http.Client{Transport: o}}
	link := van.Repository().Node(van.Key()).Follow(remote, nil)
	var there sync.News
	check(link.Settle(ctx, &there, true))

	o.isDown.Store(true)
	exec(van, "CALL shop.sell('tea', 1)")
	wantError(t, link.Settle(ctx, &there, false), aergo.ErrNetwork)

	o.isDown.Store(false)
	exec(van, "CALL shop.sell('tea', 2)")
	check(link.Settle(ctx, &there, false))
	wantTea(t, o.DB, "stock", "7")
}

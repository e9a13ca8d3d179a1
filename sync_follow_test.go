package aergo_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

func (o *office) linkOf(van *aergo.DB) *sync.Link {
	remote := &sync.Client{Address: must(sync.ParseAddress(o.address)), Key: van.Key(), HTTP: &http.Client{Transport: o}}
	return van.Repository().Node(van.Key()).Follow(remote, nil)
}

func TestAFollowerKeepsTheOrderAfterAFailedPush(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	link := o.linkOf(van)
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

func TestAFollowerWaitsForAnOpenTransaction(t *testing.T) {
	o := newOffice(t)
	must(o.Database("crm").Exec("CREATE TABLE visit (id INTEGER PRIMARY KEY)"))
	van := o.editor(nil)
	tx := must(van.Database("crm").Begin())
	defer tx.Rollback()
	must(tx.Exec("INSERT INTO visit VALUES (1)"))
	must(o.Database("crm").Exec("INSERT INTO visit VALUES (2)"))

	settled := make(chan error, 1)
	go func() { settled <- o.linkOf(van).Settle(ctx, new(sync.News), true) }()
	select {
	case err := <-settled:
		t.Fatalf("the follower has not waited: %v", err)
	case <-time.After(150 * time.Millisecond):
	}
	check(tx.Commit())
	check(<-settled)
	wantValue(t, o.Database("crm"), "2", "SELECT count(*) FROM visit")
}

func TestAnOpenTransactionDoesNotDelayTheAnswerToAnotherWriter(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	soon, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	exec(van, "CALL shop.sell('tea', 1)")
	sale := must(request.Kept(van.Repository().Ledger()))[0].Request
	tx := must(van.SQL().Begin())
	defer tx.Rollback()
	must(tx.Exec("UPDATE shop.item SET price = 3 WHERE sku = 'rice'"))

	settled := make(chan error, 1)
	go func() { settled <- o.linkOf(van).Settle(soon, new(sync.News), true) }()
	answers := []repo.Answer{{Waiting: true}}
	check(van.Repository().Node(nil).AwaitForwarded(soon, []request.Request{sale}, answers))
	check(<-settled)
	if answers[0].Waiting {
		t.Error("the sale has no answer")
	}
}

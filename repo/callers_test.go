package repo_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// openShop is priced, with a shop that anybody can call.
func openShop(t *testing.T, o repo.Options) *story {
	s := priced(t, o)
	s.directs(dd.OpenContract{Contract: "shop", Owner: accountOf("alice")})
	return s
}

func (s *story) sponsorAnybody(amount int64) {
	s.call("", "coin", "sponsor", args{"account": "anybody", "amount": amount})
}

// saleEdit changes a sale before it is signed.
type saleEdit = func(q *sqlcontract.Request)

// ownSale signs a sale as a client does that checks nothing.
func (s *story) ownSale(name string, edits ...saleEdit) sqlcontract.Transaction {
	l := s.Ledger()
	q := sqlcontract.Request{
		Kind: sqlcontract.KindCall, Ledger: l.ID(), Branch: s.branchID("main"), Contract: "shop", Action: "sell", Args: sells(1).Args,
		Account: accountOf(name), Created: l.Now(), Expiry: l.Now().Add(time.Hour), Price: uint64(2 * aCoin),
	}
	for _, edit := range edits {
		edit(&q)
	}
	if err := l.Engine().Complete(sure(l.HeadState(q.Branch)), &q); err != nil {
		s.Fatal(err)
	}
	return sure(sqlcontract.New(q, keyOf(name), nil))
}

// posts sends a transaction to alice's node, and expects the code of its refusal or receipt.
func (s *story) posts(want string, t sqlcontract.Transaction) repo.Answer {
	s.Helper()
	a := sure(s.Node(s.key).Accept(ctx, "", []request.Request{sure(request.Of(t))}))[0]
	if got := code(a.Err) + a.Receipt.Code; got != want {
		s.Errorf("got %q, want %q: %v", got, want, a.Err)
	}
	return a
}

// beyondCalls are transactions on the shop that neither a caller nor a stranger may send.
var beyondCalls = []saleEdit{
	func(q *sqlcontract.Request) { q.Action, q.Args = "SELECT * FROM item;", args{} },
	func(q *sqlcontract.Request) {
		q.Preconditions = []sqlcontract.Precondition{{Kind: sqlcontract.RowAbsent, Key: sure(wire.AppendKey(nil, "shop", "item", "milk"))}}
	},
	func(q *sqlcontract.Request) {
		row := sqlcontract.NewRow{Key: sure(wire.AppendKey(nil, "shop", "item", "milk")), Count: 1}
		q.Basis = &sqlcontract.Basis{Versions: []sqlcontract.ContractVersion{{Name: "shop", Number: 1}}, Rows: []sqlcontract.NewRow{row}}
	},
}

func deploysOwnShop(q *sqlcontract.Request) {
	q.Kind, q.Contract, q.Action, q.Args = sqlcontract.KindDeploy, "mine", "", args{"source": shop}
}

func livesTwoDays(q *sqlcontract.Request) { q.Expiry = q.Created.Add(48 * time.Hour) }

func TestACallerOnlyCalls(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(5501))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": 400, "stock": 10})
	s.branch("eu")
	s.posts("AG0501", s.ownSale("kiosk"))
	s.grant(dd.Caller, "main", "kiosk")

	sale := s.ownSale("kiosk", livesTwoDays)
	for _, repeated := range []bool{false, true} {
		if a := s.posts("", sale); fmt.Sprint(a.Receipt.Rows) != "[[400]]" || a.Changes != nil || a.Repeated != repeated {
			t.Errorf("the kiosk gets %+v", a)
		}
	}
	for _, edit := range beyondCalls {
		s.posts("AG0574", s.ownSale("kiosk", edit))
	}
	s.posts("AG0574", s.ownSale("kiosk", deploysOwnShop))
	s.posts("AG0501", s.ownSale("kiosk", func(q *sqlcontract.Request) { q.Branch = s.branchID("eu") }))

	// It does not get the result of another's call by sending that again.
	others := s.ownSale("alice")
	s.posts("", others)
	s.wants("AG0501", sure(s.Node(s.key).Accept(ctx, accountOf("kiosk"), []request.Request{sure(request.Of(others))}))[0].Err)

	s.directs(dd.Revoke{Role: dd.Caller, Pattern: "main", Account: accountOf("kiosk")})
	s.posts("AG0501", s.ownSale("kiosk"))
	s.verify()
}

func TestWhoPaysForAStranger(t *testing.T) {
	tier.Slow(t)
	s := openShop(t, fixed(5502))
	s.posts("AG0591", s.ownSale("eve"))
	s.call("", "coin", "transfer", args{"to": holder("eve"), "amount": 5 * aCoin})
	own := s.posts("", s.ownSale("eve"))
	if left := s.coins("", holder("eve")); own.Receipt.Fee == 0 || left != 5*aCoin-int64(own.Receipt.Fee) || own.Changes != nil {
		t.Errorf("eve has %d after %+v", left, own)
	}

	// The budget covers the gas limit of two calls, whoever signs them. A member cannot use it, nor does it pay for a key.
	s.sponsorAnybody(2*aCoin + int64(own.Receipt.Fee))
	keyed := func(q *sqlcontract.Request) { q.IdempotencyKey = "order 1" }
	s.posts("AG0591", s.ownSale("carol"))
	s.posts("AG0591", s.ownSale("fred", keyed))
	s.gives(s.posts("", s.ownSale("fred")).Receipt.Payer, holder("alice"))
	s.posts("", s.ownSale("gina"))
	s.posts("AG0591", s.ownSale("hugo"))

	first, again := s.posts("", s.ownSale("eve", keyed)), s.posts("", s.ownSale("eve", keyed))
	if first.Receipt.Gas != own.Receipt.Gas+1000 || !again.Repeated || again.Transaction != first.Transaction {
		t.Errorf("%d gas without a key; with one: %+v, and again: %+v", own.Receipt.Gas, first, again)
	}
	s.verify()
}

func TestWhatAStrangerCannotDo(t *testing.T) {
	tier.Slow(t)
	s := openShop(t, fixed(5503))
	s.sponsorAnybody(100 * aCoin)
	head := s.head("main").Head
	for _, edit := range beyondCalls {
		s.posts("AG0574", s.ownSale("eve", edit))
	}
	for _, edit := range []saleEdit{
		livesTwoDays,
		func(q *sqlcontract.Request) {
			q.Created, q.Expiry = q.Created.AddDate(0, 1, 0), q.Expiry.AddDate(0, 1, 0)
		},
		func(q *sqlcontract.Request) { q.GasLimit = sqlcontract.DefaultGas + 1 },
		func(q *sqlcontract.Request) {
			q.Reservation.Spans = []sqlcontract.KeySpan{{Contract: "shop", Table: "item", Column: "id", First: 1, Count: 1}}
		},
	} {
		s.posts("AG0595", s.ownSale("eve", edit))
	}
	s.posts("AG0501", s.ownSale("eve", deploysOwnShop))
	closed := s.posts("AG0501", s.ownSale("eve", func(q *sqlcontract.Request) { q.Contract = "coin" }))
	if strings.Contains(fmt.Sprint(closed.Err), holder("bob")) || s.head("main").Head != head {
		t.Errorf("a refusal has made a block, or names a member: %v", closed.Err)
	}

	// A former writer cannot use the rights of an owner through an open contract.
	s.posts("", s.ownSale("bob", deploysOwnShop))
	s.directs(dd.OpenContract{Contract: "mine", Owner: accountOf("bob")}, dd.Revoke{Role: dd.Writer, Pattern: "*", Account: accountOf("bob")})
	s.posts("AG0402", s.ownSale("bob", func(q *sqlcontract.Request) {
		q.Contract, q.Action, q.Args = "mine", "add_item", args{"sku": "tea", "price": int64(1)}
	}))

	s.posts("", s.ownSale("eve"))
	s.setPrice("main", 0)
	s.posts("AG0595", s.ownSale("eve"))
	s.verify()
}

func TestAVerifierChecksEachCallOfAStranger(t *testing.T) {
	tier.Slow(t)
	s := openShop(t, fixed(5504))
	s.branch("eu")
	s.sponsorAnybody(100 * aCoin)
	good, bad := s.ownSale("eve"), s.ownSale("eve", livesTwoDays)
	s.reopen(func(dir string) {
		f := newForger(t, dir)
		f.publish(f.child(good, bad), s.key)
		f.must(f.batch.Commit())
		f.must(f.db.Close())
	})
	if _, err := s.Verify(ctx, audit.Options{}); err == nil || !strings.Contains(err.Error(), "must expire within 24 hours") {
		t.Errorf("the producer's block is judged with: %v", err)
	}
}

func TestABranchKeepsUpWithStrangers(t *testing.T) {
	tier.Slow(t)
	s := openShop(t, fixed(5505))
	s.sponsorAnybody(100 * aCoin)
	ways := map[string]repo.MergeOptions{"replayed": {}, "cells": {Consistent: true}}
	for name := range ways {
		s.branch(name)
		s.call(name, "shop", "add_item", args{"sku": "milk", "price": 90})
	}
	s.posts("", s.ownSale("eve"))
	for name, how := range ways {
		s.merge("main", name, how)
		s.gives(strings.TrimSpace(s.query(name, "SELECT stock FROM shop.item WHERE sku = 'tea'")), "999")
	}
	s.verify()
}

func TestAStrangerPushesFromAClone(t *testing.T) {
	tier.Slow(t)
	s := openShop(t, fixed(5506))
	s.directs(dd.SetVisibility{Public: true}, dd.OpenContract{Contract: "coin", Owner: accountOf("alice")})
	s.call("", "coin", "transfer", args{"to": holder("eve"), "amount": 5 * aCoin})
	server := s.asks(s.serve(), keyOf("eve"))
	eve, _ := s.clone(keyOf("eve"), server, full)
	eve.keeps(coinCall("transfer", args{"to": holder("fred"), "amount": aCoin}))
	eve.keeps(coinCall("stake", args{"producer": holder("alice"), "coins": 1}))
	answers, _, err := eve.push(server)
	if err != nil || eve.coins("", holder("fred")) != aCoin || eve.coins("", "/stake/"+holder("eve")) != aCoin {
		t.Errorf("%+v, %v", answers, err)
	}
}

func TestStrangersShareTheRoomForWaitingCalls(t *testing.T) {
	tier.Slow(t)
	s := openShop(t, fixed(5507))
	box := sure(request.OpenBox(s.Ledger()))
	keeps := func(name string) error {
		large := s.ownSale(name, func(q *sqlcontract.Request) { q.Args = args{"sku": make([]byte, 11<<20)} })
		b := s.Ledger().Store().NewBatch()
		defer b.Close()
		_, err := box.Keep(b, sure(request.Of(large)))
		return err
	}
	for _, name := range []string{"eve", "fred", "gina", "bob"} {
		if err := keeps(name); (err != nil) != (name == "gina") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestValidatorsRunTheCallsOfStrangers(t *testing.T) {
	tier.Slow(t)
	virtually(t, func(t *testing.T) {
		s := openShop(t, repo.Options{})
		s.sponsorAnybody(100 * aCoin)
		names := []string{"acme", "bolt", "cargo", "dock"}
		for _, name := range names {
			s.grant(dd.Producer, "main", name)
		}
		s.protect("main", ledger.Protection{Council: accountsOf(names...)})
		_, validators := s.seats(names...)
		acme := validators["acme"]
		if a := acme.posts("", acme.ownSale("eve")); !a.Final || a.Receipt.Payer != holder("alice") || a.Changes != nil {
			t.Errorf("eve gets %+v", a)
		}
		acme.posts("AG0595", acme.ownSale("eve", livesTwoDays))
	})
}

// Many keys queue their calls before a member does. The member's call is still among the next two.
func TestStrangersHaveOnePlaceInTheQueue(t *testing.T) {
	tier.Slow(t)
	const strangers = 20
	s := openShop(t, fixed(5508))
	s.sponsorAnybody(100 * aCoin)
	answers, node := make(chan repo.Answer, strangers+1), s.Node(s.key)
	queue := func(name string) {
		sale, queued := s.ownSale(name), node.QueueLength()
		go func() { answers <- s.posts("", sale) }()
		until(t, "the call is queued", func() bool { return node.QueueLength() > queued })
	}
	s.during(sells(1), func() {
		for i := range strangers {
			queue(fmt.Sprint("stranger ", i))
		}
		queue("bob")
	})
	for range cap(answers) {
		if a := <-answers; a.Summary.Account == accountOf("bob") {
			if at := sure(s.Ledger().FindOn(a.Block, a.Transaction, 0)).At.Position; at > 2 { // alice's call may share the block
				t.Errorf("bob's call has position %d", at)
			}
		}
	}
}

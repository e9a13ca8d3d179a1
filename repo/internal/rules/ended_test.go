package rules_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sqldriver"
)

func TestEveryMethodOfAClosedRepositoryRefuses(t *testing.T) {
	s := newShop(t)
	writer := must(s.NewWriter(s.key, "", 0, nil))
	check(writer.Add(ctx, 1, sell))
	counter := must(s.KeyCounter("", s.owner, sqlcontract.Sequence{}))
	receivers := []any{s.Node(s.key), s.As(s.owner), counter, must(s.Plain("", "site"))}
	tx := *s.selling()
	check(s.Close())

	for _, receiver := range receivers {
		for _, m := range methodsOf(receiver) {
			if m.name == "Close" {
				wantError(t, "a second Close", s.try(m), nil)
			} else if m.canFail() && m.name != "RowsAffected" { // its error always says that the call is committed
				wantError(t, fmt.Sprintf("%T.%s", receiver, m.name), s.try(m), repo.ErrClosed)
			}
		}
	}
	for _, m := range methodsOf(&tx) {
		if m.canFail() {
			wantError(t, "Transaction."+m.name, s.try(m), repo.ErrClosed)
		}
	}
	for _, m := range methodsOf(writer) {
		wantError(t, "Writer."+m.name, s.try(m), repo.ErrClosed)
	}
}

func TestTheDriverRefusesAClosedRepository(t *testing.T) {
	for _, o := range []sqldriver.Options{{}, {Branch: "main"}, {Database: "site"}} {
		s := newShop(t)
		o.Key = s.key
		db := s.db(o)
		tx := must(db.Begin())
		must(tx.Exec("CREATE TABLE post (id INTEGER PRIMARY KEY)"))
		conn := must(sqldriver.Connector(s.Repository, o).Connect(ctx))
		check(s.Close())

		wantError(t, "a write in a transaction", errorOf(tx.Exec("INSERT INTO post VALUES (1)")), repo.ErrClosed)
		wantError(t, "Commit", tx.Commit(), repo.ErrClosed)
		wantError(t, "Exec", errorOf(db.Exec(takeTen)), repo.ErrClosed)
		for _, m := range methodsOf(conn) {
			if !m.isIn("CheckNamedValue Prepare PrepareContext Connect Driver Close Commit Rollback") {
				wantError(t, m.name, s.try(m, "SELECT 1"), repo.ErrClosed)
			}
		}
		check(conn.Close())
	}
}

func TestEveryMethodOfAnEndedTransactionRefuses(t *testing.T) {
	s := newShop(t)
	for how, end := range map[string]func(*repo.Transaction){
		"Rollback": (*repo.Transaction).Rollback,
		"Commit":   func(tx *repo.Transaction) { must(tx.Commit(ctx, s.Repository, s.key)) },
		"a failed Commit": func(tx *repo.Transaction) {
			wantError(t, "Commit", errorOf(tx.Commit(cancelled(), s.Repository, s.key)), context.Canceled)
		},
		"its call": func(tx *repo.Transaction) {
			call, _, err := tx.Call(s.Repository)
			check(err)
			must(s.Call(ctx, s.key, call))
		},
	} {
		tx := s.selling()
		savepoint := *tx
		end(tx)
		for _, m := range append(methodsOf(&savepoint), methodsOf(tx)...) {
			if m.canFail() {
				wantError(t, m.name+" after "+how, s.try(m, takeTen), repo.ErrTxDone)
			}
		}
	}
	s.wantRow("after two commits", "[80]", "SELECT n FROM shop.stock")
}

func TestEveryMethodOfAClosedWriterRefuses(t *testing.T) {
	s := newShop(t)
	writer := must(s.NewWriter(s.key, "", 1, nil))
	check(writer.Add(ctx, 1, sell))
	check(writer.Add(ctx, 2, repo.Call{Contract: "shop", Action: "put"}))
	wantError(t, "Close without a callback", writer.Close(ctx), repo.ErrRefused)

	for _, m := range methodsOf(writer) {
		want := repo.ErrClosed
		if m.name == "Close" {
			want = nil
		}
		wantError(t, m.name, s.try(m), want)
	}
	s.wantRow("after one sale", "[90]", "SELECT n FROM shop.stock")
}

func TestCloseWakesWhateverWaits(t *testing.T) {
	s := newShop(t)
	node, last := s.Node(s.key), s.head("main~1")
	stored := []request.Request{must(s.Ask(ctx, s.key, sell, "")).Request}
	defer s.selling().Rollback()

	begun := make(chan struct{}, 100)
	begin := func() { begun <- struct{}{} }
	peer := silentPeer{asked: begin}
	waiters := map[string]func() error{
		"Watch": func() error {
			return s.Watch(ctx, "", last, func(ledger.Update) error { begin(); return nil })
		},
		"Fetch": func() error { return errorOf(s.Fetch(ctx, peer, repo.FetchOptions{})) },
		"a call behind a transaction": func() error {
			return errorOf(s.Call(ctx, &observedKey{Signer: s.key, firstUse: begin}, sell))
		},
		"AwaitForwarded": func() error {
			begin()
			return node.AwaitForwarded(ctx, stored, []repo.Answer{{Waiting: true}})
		},
		"RunValidator": func() error {
			begin()
			node.RunValidator(ctx, nil, func(error) {})
			return node.Failed()
		},
		"Follow": func() error {
			node.Follow(peer, nil).Run(ctx)
			return node.Failed()
		},
	}
	ended := make(chan struct{})
	for name, wait := range waiters {
		go func() {
			wantError(t, name, wait(), repo.ErrClosed)
			ended <- struct{}{}
		}()
		<-begun
	}

	moved := node.Moved()
	check(s.Close())
	<-moved
	for range waiters {
		<-ended
	}
}

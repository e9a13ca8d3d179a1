package repo_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// TestFourCompaniesMergeByCell: without conflicts, with a conflict that the requester settles, and with a choice that a later call outdates.
func TestFourCompaniesMergeByCell(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		byCell := repo.MergeOptions{Into: "main", Consistent: true, Disclose: true}
		theirs := request.Choice{Contract: "shop", Table: "item", Take: merge.Theirs}
		sell := func(n int64) { sure(machines["bolt"].Call(ctx, keyOf("bolt"), sells(n))) }

		acme.works(s, "eu", "main", 10, 20)
		res, err := acme.Merge(ctx, s.key, "eu", byCell)
		if err != nil || res.Kind != "consistent" || res.Block.IsZero() || len(res.Changes) != 1 {
			t.Fatalf("without a conflict: %+v, %v", res, err)
		}
		c.stands(machines, "70")

		acme.works(s, "us", "main", 5)
		sell(1)
		c.stands(machines, "69")
		if res, err = acme.Merge(ctx, s.key, "us", byCell); err != nil || len(res.Conflicts) != 1 || !res.Block.IsZero() || res.ByRequest {
			t.Fatalf("with a conflict: %+v, %v", res, err)
		}
		if _, err = acme.Merge(ctx, s.key, "us", byCell); code(err) != "AG0710" {
			t.Errorf("a second merge while one is open: %v", err)
		}
		if _, err = acme.Settle(ctx, keyOf("acme"), "main", theirs); code(err) != "AG0710" {
			t.Errorf("another account settles it: %v", err)
		}
		if res, err = acme.Settle(ctx, s.key, "main", theirs); err != nil || res.Block.IsZero() {
			t.Fatalf("the choice: %+v, %v", res, err)
		}
		c.stands(machines, "65")
		if _, err := acme.Conflicts(ctx, s.key, "main"); err == nil {
			t.Error("the merge is still open")
		}

		acme.works(s, "asia", "main", 5)
		sell(1)
		c.stands(machines, "64")
		asked := acme.askedBy(s.key, repo.Merge{Source: "asia", MergeOptions: byCell, Choices: []request.Choice{theirs}})
		sell(2)
		c.stands(machines, "62")
		if answers, err := acme.Node(nil).Accept(ctx, s.Ledger().Owner(), []request.Request{asked}); err != nil || code(answers[0].Err) != "AG0734" {
			t.Errorf("an outdated choice: %+v, %v", answers, err)
		}
		c.stands(machines, "62")

		// A leader that ignores the later call gets no vote.
		block := sure(acme.MergeCarelessly(keyOf("acme"), asked))
		if err := acme.MayBring(block); err == nil || !strings.Contains(err.Error(), "a cell has changed") {
			t.Errorf("a voter accepts the outdated choice: %v", err)
		}
		s.fetch(s.asks(machines["bolt"].serveAs(keyOf("bolt")), s.key))
		s.verify()
		machines["dock"].verify()
	})
}

// TestAMergeThatBringsNothing: the calls of its source came by a cherry-pick after the request was made. The request ends, and the producers rest.
func TestAMergeThatBringsNothing(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		acme.works(s, "eu", "main", 10)
		asked := acme.askedBy(s.key, repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Into: "main", Disclose: true}})
		sure(acme.CherryPick(ctx, s.key, "eu", repo.PickOptions{Into: "main", Disclose: true}))
		soon, end := context.WithTimeout(ctx, 10*repo.RoundTime)
		defer end()
		if answers, err := acme.Node(nil).Accept(soon, s.Ledger().Owner(), []request.Request{asked}); err != nil || answers[0].Err != nil || answers[0].Waiting {
			t.Errorf("the merge: %+v, %v", answers, err)
		}
		c.stands(machines, "90")
		dock := machines["dock"]
		until(t, "the validators join the two histories", func() bool { // the stock was 90 before, and dock may commit after acme
			return sure(dock.Ledger().History().IsAncestor(sure(acme.Ledger().Resolve("eu")), sure(dock.Ledger().Resolve("main"))))
		})
		dock.verify()
		time.Sleep(5 * repo.RoundTime)
		c.mu.Lock()
		c.says = func(name string, message []byte) []byte { t.Errorf("%s still speaks", name); return message }
		c.mu.Unlock()
		time.Sleep(5 * repo.RoundTime)
	})
}

package repo_test

import (
	"context"
	"crypto"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// works makes a branch on one machine, with a sale of each number of pieces.
func (s *story) works(by *story, name, from string, sold ...int64) {
	s.Helper()
	if _, err := s.CreateBranch(name, from, by.key, false); err != nil {
		s.Fatal(err)
	}
	for _, n := range sold {
		sale := sells(n)
		sale.Branch = name
		if _, err := s.Call(ctx, by.key, sale); err != nil {
			s.Fatal(err)
		}
	}
}

// TestFourCompaniesMerge: what somebody has tried on a branch of his own comes to the branch of four producers by a merge or a
// cherry-pick, with a verdict for each call, and goes by a revert.
func TestFourCompaniesMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		acme.works(s, "eu", "main", 10, 20, 60)
		if _, err := machines["bolt"].Call(ctx, keyOf("bolt"), sells(15)); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "85")
		res, err := acme.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true})
		if err != nil || res.Included != 2 || res.Excluded != 1 || res.Block.IsZero() || res.Kind != "automatic" || !strings.Contains(res.Verdicts[2].Text, "60") {
			t.Fatalf("the merge: %+v, %v", res, err)
		}
		c.stands(machines, "55")
		if res, err = acme.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true}); err != nil || res.Kind != "up to date" {
			t.Errorf("the second merge: %+v, %v", res, err)
		}
		back, err := acme.Revert(ctx, s.key, "main", repo.RevertOptions{Into: "main"})
		if err != nil || back.Block.IsZero() || len(back.Changes) != 1 {
			t.Errorf("the revert: %+v, %v", back, err)
		}
		c.stands(machines, "85")

		acme.works(s, "us", "main", 1, 2)
		res, err = acme.CherryPick(ctx, s.key, "us", repo.PickOptions{Into: "main", Disclose: true})
		if err != nil || res.Included != 1 || res.Block.IsZero() {
			t.Errorf("the cherry-pick: %+v, %v", res, err)
		}
		c.stands(machines, "83")
		for _, m := range machines {
			m.verify()
		}
		s.fetch(s.asks(machines["bolt"].serveAs(keyOf("bolt")), s.key))
		s.verify()
	})
}

// TestApprovalsReachAllProducers: somebody approves a merge at one company, and it is made at another.
func TestApprovalsReachAllProducers(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		s.protect("main", ledger.Protection{Council: accountsOf("acme", "bolt", "cargo", "dock"), Approvals: 1})
		for _, m := range machines {
			m.fetch(s.asks(s.serve(), m.key))
		}
		acme, bolt := machines["acme"], machines["bolt"]
		acme.works(s, "eu", "main", 9)
		merge := func() error {
			_, err := acme.Merge(ctx, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true})
			return err
		}
		if err := merge(); code(err) != "AG0551" {
			t.Errorf("without an approval: %v", err)
		}
		for _, who := range []crypto.Signer{s.key, keyOf("bolt")} { // his own does not count
			if answers, err := bolt.Repository.Run(ctx, nil, acme.askedBy(who, repo.Approve{Source: "eu", Into: "main"})); err != nil || answers[0].Approval == nil {
				t.Fatalf("the approval: %+v, %v", answers, err)
			}
		}
		until(t, "the approval reaches acme", func() bool {
			by, missing, err := request.Approved(acme.Ledger(), "main", acme.head("eu").Head, s.Ledger().Owner())
			return err == nil && len(by) == 2 && missing == 0
		})
		if err := merge(); err != nil {
			t.Errorf("with an approval: %v", err)
		}
		c.stands(machines, "91")
		if _, err := acme.CherryPick(ctx, s.key, "eu", repo.PickOptions{Into: "main"}); code(err) != "AG0552" {
			t.Errorf("a cherry-pick without approvals: %v", err)
		}
		for _, m := range machines {
			m.verify()
		}
	})
}

// TestWhoMakesNoBlocksAsksForAMerge: a clerk tries sales on a branch in a copy of his own, and pushes the request for the merge to one of
// four producers. Who may only write there cannot decide what is merged.
func TestWhoMakesNoBlocksAsksForAMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		at := machines["cargo"].serveAs(keyOf("cargo"))
		s.fetch(s.asks(at, s.key))
		s.works(s, "eu", "main", 10, 20)
		s.keeps(repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Into: "main", Disclose: true}})
		answers, did, err := s.push(s.asks(at, s.key))
		if err != nil || len(answers) != 1 || answers[0].Err != nil || answers[0].Waiting {
			t.Fatalf("the push: %+v, %+v, %v", answers, did, err)
		}
		c.stands(machines, "70")
		if got := s.query("main", stockOf); got != "70\n" {
			t.Errorf("the clerk has %s", got)
		}

		s.grant(dd.Writer, "*", "bob")
		for _, m := range machines {
			m.fetch(s.asks(s.serve(), m.key))
		}
		machines["acme"].works(&story{key: keyOf("bob")}, "bob", "main", 1)
		if _, err := machines["acme"].Merge(ctx, keyOf("bob"), "bob", repo.MergeOptions{Into: "main", Disclose: true}); code(err) != "AG0501" {
			t.Errorf("a merge of somebody who may only write: %v", err)
		}
	})
}

// TestBranchesOfSeveralProducersMeet: two branches of four producers, and one of a single producer, merge into one another. A block
// that is not final is on no other branch.
func TestBranchesOfSeveralProducersMeet(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		names := []string{"acme", "bolt", "cargo", "dock"}
		for _, name := range names {
			s.grant(dd.Producer, "*", name)
		}
		s.branch("asia")
		s.register("asia")
		s.protect("asia", ledger.Protection{Council: accountsOf(names...)})
		at := s.serve()
		for name, m := range machines {
			m.fetch(s.asks(at, m.key))
			until(t, name+" takes part on asia", func() bool { st, err := m.Node(nil).ValidatorStatus(m.head("asia").ID); return err == nil && st != nil })
		}
		synctest.Wait() // each machine starts its validator for asia in the background
		acme := machines["acme"]
		sale := func(on string, n int64) {
			t.Helper()
			call := sells(n)
			call.Branch = on
			if _, err := acme.Call(ctx, keyOf("acme"), call); err != nil {
				t.Fatalf("a sale on %s: %v", on, err)
			}
		}
		merge := func(from, into string) {
			t.Helper()
			if res, err := acme.Merge(ctx, keyOf("acme"), from, repo.MergeOptions{Into: into}); err != nil || res.Excluded > 0 {
				t.Fatalf("%s into %s: %+v, %v", from, into, res, err)
			}
		}
		acme.works(acme, "own", "main", 1)
		sale("asia", 10)
		sale("main", 5)
		merge("asia", "main")
		c.stands(machines, "85")
		merge("main", "asia")
		merge("asia", "own")
		merge("own", "main")
		c.stands(machines, "84")
		for _, on := range []string{"own", "asia"} {
			if got := acme.query(on, stockOf); got != map[string]string{"own": "84\n", "asia": "85\n"}[on] {
				t.Errorf("%s has %s", on, got)
			}
		}
		for _, m := range machines {
			m.verify()
		}

		// Nobody hears who says that a block is final. What they have proposed stays where it is.
		c.mu.Lock()
		c.says = func(_ string, message []byte) []byte {
			var m said
			if err := wire.Unmarshal(message, &m); err != nil {
				t.Error(err)
			}
			if m.Message != nil {
				m.Message.Votes = slices.DeleteFunc(m.Message.Votes, func(v simplex.Signed) bool { return v.Kind == simplex.Final })
				message, _ = wire.Marshal(m)
			}
			return message
		}
		c.mu.Unlock()
		st, err := acme.Keep(acme.askedBy(keyOf("acme"), sells(1)))
		if err != nil {
			t.Fatal(err)
		}
		var proposed string
		until(t, "a block with the sale is proposed", func() bool {
			places, err := acme.Ledger().Appearances(st.ID)
			if err == nil && len(places) > 0 {
				proposed = places[0].Block.String()
			}
			return proposed != ""
		})
		if _, err := acme.CreateBranch("early", proposed, keyOf("acme"), false); code(err) != "AG0736" {
			t.Errorf("a branch from a block that is not final: %v", err)
		}
		if _, err := acme.Merge(ctx, keyOf("acme"), proposed, repo.MergeOptions{Into: "own"}); code(err) != "AG0736" {
			t.Errorf("a merge of a block that is not final: %v", err)
		}
		if _, err := acme.CherryPick(ctx, keyOf("acme"), proposed, repo.PickOptions{Into: "own"}); code(err) != "AG0736" {
			t.Errorf("a cherry-pick of a block that is not final: %v", err)
		}
	})
}

// TestAnOldDirectoryAvoidsNoApproval: the admins have just asked for approvals. A producer who does not know it yet, or says so, merges
// without one. Nobody votes for that.
func TestAnOldDirectoryAvoidsNoApproval(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		s.protect("main", ledger.Protection{Council: accountsOf("acme", "bolt", "cargo", "dock"), Approvals: 1})
		at := s.serve()
		for _, name := range []string{"acme", "bolt", "cargo"} {
			machines[name].fetch(s.asks(at, keyOf(name)))
		}
		dock := machines["dock"]
		dock.works(s, "eu", "main", 9)
		soon, cancel := context.WithTimeout(ctx, 8*repo.RoundTime)
		defer cancel()
		if _, err := dock.Merge(soon, s.key, "eu", repo.MergeOptions{Into: "main", Disclose: true}); code(err) != "AG0808" {
			t.Errorf("a merge without an approval: %v", err)
		}
		if stock := dock.query("main", stockOf); stock != "100\n" {
			t.Errorf("the merge counts without an approval: the stock is %s", stock)
		}
		dock.fetch(s.asks(at, keyOf("dock")))
		if answers, err := machines["bolt"].Repository.Run(ctx, nil, dock.askedBy(keyOf("bolt"), repo.Approve{Source: "eu", Into: "main"})); err != nil || answers[0].Approval == nil {
			t.Fatalf("the approval: %+v, %v", answers, err)
		}
		c.stands(machines, "91")
	})
}

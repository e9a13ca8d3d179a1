package repo_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// guardedTown is a shop with a protected main; bob and carol write on it, rita
// reads, and mallory writes on eu/* where she sold tea.
func guardedTown(t *testing.T, seed uint64, p ledger.Protection) *story {
	t.Helper()
	s := begin(t, fixed(seed))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(100)})
	for _, name := range []string{"bob", "carol"} {
		s.grant(dd.Writer, "main", name)
	}
	s.grant(dd.Reader, "*", "rita")
	s.grant(dd.Writer, "eu/*", "mallory")
	s.grant(dd.Reader, "*", "bob")
	s.grant(dd.Reader, "*", "carol")
	s.grant(dd.Reader, "*", "mallory")
	s.protect("main", p)
	s.branch("dev")
	s.branch("eu")
	s.call("dev", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	return s
}

func (s *story) wants(code string, err error) {
	s.Helper()
	if !fault.Is(err, code) {
		s.Errorf("got %v, want %s", err, code)
	}
}

// TestMergesNeedApprovals has two of three approve, and holds that nothing else
// will do in their place.
func TestMergesNeedApprovals(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := guardedTown(t, 200, ledger.Protection{Approvals: 2})
	merge := func(o repo.MergeOptions) error { _, err := s.Merge(ctx, s.key, "dev", o); return err }
	for _, o := range []repo.MergeOptions{{}, {Consistent: true}, {NoFF: true}} {
		s.wants("AG0551", merge(o))
	}
	if err := merge(repo.MergeOptions{DryRun: true}); err != nil {
		t.Error(err) // it only looks
	}
	_, err := s.CherryPick(ctx, s.key, "dev", repo.PickOptions{})
	s.wants("AG0552", err)

	approve := func(who, source, into string) request.KeptApproval {
		t.Helper()
		a, err := s.approve(who, source, into)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	approve("alice", "dev", "main") // his own: he makes the block
	approve("bob", "dev", "main")
	approve("bob", "dev", "main") // twice is once
	approve("carol", "dev~1", "main")
	for _, who := range []string{"rita", "mallory"} {
		_, err := s.approve(who, "dev", "main")
		s.wants("AG0501", err)
	}
	err = merge(repo.MergeOptions{})
	s.wants("AG0551", err)
	if text := err.Error(); !strings.Contains(text, "needs 2 approvals, 1 missing") || !strings.Contains(text, string(keys.Account(keyOf("bob")))) || !strings.Contains(text, "your own approval does not count") {
		t.Error(text)
	}

	// From elsewhere as a file; a changed or foreign one is refused.
	carols, err := s.Ask(ctx, keyOf("carol"), repo.Approve{Source: "dev", Into: "main"}, "")
	if err != nil {
		t.Fatal(err)
	}
	other := begin(t, fixed(201))
	s.wants("AG0523", run(other.Repository, "alice", carols.Request))
	s.wants("AG0523", run(s.Repository, "alice", signedBy(carols.Request, spoiled(carols.Request.Signatures[0]))))
	if answers, err := s.Repository.Run(ctx, s.key, carols.Request); err != nil || answers[0].Approval.Account != accountOf("carol") || answers[0].Approval.Branch != "main" {
		t.Errorf("%+v, %v", answers, err)
	}
	_, err = s.Call(ctx, s.key, sells(1)) // it would bypass them
	s.wants("AG0549", err)
	if list, _, err := request.Approved(s.Ledger(), "main", s.head("dev").Head, ""); err != nil || len(list) != 3 {
		t.Errorf("%v, %v", list, err)
	}
	// Who has lost the role does not count any more.
	if err := s.Direct(s.key, dd.Revoke{Role: dd.Writer, Pattern: "main", Account: keys.Account(keyOf("carol"))}); err != nil {
		t.Fatal(err)
	}
	s.wants("AG0551", merge(repo.MergeOptions{}))
	s.grant(dd.Writer, "main", "carol")
	if err := merge(repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	s.verify()

	// One more commit on the source needs new ones; by cell it goes as well.
	s.call("dev", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	s.wants("AG0551", merge(repo.MergeOptions{}))
	approve("bob", "dev", "main")
	approve("carol", "dev", "main")
	if err := merge(repo.MergeOptions{Strict: true}); err != nil {
		t.Fatal(err)
	}
	s.verify()
	s.reopen(func(string) {})
	s.protect("main", ledger.Protection{})
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	s.protect("main", ledger.Protection{Approvals: 2})
	_, err = s.Undo(ctx, s.key, "main", 1, "")
	s.wants("AG0725", err) // what was there when it was protected stays
	if err := s.Change(ctx, s.key, dd.ProtectBranch{ID: idOf(s, "main"), Off: true}); err != nil {
		t.Fatal(err)
	}
	s.call("dev", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	if err := merge(repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	s.verify()
}

// TestBindingPolicy refuses the merge of the other kind, whatever is asked for.
func TestBindingPolicy(t *testing.T) {
	s := guardedTown(t, 202, ledger.Protection{Policy: "consistent", Approvals: 1})
	if _, err := s.approve("bob", "dev", ""); err != nil {
		t.Fatal(err)
	}
	for _, o := range []repo.MergeOptions{{Automatic: true}, {Strict: true}, {Automatic: true, DryRun: true}} {
		_, err := s.Merge(ctx, s.key, "dev", o)
		s.wants("AG0550", err)
	}
	if m, err := s.Merge(ctx, s.key, "dev", repo.MergeOptions{}); err != nil || m.Kind != "consistent" {
		t.Errorf("%s, %v", m.Kind, err) // no fast-forward either
	}
	s.verify()
}

// TestKeptInvariants lets nobody take an INVARIANT away, not through a merge
// from a branch where that is allowed.
func TestKeptInvariants(t *testing.T) {
	s := guardedTown(t, 203, ledger.Protection{Invariants: true})
	const bank = "DIALECT 1;\nCREATE TABLE account (id TEXT PRIMARY KEY, credit INTEGER NOT NULL);\n"
	const rule = "INVARIANT covered FOR EACH account CHECK (credit >= 0);\n"
	_, err := s.Deploy(ctx, s.key, "", "bank", bank)
	s.wants("AG0555", err)
	s.deploy("", "bank", bank+rule)
	for _, name := range []string{"eu/x", "eu/y"} {
		s.branch(name)
		s.deploy(name, "bank", bank) // there it may go
	}
	plan, err := s.Plan(ctx, "", "bank", bank)
	if err != nil || !fault.Is(plan.Forbidden(), "AG0554") || !strings.Contains(plan.String(), "this branch protects its INVARIANTs") {
		t.Errorf("%s, %v", plan, err)
	}
	_, err = s.Deploy(ctx, s.key, "", "bank", bank)
	s.wants("AG0554", err)
	_, err = s.Merge(ctx, s.key, "eu/y", repo.MergeOptions{Consistent: true})
	if code(err) != "AG0752" || !strings.Contains(err.Error(), "AG0554") {
		t.Errorf("by cell: %v", err)
	}
	stopped, err := s.Merge(ctx, s.key, "eu/x", repo.MergeOptions{})
	if code(err) != "AG0752" || len(stopped.Conflicts) != 1 {
		t.Fatalf("the replay has %d conflicts: %v", len(stopped.Conflicts), err)
	}
	accept := request.Choice{Transaction: stopped.Conflicts[0].Unit[0].Transaction.String(), Take: merge.Theirs}
	_, err = s.Settle(ctx, s.key, "", accept)
	s.wants("AG0752", err)
	if k, _, err := s.Ledger().Contract("", "bank"); err != nil || len(k.Invariants) != 1 {
		t.Errorf("the INVARIANT is gone: %v", err)
	}
	s.verify()
}

// TestForgedProtection moves heads and forges records behind the back of the
// package; Open or Verify refuses each.
func TestForgedProtection(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for i, c := range []struct {
		what  string
		forge func(f *forger, s *story, dev branch.Block)
	}{
		{"a head moved onto the source", func(f *forger, s *story, dev branch.Block) {
			f.must(branch.Advance(f.batch, f.main.ID, f.head.ID, dev.ID))
		}},
		{"a head moved back", func(f *forger, s *story, dev branch.Block) {
			f.must(branch.Advance(f.batch, f.main.ID, f.head.ID, f.head.Parents[0]))
		}},
		{"a merge without approvals", func(f *forger, s *story, dev branch.Block) { f.merged(s, dev, nil) }},
		{"one approval too few", func(f *forger, s *story, dev branch.Block) { f.merged(s, dev, []string{"bob"}) }},
		{"his own approval", func(f *forger, s *story, dev branch.Block) { f.merged(s, dev, []string{"alice", "bob"}) }},
		{"a reader's approval", func(f *forger, s *story, dev branch.Block) { f.merged(s, dev, []string{"bob", "rita"}) }},
		{"an approval of another block", func(f *forger, s *story, dev branch.Block) {
			other := dev
			other.ID = f.head.ID
			f.merged(s, other, []string{"bob", "carol"})
		}},
	} {
		t.Run(c.what, func(t *testing.T) {
			s := guardedTown(t, 210+uint64(i), ledger.Protection{})
			s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
			s.protect("main", ledger.Protection{Approvals: 2})
			s.branch("late") // fast-forward would do, were main not protected
			s.call("late", "shop", "sell", args{"sku": "tea", "n": int64(1)})
			id, err := s.Ledger().Resolve("late")
			if err != nil {
				t.Fatal(err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			f := newForger(t, s.dir)
			h := branch.NewHistory(f.db, nil)
			dev, err := h.Read(id)
			f.must(err)
			c.forge(f, s, dev)
			f.must(f.batch.Commit())
			f.must(f.batch.Close())
			f.must(f.db.Close())
			if _, err = repo.Open(s.dir, s.o); code(err) != "AG0556" {
				t.Fatalf("opened: %v", err)
			}
			t.Log(err)
			o := s.o
			o.Moved = true
			if s.Repository, err = repo.Open(s.dir, o); err != nil {
				t.Fatal(err)
			}
			if _, err := s.Verify(ctx, audit.Options{}); code(err) != "AG0603" {
				t.Errorf("verified: %v", err)
			}
			if from, to, err := s.RestoreHead("main"); err != nil || from == to {
				t.Error(from, to, err)
			}
			s.reopen(func(string) {})
			s.verify()
		})
	}
}

// merged makes a merge block of main, as its producer could with a program of
// his own: an empty one, with the approvals of people.
func (f *forger) merged(s *story, source branch.Block, people []string) {
	f.t.Helper()
	h := f.child()
	d, err := dd.Open(f.db, f.db)
	f.must(err)
	state, err := d.Head()
	f.must(err)
	h.Directory = state.Block().ID
	rec := branch.MergeRecord{Version: 1, Kind: branch.Automatic, Source: source.ID, Bases: []objectstore.Hash{f.head.ID}}
	for _, name := range people {
		a := dd.Approval{Version: 1, Ledger: state.Ledger(), Branch: f.main.ID, Source: source.ID, Account: accountOf(name), Created: 1}
		id, err := a.ID()
		f.must(err)
		seal, err := state.SealOf(signature(f.t, name, a.Account, sign.PurposeApproval, a.Ledger, id))
		f.must(err)
		rec.Approvals = append(rec.Approvals, branch.Approval{Account: a.Account, Created: 1, Seal: seal})
	}
	for i := range rec.Approvals {
		for j := range i {
			if rec.Approvals[i].Account < rec.Approvals[j].Account {
				rec.Approvals[i], rec.Approvals[j] = rec.Approvals[j], rec.Approvals[i]
			}
		}
	}
	late, err := s.lateBlock(f)
	f.must(err)
	rec.Source = late.ID
	h.Parents = append(h.Parents, late.ID)
	h.Number, h.Generation = branch.Child(f.head.Header, late.Header)
	data, err := rec.Encode()
	f.must(err)
	h.MergeRecord, err = f.batch.Put(objectstore.KindMergeRecord, data)
	f.must(err)
	f.publish(h, s.key)
}

// lateBlock is the head of the branch late.
func (s *story) lateBlock(f *forger) (branch.Block, error) {
	rec, err := branch.Lookup(f.db, "late")
	if err != nil {
		return branch.Block{}, err
	}
	head, err := branch.Head(f.db, rec.ID)
	if err != nil {
		return branch.Block{}, fmt.Errorf("late: %w", err)
	}
	return branch.NewHistory(f.db, nil).Read(head)
}

// TestAnEpochKeepsTheTermsOfAProtection: an admin names an older block at which the
// branch goes on. What was merged above it, by the same terms, stands there as well.
func TestAnEpochKeepsTheTermsOfAProtection(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(173))
	s.tea(10)
	s.protect("main", ledger.Protection{})
	s.branch("eu")
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	s.merge("eu", "main", repo.MergeOptions{})
	change, _, err := change.Epoch(s.Ledger(), "main", keys.Account(s.key), "main~1")
	if err == nil {
		err = s.Direct(s.key, change)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.verify()
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	s.verify()
}

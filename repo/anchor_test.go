package repo_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

// anchor anchors a branch at its head here.
func (s *story) anchor(name string) {
	s.Helper()
	change, err := change.Anchor(s.Ledger(), name)
	if err == nil {
		err = s.Direct(s.key, change)
	}
	if err != nil {
		s.Fatal(err)
	}
}

// from is the change by which somebody makes the blocks of a branch from its head here.
func (s *story) from(name, who string) dd.Change {
	s.Helper()
	change, _, err := change.Epoch(s.Ledger(), name, keys.Account(keyOf(who)), "")
	if err != nil {
		s.Fatal(err)
	}
	return change
}

// silent checks that a copy neither makes a block of main nor names one to others.
func (s *story) silent() {
	s.Helper()
	s.wants("AG0512", s.sell(1))
	_, err := s.ProveRow(ctx, s.key, "", "shop", "item", []any{"tea"})
	s.wants("AG0512", err)
	_, err = change.Anchor(s.Ledger(), "main")
	s.wants("AG0512", err)
	_, err = change.Protection(s.Ledger(), "main", ledger.Protection{})
	s.wants("AG0512", err)
	_, err = change.Tag(s.Ledger(), "v1", "main", "")
	s.wants("AG0512", err)
}

// TestAnOldCopyCannotSpeakForABranch: alice restores backups of a ledger whose main
// was anchored since. Whatever they do before they learn it, or after, the real main
// goes on.
func TestAnOldCopyCannotSpeakForABranch(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(161))
	s.tea(100)
	told := s.copied(162)
	late := s.copied(163)
	for range 3 {
		if err := s.sell(1); err != nil {
			t.Fatal(err)
		}
	}
	s.anchor("main")
	directory := s.export()

	told.take(directory)
	told.silent()
	told.verify() // it is only behind

	// The other one learns of the anchor after it has published: below the anchor's
	// number, at it, and above.
	var proofs [][]byte
	for range 5 {
		if err := late.sell(2); err != nil {
			t.Fatal(err)
		}
		proofs = append(proofs, late.publish())
	}
	late.take(directory)
	late.silent()
	_, err := late.Verify(ctx, audit.Options{})
	s.wants("AG0603", err) // it went past the anchor's number without it

	first := s.publish()
	for i, raw := range proofs {
		_, err := s.TakeDirectory(ctx, raw)
		if want := "AG0511"; i < 3 {
			s.wants(want, err)
			_, err = proof.JudgeHere(s.Ledger(), raw)
			s.wants(want, err)
		} else if err == nil {
			t.Errorf("statement %d, which nobody can relate to the anchor, is taken", i+1)
		}
		if err := s.sell(1); err != nil {
			t.Fatalf("after proof %d the real main stands still: %v", i, err)
		}
	}
	if got := s.take(first); got.Contested != nil {
		t.Errorf("its own: %+v", got)
	}
	s.publish()
	s.verify()
}

// TestABlockBelowTheAnchorItKnows forges what the program refuses to make: a block
// that names the directory block with the anchor and does not have it on its line.
func TestABlockBelowTheAnchorItKnows(t *testing.T) {
	s := begin(t, fixed(164))
	s.tea(10)
	s.branch("eu")
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	s.anchor("main")
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for what, back := range map[string]int{"on the anchor's line": 0, "below the anchor": 2} {
		dir := t.TempDir()
		if err := snapshot(dir, s.dir); err != nil {
			t.Fatal(err)
		}
		f := newForger(t, dir)
		f.quiet = true
		c := f.open("main")
		after := c.read("main", back)
		after.Directory = f.head.Directory
		id := c.aside("main", after, "alice")
		// It is reached by a tag or a merge only: main itself stands where it may.
		c.move("eu", id)
		c.must(f.batch.Commit())
		c.must(f.batch.Close())
		c.must(f.db.Close())
		r, err := repo.Open(dir, fixed(165))
		if err != nil {
			t.Fatal(err)
		}
		_, err = r.Verify(ctx, audit.Options{})
		if back == 0 && err != nil || back > 0 && (code(err) != "AG0603" || !strings.Contains(err.Error(), "is anchored at")) {
			t.Errorf("%s: %v", what, err)
		}
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestAMergedBlockIsNotProvenByItsTarget: main took eu in and judged its call anew.
// No proof of main says what the call did on eu.
func TestAMergedBlockIsNotProvenByItsTarget(t *testing.T) {
	s := begin(t, fixed(166))
	s.tea(3)
	s.branch("eu")
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	made, err := s.Ledger().Resolve("eu")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.sell(2); err != nil {
		t.Fatal(err)
	}
	s.merge("eu", "main", repo.MergeOptions{})
	rows := func() (proof.Report, error) {
		raw, err := s.ProveRow(ctx, s.key, made.String(), "shop", "item", []any{"tea"})
		if err != nil {
			return proof.Report{}, err
		}
		return proof.Options{Accept: proof.Gaps{Branch: "eu"}}.JudgeHere(s.Ledger(), raw)
	}
	if rep, err := rows(); err != nil || rep.Branch != "eu" {
		t.Errorf("proven by %s, %v", rep.Branch, err)
	}
	if err := s.DeleteBranch("eu", true); err != nil {
		t.Fatal(err)
	}
	_, err = rows()
	s.wants("AG0201", err)
}

// TestAnAnchorDoesNotUnpublish: an anchor that was signed at an older block comes into
// force after a newer one was published. Others have a proof of that, so it stays.
func TestAnAnchorDoesNotUnpublish(t *testing.T) {
	s := begin(t, fixed(166))
	s.tea(10)
	late, err := change.Anchor(s.Ledger(), "main")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.sell(4); err != nil {
		t.Fatal(err)
	}
	s.publish()
	if err := s.Direct(s.key, late); err != nil {
		t.Fatal(err)
	}
	_, err = s.Undo(ctx, s.key, "", 1, "")
	s.wants("AG0725", err)
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	s.undo("main", 1) // nobody has that one
	s.verify()
}

// TestAnOlderCopyIsNoForgery: copies are told that main was protected since, and that eu
// began again since. They go on with neither, and what they hold is as good as before.
func TestAnOlderCopyIsNoForgery(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(167))
	s.tea(100)
	s.branch("eu")
	s.register("eu")
	evening := func() {
		for range 3 {
			s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
		}
		if err := s.sell(1); err != nil {
			t.Fatal(err)
		}
		s.merge("eu", "main", repo.MergeOptions{})
	}
	evening()
	s.rebase("main", "eu")
	copies := []*story{s.copied(168)}
	evening()
	copies = append(copies, s.copied(169)) // main has eu's calls, eu is not home yet
	s.rebase("main", "eu")
	if err := s.Switch("eu"); err != nil {
		t.Fatal(err)
	}
	told := [][]byte{s.publish()}
	for _, name := range []string{"eu", "main"} {
		change, err := change.Protection(s.Ledger(), name, ledger.Protection{})
		if err == nil {
			err = s.Direct(s.key, change)
		}
		if err != nil {
			t.Fatal(err)
		}
		told = append(told, s.export())
	}
	s.verify()
	for _, c := range copies {
		for _, data := range told {
			c.take(data)
			c.verify()
			_, err := c.Call(ctx, c.key, repo.Call{Branch: "eu", Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": int64(1)}})
			c.wants("AG0512", err)
		}
	}
}

// TestAnOlderCopyHasTheBlockOnAnotherBranch: main was fast-forwarded to eu and anchored
// there, after the copy was made.
func TestAnOlderCopyHasTheBlockOnAnotherBranch(t *testing.T) {
	s := begin(t, fixed(171))
	s.tea(10)
	s.branch("eu")
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	c := s.copied(172)
	if m := s.merge("eu", "main", repo.MergeOptions{}); m.Kind != "fast-forward" {
		t.Fatalf("%+v", m)
	}
	s.anchor("main")
	c.take(s.export())
	c.verify()
	c.silent()
}

// TestABranchIsRegisteredAfterItCameHome: what was published of it before stands on the
// line that ended.
func TestABranchIsRegisteredAfterItCameHome(t *testing.T) {
	s := begin(t, fixed(170))
	s.tea(10)
	s.branch("eu")
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	if err := s.Switch("eu"); err != nil {
		t.Fatal(err)
	}
	s.publish()
	s.merge("eu", "main", repo.MergeOptions{})
	s.rebase("main", "eu")
	s.verify()
	s.register("eu")
	s.verify()
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	s.verify()
}

// TestAnEpochBeginsWhereNothingIsGivenUpThatIsHere: an admin names an older block of a
// branch that still has all that others rely on. Nothing died, so nothing is given up.
func TestAnEpochBeginsWhereNothingIsGivenUpThatIsHere(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(174))
	s.tea(10)
	s.branch("eu")
	s.branch("beside")
	for _, name := range []string{"eu", "beside"} {
		s.call(name, "shop", "sell", args{"sku": "tea", "n": int64(1)})
	}
	appoint := func(rev, want string) {
		t.Helper()
		change, lost, err := change.Epoch(s.Ledger(), "main", keys.Account(s.key), rev)
		if code(err) != want || lost != "" {
			t.Errorf("main from %s on: %q, given up %q, want %q", rev, err, lost, want)
		}
		if err == nil {
			if err := s.Direct(s.key, change); err != nil {
				t.Fatal(err)
			}
		}
		s.verify()
	}
	before := mustBlock(s, "main").ID.String()
	if m := s.merge("eu", "main", repo.MergeOptions{}); m.Kind != "fast-forward" {
		t.Fatalf("%+v", m)
	}
	s.protect("main", ledger.Protection{})
	protected := mustBlock(s, "main").ID.String()
	appoint(before, "AG0703")
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	appoint("beside", "AG0703") // never on main's line
	appoint(protected, "")
	s.publish()
	appoint(protected, "AG0703")
	published := mustBlock(s, "main").ID.String()
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	appoint(published, "")
	s.anchor("main")
	appoint(published, "AG0703")
	appoint("main", "")
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	s.verify()
}

// TestAnEpochAfterALostProtection: the block at which main was protected died with a
// machine. An older copy goes on at its head, and not below a fast-forward: that would
// count as one under the protection.
func TestAnEpochAfterALostProtection(t *testing.T) {
	tier.Slow(t)
	s := begin(t, fixed(175))
	s.tea(10)
	before := mustBlock(s, "main").ID.String()
	s.branch("eu")
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	s.merge("eu", "main", repo.MergeOptions{})
	spare := s.copied(176)
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	s.protect("main", ledger.Protection{})
	spare.take(s.export())
	who := keys.Account(s.key)
	for rev, want := range map[string]string{before: "AG0703", "": "AG0512"} {
		_, _, err := change.Epoch(spare.Ledger(), "main", who, rev)
		spare.wants(want, err)
	}
	change, lost, err := change.Epoch(spare.Ledger(), "main", who, "main")
	if err != nil || !strings.Contains(lost, "was anchored") {
		t.Fatal(lost, err)
	}
	if err := spare.Direct(s.key, change); err != nil {
		t.Fatal(err)
	}
	spare.verify()
	if err := spare.sell(1); err != nil {
		t.Fatal(err)
	}
	spare.verify()
}

// TestAnEpochTellsWhatWasPublishedMeanwhile: main's producer published a block while an
// anchor was on its way, and the machine died with it. Who goes on is told.
func TestAnEpochTellsWhatWasPublishedMeanwhile(t *testing.T) {
	s := begin(t, fixed(177))
	s.tea(10)
	spare := s.copied(178)
	anchor, err := change.Anchor(s.Ledger(), "main")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	spare.take(s.publish())
	if err := s.Direct(s.key, anchor); err != nil {
		t.Fatal(err)
	}
	spare.take(s.export())
	_, lost, err := change.Epoch(spare.Ledger(), "main", keys.Account(s.key), "")
	if want := mustBlock(s, "main").ID.Short() + ", which was published"; err != nil || !strings.Contains(lost, want) {
		t.Errorf("%q %v, want %q", lost, err, want)
	}
}

package repo_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// snapshot copies the folder of a ledger so that the copy does not notice it, like a snapshot of the whole disk.
func snapshot(to, from string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}
	return unstamp(to)
}

// unstamp removes the record by which a folder knows that it is a copy.
func unstamp(dir string) error { return os.RemoveAll(filepath.Join(dir, ".aergo", "db", "PLACE")) }

// backup writes the ledger to a bundle, and gives a function that restores it.
func (s *story) backup() func() *story {
	s.Helper()
	path := filepath.Join(s.TempDir(), "all.bundle")
	f, err := os.Create(path)
	if err != nil {
		s.Fatal(err)
	}
	defer f.Close()
	if err := s.WriteBundle(ctx, f, s.key, repo.BundleOptions{}); err != nil {
		s.Fatal(err)
	}
	return func() *story {
		from, err := repo.OpenBundle(path)
		if err != nil {
			s.Fatal(err)
		}
		defer from.Close()
		c, _ := s.clone(s.key, from, full)
		return c
	}
}

func (s *story) fetch(from repo.Source) {
	s.Helper()
	did, err := s.Fetch(ctx, from, full)
	if err != nil {
		s.Fatal(err)
	}
	for _, b := range did.Branches {
		if b.Refused != nil {
			s.Errorf("%s: %v", b.Name, b.Refused)
		}
	}
}

// waits tells that the producer can say nothing in this copy, neither on main nor in the directory.
func (s *story) waits() {
	s.Helper()
	s.wants("AG0557", s.sell(1))
	_, err := s.ProveRow(ctx, s.key, "", "shop", "item", []any{"tea"})
	s.wants("AG0557", err)
	s.wants("AG0557", s.Direct(s.key, dd.SetVisibility{}))
}

// TestABackupWaitsForNews: alice restores her ledger from a bundle that lacks three blocks and a change of
// the directory, which bob's copy has.
func TestABackupWaitsForNews(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := begin(t, fixed(161))
	s.tea(100)
	if err := s.Direct(s.key, dd.SetVisibility{Public: true}); err != nil {
		t.Fatal(err)
	}
	restore := s.backup()
	early, _ := s.clone(keyOf("bob"), s.asks(s.serve(), nil), full)
	for range 3 {
		s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	}
	s.grant(dd.Writer, "main", "bob")
	bob, _ := s.clone(keyOf("bob"), s.asks(s.serve(), nil), full)

	c := restore()
	c.waits()
	if _, err := c.CreateBranch("mine", "", s.key, false); err != nil {
		t.Fatal(err)
	}
	c.call("mine", "shop", "sell", args{"sku": "tea", "n": int64(9)}) // nobody else has the branch
	c.fetch(s.asks(s.serve(), nil))                                   // the first machine still works
	c.waits()
	c.fetch(s.asks(bob.serve(), nil))
	c.stock("", "tea|97")
	if err := c.sell(1); err != nil {
		t.Fatal(err)
	}
	c.grant(dd.Writer, "main", "carol")
	bob.fetch(s.asks(c.serve(), nil)) // would find two heads
	bob.stock("", "tea|96")
	bob.verify()
	c.verify()

	// A server that is behind knows nothing.
	c = restore()
	c.fetch(s.asks(bob.serve(), nil))
	restore = c.backup()
	c = restore()
	c.fetch(s.asks(early.serve(), nil))
	c.waits()

	// Without any other copy, alice says so.
	head := mustBlock(c, "").ID
	from, to, err := c.RestoreHead("main")
	if err != nil || from != to || to != head {
		t.Fatal(from, to, err)
	}
	if err := c.sell(1); err != nil {
		t.Error(err)
	}
	if err := c.Direct(s.key, dd.SetVisibility{}); err != nil {
		t.Error(err)
	}
	c.reopen(func(string) {})
	if err := c.sell(1); err != nil {
		t.Error(err)
	}
	c.verify()
}

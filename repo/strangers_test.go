package repo_test

import (
	"bytes"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// forgedBranch gives a copy of a bank with branch m/x, on which mallory has paid 1 from a. In her
// block, the row of a has a million instead of 99.
func forgedBranch(t *testing.T, s *story) (dir string) {
	t.Helper()
	mallory := keyOf("mallory")
	c, _ := s.clone(mallory, liar{from: s.Node(s.key), key: publicOf(mallory)}, full)
	if _, err := c.CreateBranch("m/x", "main", mallory, false); err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateBranch("eu", "main", mallory, false); err != nil { // newForger looks for it
		t.Fatal(err)
	}
	c.call("m/x", "bank", "pay", args{"id": "a", "n": int64(1)})
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	f := newForger(t, c.dir)
	x := f.open("m/x")
	for i, r := range x.rows[0] {
		if bytes.Equal(r.Key, x.key("bank", "account", "a")) {
			x.rows[0][i].New = x.value(int64(1_000_000), int64(10))
		}
	}
	x.put(mallory)
	f.must(f.batch.Commit())
	f.must(f.batch.Close())
	f.must(f.db.Close())
	return c.dir
}

// TestNobodyMergesForgedResults: a fetch does not run every call again. A merge does it with the blocks
// of a branch whose producer may not make blocks of the target. Otherwise a merge by cell would bring
// his false rows, and after an automatic merge nobody could verify the target.
func TestNobodyMergesForgedResults(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for kind, o := range map[string]repo.MergeOptions{"by cell": {Consistent: true}, "automatic": {Automatic: true}, "preview": {Consistent: true, DryRun: true}} {
		t.Run(kind, func(t *testing.T) {
			s := begin(t, fixed(120))
			s.deploy("", "bank", bank)
			s.call("", "bank", "open", args{"id": "a", "balance": int64(100)})
			s.grant(dd.Writer, "*", "mallory")
			from, err := repo.OpenFolder(forgedBranch(t, s), s.key, s.o)
			if err != nil {
				t.Fatal(err)
			}
			defer from.Close()
			did, err := s.Fetch(ctx, from, repo.FetchOptions{Branches: []string{"m/x"}, Execute: repo.ExecuteNone})
			if err != nil || len(did.Branches) != 1 || did.Branches[0].Refused != nil {
				t.Fatalf("%+v %v", did, err)
			}
			o.Disclose = true
			if m, err := s.Merge(ctx, s.key, "m/x", o); code(err) != "AG0603" {
				t.Errorf("%+v %v", m, err)
			}
			if got := s.query("", "SELECT balance FROM bank.account"); got != "100\n" {
				t.Errorf("a has %s", got)
			}
			if err := s.DeleteBranch("m/x", true); err != nil {
				t.Fatal(err)
			}
			if _, err := s.Verify(ctx, audit.Options{Full: true}); err != nil {
				t.Error(err)
			}
		})
	}
}

package repo_test

import (
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// kept reads the transactions of a block. What it gives puts them back after they were erased, as in a copy that
// has not deleted them yet.
func (s *story) kept(rev string) (restore func()) {
	s.Helper()
	id, err := s.Ledger().Resolve(rev)
	must := func(err error) {
		s.Helper()
		if err != nil {
			s.Fatal(err)
		}
	}
	must(err)
	b, err := s.Ledger().History().Read(id)
	must(err)
	_, whole, err := s.Ledger().Store().Get(b.Transactions.Root)
	must(err)
	return func() {
		s.Helper()
		s.reopen(func(dir string) {
			db, err := objectstore.Open(filepath.Join(dir, ".aergo", "db"), objectstore.Options{NodeHash: prolly.NodeHash})
			must(err)
			batch := db.NewBatch()
			_, err = batch.ReplaceBeside(objectstore.KindTransactionList, whole)
			must(err)
			must(batch.Commit())
			must(batch.Close())
			must(db.Close())
		})
	}
}

// What was erased before a merge or a pick was excluded by it. Who has a copy with
// the arguments agrees: the directory alone says what is erased.
func TestExcludedAsErasedForEverybody(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, kind := range []string{"consistent", "automatic", "pick"} {
		s := begin(t, fixed(79))
		s.deploy("", "box", box)
		s.play("main put id=a n=10\nbranch eu main\nmain flag id=x v=1\neu spend id=a n=5")
		s.call("eu", "aergo_role", "grant", args{"contract": "box", "role": "r", "account": string(keys.Account(keyOf("bob")))})
		restore := []func(){s.kept("eu~1"), s.kept("eu")}
		s.erase("eu~1")
		s.erase("eu")
		excluded := 0
		count := func(m repo.MergeResult) {
			for _, v := range m.Verdicts {
				if v.Code == "AG0435" {
					excluded++
				}
			}
		}
		if kind == "pick" {
			m, err := s.CherryPick(ctx, s.key, "eu~1", repo.PickOptions{Empty: true})
			if err != nil {
				t.Fatal(err)
			}
			count(m)
		} else {
			count(s.merge("eu", "main", repo.MergeOptions{Consistent: kind == "consistent"}))
		}
		if excluded == 0 {
			t.Errorf("%s: nothing was excluded", kind)
		}
		s.verify()
		for _, r := range restore {
			r()
			s.verify()
		}
	}
}

// A merge by cell needs the rows of the source's calls, not their arguments: it is computed again where these are
// erased. A merge that runs the calls again needs them, and any merge those of roles.
func TestVerifyMergesOfErasedCalls(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, kind := range []branch.MergeKind{branch.Consistent, branch.Automatic} {
		s := begin(t, fixed(78))
		s.deploy("", "box", box)
		s.play("main put id=a n=10\nbranch eu main\nmain flag id=x v=1\neu bare id=a v=5")
		s.call("eu", "aergo_role", "grant", args{"contract": "box", "role": "r", "account": string(keys.Account(keyOf("bob")))})
		s.merge("eu", "main", repo.MergeOptions{Consistent: kind == branch.Consistent})
		check := func(what string, executed, unexecuted int) {
			t.Helper()
			for _, full := range []bool{false, true} {
				report, err := s.Verify(ctx, audit.Options{Full: full})
				if !valid(report, err) {
					t.Fatalf("%s, %s, full %v: %v", kind, what, full, err)
				}
				if full && (report.Executed != executed || report.Unexecuted != unexecuted) {
					t.Errorf("%s, %s: %+v", kind, what, report)
				}
			}
		}
		check("nothing erased", 7, 0)
		s.erase("eu~1")
		if kind == branch.Consistent {
			check("a call erased", 6, 1)
		} else {
			check("a call erased", 5, 2)
		}
		s.erase("eu")
		check("the grant erased", 3, 3)
	}
}

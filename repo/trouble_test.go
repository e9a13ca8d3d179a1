package repo_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// judging is what judges a ledger, and others who wrote it. Each gives what it found.
func (s *story) judging() map[string]func() (string, error) {
	submit := func() (string, error) {
		var txs []sqlcontract.Transaction
		for i := range 2 {
			tx, err := s.Sign(s.key, repo.Call{Contract: "purse", Action: "put", Args: args{"id": int64(i), "n": int64(1)}})
			if err != nil {
				return "", err
			}
			txs = append(txs, tx)
		}
		answers, err := s.Submit(ctx, s.key, "main", txs)
		found := ""
		for _, a := range answers {
			if a.Err != nil {
				return "", a.Err
			}
			found += fmt.Sprintln(a.Receipt.Status, a.Receipt.Code)
		}
		return found, err
	}
	merge := func(o repo.MergeOptions) func() (string, error) {
		o.DryRun, o.NoFF = true, true
		return func() (string, error) {
			m, err := s.Merge(ctx, s.key, "eu", o)
			found := fmt.Sprintln(len(m.Conflicts), len(m.Verdicts))
			for _, v := range m.Verdicts {
				found += fmt.Sprintln(v)
			}
			return found, err
		}
	}
	return map[string]func() (string, error){
		"verify --full": func() (string, error) {
			_, err := s.Verify(ctx, audit.Options{Full: true})
			return "", err
		},
		"submit":        submit,
		"merge":         merge(repo.MergeOptions{Automatic: true}),
		"merge by cell": merge(repo.MergeOptions{Consistent: true}),
	}
}

// unjudged checks that an error is trouble of this machine under each of its names.
func (s *story) unjudged(where string, err error) {
	s.Helper()
	if !fault.IsLocalFailure(err) || fault.Of(err) != nil || !strings.HasPrefix(code(err), "AG09") && code(err) != fault.Damaged {
		s.Errorf("%s: trouble of this machine became a verdict: %s %v", where, code(err), err)
	}
}

// troubled is a ledger with two branches that have something to merge.
func troubled(t *testing.T, seed uint64) *story {
	s := begin(t, fixed(seed))
	s.deploy("", "purse", purse)
	if _, err := s.CreateBranch("eu", "", s.key, false); err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		s.call("eu", "purse", "put", args{"id": int64(i), "n": int64(5)})
		s.call("", "purse", "put", args{"id": int64(i + 1), "n": int64(7)})
	}
	s.deploy("eu", "journal", journal)
	return s
}

// TestTroubleOfSQLiteIsNoVerdict has each result of SQLite that speaks of this machine
// come up at a random statement of all that judges.
func TestTroubleOfSQLiteIsNoVerdict(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 7))
	s := troubled(t, seed)
	defer sqlite.Fail(nil)
	told := 0
	for name, judge := range s.judging() {
		var steps atomic.Int64
		sqlite.Fail(func() sqlite.Code { steps.Add(1); return sqlite.CodeOK })
		want, err := judge()
		if err != nil {
			t.Fatal(err)
		}
		for primary := sqlite.Code(2); primary <= sqlite.CodeNotADB; primary++ {
			extended := primary | sqlite.Code(rng.IntN(35))<<8
			if primary != sqlite.CodeNoMem && extended.Judges() {
				continue
			}
			at := rng.Int64N(steps.Load())
			var step atomic.Int64
			sqlite.Fail(func() sqlite.Code {
				if step.Add(1)-1 == at {
					return extended
				}
				return sqlite.CodeOK
			})
			got, err := judge()
			sqlite.Fail(nil)
			where := fmt.Sprintf("%s, SQLite %d at step %d of %d", name, extended, at, steps.Load())
			if err != nil {
				told++
				s.unjudged(where, err)
			} else if got != want {
				t.Errorf("%s: it found %s, not %s", where, got, want)
			}
		}
		if got, err := judge(); err != nil || got != want {
			t.Errorf("%s, when the trouble is over: %v\n%s", name, err, got)
		}
	}
	if told < 20 {
		t.Errorf("%d errors were told: the test is too tame", told)
	}
}

// TestTroubleOfTheStoreIsNoVerdict has reads of the store's files fail at random.
func TestTroubleOfTheStoreIsNoVerdict(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 8))
	s := troubled(t, seed)
	s.reopen(func(string) {})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	told := 0
	for round := range 24 {
		why := []error{syscall.EIO, syscall.ENOMEM, syscall.EMFILE, syscall.ENOSPC}[round%4]
		var on atomic.Bool
		var left atomic.Int64
		left.Store(rng.Int64N(12))
		fs := errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if on.Load() && (op.Kind == errorfs.OpOpen || op.Kind == errorfs.OpFileReadAt) && left.Add(-1) < 0 {
				return &os.PathError{Op: "read", Path: filepath.Base(op.Path), Err: why}
			}
			return nil
		}))
		r, err := repo.OpenOn(fs, s.dir, s.o)
		if err != nil {
			t.Fatal(err)
		}
		s.Repository = r
		for name, judge := range s.judging() {
			on.Store(true)
			_, err := judge()
			on.Store(false)
			if err != nil {
				told++
				s.unjudged(fmt.Sprintf("%s, %v", name, why), err)
			}
		}
		_ = s.Close() // the disk was stopped
	}
	if told == 0 {
		t.Error("no error was told: the test is too tame")
	}
	if err := verifyClosed(s); err != nil {
		t.Error(err)
	}
}

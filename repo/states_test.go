package repo_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// loseStates deletes the states of all blocks from a closed ledger, and tells how many objects that were.
func (s *story) loseStates() int {
	return s.spoilStates(func(p *pebble.DB, key []byte) error { return p.Delete(key, pebble.NoSync) })
}

// spoilStates calls spoil for each stored object of a state, by its key in a closed ledger.
func (s *story) spoilStates(spoil func(p *pebble.DB, key []byte) error) int {
	s.Helper()
	must := func(err error) {
		s.Helper()
		if err != nil {
			s.Fatal(err)
		}
	}
	db, err := objectstore.Open(filepath.Join(s.dir, ".aergo", "db"), objectstore.Options{NodeHash: prolly.NodeHash})
	must(err)
	all := map[objectstore.Hash]bool{}
	nodes := prolly.NewCache(db, 1<<20)
	must(db.Refs("head/", func(_ string, head []byte) error {
		for b, err := range branch.NewHistory(db, nil).Walk(false, objectstore.Hash(head)) {
			if err != nil {
				return err
			}
			if here, err := db.Has(b.State); err != nil || !here {
				continue
			}
			err := prolly.Load(nodes, b.State).Objects(func(id objectstore.Hash, _ objectstore.Kind) (bool, error) {
				seen := all[id]
				all[id] = true
				return !seen, nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	}))
	must(db.Close())
	p := raw(s.T, s.dir)
	for id := range all {
		must(spoil(p, append([]byte("o"), id[:]...)))
	}
	must(p.Close())
	return len(all)
}

// A ledger without any stored state answers, verifies and goes on as before. So does a private branch
// of it.
func TestWithoutStates(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := museum(t, 91)
	want := s.answers()
	s.reopenClosed()
	s.verify()
	if err := errors.Join(s.Ledger().States().Save(), s.Close()); err != nil {
		t.Fatal(err)
	}
	if n := s.loseStates(); n == 0 {
		t.Fatal("no state was stored: the test says nothing")
	}
	if got := s.answers(); got != want {
		t.Errorf("without states the ledger answers\n%s\nnot\n%s", got, want)
	}
	s.loseStates()
	r, _, err := repo.InitPrivate(ctx, t.TempDir(), s.key, repo.From{Path: s.dir}, s.o)
	if err != nil {
		t.Fatal(err)
	}
	mine := &story{T: t, Repository: r, key: s.key, dir: r.Dir(), o: s.o}
	mine.call("", "shop", "sell", args{"sku": "tea-9", "n": int64(1)})
	mine.verify()
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	s.loseStates()
	s.reopenClosed()
	s.call("eu", "shop", "sell", args{"sku": "tea-9", "n": int64(1)})
	s.merge("", "eu", repo.MergeOptions{Consistent: true})
	if _, err := s.ProveRow(ctx, s.key, "main~3", "shop", "item", []any{"tea-1"}); err != nil {
		t.Error(err)
	}
	s.verify()
}

// Who reads old blocks, or what a few of them changed, needs none of their states. In a long ledger it would take seconds to
// make an old state again.
func TestOldBlocksWithoutTheirStates(t *testing.T) {
	s := begin(t, fixed(99))
	s.tea(1000)
	if _, err := s.CreateBranch("eu", "main", s.key, false); err != nil {
		t.Fatal(err)
	}
	for range 30 {
		s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	}
	s.reopen(func(string) {})
	l := s.Ledger()
	old, err := l.Block("eu~20")
	if err != nil {
		t.Fatal(err)
	}
	_, err = l.Transaction(old.Calls[0].Transaction.String())
	sold := 0
	err = errors.Join(err, l.Diff(ctx, "eu~21", "eu~20", func(ledger.RowDiff) error { sold++; return nil }))
	err = errors.Join(err, history.RowLog(ctx, l, "eu", "shop.item", []any{"tea"}, func(history.RowEntry) error { sold++; return nil }))
	_, failed := s.Merge(ctx, nil, "eu", repo.MergeOptions{DryRun: true, Automatic: true})
	if err = errors.Join(err, failed); err != nil || sold != 32 {
		t.Errorf("%d changes, %v", sold, err)
	}
	for _, rev := range []string{"eu~20", "eu~21", "eu~5", "eu~29"} {
		if _, _, err := l.States().Get(mustBlock(s, rev).State); !errors.Is(err, objectstore.ErrNotFound) {
			t.Errorf("the state of %s was made again: %v", rev, err)
		}
	}
}

// Where the disk has changed bytes of states, the ledger makes the states again. The next write of the states
// replaces the damaged nodes.
func TestDamagedStates(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 6))
	s := museum(t, 96)
	want := s.answers()
	s.reopenClosed()
	s.verify()
	if err := errors.Join(s.Ledger().States().Save(), s.Close()); err != nil {
		t.Fatal(err)
	}
	damaged := 0
	s.spoilStates(func(p *pebble.DB, key []byte) error {
		value, closer, err := p.Get(key)
		if err != nil {
			return err
		}
		if damaged > 0 && rng.IntN(3) > 0 {
			return closer.Close()
		}
		value = bytes.Clone(value)
		value[rng.IntN(len(value))] ^= 1 << rng.IntN(8)
		damaged++
		return errors.Join(closer.Close(), p.Set(key, value, pebble.NoSync))
	})
	if damaged == 0 {
		t.Fatal("nothing was damaged: the test says nothing")
	}
	if got := s.answers(); got != want {
		t.Errorf("with damaged states the ledger answers\n%s\nnot\n%s", got, want)
	}
	s.reopenClosed()
	s.call("eu", "shop", "sell", args{"sku": "tea-9", "n": int64(1)})
	s.verify()
}

// No block depends on when states are stored: after every block, after every seventh, or never.
func TestSameBlocksWhereverStatesAreStored(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	want := ""
	for _, every := range []int{1, 7, 1e9} {
		s := begin(t, fixed(seed))
		s.life(seed, func(step int) {
			if step%every == 0 {
				if err := s.Ledger().States().Save(); err != nil {
					t.Fatal(err)
				}
			}
			if step%5 == 4 {
				s.reopen(func(string) {})
			}
		})
		if got := s.ids(); want == "" {
			want = got
		} else if got != want {
			t.Fatalf("with states stored after every %d steps, the same history has other blocks:\n%s\nnot\n%s", every, got, want)
		}
		s.verify()
	}
}

// TestPowerFailsInSave stops the machine at each operation on the disk while states are stored and the
// ledger is closed. No block is lost, and a state whose root is stored has all its nodes.
func TestPowerFailsInSave(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 5))
	mem := vfs.NewCrashableMem()
	var mu sync.Mutex // Pebble writes from several goroutines
	var disks []*vfs.MemFS
	failing := false
	s := &story{T: t, key: keyOf("alice"), dir: t.TempDir()}
	var err error
	s.Repository, err = repo.InitOn(errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		mu.Lock()
		defer mu.Unlock()
		if failing && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			disks = append(disks, mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 50, 100}[rng.IntN(3)], RNG: rng}))
		}
		return nil
	})), s.dir, s.key, fixed(seed))
	if err != nil {
		t.Fatal(err)
	}
	s.deploy("", "journal", journal)
	for i := range 40 {
		s.call("", "journal", "add", args{"id": fmt.Sprint(i, strings.Repeat(" and so on", 40)), "n": int64(1)})
	}
	heads := s.heads()
	fail := func(on bool) {
		mu.Lock()
		defer mu.Unlock()
		failing = on
	}
	fail(true)
	if err := errors.Join(s.Ledger().States().Save(), s.Close()); err != nil {
		t.Fatal(err)
	}
	fail(false)
	stored := 0
	for i, disk := range disks {
		if s.Repository, err = repo.OpenOn(disk, s.dir, fixed(seed+1)); err != nil {
			t.Errorf("operation %d of %d: %v", i, len(disks), err)
			continue
		}
		if now := s.heads(); now != heads {
			t.Errorf("operation %d of %d: the heads are\n%s\nnot\n%s", i, len(disks), now, heads)
		}
		state, err := s.Ledger().StateOf("main")
		if err != nil {
			t.Fatal(err)
		}
		if here, err := s.Ledger().Store().Has(state); err != nil {
			t.Error(err)
		} else if here {
			stored++
			all := func(objectstore.Hash, objectstore.Kind) (bool, error) { return true, nil }
			if err := prolly.Load(prolly.NewCache(s.Ledger().Store(), 1<<20), state).Objects(all); err != nil {
				t.Errorf("operation %d of %d: the state is stored in part: %v", i, len(disks), err)
			}
		}
		s.whole("main")
		if i%5 == 0 {
			s.call("main", "journal", "add", args{"id": "after", "n": int64(1)})
			s.verify()
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
	t.Logf("%d operations, after %d of them the state was stored", len(disks), stored)
	if stored == 0 || stored == len(disks) {
		t.Error("the test has not stopped the machine in the middle")
	}
}

// TestThinRemovesWhatNobodyHas: states with many large values, some of them in several rows, are stored and removed.
// Each state that stays has all it names, and nothing else stays.
func TestThinRemovesWhatNobodyHas(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 7))
	s := begin(t, fixed(seed))
	now := s.o.Now()
	s.o.Now = func() time.Time { now = now.Add(time.Second); return now }
	s.reopen(func(string) {})
	s.deploy("", "shelf", `DIALECT 1;
CREATE TABLE doc (id INTEGER PRIMARY KEY, text TEXT NOT NULL);
CREATE ACTION fill(:n INTEGER) PUBLIC AS BEGIN
  INSERT INTO doc WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < :n) SELECT i, 'short' FROM c;
END;
CREATE ACTION put(:id INTEGER, :text TEXT) PUBLIC AS BEGIN UPDATE doc SET text = :text WHERE id = :id; END;`)
	s.call("", "shelf", "fill", args{"n": int64(500)})
	s.branch("other")
	db := s.Ledger().Store()
	check := func() {
		t.Helper()
		needed := map[objectstore.Hash]bool{}
		need := func(root objectstore.Hash) {
			here, err := db.Has(root)
			if err != nil || !here {
				return
			}
			if err := prolly.Load(prolly.NewCache(db, 1<<20), root).Objects(func(id objectstore.Hash, _ objectstore.Kind) (bool, error) {
				if s.missing(id) {
					t.Errorf("a stored state lacks %s", id.Short())
				}
				seen := needed[id]
				needed[id] = true
				return !seen, nil
			}); err != nil {
				t.Error(err)
			}
		}
		if err := branch.Blocks(db.ScanIndex, func(id objectstore.Hash) {
			b, err := s.Ledger().History().Read(id)
			if err != nil {
				t.Error(err)
			}
			need(b.State)
		}); err != nil {
			t.Fatal(err)
		}
		for b, err := range s.Ledger().DD().Log() {
			if err != nil {
				t.Fatal(err)
			}
			need(b.State)
			const indexExtension = 2 // has the root of the directory's index
			if data := b.Extensions[indexExtension]; data != nil {
				var index objectstore.Hash
				sure(0, wire.Unmarshal(data, &index))
				need(index)
			}
		}
		all, err := db.Prefix("", 1e6)
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range all {
			if kind, _, err := db.Get(id); err != nil || kind >= objectstore.KindLeaf && kind <= objectstore.KindValue && !needed[id] {
				t.Errorf("%v %s is in no stored state: %v", kind, id.Short(), err)
			}
		}
		t.Logf("%d objects of %d are of states", len(needed), len(all))
	}
	for round := range 8 {
		for range 12 {
			for range rng.IntN(4) {
				text := strings.Repeat(string(rune('a'+rng.IntN(20))), []int{5, 1500}[rng.IntN(2)])
				s.call([]string{"", "other"}[rng.IntN(2)], "shelf", "put", args{"id": 1 + 25*rng.Int64N(20), "text": text})
			}
			if err := s.Ledger().States().Save(); err != nil {
				t.Fatal(err)
			}
		}
		if round%3 == 2 {
			now = now.Add(2 * time.Hour) // another state stays
		}
		if _, err := s.Ledger().States().Thin(nil, false); err != nil {
			t.Fatal(err)
		}
		check()
	}
	s.verify()
}

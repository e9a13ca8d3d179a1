package repo_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func (s *story) collect(now, dry bool) repo.Garbage {
	s.Helper()
	g, err := s.Collect(ctx, now, dry)
	if err != nil {
		s.Fatal(err)
	}
	return g
}

func (s *story) missing(id objectstore.Hash) bool {
	s.Helper()
	here, err := s.Ledger().Store().Has(id)
	if err != nil {
		s.Fatal(err)
	}
	return !here
}

// Undone blocks and those of deleted branches go, with their index. What a branch, a tag, a
// head statement or a merge needs stays, and all answers are as before.
func TestCollect(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := museum(t, 93)
	s.reopenClosed()
	sell := func(on string) objectstore.Hash {
		return s.call(on, "shop", "sell", args{"sku": "tea-9", "n": int64(1)}).Block
	}
	now := s.o.Now()
	s.o.Now = func() time.Time { now = now.Add(time.Second); return now }
	s.reopen(func(string) {})

	s.branch("picked")
	picked := sell("picked")
	s.pick(picked.String(), repo.PickOptions{})
	s.branch("dead")
	dead := []objectstore.Hash{sell("dead"), sell("dead")}
	s.query("dead", "SELECT count(*) FROM shop.item")
	if err := errors.Join(s.DeleteBranch("picked", true), s.DeleteBranch("dead", true)); err != nil {
		t.Fatal(err)
	}
	want := s.everything()
	undone := sell("")
	s.undo("", 1)
	again := s.call("", "shop", "sell", args{"sku": "tea-8", "n": int64(1)}).Block
	s.undo("", 1)

	if g := s.collect(false, false); g.Blocks != 0 || g.Waiting != 4 || g.Trees != 0 {
		t.Fatalf("first %+v", g)
	}
	if dir := filepath.Join(s.dir, ".aergo", "work"); t.Failed() {
		entries, err := os.ReadDir(dir)
		t.Log(entries, err)
	}
	now = now.Add(repo.KeepUndone)
	told := s.collect(false, true)
	if told.Blocks != 4 || told.Transactions != 4 || told.Waiting != 0 || told.Bytes == 0 {
		t.Errorf("told %+v", told)
	}
	if g := s.collect(false, false); g != told {
		t.Errorf("removed %+v, told %+v", g, told)
	}
	if g := s.collect(true, false); g.Blocks != 0 || g.Trees != 0 || g.States.States != 0 {
		t.Errorf("then %+v", g)
	}
	for _, id := range append(dead, undone, again) {
		if !s.missing(id) {
			t.Errorf("block %s is still here", id.Short())
		}
	}
	if s.missing(picked) {
		t.Error("the block from which a transaction was picked is gone")
	}
	s.reopen(func(string) {})
	if got := s.everything(); got != want {
		t.Errorf("the ledger answers\n%s\nnot\n%s", got, want)
	}
	s.verify()
	sell("")
}

// A process that never closes removes what was undone, too.
func TestCollectWithoutClose(t *testing.T) {
	s := begin(t, fixed(94))
	now := s.o.Now()
	s.o.Now = func() time.Time { now = now.Add(time.Second); return now }
	s.reopen(func(string) {})
	s.deploy("", "shop", shop)
	add := func(on, sku string) objectstore.Hash {
		defer s.Beside()
		return s.call(on, "shop", "add_item", args{"sku": sku, "price": int64(1), "stock": int64(1)}).Block
	}
	s.branch("dead")
	dead := add("dead", "tea")
	if err := s.DeleteBranch("dead", true); err != nil {
		t.Fatal(err)
	}
	for _, sku := range []string{"found first", "after 15 days", "after 30 days"} {
		if add("", sku); s.missing(dead) {
			break
		}
		now = now.Add(repo.KeepUndone + 24*time.Hour)
	}
	if !s.missing(dead) {
		t.Error("a block of a deleted branch is still there")
	}
}

// Old states of the directory go, and can still be read.
func TestOldDirectories(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := town(t, 94)
	for i := range 150 {
		s.grant(dd.Reader, fmt.Sprint("x", i, "/*"), "bob")
	}
	states := func() (roles string, stored int) {
		for b, err := range s.Ledger().DD().Log() {
			if err != nil {
				t.Fatal(err)
			}
			state, err := s.Ledger().DD().At(b.ID)
			if err != nil {
				t.Fatal(err)
			}
			list, err := state.Roles()
			if err != nil {
				t.Fatal(err)
			}
			roles += fmt.Sprintln(b.Number, list)
			if !s.missing(b.State) {
				stored++
			}
		}
		return roles, stored
	}
	want, before := states()
	told := s.collect(false, true)
	if g := s.collect(false, false); g.States.States < 140 || g.States != told.States {
		t.Errorf("removed %+v, told %+v", g, told)
	}
	s.reopen(func(string) {})
	got, after := states()
	if got != want {
		t.Errorf("the directory says\n%s\nnot\n%s", got, want)
	}
	if before < 150 || after > 5 { // blocks 0, 64 and 128, the head, and its parent, which short proofs read
		t.Errorf("%d states are stored, %d were", after, before)
	}
	s.grant(dd.Reader, "last/*", "bob")
	s.verify()
	if g := s.collect(false, true); g.States.States != 1 {
		t.Errorf("%+v", g)
	}
}

// TestPowerFailsInCollect stops the machine at each operation on the disk while garbage is removed. What is
// kept stays whole, and the next call removes the rest.
func TestPowerFailsInCollect(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 6))
	mem := vfs.NewCrashableMem()
	var mu sync.Mutex // Pebble writes from several goroutines
	var disks []*vfs.MemFS
	failing := false
	s := &story{T: t, key: keyOf("alice"), dir: t.TempDir(), o: fixed(seed)}
	var err error
	s.Repository, err = repo.InitOn(errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		mu.Lock()
		defer mu.Unlock()
		if failing && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			disks = append(disks, mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 50, 100}[rng.IntN(3)], RNG: rng}))
		}
		return nil
	})), s.dir, s.key, s.o)
	if err != nil {
		t.Fatal(err)
	}
	s.deploy("", "journal", journal)
	add := func(on string, i int) {
		s.call(on, "journal", "add", args{"id": fmt.Sprint(on, i), "n": int64(1)})
		if err := s.Ledger().States().Save(); err != nil {
			t.Fatal(err)
		}
	}
	for b := range 4 {
		name := fmt.Sprint("b", b)
		s.branch(name)
		for i := range 40 {
			add(name, i)
		}
		add("", b)
		if err := s.DeleteBranch(name, true); err != nil {
			t.Fatal(err)
		}
	}
	heads := s.heads()
	mu.Lock()
	failing = true
	mu.Unlock()
	g := s.collect(true, false)
	mu.Lock()
	failing = false
	mu.Unlock()
	if g.Blocks != 160 || g.States.States == 0 {
		t.Fatalf("%+v", g)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	partly := 0
	for i, disk := range disks {
		if s.Repository, err = repo.OpenOn(disk, s.dir, s.o); err != nil {
			t.Errorf("operation %d of %d: %v", i, len(disks), err)
			continue
		}
		if now := s.heads(); now != heads {
			t.Errorf("operation %d of %d: the heads are\n%s\nnot\n%s", i, len(disks), now, heads)
		}
		s.verify()
		stored := map[objectstore.Hash]bool{} // verify leaves out the blocks of deleted branches, but a new branch may begin at one
		if err := branch.Blocks(s.Ledger().Store().ScanIndex, func(id objectstore.Hash) { stored[id] = true }); err != nil {
			t.Fatal(err)
		}
		for id := range stored {
			b, err := s.Ledger().History().Read(id)
			if err != nil || len(b.Parents) > 0 && !stored[b.Parents[0]] {
				t.Errorf("operation %d of %d: block %s is damaged or lacks its parent: %v", i, len(disks), id.Short(), err)
			}
		}
		if left := s.collect(true, false); left.Blocks > 0 && left.Blocks < g.Blocks {
			partly++
		}
		if left := s.collect(true, true); left != (repo.Garbage{}) {
			t.Errorf("operation %d of %d: %+v is left", i, len(disks), left)
		}
		s.verify()
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
	t.Logf("%d operations, after %d of them a part of the blocks was gone", len(disks), partly)
	if partly == 0 {
		t.Error("the test has not stopped the machine in the middle")
	}
}

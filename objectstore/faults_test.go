package objectstore_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/objectstore"
)

// storyBatches is how many batches a story writes.
const storyBatches = 12

// testCrash stops the machine at many moments, also in the middle of a commit, with none,
// some or all of the unsynced bytes on the disk. All acknowledged batches must be there,
// and no batch may be incomplete.
func testCrash(t *testing.T, open opener) {
	seed := seed.New(t)
	st := story{seed}
	r := rand.New(rand.NewPCG(seed, 1))
	total := countOps(t, open, st)
	for range rounds(60) {
		at := r.Int64N(total)
		mem := vfs.NewCrashableMem()
		var disk *vfs.MemFS
		var ops atomic.Int64
		var begun, acknowledged atomic.Int64
		var begunThen, acknowledgedThen int
		cfg := vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 50, 100}[r.IntN(3)], RNG: r}
		fs := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if ops.Add(1)-1 == at {
				// A commit may end or begin while the disk is cloned. So read
				// acknowledged before, and begun after it.
				acknowledgedThen = int(acknowledged.Load())
				disk = mem.CrashClone(cfg)
				begunThen = int(begun.Load())
			}
			return nil
		}))
		s, err := open(fs)
		must(t, err)
		for i := range storyBatches {
			begun.Add(1)
			must(t, st.commit(s, i))
			acknowledged.Add(1)
		}
		must(t, s.Close())
		if disk == nil {
			continue // this run had fewer background operations
		}
		again, err := open(disk)
		if err != nil {
			t.Fatalf("operation %d of %d, %d %% unsynced: %v", at, total, cfg.UnsyncedDataPercent, err)
		}
		if err := st.check(again, acknowledgedThen, begunThen); err != nil {
			t.Errorf("operation %d of %d, %d %% unsynced: %v", at, total, cfg.UnsyncedDataPercent, err)
		}
		// The store must work after a crash.
		must(t, write(t, again, func(b objectstore.Batch) error { return b.SetRef("new", nil, []byte("1")) }))
		must(t, again.Close())
	}
}

// testDiskErrors lets the disk fail at many moments, once or from then on. Each failure
// must give an error and not a panic. Opened again on a working disk, the store must have
// all acknowledged batches, and no incomplete one.
func testDiskErrors(t *testing.T, open opener) {
	seed := seed.New(t)
	st := story{seed}
	r := rand.New(rand.NewPCG(seed, 2))
	total := countOps(t, open, st)
	failed := 0
	for range rounds(60) {
		at, once := r.Int64N(total), r.IntN(2) == 0
		mem := vfs.NewCrashableMem()
		var ops atomic.Int64
		var hit atomic.Pointer[string]
		fs := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			// Do not inject errors when a file or the lock is closed: real disks do not
			// fail there.
			if n := ops.Add(1) - 1; op.Kind == errorfs.OpFileClose || n < at || once && n > at {
				return nil
			}
			name := fmt.Sprintf("kind %d on %s", op.Kind, op.Path)
			hit.CompareAndSwap(nil, &name)
			return errorfs.ErrInjected
		}))
		begun, acknowledged := 0, 0
		s, err := open(fs)
		if err == nil {
			for i := range storyBatches {
				begun++
				if err = st.commit(s, i); err != nil {
					break
				}
				acknowledged++
			}
			err = errors.Join(err, s.Close())
		}
		if err != nil {
			failed++
		}
		where := "nothing"
		if p := hit.Load(); p != nil {
			where = *p
		}
		disk := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 100}[r.IntN(2)], RNG: r})
		again, err := open(disk)
		if err != nil {
			t.Fatalf("after a failure of %s (operation %d): %v", where, at, err)
		}
		if err := st.check(again, acknowledged, begun); err != nil {
			t.Errorf("after a failure of %s (operation %d): %v", where, at, err)
		}
		must(t, again.Close())
	}
	if failed == 0 && !testing.Short() {
		t.Error("no injected error reached the caller: the test is too tame")
	}
	t.Logf("%d injected errors reached the caller", failed)
}

// countOps returns the number of disk operations of a story.
func countOps(t *testing.T, open opener, st story) int64 {
	var ops atomic.Int64
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(errorfs.Op) error {
		ops.Add(1)
		return nil
	}))
	s, err := open(fs)
	must(t, err)
	for i := range storyBatches {
		must(t, st.commit(s, i))
	}
	must(t, s.Close())
	return ops.Load()
}

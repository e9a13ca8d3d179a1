package objectstore

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// TestPowerCutsInPaddedLogs cuts the power before syncs of several logs: after each padding, in each new log, and in between.
func TestPowerCutsInPaddedLogs(t *testing.T) {
	type cut struct {
		disk      vfs.FS
		confirmed uint64
	}
	var (
		mu        sync.Mutex
		cuts      []cut
		confirmed atomic.Uint64
		due       bool
		padded    = map[string]bool{}
	)
	mem, random := vfs.NewCrashableMem(), rand.New(rand.NewPCG(1, 2))
	db, err := Open("d", Options{FS: errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case !isLog(op.Path):
		case op.Kind == errorfs.OpFileWriteAt:
			due, padded[op.Path] = true, true
		case op.Kind == errorfs.OpCreate:
			due = true
		case op.Kind == errorfs.OpFileSyncData && (due || confirmed.Load()%200 == 0):
			n := confirmed.Load()
			due, cuts = false, append(cuts, cut{mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * random.IntN(3), RNG: random}), n})
		}
		return nil
	}))})
	if err != nil {
		t.Fatal(err)
	}
	for range 2500 {
		if err := db.Update(func(b Batch) error { return b.SetIndex([]byte("k"), make([]byte, 300)) }); err != nil {
			t.Fatal(err)
		}
		confirmed.Add(1)
	}
	if err := db.Close(); err != nil || len(padded) < 2 || len(cuts) < 10 {
		t.Fatalf("%d padded logs, %d cuts: %v", len(padded), len(cuts), err)
	}
	for _, c := range cuts {
		db, err := Open("d", Options{FS: c.disk})
		if err != nil {
			t.Fatalf("after batch %d: %v", c.confirmed, err)
		}
		if err := db.Close(); err != nil || db.last < c.confirmed {
			t.Errorf("%d of %d batches are left: %v", db.last, c.confirmed, err)
		}
	}
}

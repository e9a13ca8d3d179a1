package gitbridge_test

import (
	"errors"
	"math"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
)

// smallDisk gives the gates that are opened from now on a disk that is full after some more writes.
func smallDisk(t *testing.T) (writes *atomic.Int64) {
	disk, writes := vfs.Default, new(atomic.Int64)
	t.Cleanup(func() { vfs.Default = disk })
	writes.Store(math.MaxInt64)
	vfs.Default = errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch op.Kind {
		case errorfs.OpCreate, errorfs.OpFileWrite, errorfs.OpFileSync, errorfs.OpFileSyncData:
			if writes.Add(-1) < 0 {
				return syscall.ENOSPC
			}
		}
		return nil
	}))
	return writes
}

// TestFullDisk fills the disk at each write of a gate. The gate ends with an error code, and works when the disk has room again.
func TestFullDisk(t *testing.T) {
	w := newWorld(t)
	writes := smallDisk(t)
	commit := func(dir string) (gitbridge.ID, error) {
		g, err := gitbridge.Open(w.Ledger(), dir)
		if err != nil {
			return gitbridge.ID{}, err
		}
		id, err := g.Commit(ctx, w.head("main"))
		return id, errors.Join(err, g.Close())
	}
	want, err := commit(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for n := range 2 * (math.MaxInt64 - writes.Load()) {
		dir, used := t.TempDir(), n%2 == 1
		if used { // opening an old cache writes other files than making one
			if _, err := commit(dir); err != nil {
				t.Fatal(err)
			}
		}
		writes.Store(n / 2)
		if id, err := commit(dir); err == nil && id != want || err != nil && fault.Shown(err) == nil {
			t.Errorf("full after %d writes, used %v: commit %s, error %v", n/2, used, id, err)
		}
		writes.Store(math.MaxInt64)
		if id, err := commit(dir); err != nil || id != want {
			t.Errorf("full after %d writes, used %v, and then with room: commit %s, error %v", n/2, used, id, err)
		}
	}
}

// TestFullDiskOfAServer fills the disk under a gate that a server keeps open. No write waits for ever, an erasure says that it has
// failed, and Git gets its answer when the disk has room again.
func TestFullDiskOfAServer(t *testing.T) {
	w := newWorld(t)
	writes := smallDisk(t)
	w.run("", "ls-remote", w.url)
	g, done, err := gitbridge.Use(w.Repository)
	if err != nil {
		t.Fatal(err)
	}
	writes.Store(0)
	data := make([]byte, 1<<20)
	for n := range byte(40) { // more than Pebble takes before it makes a writer wait
		_ = g.Fill(n, data)
	}
	if err := errors.Join(g.Forget(), done()); !fault.DiskFull(err) {
		t.Errorf("an erasure on a full disk: %v", err)
	}
	writes.Store(math.MaxInt64)
	for end := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) { // until the server has let go of the gate
		g, done, err := gitbridge.Use(w.Repository)
		if err == nil {
			err = errors.Join(g.Forget(), done())
		}
		if err == nil {
			break
		} else if time.Now().After(end) {
			t.Fatal(err)
		}
	}
	w.run("", "clone", "-q", w.url, "again")
}

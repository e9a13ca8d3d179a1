package objectstore

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// TestOpenOnAFullDisk opens a store that must first flush its log. Open must report the
// full disk instead of retrying for ever, and lose nothing.
func TestOpenOnAFullDisk(t *testing.T) {
	for _, ending := range []string{".sst", ".blob", ""} {
		t.Run(ending, func(t *testing.T) { openOnAFullDisk(t, ending) })
	}
}

func openOnAFullDisk(t *testing.T, ending string) {
	mem := vfs.NewCrashableMem()
	db, err := Open("d", Options{FS: mem})
	if err != nil {
		t.Fatal(err)
	}
	b := db.NewBatch()
	id, err := b.Put(KindCode, []byte(strings.Repeat("x", 4000)))
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Commit(); err != nil {
		t.Fatal(err)
	}
	killed := mem.CrashClone(vfs.CrashCloneCfg{}) // its log holds the batch
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	mem = killed
	full := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && strings.HasSuffix(op.Path, ending) {
			return syscall.ENOSPC
		}
		return nil
	}))
	failed := make(chan error, 1)
	go func() {
		db, err := Open("d", Options{FS: full})
		if err == nil {
			err = db.Close()
			t.Log("it opened without writing a table")
		}
		failed <- err
	}()
	select {
	case err := <-failed:
		if fault.Shown(err) == nil || !strings.Contains(err.Error(), "disk") {
			t.Errorf("a full disk: %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("it is still opening")
	}
	// With enough space, the same process can open the store, and all acknowledged batches are there.
	db, err = Open("d", Options{FS: mem})
	for deadline := time.Now().Add(time.Minute); errors.Is(err, ErrLocked) && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
		db, err = Open("d", Options{FS: mem})
	}
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, _, err := db.Get(id); err != nil {
		t.Error(err)
	}
}

// crowded is a file system with a given amount of free space.
type crowded struct {
	vfs.FS
	free uint64
}

func (c crowded) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: c.free}, nil
}

// TestCrowdedDisk checks that a store on a full disk opens read-only, says how much space
// it needs, and leaves no files behind.
func TestCrowdedDisk(t *testing.T) {
	mem := vfs.NewMem()
	write := func(fs vfs.FS) error {
		db, err := Open("d", Options{FS: fs})
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		if _, err := db.Ref("a"); err != nil && !errors.Is(err, ErrNotFound) {
			t.Error(err)
		}
		b := db.NewBatch()
		defer b.Close()
		was, _ := db.Ref("a")
		return errors.Join(b.SetRef("a", was, []byte("x")), b.Commit())
	}
	if err := write(mem); err != nil {
		t.Fatal(err)
	}
	before, _ := mem.List("d")
	for range 3 {
		err := write(crowded{mem, 1 << 20})
		if f := fault.Shown(err); f == nil || f.ID != fault.DiskUnwritable || !strings.Contains(err.Error(), "writing needs 3 MB") {
			t.Errorf("on a full disk: %v", err)
		}
	}
	if after, _ := mem.List("d"); len(after) != len(before) {
		t.Errorf("files were left: %v, not %v", after, before)
	}
	for range 20 { // without compactions
		if err := write(crowded{mem, 2<<20 + 100}); err != nil {
			t.Fatal(err)
		}
	}
}

// small is a disk with a given size.
type small struct {
	*vfs.MemFS
	bytes *atomic.Int64 // free bytes
}

func (d small) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: uint64(max(0, d.bytes.Load()))}, nil
}

func (d small) file(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return smallFile{f, d}, nil
}

func (d small) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return d.file(d.MemFS.Create(name, c))
}

func (d small) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	return d.file(d.MemFS.OpenReadWrite(name, c, o...))
}

func (d small) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return d.file(d.MemFS.ReuseForWrite(from, to, c))
}

func (d small) Remove(name string) error {
	info, err := d.Stat(name)
	if err == nil {
		if err = d.MemFS.Remove(name); err == nil {
			d.bytes.Add(info.Size())
		}
	}
	return err
}

type smallFile struct {
	vfs.File
	disk small
}

func (f smallFile) write(size int64, do func() (int, error)) (int, error) {
	if f.disk.bytes.Add(-size) < 0 {
		f.disk.bytes.Add(size)
		return 0, syscall.ENOSPC
	}
	return do()
}

func (f smallFile) Write(p []byte) (int, error) {
	return f.write(int64(len(p)), func() (int, error) { return f.File.Write(p) })
}

func (f smallFile) WriteAt(p []byte, at int64) (int, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return f.write(max(0, at+int64(len(p))-info.Size()), func() (int, error) { return f.File.WriteAt(p, at) })
}

// TestMakeRoom frees exactly the requested space on a full disk. Then the store must be
// writable and have all confirmed batches.
func TestMakeRoom(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 4))
	for _, size := range []int{200_000, 2000} {
		if size == 2000 && testing.Short() {
			continue // thousands of batches, which fill the disk in the same way
		}
		disk := small{vfs.NewMem(), new(atomic.Int64)}
		disk.bytes.Store(4 << 20)
		confirmed := 0
		write := func(db *DB, size int) error {
			data := make([]byte, size)
			for i := range data {
				data[i] = byte(r.Uint32())
			}
			b := db.NewBatch()
			_, err := b.Put(KindValue, data)
			err = errors.Join(err, b.SetRef(fmt.Sprint(confirmed), nil, []byte("x")), b.Commit(), b.Close())
			if err == nil {
				confirmed++
			}
			return err
		}
		for round := range 3 {
			db, err := Open("d", Options{FS: disk})
			if err != nil {
				t.Fatalf("%d bytes, round %d: %v", size, round, err)
			}
			if err = db.Writable(); err != nil {
				var free, need int64
				_, text, _ := strings.Cut(err.Error(), "full: ")
				if _, err := fmt.Sscanf(text, "%d MB are free, writing needs %d MB", &free, &need); err != nil {
					t.Fatal(text, err)
				}
				t.Logf("%d bytes, round %d: %s", size, round, text)
				if err := db.Close(); err != nil {
					t.Fatal(err)
				}
				disk.bytes.Store(need << 20)
				if db, err = Open("d", Options{FS: disk}); err != nil {
					t.Fatal(err)
				}
			}
			if err := write(db, 1000); err != nil {
				t.Fatalf("%d bytes, round %d, with the room that was asked for: %v", size, round, err)
			}
			for i := range confirmed {
				if _, err := db.Ref(fmt.Sprint(i)); err != nil {
					t.Fatalf("%d bytes, round %d, batch %d of %d: %v", size, round, i, confirmed, err)
				}
			}
			for write(db, size) == nil {
			}
			_ = db.Close() // the disk is full
		}
	}
}

// TestFolderCannotBeSynced fails each sync of the folder while a store with a log opens. Pebble would panic in a goroutine of its own.
func TestFolderCannotBeSynced(t *testing.T) {
	mem := vfs.NewCrashableMem()
	db, err := Open("d", Options{FS: mem})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	b := db.NewBatch()
	if err := errors.Join(b.SetRef("a", nil, []byte("1")), b.Commit(), b.Close()); err != nil {
		t.Fatal(err)
	}
	for at := int64(1); ; at++ {
		disk, syncs := mem.CrashClone(vfs.CrashCloneCfg{}), new(atomic.Int64)
		failing := errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSync && op.Path == "d" && syncs.Add(1) == at {
				return syscall.EIO
			}
			return nil
		}))
		if db, err := Open("d", Options{FS: failing}); err == nil {
			_ = db.Close() // it may report the failure
		}
		again, err := Open("d", Options{FS: disk.CrashClone(vfs.CrashCloneCfg{})})
		if err != nil {
			t.Fatalf("after sync %d has failed: %v", at, err)
		}
		if _, err := again.value(spaceRef, "a"); errors.Join(err, again.Close()) != nil {
			t.Errorf("after sync %d has failed: %v", at, err)
		}
		if syncs.Load() < at {
			if at == 1 {
				t.Error("no sync has failed")
			}
			return
		}
	}
}

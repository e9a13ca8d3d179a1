package objectstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// Erased objects leave the disk at once when the store is compacted, and all others stay.
func TestCompact(t *testing.T) {
	tier.Slow(t)
	dir := t.TempDir()
	size := func() (total int64) {
		files, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			if info, err := os.Stat(filepath.Join(dir, f.Name())); err == nil {
				total += info.Size()
			}
		}
		return total
	}
	var ids []Hash
	write := func(db *DB, do func(b Batch) error) {
		t.Helper()
		b := db.NewBatch()
		if err := errors.Join(do(b), b.Commit(), b.Close()); err != nil {
			t.Fatal(err)
		}
	}
	open := func() *DB {
		t.Helper()
		db, err := Open(dir, Options{})
		if err != nil {
			t.Fatal(err)
		}
		return db
	}
	for range 3 { // several tables
		db := open()
		write(db, func(b Batch) error {
			for range 500 {
				data := make([]byte, 4000)
				rand.Read(data)
				id, err := b.Put(KindValue, data)
				if err != nil {
					return err
				}
				ids = append(ids, id)
			}
			return nil
		})
		if !db.flush() {
			t.Fatal("not flushed")
		}
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
	}
	before := size()
	db := open()
	write(db, func(b Batch) (err error) {
		for i, id := range ids {
			if i%10 > 0 {
				err = errors.Join(err, b.Erase(id))
			}
		}
		return err
	})
	if err := db.Compact(context.Background()); err != nil {
		t.Fatal(err)
	}
	for i, id := range ids {
		if _, _, err := db.Get(id); (err == nil) != (i%10 == 0) {
			t.Fatalf("object %d: %v", i, err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if after := size(); after > before/5 {
		t.Errorf("%d bytes are left of %d", after, before)
	}
}

// TestCompactReachesAllTables erases the last object of a store with several tables. The other tables have values in the same blob
// file, and must not keep this file.
func TestCompactReachesAllTables(t *testing.T) {
	if testing.Short() {
		t.Skip("-short leaves this out: it writes 80 MB")
	}
	t.Parallel()
	dir := t.TempDir()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := Open(dir, Options{})
	check(err)
	var last Hash
	var secret []byte
	for range 10 {
		b := db.NewBatch()
		for range 100 {
			data := make([]byte, 80_000)
			rand.Read(data)
			id, err := b.Put(KindValue, data)
			check(err)
			if bytes.Compare(id[:], last[:]) > 0 {
				last, secret = id, data[1000:1032]
			}
		}
		check(errors.Join(b.Commit(), b.Close(), pebbleDB(db).Flush()))
	}
	check(pebbleDB(db).Compact(t.Context(), []byte{0}, []byte{0xff}, false)) // as in the background: the values stay where they are
	if n := pebbleDB(db).Metrics().Total().TablesCount; n < 2 {
		t.Fatalf("%d tables: the test is too tame", n)
	}
	b := db.NewBatch()
	check(errors.Join(b.Erase(last), b.Commit(), b.Close(), db.Compact(t.Context()), db.Close()))
	files, err := os.ReadDir(dir)
	check(err)
	for _, f := range files {
		data, err := os.ReadFile(filepath.Join(dir, f.Name()))
		check(err)
		if bytes.Contains(data, secret) {
			t.Errorf("%s has the erased bytes", f.Name())
		}
	}
}

// TestCompactDuringAnotherCompaction: Pebble is moving the first tables of a store to the lowest level when an erasure begins.
func TestCompactDuringAnotherCompaction(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var stallsNext atomic.Bool
	stalled := make(chan struct{})
	fs := errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst") && stallsNext.Swap(false) {
			close(stalled)
			time.Sleep(time.Second)
		}
		return nil
	}))
	dir := t.TempDir()
	db, err := Open(dir, Options{FS: fs})
	check(err)

	var last Hash
	secret := make([]byte, 80_000)
	for range 2 {
		for range 100 {
			rand.Read(secret)
			check(db.Update(func(b Batch) (err error) {
				last, err = b.Put(KindValue, secret)
				return err
			}))
		}
		check(pebbleDB(db).Flush())
	}
	stallsNext.Store(true)
	other := make(chan error)
	go func() { other <- pebbleDB(db).Compact(t.Context(), []byte{0}, []byte{0xff}, false) }()
	<-stalled

	check(db.Update(func(b Batch) error { return b.Erase(last) }))
	check(db.Compact(t.Context()))
	check(<-other)
	check(db.Close())
	files, err := os.ReadDir(dir)
	check(err)
	for _, f := range files {
		data, err := os.ReadFile(filepath.Join(dir, f.Name()))
		check(err)
		if bytes.Contains(data, secret[1000:1032]) {
			t.Errorf("%s has the erased bytes", f.Name())
		}
	}
}

// TestCompactEndsWhenTheDiskFails: the sync of a new table fails during a compaction. Pebble tries the flush again for ever, and
// Compact must not wait for it.
func TestCompactEndsWhenTheDiskFails(t *testing.T) {
	var fails atomic.Bool
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if fails.Load() && strings.HasSuffix(op.Path, ".sst") && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) {
			return errorfs.ErrInjected
		}
		return nil
	}))
	db, err := Open("db", Options{FS: fs})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	b := db.NewBatch()
	_, err = b.Put(KindValue, []byte("only in memory and in the log"))
	if err := errors.Join(err, b.Commit(), b.Close()); err != nil {
		t.Fatal(err)
	}
	fails.Store(true)
	ctx, stop := context.WithTimeout(t.Context(), 20*time.Second)
	defer stop()
	if err := db.Compact(ctx); ctx.Err() != nil || !errors.Is(err, errorfs.ErrInjected) {
		t.Errorf("Compact: %v; its context: %v", err, ctx.Err())
	}
}

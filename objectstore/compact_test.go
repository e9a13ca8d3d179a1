package objectstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// Erased objects leave the disk at once when the store is compacted, and all others stay.
func TestCompact(t *testing.T) {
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
		check(errors.Join(b.Commit(), b.Close(), db.p.Flush()))
	}
	check(db.p.Compact(t.Context(), []byte{0}, []byte{0xff}, false)) // as in the background: the values stay where they are
	if n := db.p.Metrics().Total().TablesCount; n < 2 {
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

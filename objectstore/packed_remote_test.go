package objectstore_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// The format of a bucket has no packed lists.
func TestABucketGetsNoPackedList(t *testing.T) {
	ok := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	put := func(db *objectstore.DB, name string) objectstore.Hash {
		l := objectstore.ListOf([]objectstore.Leaf{{Data: []byte(name), Beside: bytes.Repeat([]byte(name), 100_000)}})
		ok(db.Update(func(b objectstore.Batch) error { return l.Put(b, objectstore.KindChangeList) }))
		return l.Root()
	}
	hasPacked := func(db *objectstore.DB) (found bool) {
		ok(db.Snapshot(func(e objectstore.Entry) error {
			found = found || e.Key[0] == 'z'
			return nil
		}))
		return found
	}

	o := objectstore.Options{FS: vfs.NewMem(), BeforePacking: func() error { return nil }}
	db, err := objectstore.Open("store", o)
	ok(err)
	before := put(db, "before")
	if !hasPacked(db) {
		t.Fatal("a store without a bucket does not pack")
	}
	ok(db.Close())

	bucket := &storetest.Memory{}
	o.Remote = machine("one", bucket)
	o.Remote.New = true
	db, err = objectstore.Open("store", o)
	ok(err)
	ok(db.Take([]byte("by alice")))
	after := put(db, "after")
	ok(db.Close())

	db, err = openFar(vfs.NewMem(), machine("two", bucket))
	ok(err)
	defer db.Close()
	if hasPacked(db) {
		t.Error("the bucket has a packed list")
	}
	for _, root := range []objectstore.Hash{before, after} {
		_, _, err := db.Get(root)
		ok(err)
	}
}

// countingBucket adds up the bytes that it is given.
type countingBucket struct {
	storetest.Memory
	uploaded atomic.Int64
}

func (b *countingBucket) Create(ctx context.Context, name string, data []byte) error {
	b.uploaded.Add(int64(len(data)))
	return b.Memory.Create(ctx, name, data)
}

func TestAListThatWasPackedIsUploadedOnce(t *testing.T) {
	ok := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	const size = 1 << 20
	incompressible := make([]byte, size)
	_, err := rand.NewChaCha8([32]byte{}).Read(incompressible)
	ok(err)
	list := objectstore.ListOf([]objectstore.Leaf{{Data: []byte("large"), Beside: incompressible}})

	o := objectstore.Options{FS: vfs.NewMem(), BeforePacking: func() error { return nil }}
	db, err := objectstore.Open("store", o)
	ok(err)
	ok(db.Update(func(b objectstore.Batch) error { return list.Put(b, objectstore.KindChangeList) }))
	ok(db.Close())

	bucket := &countingBucket{}
	o.Remote = machine("one", bucket)
	o.Remote.New = true
	db, err = objectstore.Open("store", o)
	ok(err)
	ok(db.Take([]byte("by alice")))
	ok(db.Close())

	if uploaded := bucket.uploaded.Load(); uploaded < size || uploaded > size*3/2 {
		t.Errorf("%d bytes were uploaded for a list of %d", uploaded, size)
	}
}

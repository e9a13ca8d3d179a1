package objectstore_test

import (
	"bytes"
	"errors"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// saving is a store over another one that saves each batch at once. One goroutine at a time may use
// such a store, so mu guards what the suite does from several.
type saving struct {
	*objectstore.DB
	below *objectstore.DB
	mu    sync.Mutex
}

func (s *saving) Ref(name string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.DB.Ref(name)
}

func (s *saving) Close() error { return errors.Join(s.DB.Close(), s.below.Close()) }

func (s *saving) NewBatch() objectstore.Batch { return &savedBatch{s.DB.NewBatch(), s} }

type savedBatch struct {
	objectstore.Batch
	s *saving
}

func (b *savedBatch) Commit() error {
	b.s.mu.Lock()
	defer b.s.mu.Unlock()
	if err := b.Batch.Commit(); err != nil {
		return err
	}
	return b.s.Save()
}

func TestOverIsAStore(t *testing.T) {
	tier.Slow(t)
	runSuite(t, func(fs vfs.FS) (store, error) {
		below, err := objectstore.Open("db", objectstore.Options{FS: fs, NodeHash: nodeHash})
		if err != nil {
			return nil, err
		}
		return &saving{DB: below.Over(), below: below}, nil
	})
}

func put(t *testing.T, db *objectstore.DB, fill func(b objectstore.Batch) error) {
	t.Helper()
	b := db.NewBatch()
	defer b.Close()
	if err := errors.Join(fill(b), b.Commit()); err != nil {
		t.Fatal(err)
	}
}

// TestOver drops what is held, and saves the rest only if nobody else has moved the ref.
func TestOver(t *testing.T) {
	below, err := objectstore.Open("db", objectstore.Options{FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	defer below.Close()
	put(t, below, func(b objectstore.Batch) error { return b.SetRef("head", nil, []byte("1")) })
	db := below.Over()
	defer db.Close()
	var ids []objectstore.Hash
	code := func(text string, from, to string) {
		put(t, db, func(b objectstore.Batch) error {
			id, err := b.Put(objectstore.KindCode, []byte(text))
			ids = append(ids, id)
			return errors.Join(err, b.SetRef("head", []byte(from), []byte(to)))
		})
	}
	is := func(db *objectstore.DB, head string, want ...bool) {
		t.Helper()
		if got, err := db.Ref("head"); err != nil || string(got) != head {
			t.Errorf("the ref is %q %v, want %s", got, err, head)
		}
		for i, w := range want {
			if got, err := db.Has(ids[i]); got != w || err != nil {
				t.Errorf("object %d is here: %v %v", i, got, err)
			}
		}
	}
	code("good", "1", "2")
	back := db.Mark()
	code("bad", "2", "3")
	is(db, "3", true, true)
	if err := back(); err != nil {
		t.Fatal(err)
	}
	is(db, "2", true, false)
	is(below, "1", false, false)
	if err := db.Save(); err != nil {
		t.Fatal(err)
	}
	is(below, "2", true, false)
	code("late", "2", "3")
	put(t, below, func(b objectstore.Batch) error { return b.SetRef("head", []byte("2"), []byte("x")) })
	var conflict *objectstore.ConflictError
	if err := db.Save(); !errors.As(err, &conflict) {
		t.Errorf("somebody else has moved the ref, and Save says %v", err)
	}
	is(below, "x", true, false, false)
	is(db, "3", true, false, true)
}

// TestNoCopySpoilsANode puts another copy of a stored node, with the same id, as somebody else
// may send it: the id of a leaf does not cover a value that may be erased.
func TestNoCopySpoilsANode(t *testing.T) {
	first := func(_ objectstore.Kind, stored []byte) (objectstore.Hash, error) {
		return objectstore.Sum(objectstore.KindLeaf, stored[:1]), nil
	}
	db, err := objectstore.Open("db", objectstore.Options{FS: vfs.NewMem(), NodeHash: first})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var id objectstore.Hash
	is := func(want string) {
		t.Helper()
		if _, data, err := db.Get(id); err != nil || !bytes.Equal(data, []byte(want)) {
			t.Errorf("the node is %q %v, want %q", data, err, want)
		}
	}
	foreign := func(data string) {
		put(t, db, func(b objectstore.Batch) (err error) {
			id, err = b.Put(objectstore.KindLeaf, []byte(data))
			return err
		})
	}
	foreign("a row")
	foreign("a")
	is("a row")
	put(t, db, func(b objectstore.Batch) error {
		return b.PutHashed(id, objectstore.KindLeaf, []byte("a row, made here"))
	})
	is("a row, made here")
}

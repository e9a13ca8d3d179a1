package objectstore

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// longStory has a list that is just long enough for pieces, and an empty store.
type longStory struct {
	*testing.T
	db     *DB
	leaves []Leaf
	data   []byte
	root   Hash
}

func newLongStory(t *testing.T) *longStory {
	s := &longStory{T: t}
	for i := range 33 {
		s.leaves = append(s.leaves, Leaf{Data: []byte{byte(i)}, Beside: bytes.Repeat([]byte{byte(i)}, i*longList/512)})
	}
	var err1, err2 error
	s.data, err1 = EncodeList(s.leaves)
	s.db, err2 = Open("db", Options{FS: vfs.NewMem()})
	s.ok(errors.Join(err1, err2))
	t.Cleanup(func() { s.ok(s.db.Close()) })
	s.root = ListRoot(s.leaves)
	return s
}

func (s *longStory) ok(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func receiveList(data []byte) (*List, error) {
	var b ListBuffer
	for frame := range slices.Chunk(data, 1<<20) {
		if _, err := b.Write(frame); err != nil {
			return nil, err
		}
	}
	return b.List()
}

func (s *longStory) put(b Batch) error {
	l, err := receiveList(s.data)
	s.ok(err)
	return l.Put(b, KindChangeList)
}

// want checks the bytes of the list, of which nil means absent, and whether any piece is stored.
func (s *longStory) want(db *DB, data []byte, pieces bool) {
	s.Helper()
	if _, got, err := db.Get(s.root); !bytes.Equal(got, data) || err != nil && !errors.Is(err, ErrNotFound) {
		s.Fatalf("the list has %d bytes, want %d: %v", len(got), len(data), err)
	}
	found := false
	s.ok(db.scan(spacePiece, "", func(_, _ []byte) error { found = true; return nil }))
	if found != pieces {
		s.Fatalf("there are pieces: %v", found)
	}
}

func TestLongListIsStoredOnlyAtSave(t *testing.T) {
	s := newLongStory(t)
	over := s.db.Over()
	defer over.Close()
	back := over.Mark()
	s.ok(over.Update(s.put))
	s.want(over, s.data, false)
	s.ok(errors.Join(back(), over.Save()))
	s.want(s.db, nil, false)
	s.ok(errors.Join(over.Update(s.put), over.Save()))
	s.want(s.db, s.data, true)
}

func TestLongListIsErasedForGood(t *testing.T) {
	s := newLongStory(t)
	s.ok(errors.Join(s.db.Update(s.put), s.db.Update(s.put), s.db.Compact(t.Context())))
	s.want(s.db, s.data, true)
	s.leaves[7].Beside = nil
	erased, err := EncodeList(s.leaves)
	s.ok(err)
	s.ok(s.db.Update(func(b Batch) error { _, err := b.ReplaceBeside(KindChangeList, erased); return err }))
	s.ok(errors.Join(s.db.Compact(t.Context()), s.db.Update(s.put)))
	s.want(s.db, erased, false)
}

func TestLongListOfAFailedCommitLeavesNothing(t *testing.T) {
	s := newLongStory(t)
	if s.db.Update(func(b Batch) error { return errors.Join(s.put(b), b.SetRef("head", []byte("moved"), nil)) }) == nil {
		t.Fatal("the commit has no conflict")
	}
	s.want(s.db, nil, true)
	s.ok(s.db.Compact(t.Context()))
	s.want(s.db, nil, false)
}

// Release 1.0 has stored each list as one value.
func TestLongListInOneValueIsRead(t *testing.T) {
	s := newLongStory(t)
	s.ok(s.db.Update(func(b Batch) error { return b.PutHashed(s.root, KindChangeList, s.data) }))
	s.want(s.db, s.data, false)
}

func TestLongListIsDamagedAndMended(t *testing.T) {
	s := newLongStory(t)
	damaged := func(err error) {
		s.ok(err)
		if _, _, err := s.db.Get(s.root); !errors.As(err, new(*CorruptError)) {
			t.Fatalf("reading gives %v", err)
		}
	}
	s.ok(s.db.Update(s.put))
	damaged(pebbleDB(s.db).Set(pieceKey(s.root, 0), appendLeaf(nil, s.leaves[1]), pebble.NoSync))
	damaged(pebbleDB(s.db).Delete(pieceKey(s.root, 0), pebble.NoSync))
	s.ok(s.db.Update(s.put))
	s.want(s.db, s.data, true)
}

func TestLongListMustHaveTheExactForm(t *testing.T) {
	s := newLongStory(t)
	for name, data := range map[string][]byte{
		"cut off":         s.data[:len(s.data)-1],
		"a byte too many": append(slices.Clip(s.data), 0),
		"a leaf too many": appendLeaf(slices.Clip(s.data), Leaf{}),
		"a leaf too few":  append(wire.AppendArray(nil, 34), s.data[2:]...),
		"no array":        make([]byte, longList+1),
	} {
		if _, err := receiveList(data); err == nil {
			t.Errorf("%s: it is accepted", name)
		}
	}
}

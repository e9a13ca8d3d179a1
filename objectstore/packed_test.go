package objectstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// changeLeaf returns a leaf with inserted, updated and deleted rows.
func changeLeaf(position, count int) Leaf {
	var rows, values []any
	for i := range count {
		before := fmt.Appendf(nil, "%x|new|%d", sha256.Sum256(fmt.Append(nil, position, i)), i)
		after := bytes.Replace(before, []byte("new"), []byte("archived"), 1)
		row := []any{fmt.Appendf(nil, "shop.orders.%06d", i)}
		for side, value := range [][]byte{before, after} {
			if i%10 == side {
				row, values = append(row, 0, []byte{}), append(values, []byte{})
				continue
			}
			hash := Sum(KindValue, value)
			row, values = append(row, len(value), hash[:]), append(values, value)
		}
		rows = append(rows, row)
	}

	data, err1 := wire.Marshal([]any{position, rows})
	beside, err2 := wire.Marshal(values)
	if err := errors.Join(err1, err2); err != nil {
		panic(err)
	}
	return Leaf{Data: data, Beside: beside}
}

// newPackedStory is newLongStory for a store that packs, and a change list with a number of leaves.
func newPackedStory(t *testing.T, fs vfs.FS, leaves int) *longStory {
	s := &longStory{T: t}
	for i := range leaves {
		s.leaves = append(s.leaves, changeLeaf(i, 300))
	}
	s.root = ListRoot(s.leaves)

	var err error
	s.data, err = EncodeList(s.leaves)
	s.ok(err)
	s.db, err = Open("db", Options{FS: fs, BeforePacking: func() error { return nil }})
	s.ok(err)
	t.Cleanup(func() { s.ok(s.db.Close()) })
	return s
}

// bothSizes runs a test with a list that is committed in one batch, and with a long one.
func bothSizes(t *testing.T, test func(s *longStory, fs *vfs.MemFS)) {
	for _, leaves := range []int{4, 150} {
		t.Run(fmt.Sprint(leaves, " leaves"), func(t *testing.T) {
			fs := vfs.NewCrashableMem()
			test(newPackedStory(t, fs, leaves), fs)
		})
	}
}

func (s *longStory) packedBytes(db *DB) (size int) {
	s.ok(db.scan(spacePacked, "", func(_, piece []byte) error {
		size += len(piece)
		return nil
	}))
	return size
}

func (s *longStory) wantPacked(db *DB) {
	s.Helper()
	s.want(db, s.data, false)
	if size := s.packedBytes(db); size == 0 || size > len(s.data)/4 {
		s.Fatalf("a list of %d bytes has packed pieces of %d bytes", len(s.data), size)
	}
}

func (s *longStory) wantNothingPacked() {
	s.Helper()
	if size := s.packedBytes(s.db); size > 0 {
		s.Fatalf("there are packed pieces of %d bytes", size)
	}
}

func packedForm(t testing.TB, leaves ...Leaf) []byte {
	var packed bytes.Buffer
	if err := ListOf(leaves).WritePacked(&packed); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func admitAll(int) error { return nil }

func TestPackedListIsDurable(t *testing.T) {
	bothSizes(t, func(s *longStory, fs *vfs.MemFS) {
		s.ok(s.db.Update(s.put))
		s.wantPacked(s.db)

		again, err := Open("db", Options{FS: fs.CrashClone(vfs.CrashCloneCfg{})})
		s.ok(err)
		s.wantPacked(again)
		s.ok(again.Close())
	})
}

func TestPackedListIsKeptAsItArrives(t *testing.T) {
	bothSizes(t, func(s *longStory, _ *vfs.MemFS) {
		sent := packedForm(s.T, s.leaves...)
		l, err := UnpackList(sent, admitAll)
		s.ok(err)
		over := s.db.Over()
		defer over.Close()
		s.ok(over.Update(func(b Batch) error { return l.Put(b, KindChangeList) }))
		s.want(over, s.data, false)
		s.wantNothingPacked()

		s.ok(over.Save())
		s.wantPacked(s.db)
		_, stored, err := OpenList(s.db, s.root)
		s.ok(err)
		var passed bytes.Buffer
		s.ok(stored.WritePacked(&passed))
		if !bytes.Equal(passed.Bytes(), sent) {
			s.Fatal("the store sends other bytes than it has received")
		}
	})
}

func TestPackedListIsErasedForGood(t *testing.T) {
	bothSizes(t, func(s *longStory, _ *vfs.MemFS) {
		s.ok(s.db.Update(s.put))
		s.ok(s.db.Update(s.put))
		s.ok(s.db.Compact(s.Context()))
		s.wantPacked(s.db)

		s.leaves[2].Beside = nil
		erased, err := EncodeList(s.leaves)
		s.ok(err)
		s.ok(s.db.Update(func(b Batch) error {
			_, err := b.ReplaceBeside(KindChangeList, erased)
			return err
		}))
		s.ok(s.db.Compact(s.Context()))
		s.ok(s.db.Update(s.put))
		s.want(s.db, erased, false)
		s.wantNothingPacked()
	})
}

func TestNothingIsPackedWithoutPermission(t *testing.T) {
	bothSizes(t, func(s *longStory, _ *vfs.MemFS) {
		refusal := errors.New("the folder cannot be marked")
		s.db.beforePacking = func() error { return refusal }
		if err := s.db.Update(s.put); !errors.Is(err, refusal) {
			s.Fatalf("the commit gives %v", err)
		}
		s.want(s.db, nil, false)
		s.wantNothingPacked()
	})
}

func TestPackedListIsDamagedAndMended(t *testing.T) {
	bothSizes(t, func(s *longStory, _ *vfs.MemFS) {
		s.ok(s.db.Update(s.put))
		var foreign []byte
		s.ok(ListOf(append([]Leaf{changeLeaf(1, 300)}, s.leaves[1:]...)).pack(func(piece []byte) bool {
			foreign = piece
			return false
		}))

		key := packedKey(s.root, 0)
		for _, piece := range [][]byte{foreign, []byte("no Zstandard"), nil} {
			s.ok(pebbleDB(s.db).Delete(key, pebble.NoSync))
			if piece != nil {
				s.ok(pebbleDB(s.db).Set(key, piece, pebble.NoSync))
			}
			if _, _, err := s.db.Get(s.root); !errors.As(err, new(*CorruptError)) {
				s.Fatalf("reading gives %v", err)
			}
		}
		s.ok(s.db.Update(s.put))
		s.want(s.db, s.data, false)
	})
}

func TestASnapshotAsksBeforeItsFirstPackedEntry(t *testing.T) {
	s := newPackedStory(t, vfs.NewMem(), 4)
	s.ok(s.db.Update(s.put))
	refusal := errors.New("the folder cannot be marked")
	restored, err := Open("db", Options{FS: vfs.NewMem(), BeforePacking: func() error { return refusal }})
	s.ok(err)
	defer restored.Close()
	series := restored.NewSeries()
	defer series.Close()

	if err := s.db.Snapshot(series.PutEntry); !errors.Is(err, refusal) {
		t.Fatalf("restoring gives %v", err)
	}
	s.ok(series.Commit())
	s.want(restored, nil, false)

	refusal = nil
	s.ok(s.db.Snapshot(series.PutEntry))
	s.ok(series.Commit())
	s.wantPacked(restored)
}

func TestUnpackedStoreHasOnlyEarlierForms(t *testing.T) {
	bothSizes(t, func(s *longStory, _ *vfs.MemFS) {
		s.ok(s.db.Update(s.put))
		s.ok(s.db.unpackAll(t.Context()))
		s.want(s.db, s.data, len(s.data) > longList)
		s.wantNothingPacked()
	})
}

func TestUnpackListRefusesOtherForms(t *testing.T) {
	leaves := []Leaf{changeLeaf(0, 900), {Data: []byte("erased")}, changeLeaf(1, 900)}
	packed := packedForm(t, leaves...)
	changed := func(at, by int) []byte {
		data := bytes.Clone(packed)
		binary.BigEndian.PutUint32(data[at:], uint32(int(binary.BigEndian.Uint32(data[at:]))+by))
		return data
	}
	for name, data := range map[string][]byte{
		"cut off":          packed[:len(packed)-1],
		"no pieces":        packed[:2*sizeBytes],
		"a byte too many":  append(slices.Clip(packed), 0),
		"a piece too many": append(slices.Clip(packed), packed[2*sizeBytes:]...),
		"a leaf too many":  changed(0, -1),
		"a leaf too few":   changed(0, 1),
		"larger than said": changed(sizeBytes, -1),
		"less than said":   changed(sizeBytes, 1),
		"too large":        changed(sizeBytes, MaxObject),
	} {
		if _, err := UnpackList(data, admitAll); err == nil {
			t.Errorf("%s: it is accepted", name)
		}
	}

	size, tooLarge := 0, errors.New("too large")
	_, err := UnpackList(packed, func(n int) error {
		size = n
		return tooLarge
	})
	if !errors.Is(err, tooLarge) || size != ListOf(leaves).Size() {
		t.Errorf("it announces %d bytes, and gives %v", size, err)
	}
}

func TestPackedLeavesOfAnySizeComeBack(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	for size := pieceOfList - 8; size < pieceOfList+2; size++ {
		for _, pieces := range []int{0, 6} {
			leaf := Leaf{Data: []byte{1}, Beside: make([]byte, size+pieces*pieceOfList)}
			_, _ = random.Read(leaf.Beside) // it never fails
			checkPacking(t, leaf)
		}
	}
}

// checkPacking checks that a leaf comes back exactly.
func checkPacking(t *testing.T, leaf Leaf) {
	l, err := UnpackList(packedForm(t, leaf), admitAll)
	if err != nil {
		t.Fatal(err)
	}
	got, err := l.All()
	if err != nil || !bytes.Equal(got[0].Data, leaf.Data) || !bytes.Equal(got[0].Beside, leaf.Beside) {
		t.Fatalf("the leaf has changed: %v", err)
	}
}

func FuzzPackLeaf(f *testing.F) {
	leaf := changeLeaf(3, 4)
	f.Add(leaf.Data, leaf.Beside)
	f.Add(leaf.Data, []byte{})
	f.Add(leaf.Data, bytes.Replace(leaf.Beside, []byte("new"), []byte("old"), 1))
	f.Add(append(slices.Clip(leaf.Data), 0), leaf.Beside)
	f.Add(leaf.Data, append(slices.Clip(leaf.Beside), 0))
	f.Fuzz(func(t *testing.T, data, beside []byte) { checkPacking(t, Leaf{Data: data, Beside: beside}) })
}

func FuzzExpandLeaf(f *testing.F) {
	short, _ := shortenLeaf(nil, changeLeaf(3, 4))
	f.Add(short)
	f.Fuzz(func(t *testing.T, short []byte) {
		if leaf, err := expandLeaf(short); err == nil {
			checkPacking(t, leaf)
		}
	})
}

func FuzzUnpackList(f *testing.F) {
	f.Add(packedForm(f, changeLeaf(0, 3), Leaf{Data: []byte("erased")}))
	f.Fuzz(func(t *testing.T, data []byte) {
		announced := 0
		l, err := UnpackList(data, func(size int) error {
			announced = size
			return nil
		})
		if err == nil && l.Size() != announced {
			t.Fatalf("the list has %d bytes, not %d", l.Size(), announced)
		}
	})
}

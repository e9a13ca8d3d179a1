package objectstore

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

func TestAChangeThatIsCutOffIsRefused(t *testing.T) {
	db, err := Open("d", Options{FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var written pebble.Batch
	if err := written.Set([]byte{spaceIndex, 'a'}, make([]byte, 200), nil); err != nil {
		t.Fatal(err)
	}

	b := db.NewBatch().(*batch)
	defer b.Close()
	data := written.Repr()
	for size := range len(data) + 1 {
		want := errBatchCutOff
		if size == batchrepr.HeaderLen || size == len(data) {
			want = nil
		}
		if err := b.add(data[:size]); !errors.Is(err, want) {
			t.Errorf("%d of %d bytes: got %v, want %v", size, len(data), err, want)
		}
	}
}

// FuzzBucketObjects gives foreign bytes to all that reads an object of a bucket, or a stub.
func FuzzBucketObjects(f *testing.F) {
	db, err := Open("d", Options{FS: vfs.NewMem()})
	if err != nil {
		f.Fatal(err)
	}
	defer db.Close()
	b := db.NewBatch().(*batch)
	defer b.Close()
	if err := b.SetRef("a", nil, []byte("1")); err != nil {
		f.Fatal(err)
	}
	r := Remote{Sign: func(Hash) ([]byte, error) { return []byte("signature"), nil }}
	file := baseFile{Name: "1.sst", Size: 3, Object: filePrefix + zeros[:32]}
	for _, header := range []any{entry{Version: 1, Host: []byte("host"), Run: []byte("run")}, base{Version: 1, Host: []byte("host"), Files: []baseFile{file}}} {
		data, _, err := r.seal(header, pack(pebbleBatch(b)))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	stub, err := wire.Marshal(file)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(stub)
	f.Add(pebbleBatch(b).Repr())
	f.Fuzz(func(t *testing.T, data []byte) {
		b := db.NewBatch().(*batch)
		defer b.Close()
		_ = b.add(data)
		_, _, _, _ = unseal(data, &entry{})
		_, _, _, _ = unseal(data, &base{})
		if file, err := decodeStub(data); err == nil {
			if _, err := file.within(data); err == nil {
				t.Error("a stub has its own hash")
			}
		}
	})
}

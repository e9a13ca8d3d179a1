package objectstore_test

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/objectstore"
)

// TestPowerCutsBetweenLogs cuts the power while there are several logs. The store must
// report no damage and have all confirmed batches.
func TestPowerCutsBetweenLogs(t *testing.T) {
	seed := seed.New(t)
	r := rand.New(rand.NewPCG(seed, 0))
	fs := vfs.NewCrashableMem()
	db, err := open(fs)
	if err != nil {
		t.Fatal(err)
	}
	value := func(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }
	var old []byte
	for n := range uint32(rounds(200)) {
		b := db.NewBatch()
		data := make([]byte, r.IntN(60_000))
		copy(data, value(n))
		_, err := b.Put(objectstore.KindValue, data)
		if err := errors.Join(err, b.SetRef("n", old, value(n)), b.Commit(), b.Close()); err != nil {
			t.Fatal(err)
		}
		old = value(n)
		cut := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: r.IntN(101), RNG: r})
		after, err := open(cut)
		if err != nil {
			t.Fatalf("after batch %d: %v", n, err)
		}
		if got, err := after.Ref("n"); err != nil || string(got) != string(old) {
			t.Fatalf("after batch %d: %x, %v", n, got, err)
		}
		if err := after.Close(); err != nil {
			t.Fatal(err)
		}
		if n%50 == 49 { // continue with the reopened store
			if err := db.Close(); err != nil {
				t.Fatal(err)
			}
			if db, err = open(fs); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

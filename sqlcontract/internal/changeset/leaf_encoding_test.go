package changeset

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
)

func TestEncodeWritesWhatMarshalDoes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	lengths := []int{0, 1, 23, 24, 255, 256, 70_000}
	value := func() []byte { return make([]byte, lengths[r.IntN(len(lengths))]) }
	for range 30 {
		want, rows := Leaf{Transaction: r.Uint64() >> r.IntN(64)}, make([]rowset.Change, r.IntN(40))
		for i := range rows {
			rows[i] = rowset.Change{Key: value(), Old: value(), New: value()}
			listed := listedRow{Key: rows[i].Key}
			listed.OldSize, listed.OldHash = listValue(rows[i].Old, new(objectstore.Hash))
			listed.NewSize, listed.NewHash = listValue(rows[i].New, new(objectstore.Hash))
			want.Rows = append(want.Rows, listed)
		}
		data, err := wire.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}

		got, err := Encode(want.Transaction, rows)
		if err != nil || !bytes.Equal(got.Data, data) {
			t.Fatalf("%d rows of transaction %d have other bytes: %v", len(rows), want.Transaction, err)
		}
	}
}

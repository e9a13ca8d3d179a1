package changeset

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// Gas depends on the count.
func TestCountIsWhatScanGives(t *testing.T) {
	key := func(table, row int64) []byte { return wire.AppendKeyInt(wire.AppendKeyInt(nil, table), row) }
	value, prefix := []byte{0x80}, wire.AppendKeyInt(nil, 1)
	base, err := prolly.Empty(prolly.NewCache(nil, 1<<20)).Apply([]prolly.Edit{
		{Key: key(1, 1), Value: value}, {Key: key(1, 2), Value: value}, {Key: key(2, 1), Value: value},
	})
	if err != nil {
		t.Fatal(err)
	}

	var o Overlay
	for i, c := range []rowset.Change{
		{Key: key(1, 1), Old: value, New: value},
		{Key: key(1, 2), Old: value},
		{Key: key(1, 3), New: value},
		{Key: key(1, 3), Old: value},
		{Key: key(1, 2), New: value},
		{Key: key(2, 2), New: value},
	} {
		o.Lay(&c)
		var want uint64
		if err := o.Scan(base, prefix, func(_, _ []byte) error { want++; return nil }); err != nil {
			t.Fatal(err)
		}
		if got, err := o.Count(base, prefix); err != nil || got != want {
			t.Errorf("after change %d: got %d, %v, want %d", i, got, err, want)
		}
	}
}

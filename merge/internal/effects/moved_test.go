package effects

import (
	"bytes"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
)

func TestTwoChangesOfAKeyMergeByColumn(t *testing.T) {
	line := func(order, position int64) []byte {
		key, err := wire.AppendKey(nil, "shop", "line", order, position)
		if err != nil {
			t.Fatal(err)
		}
		return key
	}

	for _, c := range []struct {
		story              string
		theirs, ours, want []byte
		collides           bool
	}{
		{"each side changes another column", line(1, 2), line(9, 1), line(9, 2), false},
		{"both make the same change", line(9, 1), line(9, 1), line(9, 1), false},
		{"one side makes a further change", line(9, 2), line(9, 1), line(9, 2), false},
		{"both change one column", line(1, 2), line(1, 3), line(1, 2), true},
		{"a collision keeps the other change of the target", line(1, 2), line(9, 3), line(9, 2), true},
	} {
		got, collides, err := mergeKeys(line(1, 1), c.theirs, c.ours)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, c.want) || collides != c.collides {
			t.Errorf("%s: got %s, collision %t", c.story, tablerow.PrimaryKeyText(got), collides)
		}
	}
}

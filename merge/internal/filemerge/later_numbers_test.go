package filemerge

import (
	"reflect"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

func TestTheFirstUseOfANumberTellsWhetherItWasFree(t *testing.T) {
	change := func(id any, before, after string) rowset.Change {
		key, err := wire.AppendKey(nil, "notes", "note", id)
		if err != nil {
			t.Fatal(err)
		}
		return rowset.Change{Key: key, Old: []byte(before), New: []byte(after)}
	}
	type changes = []rowset.Change
	const seven = int64(7)

	for _, c := range []struct {
		story string
		work  changes
		want  plainmerge.UsedNumbers
	}{
		{"an insert", changes{change(seven, "", "new")}, plainmerge.UsedNumbers{7: []byte("new")}},
		{"an update", changes{change(seven, "old", "new")}, plainmerge.UsedNumbers{7: nil}},
		{"an insert and an update", changes{change(seven, "", "new"), change(seven, "new", "newer")}, plainmerge.UsedNumbers{7: []byte("new")}},
		{"a deletion and an insert", changes{change(seven, "old", ""), change(seven, "", "new")}, plainmerge.UsedNumbers{7: nil}},
		{"a key that is no number", changes{change("seven", "", "new")}, plainmerge.UsedNumbers{}},
	} {
		used := plainmerge.UsedNumbers{}
		for _, row := range c.work {
			if err := noteNumbersOfRow(used, nil, row); err != nil {
				t.Fatal(err)
			}
		}
		if !reflect.DeepEqual(used, c.want) {
			t.Errorf("%s: got %v", c.story, used)
		}
	}
}

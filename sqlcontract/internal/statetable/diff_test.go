package statetable

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
)

func TestASecondPassGivesTheSameRows(t *testing.T) {
	for _, rows := range []int{0, 3, maxKept/16 - 1, maxKept / 16, maxKept} {
		var edits []prolly.Edit
		for i := range rows {
			edits = append(edits, prolly.Edit{Key: fmt.Appendf(nil, "t%07d", i), Value: fmt.Appendf(nil, "%08d", i)})
		}
		empty := prolly.Empty(nil)
		full, err := empty.Apply(edits)
		if err != nil {
			t.Fatal(err)
		}
		d, table := NewDiff(empty, full), &Layout{Prefix: []byte("t")}
		for pass := range 2 {
			n := 0
			err := d.Each(table, func(key, old, new []byte) error {
				if n++; string(key) != string(edits[n-1].Key) || old != nil || string(new) != string(edits[n-1].Value) {
					return fmt.Errorf("row %d is %q: %q to %q", n, key, old, new)
				}
				return nil
			})
			if err != nil || n != rows {
				t.Errorf("pass %d has %d of %d rows: %v", pass, n, rows, err)
			}
		}
	}
}

package changeset

import (
	"fmt"
	"testing"
)

func TestIndexFindsRowsBeforeAndAfterTheirOrderEnds(t *testing.T) {
	for _, ascending := range []int{0, 3, fewRows, fewRows + 1, 40} {
		var keys [][]byte
		var x Index
		keyAt := func(i int) []byte { return keys[i] }
		for n := range 50 {
			number := 100 + n
			if n >= ascending {
				number = 99 - n
			}
			key := fmt.Appendf(nil, "%03d", number)
			if at := x.Find(key, keyAt); at != -1 {
				t.Fatalf("%d ascending: the new key %s is at %d", ascending, key, at)
			}

			keys = append(keys, key)
			x.Extend(len(keys), keyAt)
			for i, key := range keys {
				if at := x.Find(key, keyAt); at != i {
					t.Fatalf("%d ascending: row %d of %d is at %d", ascending, i, len(keys), at)
				}
			}
		}
	}
}

package merge

import (
	"bytes"
	"reflect"
	"strconv"
	"testing"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Inserted, deleted, updated and unchanged rows of any size come back as they were added.
func TestPackedRows(t *testing.T) {
	values := [][]byte{nil, {1}, bytes.Repeat([]byte{2}, 128), bytes.Repeat([]byte{3}, chunkBytes+1)}
	var packed packedRows
	var want patchRows
	for i := range 32 {
		c, touched := sqlcontract.RowChange{Key: []byte(strconv.Itoa(i)), Old: values[i%4], New: values[i/4%4]}, i < 16
		if packed.add(c, touched); touched {
			want.touched = append(want.touched, c.Key)
		}
		if i%16 != 0 {
			want.changes = append(want.changes, c)
		}
	}
	if !reflect.DeepEqual(*packed.unpack(1), want) {
		t.Error("the unpacked rows differ")
	}
}

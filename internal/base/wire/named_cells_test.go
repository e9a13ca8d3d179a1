package wire

import (
	"bytes"
	"fmt"
	"math"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
)

func TestMarshalCellsAgreesWithTheLibrary(t *testing.T) {
	amount, err := decimal.Parse("-123456789012345678901234.50")
	if err != nil {
		t.Fatal(err)
	}
	for _, last := range []any{nil, true, int64(math.MinInt64), "tea", "\xff", []byte(nil), []byte{1}, 1.5, 0.0, math.NaN(), math.Copysign(0, -1), amount, 7} {
		for _, n := range []int{1, 10, 24, 256, 1001} {
			for _, name := range []string{fmt.Sprint("p", n), fmt.Sprint("p0", n), "a"} {
				cells := map[string]any{name: last}
				for i := 1; i < n; i++ {
					cells[fmt.Sprint("p", i)] = int64(i)
				}
				got, err1 := MarshalCells(cells)
				want, err2 := Marshal(cells)
				if !bytes.Equal(got, want) || (err1 == nil) != (err2 == nil) {
					t.Errorf("%d cells with %s = %v: got %x (%v), want %x (%v)", n, name, last, got, err1, want, err2)
				}
			}
		}
	}
}

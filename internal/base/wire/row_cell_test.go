package wire

import (
	"bytes"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
)

func TestEncodedCell(t *testing.T) {
	huge, err := decimal.Parse("123456789012345678901234567890.5")
	if err != nil {
		t.Fatal(err)
	}
	cells := []any{nil, int64(-70000), "text", 0.5, huge, []byte{1, 2}, true, decimal.FromInt(3), int64(1)}
	row, err := AppendRow(nil, cells)
	if err != nil {
		t.Fatal(err)
	}

	for i := range cells {
		alone, err := AppendRow(nil, cells[i:i+1])
		if err != nil {
			t.Fatal(err)
		}
		if got, err := EncodedCell(row, i); err != nil || !bytes.Equal(got, alone[1:]) {
			t.Errorf("cell %d: got %x, %v, want %x", i, got, err, alone[1:])
		}
	}
	if got, err := EncodedCell(row, len(cells)); got != nil || err != nil {
		t.Errorf("after the last cell: %x, %v", got, err)
	}
	for size := range len(row) {
		if _, err := EncodedCell(row[:size], len(cells)-1); err == nil {
			t.Errorf("a row that ends after %d bytes has its last cell", size)
		}
	}
}

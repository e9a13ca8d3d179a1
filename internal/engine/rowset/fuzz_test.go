package rowset

import (
	"bytes"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// What Decode accepts has only one encoding, and applying it does not panic.
func FuzzDecode(f *testing.F) {
	layout := Layout{Key: []Column{{Name: "id", Type: "INTEGER"}}, Values: []Column{{Name: "a", Type: "TEXT", Default: "x"}, {Name: "b", Type: "REAL", Default: 0.5}}}
	first, _ := wire.AppendKey(nil, "app", "t", int64(1))
	second, _ := wire.AppendKey(nil, "app", "t", int64(2))
	other, _ := wire.AppendKey(nil, "app", "u", "key")
	value, _ := layout.AppendValue(nil, []any{"y", 1.5})
	data, err := Encode([]Change{{first, nil, value}, {second, value, value}, {other, value, nil}}, func(_, _ string) (Layout, error) { return layout, nil })
	if tables, failed := Decode(data); err != nil || len(tables) != 2 {
		f.Fatal(err, failed)
	}
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		tables, err := Decode(data)
		if err != nil {
			return
		}
		var again []byte
		for _, table := range tables {
			for _, c := range table.Rows {
				_, _ = table.Layout.To(layout).Apply(c, value)
			}
			if _, err := wire.DecodeKey(table.Rows[0].Key); err != nil {
				return // the execution refuses it
			}
			part, err := Encode(table.Rows, func(_, _ string) (Layout, error) { return table.Layout, nil })
			if again = append(again, part...); err != nil {
				t.Fatal(err)
			}
		}
		if !bytes.Equal(again, data) {
			t.Fatalf("%x is encoded again as %x", data, again)
		}
	})
}

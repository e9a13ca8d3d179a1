package rowproof_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"hash/crc32"
	"os"
	"testing"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

var update = flag.Bool("update", false, "write the golden vectors; only before the engine is released")

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// list puts a value between two other leaves.
func list(v any) (header.List, rowproof.Path) {
	leaves := []object.Leaf{{Data: []byte("before")}, {Data: must(wire.Marshal(v))}, {Data: []byte("after")}}
	return header.List{Root: object.ListRoot(leaves), Count: 3}, rowproof.Path{Index: 1, Hashes: must(object.ProveLeaf(leaves, 1))}
}

// prove proves a key in a renamed table with a dropped column, which has the rows "0 Ltd" to "2999 Ltd".
func prove(keyType string, key any) (header.Header, []byte) {
	stateKey := func(cell any) []byte { return must(wire.AppendKey(nil, "crm", "customer", cell)) }
	var rows []prolly.Edit
	for i := range 3000 {
		rows = append(rows, prolly.Edit{Key: stateKey(fmt.Sprint(i, " Ltd")), Value: must(wire.AppendRow(nil, []any{"fax", int64(i)}))})
	}
	state := must(prolly.Load(nil, prolly.Format2.EmptyRoot()).Apply(rows))
	d := rowproof.Definition{Table: rowproof.Table{
		Contract: "crm", Name: "client", StoredAs: "customer", Columns: []string{"id", "visits", "land"}, Types: []string{keyType, "INTEGER", "TEXT"},
		Key: 1, Defaults: must(wire.AppendRow(nil, []any{nil, "KR"})), Dropped: []int{0},
	}}
	var root header.List
	d.Contract, d.InContract = list(d.Table)
	root, d.InHeader = list(d.Contract)
	h := header.Header{Engine: 2, State: state.Root(), Extensions: must(wire.Extensions{}.With(header.DefinitionsKey, root))}
	p := must(rowproof.New(state, stateKey(key)))
	p.Definition = []rowproof.Definition{d}
	return h, must(wire.Marshal(p))
}

func verify(h header.Header, data []byte) (rowproof.Row, error) {
	var p rowproof.Proof
	if err := wire.Unmarshal(data, &p); err != nil {
		return rowproof.Row{}, err
	}
	return p.Verify(h)
}

func TestVector(t *testing.T) {
	const file = "../../../testdata/vectors/row.json"
	h, data := prove("TEXT", "77 Ltd")
	got := append(must(json.MarshalIndent(map[string]any{
		"state": h.State, "definitions": hex.EncodeToString(h.Extensions[header.DefinitionsKey]), "proof": hex.EncodeToString(data), "row": must(verify(h, data)),
	}, "", " ")), '\n')
	if *update {
		must(0, os.WriteFile(file, got, 0o644))
	}
	if !bytes.Equal(got, must(os.ReadFile(file))) {
		t.Errorf("the format has changed:\n%s", got)
	}
	if bytes.Count(data, []byte("Ltd")) != bytes.Count(data, []byte("77 Ltd")) {
		t.Errorf("the proof shows another key: %q", data)
	}
}

func TestEveryChangedByteIsRejected(t *testing.T) {
	for _, key := range []string{"77 Ltd", "77 Inc"} {
		h, data := prove("TEXT", key)
		must(verify(h, data))
		for bit := range 8 * len(data) {
			changed := bytes.Clone(data)
			changed[bit/8] ^= 1 << (bit % 8)
			if row, err := verify(h, changed); err == nil {
				t.Fatalf("with another byte %d, the proof of %s shows %v", bit/8, key, row)
			}
		}
	}
}

func TestAnAbsenceNeedsTheStoredFormOfItsKey(t *testing.T) {
	for _, c := range []struct {
		typ           string
		stored, other any
	}{
		{"INTEGER", int64(5), "5"},
		{"TEXT", "5", int64(5)},
		{"FILE", "5", []byte("5")},
		{"BLOB", []byte("5"), "5"},
		{"REAL", 5.0, int64(5)},
		{"BOOLEAN", true, int64(1)},
		{"DECIMAL(6,2)", decimal.MustParse("12.50"), "12.50"},
		{"DECIMAL(6,2)", decimal.MustParse("12.50"), decimal.MustParse("12.5")},
		{"DATE", "2026-01-02", "2026-1-2"},
		{"UUID", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"},
		{"LOOSE NUMERIC", int64(5), 5.0},
		{"LOOSE TEXT", "5", int64(5)},
		{"LOOSE BLOB", "five", int64(5)},
		{"LOOSE BLOB", []byte{5}, "0x05"},
	} {
		if row, err := verify(prove(c.typ, c.stored)); err != nil || row.Cells != nil {
			t.Errorf("%s %#v: %v, %v", c.typ, c.stored, row, err)
		}
		if _, err := verify(prove(c.typ, c.other)); err == nil {
			t.Errorf("%s: the absence of %#v passes", c.typ, c.other)
		}
	}
}

// FuzzVerify lets a dishonest producer sign whatever definition the proof has.
func FuzzVerify(f *testing.F) {
	h, present := prove("TEXT", "77 Ltd")
	_, absent := prove("DECIMAL(6,2)", decimal.MustParse("1.50"))
	f.Add(present)
	f.Add(absent)
	f.Fuzz(func(t *testing.T, data []byte) {
		var p rowproof.Proof
		if wire.Unmarshal(data, &p) != nil {
			return
		}
		p.KeySum = crc32.ChecksumIEEE(p.Key)
		if len(p.Definition) > 0 {
			var root header.List
			d := &p.Definition[0]
			d.Contract, d.InContract = list(d.Table)
			root, d.InHeader = list(d.Contract)
			h.Extensions[header.DefinitionsKey] = must(wire.Marshal(root))
		}
		if row, err := p.Verify(h); err == nil && row.Cells != nil && len(row.Cells) != len(row.Columns) {
			t.Errorf("%+v", row)
		}
	})
}

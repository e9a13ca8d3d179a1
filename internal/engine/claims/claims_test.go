package claims_test

import (
	"encoding/hex"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore/object"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TestEncoding(t *testing.T) {
	set := claims.Set{Unit: claims.Unit{1}, Reverts: []object.Hash{{2}}, Restores: object.Hash{3}, Rows: claims.Rows{{From: 1, To: 2}, {From: 3, IsIndirect: true}}}
	set.Returns = []claims.Return{{Position: 2, Block: object.Hash{4}}}
	choices := claims.Choices{1: {0, 2}}
	e, err := set.AddTo(nil)
	if err != nil {
		t.Fatal(err)
	}
	if e, err = choices.AddTo(e); err != nil {
		t.Fatal(err)
	}

	for key, want := range map[uint64]string{
		11: "a101820002",
		17: "5001" + strings.Repeat("00", 15),
		19: "81582002" + strings.Repeat("00", 31),
		21: "582003" + strings.Repeat("00", 31),
		23: "82830102f4830300f5",
		29: "818202582004" + strings.Repeat("00", 31),
	} {
		if got := hex.EncodeToString(e[key]); got != want {
			t.Errorf("extension %d is %s, want %s", key, got, want)
		}
	}
	if !reflect.DeepEqual(claims.Of(e), set) || !reflect.DeepEqual(claims.ChoicesOf(e), choices) {
		t.Errorf("read %v and %v", claims.Of(e), claims.ChoicesOf(e))
	}
}

func TestMalformedClaimsAreUnknown(t *testing.T) {
	for _, value := range []any{"text", -1, []byte{1}, []any{[]byte{1}}, [][]any{{-1, 1, true}}, make([]object.Hash, 4000)} {
		data, err := wire.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		e := wire.Extensions{11: data, 17: data, 19: data, 21: data, 23: data, 29: data}
		if !claims.Of(e).IsEmpty() || claims.ChoicesOf(e) != nil {
			t.Errorf("a %T counts as a claim", value)
		}
	}
}

func TestEmptyAndOversizedClaimsAreLeftOut(t *testing.T) {
	for _, set := range []claims.Set{{}, {Reverts: make([]object.Hash, 4000)}} {
		if e, err := set.AddTo(nil); e != nil || err != nil {
			t.Errorf("got %d extensions, %v", len(e), err)
		}
	}
}

func TestRowsMustExplainTheChanges(t *testing.T) {
	changes := []rowset.Change{{Old: []byte{1}}, {Old: []byte{2}, New: []byte{1}}, {New: []byte{2}}}
	if shift := (claims.Rows{{From: 2, To: 3}, {From: 1, To: 2}}); !shift.Explain(changes) {
		t.Error("a shift is refused")
	}
	for name, rows := range map[string]claims.Rows{
		"a missing row":      {{From: 1, To: 3}},
		"a doubled row":      {{From: 1, To: 3}, {From: 1, To: 2}, {From: 2}},
		"a missing value":    {{From: 3, To: 1}, {From: 2, To: 2}},
		"a row past the end": {{From: 1, To: 4}, {From: 2, To: 2}},
		"an empty row":       {{From: 1, To: 3}, {From: 2, To: 2}, {}},
	} {
		if rows.Explain(changes) {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestClaimsKeepTheVersionOfATransaction(t *testing.T) {
	set := claims.Set{Reverts: make([]object.Hash, 100)}
	for size, hasRoom := range map[int]bool{10: true, 1<<20 - 1000: false} {
		q := sqlcontract.Request{
			Kind: sqlcontract.KindCall, Contract: "c", Action: "a", Account: "alice", Created: time.UnixMilli(1),
			Args: map[string]any{"a": make([]byte, size)}, Claims: set,
		}
		tx, err := sqlcontract.Unsigned(q, nil)
		if err != nil {
			t.Fatal(err)
		}
		h, _, err := tx.Read()
		if err != nil {
			t.Fatal(err)
		}
		if h.Version != 1 || claims.Of(h.Extensions).Undoes() != hasRoom {
			t.Errorf("with %d bytes: version %d and %d extensions", size, h.Version, len(h.Extensions))
		}
	}
}

func TestRowsOf(t *testing.T) {
	changes := []rowset.Change{
		{Key: []byte("1"), Old: []byte("work"), New: []byte("cars")},
		{Key: []byte("2"), New: []byte("work")},
		{Key: []byte("3"), Old: []byte("pets"), New: []byte("cats")},
	}
	for name, c := range map[string]struct {
		newKeys map[string][]byte
		want    claims.Rows
	}{
		"a row makes room for a new one":   {map[string][]byte{"1": []byte("2")}, claims.Rows{{From: 1, To: 2}, {To: 1}, {From: 3, To: 3}}},
		"a deleted row is replaced":        {map[string][]byte{"3": nil}, claims.Rows{{From: 3}, {From: 1, To: 1}, {To: 2}, {To: 3}}},
		"a row replaces one that is there": {map[string][]byte{"1": []byte("3")}, claims.Rows{{From: 1, To: 3}, {To: 1}, {To: 2}, {From: 3}}},
		"a new key has no change":          {map[string][]byte{"1": []byte("4")}, nil},
		"two rows get one key":             {map[string][]byte{"1": []byte("2"), "3": []byte("2")}, nil},
	} {
		if got := claims.RowsOf(changes, c.newKeys); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

package sqlcontract

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

func TestWhatEngine1LacksMakesATransactionOfVersion2(t *testing.T) {
	w := newWorld(t, "")
	many := args{}
	for i := range maxArguments1 + 1 {
		many[fmt.Sprint("a", i)] = int64(i)
	}
	price, err := decimal.Parse("12.50")
	if err != nil {
		t.Fatal(err)
	}
	requests := map[string]Request{}
	for name, a := range map[string]args{"a boolean": {"x": true}, "a float": {"x": 0.5}, "a decimal": {"x": price}, "many": many, "long": {"x": make([]byte, maxTransaction)}} {
		requests[name] = w.request("owner", "shop", "sell", a)
	}
	revert := w.request("owner", "shop", "", nil)
	revert.Kind, revert.Reverts = KindPatch, []objectstore.Hash{{1}}
	key := wire.AppendKeyInt(statetable.TablePrefix("shop", "item"), 1)
	if revert.Args, err = RevertArguments([]PatchRow{{Key: key, Op: RowInsert, Cells: []PatchCell{{Column: "price", New: price}}}}, revert.Reverts); err != nil {
		t.Fatal(err)
	}
	requests["a revert with a decimal"] = revert

	for name, r := range requests {
		raw, err := New(r, w.person("owner").key, nil)
		if err != nil {
			t.Fatal(name, err)
		}
		tx, err := Verify(w.ledger, raw)
		if err != nil {
			t.Fatal(name, err)
		}
		if err := wire.UnmarshalVersion1(raw.Data, new(Header), maxTransaction); !fault.Is(err, fault.NewerFormat) {
			t.Errorf("%s, read by version 1: %v", name, err)
		}
		if _, err := w.tries(Block{}, tx); !NotAdmitted(err) || !fault.Is(err, fault.NeedsEngine2) {
			t.Errorf("%s on engine 1: %v", name, err)
		}
		h := tx.Header()
		h.Version = 1
		if raw.Data, err = wire.Marshal(h); err != nil {
			t.Fatal(err)
		}
		if _, _, err := ReadUnsigned(w.ledger, raw); !fault.Is(err, fault.MalformedTransaction) {
			t.Errorf("%s as version 1: %v", name, err)
		}
	}
}

func TestTheLargestTransactionOfVersion1KeepsItsVersion(t *testing.T) {
	w := newWorld(t, "")
	signed := func(n int) VerifiedTransaction {
		return w.sign("owner", w.request("owner", "shop", "sell", args{"x": make([]byte, n)}))
	}
	room := 100_000 + maxTransaction - signed(100_000).size()
	if fits, over := signed(room), signed(room+1); fits.header.Version != 1 || over.header.Version != 2 {
		t.Errorf("versions %d and %d, with a seal of %d bytes", fits.header.Version, over.header.Version, len(fits.raw.Seal))
	}
}

func TestRowsThatEngine1Lacks(t *testing.T) {
	prefix := statetable.TablePrefix("shop", "item")
	for cell, want := range map[any]bool{true: true, 0.5: true, int64(0xf4f5): false, "\u0100": false} {
		key, err1 := wire.AppendKey(prefix[:len(prefix):len(prefix)], cell)
		value, err2 := wire.AppendRow(nil, []any{"tea", cell})
		if err1 != nil || err2 != nil {
			t.Fatal(err1, err2)
		}
		if newRows([]RowChange{{Key: key}}) != want || newRows([]RowChange{{Key: prefix, New: value}}) != want {
			t.Errorf("%v: want %v", cell, want)
		}
	}
}

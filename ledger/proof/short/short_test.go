package short_test

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/proof/short"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

type vector struct {
	Name, Branch, Kind, Proof string
	Ledger, Block             object.Hash
	file                      []byte
}

func vectors(t testing.TB) []vector {
	var all struct{ Proofs []vector }
	data, err := os.ReadFile("../../../testdata/vectors/short-proof.json")
	if err := cmp.Or(err, json.Unmarshal(data, &all)); err != nil || len(all.Proofs) == 0 {
		t.Fatal("no vectors:", err)
	}
	for i, v := range all.Proofs {
		if all.Proofs[i].file, err = hex.DecodeString(v.Proof); err != nil {
			t.Fatal(err)
		}
	}
	return all.Proofs
}

var allGaps = short.Gaps{Branch: "*", Unpublished: true, Unconfirmed: true}

func TestVectors(t *testing.T) {
	for _, v := range vectors(t) {
		r, err := short.Verify(v.file, short.Options{Ledger: &v.Ledger, Accept: allGaps})
		if err != nil || r.Block.ID != v.Block || r.Branch != v.Branch || (r.Call != nil) != (v.Kind == "transaction") || (r.Row != nil && r.Row.Cells != nil) != (v.Kind == "row") {
			t.Errorf("%s: %+v, %v", v.Name, r, err)
		}
		if _, err := short.Verify(v.file, short.Options{Ledger: &v.Ledger}); (err != nil) != (v.Branch == "draft") {
			t.Errorf("%s without accepted gaps: %v", v.Name, err)
		}
		for _, o := range []short.Options{{Ledger: &v.Block, Accept: allGaps}, {Extends: v.Ledger, Accept: allGaps}} {
			if _, err := short.Verify(v.file, o); !fault.Is(err, fault.InvalidProof) {
				t.Errorf("%s with %+v: %v", v.Name, o, err)
			}
		}
	}
}

// TestEveryChangedByteIsRejected gives the verifier not even the ledger id. With AERGO_ALL_BITS=1, it flips each bit of each byte.
func TestEveryChangedByteIsRejected(t *testing.T) {
	tier.Slow(t)
	bits := 1
	if os.Getenv("AERGO_ALL_BITS") != "" {
		bits = 8
	}
	for _, v := range vectors(t) {
		for i := range v.file {
			for bit := range bits {
				changed := slices.Clone(v.file)
				changed[i] ^= 1 << bit
				if _, err := short.Verify(changed, short.Options{Accept: allGaps}); err == nil {
					t.Errorf("%s: bit %d of byte %d can change, after %x", v.Name, bit, i, v.file[max(0, i-12):i])
				}
			}
		}
	}
}

// FuzzVerify holds that a changed file proves no other row or call, and no other head.
func FuzzVerify(f *testing.F) {
	known := map[object.Hash][]short.Report{}
	for _, v := range vectors(f) {
		r, err := short.Verify(v.file, short.Options{Accept: allGaps})
		if err != nil {
			f.Fatal(err)
		}
		known[r.Head.ID] = append(known[r.Head.ID], r)
		f.Add(v.file)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := short.Verify(data, short.Options{Accept: allGaps})
		same := func(k short.Report) bool {
			return (r.Row == nil || reflect.DeepEqual(r.Row, k.Row)) && (r.Call == nil || k.Call != nil && r.Call.ID == k.Call.ID)
		}
		if err == nil && !slices.ContainsFunc(known[r.Head.ID], same) {
			t.Errorf("a changed proof says %+v", r)
		}
	})
}

package changeset

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	testseed "github.com/aergo-git/aergo-git/internal/testing/seed"
)

func TestParseLeafAgreesWithUnmarshal(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.New(t), 0))
	leaf, err := Encode(300, []rowset.Change{
		{Key: []byte("a"), New: []byte("new")},
		{Key: []byte("b"), Old: bytes.Repeat([]byte("old"), 100), New: []byte("x")},
		{Key: []byte("c"), Old: []byte("gone")},
	})
	if err != nil {
		t.Fatal(err)
	}

	accepted := 0
	for range 20_000 {
		data, at := slices.Clone(leaf.Data), random.IntN(len(leaf.Data))
		switch b := byte(random.IntN(256)); random.IntN(3) {
		case 0:
			data[at] = b
		case 1:
			data = slices.Insert(data, at+1, b)
		default:
			data = slices.Delete(data, at, at+1)
		}

		var want Leaf
		wantErr := wire.Unmarshal(data, &want)
		got, err := parseLeaf(data)
		if (err == nil) != (wantErr == nil) || err == nil && !reflect.DeepEqual(got, want) {
			t.Fatalf("%x gives %v, %v; want %v, %v", data, got, err, want, wantErr)
		}
		if err == nil {
			accepted++
		}
	}
	if accepted == 0 {
		t.Error("no leaf was accepted")
	}
}

func TestOnlySkimAcceptsAFalseValue(t *testing.T) {
	leaf, err := Encode(0, []rowset.Change{{Key: []byte("a"), New: []byte("true")}})
	if err != nil {
		t.Fatal(err)
	}
	leaf.Beside = bytes.Replace(leaf.Beside, []byte("true"), []byte("fake"), 1)

	if _, _, err := Decode[rowset.Change](leaf); err == nil {
		t.Error("Decode accepts it")
	}
	if _, rows, err := Skim[rowset.Change](leaf); err != nil || string(rows[0].Key) != "a" {
		t.Errorf("Skim gives %v, %v", rows, err)
	}
}

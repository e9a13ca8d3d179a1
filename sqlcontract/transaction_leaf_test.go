package sqlcontract

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

func TestParseErasableAgreesWithUnmarshal(t *testing.T) {
	valid, err := wire.Marshal(erasableTransaction{Seal: []byte("seal"), Arguments: bytes.Repeat([]byte("a"), 24)})
	if err != nil {
		t.Fatal(err)
	}

	for at := range valid {
		for b := range 256 {
			changed := slices.Clone(valid)
			changed[at] = byte(b)
			for _, data := range [][]byte{changed, changed[:at], slices.Insert(slices.Clone(valid), at+1, byte(b))} {
				var want erasableTransaction
				wantErr := wire.Unmarshal(data, &want)
				got, err := parseErasable(data)
				if (err == nil) != (wantErr == nil) || err == nil && !reflect.DeepEqual(got, want) {
					t.Fatalf("%x gives %v, %v; want %v, %v", data, got, err, want, wantErr)
				}
			}
		}
	}
}

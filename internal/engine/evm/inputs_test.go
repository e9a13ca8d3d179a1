package evm_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/evm"
)

const shipSignature = "ship(address toWhom, string note, (string note, address[] via)[2] legs, address[][]) view returns (address)"

func TestNamesAreResolvedOnlyAtAddresses(t *testing.T) {
	resolve := func(name string) (string, error) { return strings.ReplaceAll(name, "bob", "ag1b"), nil }
	for _, c := range [][3]string{
		{"to_whom", "bob", "ag1b"},
		{"note", `"bob"`, `"bob"`},
		{"legs", `[ {"via" : [ "bob" , "bank" ], "note": "bob"}, ["bob", ["bob"], "bob"] ]`, `[ {"via" : [ "ag1b" , "bank" ], "note": "bob"}, ["bob", ["ag1b"], "bob"] ]`},
		{"legs", `[{"via": [], "via": ["bob"], "x": 1e999}]`, `[{"via": [], "via": ["ag1b"], "x": 1e999}]`},
		{"arg", `[["bob"], "bob"]`, `[["ag1b"], "bob"]`},
		{"arg", `[["bob"]`, `[["bob"]`},
	} {
		if got := must(evm.InputsOf(shipSignature).Resolve(c[0], c[1], resolve)); got != c[2] {
			t.Errorf("%s=%s became %s", c[0], c[1], got)
		}
	}
}

// FuzzInputs holds that an argument without names keeps its bytes, whatever the signature is.
func FuzzInputs(f *testing.F) {
	f.Add(shipSignature, `[{"via": ["\u0061"]}, [1 , [null ]]]`)
	f.Add("f((((,] x", "[[]]")
	f.Fuzz(func(t *testing.T, signature, text string) {
		inputs := evm.InputsOf(signature)
		for name := range inputs {
			if got := must(inputs.Resolve(name, text, func(name string) (string, error) { return name, nil })); got != text {
				t.Errorf("%s became %s", text, got)
			}
		}
	})
}

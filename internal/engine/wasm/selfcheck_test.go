package wasm

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// TestAWazeroThatDecidesOtherwiseIsRefused changes what each probe expects, which looks like another wazero.
func TestAWazeroThatDecidesOtherwiseIsRefused(t *testing.T) {
	t.Parallel()
	if err := try(probes); err != nil {
		t.Fatal(err)
	}
	for i, p := range probes {
		changed := slices.Clone(probes)
		if changed[i].want = invalid; p.want == invalid {
			changed[i].want = "0x0"
		} else if i%2 == 0 {
			changed[i].want = "0x1234"
		}
		err := try(changed)
		if _, isVerdict := errors.AsType[*Verdict](err); isVerdict || !fault.IsLocalFailure(err) || !strings.Contains(err.Error(), "wazero") {
			t.Errorf("%s: %v", p.name, err)
		}
	}
}

func BenchmarkProbes(b *testing.B) {
	for b.Loop() {
		if err := try(probes); err != nil {
			b.Fatal(err)
		}
	}
}

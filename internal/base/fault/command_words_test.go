package fault

import "testing"

func TestForProtocol(t *testing.T) {
	t.Parallel()
	for advice, want := range map[string]string{
		"": "",
		"Ask the owner: aergo grant writer --to bob": "Ask the owner: aergo grant writer --to bob",
		"Lower --gas. Or merge without --strict.":    "Lower gas_limit. Only with the aergo command: Or merge without --strict.",
		"Write -- in 1/100 behind shop.item.price.":  "Write -- in 1/100 behind shop.item.price.",
	} {
		if got := ForProtocol(advice, map[string]string{"--gas": "gas_limit"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

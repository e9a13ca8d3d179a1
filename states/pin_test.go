package states_test

import (
	"crypto/ed25519"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

func TestAPinnedStateStaysInMemory(t *testing.T) {
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	r, err := repo.Init(t.TempDir(), key, repo.Options{})
	must(r, err)
	defer r.Close()
	call := func(action string, n int) {
		must(r.Call(t.Context(), key, repo.Call{Contract: "notes", Action: action, Args: map[string]any{"n": int64(n)}}))
	}
	must(r.Deploy(t.Context(), key, "", "notes", notes))
	call("fill", 300)
	root, err := r.Ledger().StateOf("main")
	must(root, err)
	held := r.Ledger().States()
	setLimit(held, 100_000)
	survives := func() bool {
		for i := range 20 {
			call("count", i+1)
		}
		whole, err := held.HasState(root)
		must(whole, err)
		return whole
	}
	unpin := held.Pin(root)
	if !survives() {
		t.Error("the pinned state was dropped")
	}
	if unpin(); survives() {
		t.Error("the state stays without a pin")
	}
}

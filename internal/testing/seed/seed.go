// Package seed gives random tests their seeds. By default every run has the same ones, so a user's run is CI's run.
//
//	AERGO_SEEDS=fresh go test ./...                draws new seeds, as make soak does
//	AERGO_SEEDS=7 go test ./repo -run TestTills    repeats all rounds of a test that has logged this seed
//	AERGO_SEED=7 go test ./repo -run TestTills     the same, but a test of whole histories plays only this one
package seed

import (
	"cmp"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// New returns a seed, and logs it if it is a fresh one. A test of several rounds adds the number of the round.
func New(t testing.TB) uint64 {
	t.Helper()
	setting := cmp.Or(os.Getenv("AERGO_SEED"), os.Getenv("AERGO_SEEDS"), "1")
	if setting == "fresh" {
		seed := rand.Uint64N(1 << 48)
		t.Logf("to repeat it: AERGO_SEEDS=%d", seed)
		return seed
	}

	seed, err := strconv.ParseUint(setting, 10, 64)
	if err != nil {
		t.Fatalf("AERGO_SEED and AERGO_SEEDS take a number or the word fresh, not %q", setting)
	}
	return seed
}

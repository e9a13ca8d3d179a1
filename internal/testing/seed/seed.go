// Package seed gives random tests their seeds.
//
//		AERGO_SEED=7 go test ./repo -run TestTills     repeats what a failed test has logged
//	        AERGO_SEEDS=1 go test ./...                    uses fixed seeds, so that runs are comparable
package seed

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// New returns a seed, and logs it. A test of several rounds adds the number of the round.
func New(t testing.TB) uint64 {
	t.Helper()
	for _, name := range []string{"AERGO_SEED", "AERGO_SEEDS"} {
		if seed, err := strconv.ParseUint(os.Getenv(name), 10, 64); err == nil {
			return seed
		}
	}
	seed := rand.Uint64N(1 << 48)
	t.Logf("to repeat it: AERGO_SEED=%d", seed)
	return seed
}

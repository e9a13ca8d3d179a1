package repo_test

import (
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/repo"
)

// TestCostOfAFinalCall counts the work of four validators for a lone call. Signature checks are counted for the whole process, so it
// cannot be parallel.
func TestCostOfAFinalCall(t *testing.T) {
	const (
		calls = 8
		// Each validator stores the block, two ballots, the certificate and the head. One stores and deletes the request.
		maxSyncs = 4*5 + 2
		// Each checks the call and up to six ballots. Three check the block.
		maxChecks = 4*7 + 3
	)
	virtually(t, func(t *testing.T) {
		_, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		sell := func(times int) (round, syncs, checks uint64) {
			for range times {
				res := sure(acme.Call(ctx, keyOf("acme"), sells(1)))
				round = sure(acme.Ledger().History().Read(res.Block)).Round
				time.Sleep(10 * latency)
			}
			for _, m := range machines {
				syncs += m.Ledger().Store().Syncs()
			}
			return round, syncs, sign.Checked()
		}
		round0, syncs0, checks0 := sell(4)
		round, syncs, checks := sell(calls)
		if round-round0 != calls || syncs-syncs0 > calls*maxSyncs || checks-checks0 > calls*maxChecks {
			t.Errorf("%d calls took %d rounds, %d syncs and %d signature checks", calls, round-round0, syncs-syncs0, checks-checks0)
		}
	})
}

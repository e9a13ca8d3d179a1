package daemon

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/objectstore"
)

// TestNeighboursStayConnected lets any share of the servers lack the ledger. A block of one of the others must still reach all of them,
// although it moves only to those that fetch from a server that has it.
func TestNeighboursStayConnected(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	for size := 2; size <= 200; size += 1 + size/10 {
		for _, failing := range []float64{0, 0.3, 0.9} {
			all := make([]wantedRemote, size)
			fails := map[objectstore.Account]bool{}
			for i := range all {
				all[i].machine = objectstore.Account(fmt.Sprint(random.Uint64()))
				fails[all[i].machine] = i > 0 && random.Float64() < failing
			}

			followers := map[objectstore.Account][]objectstore.Account{}
			for i, self := range all {
				others := slices.Delete(slices.Clone(all), i, i+1)
				chosen := neighbours(self.machine, others, func(r wantedRemote) bool { return fails[r.machine] })
				working := slices.DeleteFunc(chosen, func(r wantedRemote) bool { return fails[r.machine] })
				if len(working) > maxNeighbours {
					t.Fatalf("one of %d servers has %d working links", size, len(working))
				}
				for _, r := range working {
					followers[r.machine] = append(followers[r.machine], self.machine)
				}
			}

			has := map[objectstore.Account]bool{all[0].machine: true}
			for queue := []objectstore.Account{all[0].machine}; len(queue) > 0; queue = queue[1:] {
				for _, next := range followers[queue[0]] {
					if !has[next] && !fails[next] {
						has[next], queue = true, append(queue, next)
					}
				}
			}
			for _, r := range all {
				if !has[r.machine] && !fails[r.machine] {
					t.Fatalf("of %d servers, of which a share of %v fails, one gets no block", size, failing)
				}
			}
		}
	}
}

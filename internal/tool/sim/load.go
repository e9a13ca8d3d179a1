package sim

import (
	"crypto/sha256"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/server/host/horde"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Load describes the ledgers and their calls. The ledgers 2n and 2n+1 are a pair: each has a link to the other.
type Load struct {
	Ledgers   int     `json:"ledgers"`
	Hosts     int     `json:"hosts"`
	Skew      float64 `json:"skew"`      // the nth pair gets calls in proportion to 1/n^Skew (Zipf's law)
	Transfers float64 `json:"transfers"` // share of the calls that send coins to the other ledger of the pair
	Seed      uint64  `json:"seed"`
}

// Call is one call of a load.
type Call struct {
	At       float64 // seconds since the start, at one call a second
	Ledger   int32
	Transfer bool
}

// Scripts is the number of different lives that a pair can have. Pairs whose numbers differ by a multiple of Scripts get the same
// calls in the same order. So a real run makes the blocks of only Scripts pairs, and pushes them to all others.
const Scripts = 10

// weights returns for each pair the share of the calls that go to this pair or to a busier one.
func (l Load) weights() []float64 {
	list, sum := make([]float64, l.Ledgers/2), 0.0
	for i := range list {
		sum += math.Pow(float64(i+1), -l.Skew)
		list[i] = sum
	}
	for i := range list {
		list[i] /= sum
	}
	return list
}

// Draw returns the first n calls. They arrive independently of each other.
func (l Load) Draw(n int) []Call {
	random, weights := rand.New(rand.NewPCG(l.Seed, 0)), l.weights()
	calls, had, now := make([]Call, n), make([]int32, len(weights)), 0.0
	for i := range calls {
		pair, _ := slices.BinarySearch(weights, random.Float64())
		// Multiples of an irrational number spread evenly, so the share of transfers is right for busy and for quiet pairs.
		script, k := pair%Scripts, float64(had[pair])
		_, kind := math.Modf(k*math.Phi + (float64(script)+0.5)/Scripts)
		side := (script + int(k*math.Sqrt2)) % 2
		had[pair]++
		now += random.ExpFloat64()
		calls[i] = Call{At: now, Ledger: int32(2*pair + side), Transfer: kind < l.Transfers}
	}
	return calls
}

// Place returns the host of each ledger. It stands for the balancer, and uses the rendezvous hashing of package horde. That
// compares each ledger with each host, so hosts and ledgers form groups with at most the jobs and nodes of one hub.
func (l Load) Place() []int32 {
	groups := min(l.Hosts, max((l.Ledgers-1)/horde.MostJobs, (l.Hosts-1)/horde.MostNodes)+1)
	placed := make([]int32, l.Ledgers)
	for g := range groups {
		var members []horde.Member
		hosts := map[objectstore.Account]int32{}
		for h := g; h < l.Hosts; h += groups {
			m := horde.Member{Account: objectstore.Account(strconv.Itoa(h)), State: horde.In, Store: math.MaxInt32}
			members, hosts[m.Account] = append(members, m), int32(h)
		}
		var jobs []horde.Job
		for i := g; i < l.Ledgers; i += groups {
			jobs = append(jobs, horde.Job{Ledger: sha256.Sum256(fmt.Append(nil, l.Seed, " ", i)), Since: int64(i), Bytes: 1, Copies: 1})
		}
		where := horde.Place(members, jobs)
		for _, j := range jobs {
			placed[j.Since] = hosts[where[j.Ledger][0]]
		}
	}
	return placed
}

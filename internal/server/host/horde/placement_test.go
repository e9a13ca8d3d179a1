package horde

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/objectstore"
)

// tenNodes returns ten nodes of five owners, of which the last two are twice as large, and 1,000 jobs.
func tenNodes(copies int) (members []Member, jobs []Job) {
	for i := range 10 {
		members = append(members, Member{Account: objectstore.Account(fmt.Sprint("node", i)), Owner: fmt.Sprint(i / 2), State: In, Store: 1e12 * int64(1+i/8)})
	}
	for i := range 1000 {
		jobs = append(jobs, Job{Ledger: sha256.Sum256(fmt.Append(nil, i)), Since: int64(i / 3), Bytes: 1e8, Copies: copies})
	}
	return members, jobs
}

func shares(p Placement) map[objectstore.Account]int {
	n := map[objectstore.Account]int{}
	for _, list := range p {
		for _, a := range list {
			n[a]++
		}
	}
	return n
}

// onlyItsJobsMove checks that the other nodes keep all that they had, and that each ledger keeps its number of copies.
func onlyItsJobsMove(t *testing.T, before, after Placement, gone objectstore.Account) {
	t.Helper()
	for id, was := range before {
		is := after[id]
		stays := slices.DeleteFunc(slices.Clone(was), func(a objectstore.Account) bool { return a == gone })
		if len(is) != len(was) || slices.Contains(is, gone) || slices.ContainsFunc(stays, func(a objectstore.Account) bool { return !slices.Contains(is, a) }) ||
			len(stays) == len(was) && !slices.Equal(is, was) {
			t.Fatalf("%s has left, and ledger %s moved from %v to %v", gone, id.Short(), was, is)
		}
	}
}

func TestOnlyItsJobsMove(t *testing.T) {
	for _, copies := range []int{3, 7} { // with 7, some owners have two copies
		members, jobs := tenNodes(copies)
		before := Place(members, jobs)
		for i, m := range members {
			onlyItsJobsMove(t, before, Place(slices.Delete(slices.Clone(members), i, i+1), jobs), m.Account)
		}
		for id, list := range before {
			owners := map[string]bool{}
			for _, a := range list {
				owners[Tables{Members: members}.Member(a).Owner] = true
			}
			if len(list) != copies || len(owners) != min(copies, 5) {
				t.Fatalf("ledger %s is on %v", id.Short(), list)
			}
		}
	}
}

func TestSharesFollowTheDisks(t *testing.T) {
	members, jobs := tenNodes(1)
	has := shares(Place(members, jobs))
	for _, m := range members {
		if fair := float64(m.Store) / 12e12 * 1000; math.Abs(float64(has[m.Account])-fair) > 3*math.Sqrt(fair) {
			t.Errorf("%s has %d jobs, and %.0f are its share", m.Account, has[m.Account], fair)
		}
	}
}

func TestFullNodesAndNamedNodes(t *testing.T) {
	members, jobs := tenNodes(3)
	for i := range members {
		members[i].Store = 250 * jobs[0].Bytes
	}
	members[0].State, jobs[0].Nodes = Out, []objectstore.Account{"node0", "node3"}
	placed := Place(members, jobs)
	for a, n := range shares(placed) {
		if n != 250 || a == "node0" {
			t.Errorf("%s has %d jobs", a, n)
		}
	}
	if list := placed[jobs[0].Ledger]; !slices.Equal(list, jobs[0].Nodes[1:]) {
		t.Errorf("a private ledger is on %v", list)
	}
	for id, list := range Place(members, jobs[:600]) {
		if !slices.Equal(list, placed[id]) {
			t.Fatalf("newer jobs have moved ledger %s", id.Short())
		}
	}
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	random.Shuffle(len(jobs), func(i, j int) { jobs[i], jobs[j] = jobs[j], jobs[i] })
	random.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	if !maps.EqualFunc(placed, Place(members, jobs), slices.Equal) {
		t.Error("the order of the rows matters")
	}
}

// Nodes with different versions of the program must agree.
func TestGoldenPlacement(t *testing.T) {
	members, jobs := tenNodes(3)
	placed, sum := Place(members, jobs), sha256.New()
	for _, j := range jobs {
		fmt.Fprintln(sum, placed[j.Ledger])
	}
	if got := fmt.Sprintf("%.8x", sum.Sum(nil)); got != "9f7294f04a379ce6" {
		t.Error(got)
	}
	for _, x := range []uint64{0, 1, 12345, 1 << 63, 3 << 62, math.MaxUint64} {
		if got, want := float64(minusLog(x))/(1<<32), 64-math.Log2(float64(x|1)); math.Abs(got-want) > 1e-9 {
			t.Errorf("minusLog(%d) is %v, not %v", x, got, want)
		}
	}
}

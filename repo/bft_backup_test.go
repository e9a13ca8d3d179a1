package repo_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestAnOldFolderSignsNothingAgain: the machine of a producer comes back as it was before it signed some votes, and a call waits there
// in a round that it leads. Its memory of them may be missing, or old, and the folder may look as if nobody had copied it, as
// after the snapshot of a disk. It never signs two ballots that exclude each other.
func TestAnOldFolderSignsNothingAgain(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, x := range []struct {
		name   string
		before int // sales that the copy has
		same   bool
	}{
		{"a backup from before the first common block", 0, false},
		{"a snapshot from before the first common block", 0, true},
		{"a snapshot from later", 1, true},
	} {
		t.Run(x.name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				names := []string{"acme", "bolt", "cargo", "dock"}
				_, c, machines := gather(t, repo.Options{}, names...)
				w := &storms{council: c, machines: machines, names: names}
				leads := names[0] // round 1 of epoch 1
				for _, name := range names {
					if slices.Index(slices.Sorted(slices.Values(accountsOf(names...))), accountsOf(name)[0]) == 2 {
						leads = name
					}
				}
				var mu sync.Mutex
				var signed []simplex.Ballot
				c.mu.Lock()
				c.says = func(name string, message []byte) []byte {
					var m said
					if err := wire.Unmarshal(message, &m); err != nil {
						t.Error(err)
					}
					if m.Message == nil || name != leads {
						return message
					}
					mu.Lock()
					defer mu.Unlock()
					for _, v := range m.Message.Votes {
						if v.By != 2 || slices.Contains(signed, v.Ballot) {
							continue
						}
						if i := slices.IndexFunc(signed, func(b simplex.Ballot) bool { return simplex.Contradict(b, v.Ballot) }); i >= 0 {
							t.Errorf("%s has signed %v, and now %v", name, signed[i], v.Ballot)
						}
						signed = append(signed, v.Ballot)
					}
					return message
				}
				c.mu.Unlock()
				sell := func(at string) {
					t.Helper()
					if _, err := machines[at].Call(ctx, keyOf(at), sells(1)); err != nil {
						t.Fatalf("%s: %v", at, err)
					}
				}
				for range x.before {
					sell(leads)
				}
				old := machines[leads].killed()
				sell(leads)
				sell(leads)
				next := &story{T: t, key: old.key, dir: old.dir, o: old.o}
				if err := next.opens(next.o); err != nil {
					t.Fatal(err)
				}
				if _, err := next.Keep(next.askedBy(keyOf(leads), sells(5))); err != nil {
					t.Fatal(err)
				}
				if err := next.Close(); err != nil {
					t.Fatal(err)
				}
				c.mu.Lock()
				c.carry = func(_, to objectstore.Account, arrives func()) {
					if to == accountsOf(leads)[0] {
						time.Sleep(repo.RoundTime * 6 / 5) // it has time to make a block, or to skip a round, before it hears of the others
					}
					arrives()
				}
				c.mu.Unlock()
				w.restart(leads, old.dir, x.same)
				left := map[int]string{0: "93", 1: "92"}[x.before]
				c.stands(machines, left)
				mu.Lock()
				defer mu.Unlock()
				if len(signed) == 0 {
					t.Error("it has signed nothing at all")
				}
			})
		})
	}
}

// TestAnOldFolderVotesInTheNextHour, also if it has heard nothing since its start, and gets the block that ends its epoch
// together with later ones.
func TestAnOldFolderVotesInTheNextHour(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		names := []string{"acme", "bolt", "cargo", "dock"}
		s, c, machines := gather(t, repo.Options{}, names...)
		w := &storms{council: c, machines: machines, names: names}
		sell := func() { sure(machines["acme"].Call(ctx, keyOf("acme"), sells(1))) }
		sell()
		c.stands(machines, "99")
		w.restart("dock", machines["dock"].killed().dir, false)
		until(t, "dock only listens", func() bool { return sure(machines["dock"].Node(nil).ValidatorStatus(s.head("main").ID)).Listens })
		c.stops["dock"]()
		time.Sleep(time.Hour)
		sell()
		sell()
		c.sit("dock", machines["dock"])
		c.stands(machines, "97")
		c.stops["cargo"]()
		sell()
	})
}

// TestTwoOldFolders: two of four producers are restored in one hour. Nothing is final any more, and each of the four can tell who does
// not vote. The owner of one says that his folder is no old copy, and all go on.
func TestTwoOldFolders(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		names := []string{"acme", "bolt", "cargo", "dock"}
		_, c, machines := gather(t, repo.Options{}, names...)
		w := &storms{council: c, machines: machines, names: names}
		if _, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1)); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "99")
		for _, name := range []string{"cargo", "dock"} {
			w.restart(name, machines[name].killed().dir, false)
		}
		if _, err := machines["acme"].Keep(machines["acme"].askedBy(keyOf("acme"), sells(1))); err != nil {
			t.Fatal(err)
		}
		main := machines["acme"].head("main")
		says := func(name string, stopped bool, mute ...string) {
			until(t, name+" says who does not vote", func() bool {
				is, err := machines[name].Node(nil).ValidatorStatus(main.ID)
				if err != nil {
					t.Fatal(err)
				}
				want := accountsOf(mute...)
				return is.Stopped == stopped && len(is.Mute) == len(want) && !slices.ContainsFunc(want, func(a objectstore.Account) bool { return !slices.Contains(is.Mute, a) })
			})
		}
		for _, name := range names {
			says(name, true, "cargo", "dock")
		}
		c.stops["cargo"]()
		if _, _, err := machines["cargo"].RestoreHead("main"); err != nil {
			t.Fatal(err)
		}
		c.sit("cargo", machines["cargo"])
		c.stands(machines, "98")
		says("acme", false, "dock")
	})
}

package repo_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestWhoIsSilent: the others wait once for a producer that has stopped, and name it, also after the branch has come to rest.
// When a second one stops, they say that nothing becomes final. A pause alone makes nobody silent.
func TestWhoIsSilent(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		sell := func(n int) (slow int) {
			t.Helper()
			for range n {
				began := time.Now()
				if _, err := acme.Call(ctx, keyOf("acme"), sells(1)); err != nil {
					t.Fatal(err)
				}
				if time.Since(began) >= repo.RoundTime {
					slow++
				}
			}
			return slow
		}
		says := func(stopped bool, silent ...string) *repo.ValidatorStatus {
			t.Helper()
			is := sure(acme.Node(nil).ValidatorStatus(s.head("main").ID))
			if is.Stopped != stopped || !slices.Equal(slices.Sorted(slices.Values(is.Silent)), slices.Sorted(slices.Values(accountsOf(silent...)))) {
				t.Errorf("silent should be %v, but acme says %+v", silent, is)
			}
			return is
		}
		sell(1)
		time.Sleep(time.Minute)
		sure(acme.Keep(acme.askedBy(keyOf("acme"), sells(1))))
		time.Sleep(latency / 2)
		says(false)

		c.stops["dock"]()
		if slow := sell(12); slow != 1 {
			t.Errorf("%d of 12 calls have waited for dock", slow)
		}
		time.Sleep(time.Minute)
		is := says(false, "dock")
		for i, account := range is.Members {
			if late := is.Missed[i] > 0; late != (account == accountsOf("dock")[0]) {
				t.Errorf("missed turns: %v of %v", is.Missed, is.Members)
			}
		}

		c.stops["cargo"]()
		if _, err := acme.Call(ctx, keyOf("acme"), sells(1)); code(err) != "AG0808" {
			t.Errorf("a call with two of four: %v", err)
		}
		says(true, "cargo", "dock")
		c.sit("cargo", machines["cargo"])
		c.sit("dock", machines["dock"])
		c.stands(machines, "85")
		if slow := sell(4); slow > 0 {
			t.Errorf("%d calls were slow although all are back", slow)
		}
		says(false)
	})
}

// TestVotesStayAtHome: no copy of a producer's ledger gets what the producer remembers of its ballots.
func TestVotesStayAtHome(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		sure(acme.Call(ctx, keyOf("acme"), sells(1)))
		copied, _ := s.clone(keyOf("acme"), s.asks(acme.serveAs(keyOf("acme")), keyOf("acme")), full)
		name := "vote/" + s.head("main").ID.String()
		sure(acme.Store().Ref(name))
		if _, err := copied.Store().Ref(name); !errors.Is(err, objectstore.ErrNotFound) {
			t.Errorf("the clone has the votes: %v", err)
		}
	})
}

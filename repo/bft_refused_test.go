package repo_test

import (
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// TestAStandbyHearsARefusal: a call that no producer can run is refused soon also where it came to a stand-by, or to a
// producer who only listens, because his folder is a copy. Neither of them ever leads a round.
func TestAStandbyHearsARefusal(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		names := []string{"acme", "bolt", "cargo", "dock"}
		s, c, machines := gather(t, repo.Options{}, names...)
		s.grant(dd.Writer, "main", "echo")
		s.grant(dd.Producer, "main", "echo")
		s.protect("main", ledger.Protection{Council: accountsOf(names...), Standbys: accountsOf("echo")})
		at := s.serve()
		machines["echo"], _ = s.clone(keyOf("echo"), s.asks(at, keyOf("echo")), full)
		for _, name := range names {
			machines[name].fetch(s.asks(at, keyOf(name)))
		}
		c.sit("echo", machines["echo"])
		machines["echo"].follows(keyOf("echo"), machines["acme"].serveAs(keyOf("acme")))
		order := sells(7)
		order.IdempotencyKey = "order 12"
		if _, err := machines["acme"].Call(ctx, keyOf("bolt"), order); err != nil {
			t.Fatal(err)
		}
		c.stands(machines, "93")
		w := &storms{council: c, machines: machines, names: names}
		w.restart("dock", machines["dock"].killed().dir, false)
		order.Args = args{"sku": "tea", "n": int64(8)}
		for _, name := range []string{"echo", "dock"} {
			begun := time.Now()
			if _, err := machines[name].Call(ctx, keyOf("bolt"), order); code(err) != "AG0434" || time.Since(begun) > 10*time.Second {
				t.Errorf("another order with the key at %s: after %v, %v", name, time.Since(begun), err)
			}
		}
		c.stands(machines, "93")
	})
}

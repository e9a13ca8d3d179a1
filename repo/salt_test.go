package repo_test

import (
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TestOneSaltForTwoCalls: signers choose salts. A call that failed on main hides no
// payment with the same salt that came there by cell, whichever of the two expires first.
func TestOneSaltForTwoCalls(t *testing.T) {
	tier.Slow(t)
	for _, c := range []struct {
		what  string
		life  time.Duration // of the call that fails
		keyed bool
	}{{"sooner", day, false}, {"at once", 90 * day, false}, {"later", 95 * day, false}, {"never", day, true}} {
		t.Run(c.what, func(t *testing.T) {
			l := newLater(t, 931)
			l.branch("eu", "us")
			signed := func(n int64, life time.Duration) sqlcontract.Transaction {
				tx, err := sqlcontract.New(sqlcontract.Request{Kind: sqlcontract.KindCall, Ledger: l.Ledger().ID(), Contract: "bank", Action: "pay", Account: keys.Account(l.key),
					Args: args{"a": int64(1), "b": int64(2), "n": n}, Salt: objectstore.Hash{7}, Keyed: c.keyed, Created: l.now, Expiry: l.now.Add(life)}, l.key, nil)
				if err != nil {
					t.Fatal(err)
				}
				return tx
			}
			fails, pays := signed(1000, c.life), signed(10, 90*day)
			submit := func(branch string, tx sqlcontract.Transaction, ran bool) {
				t.Helper()
				if a, err := l.Submit(ctx, l.key, branch, []sqlcontract.Transaction{tx}); err != nil || (a[0].Err == nil) != ran {
					t.Errorf("%s: %+v %v", branch, a, err)
				}
			}
			submit("main", fails, true)
			submit("eu", pays, true)
			submit("us", pays, true)
			l.merge("eu", "main", byCell)
			l.has("main", "90 10 0")
			l.now = l.now.Add(3 * day)
			submit("main", pays, false)
			if m := l.merge("us", "main", byReplay); len(m.Verdicts) > 0 {
				t.Errorf("it has run, and a merge says: %+v", m.Verdicts)
			}
			l.has("main", "90 10 0")
			l.verify()
		})
	}
}

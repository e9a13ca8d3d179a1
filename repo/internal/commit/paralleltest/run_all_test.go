package paralleltest

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A block that repeats a call, has an undecided one or exceeds its budget must fail at the same call as in serial execution.
func TestParallelExecutionRefusesWhatSerialExecutionRefuses(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	for dialect := 1; dialect <= 2; dialect++ {
		w := newWorld(t, dialect)
		l, head := w.Ledger(), w.block(w.head())
		tree := must(l.TreeOf(head.State))
		defer tree.Close()
		outcome := func(run func(*sqlcontract.Session) error) string {
			s := must(tree.Begin(sqlcontract.Block{Branch: head.Branch, Number: 9, Time: head.Time, Engine: head.Engine, Margin: 1}))
			defer s.Rollback()
			if err := run(s); err != nil {
				return fmt.Sprint(s.Len(), err)
			}
			sealed := must(s.Seal())
			return fmt.Sprint(sealed.State, sealed.Receipts, sealed.Changes, s.Effort(), s.DependsOnPlan())
		}
		for range 100 {
			txs := w.randomBlock(random)
			l.Engine().SetBudget(1000+random.Uint64N(5000), sqlcontract.BlockBytes)
			parallel := outcome(func(s *sqlcontract.Session) error { _, err := s.RunAll(txs); return err })
			serial := outcome(func(s *sqlcontract.Session) (err error) {
				for i := 0; i < len(txs) && err == nil; i++ {
					_, err = s.Run(txs[i])
				}
				return err
			})
			if parallel != serial {
				t.Fatalf("dialect %d\nparallel: %s\nserial:   %s", dialect, parallel, serial)
			}
		}
	}
}

func (w world) randomBlock(random *rand.Rand) (txs []sqlcontract.VerifiedTransaction) {
	l := w.Ledger()
	for range 12 {
		c := call([]string{"north", "south", "relay"}[random.IntN(3)], "bump", random.IntN(100))
		switch random.IntN(50) {
		case 0:
			c.Action = "grind"
		case 1:
			c.Contract, c.Action = "relay", "pass"
		case 2:
			c.Contract = "missing"
		case 3:
			txs = append(txs, txs[:min(1, len(txs))]...)
		}
		txs = append(txs, must(l.Verifier().Sign(sqlcontract.Request{Kind: sqlcontract.KindCall, Ledger: l.ID(), Contract: c.Contract, Action: c.Action, Args: c.Args,
			GasLimit: 1000, Account: keys.Account(w.key), Created: l.Now()}, w.key, nil)))
	}
	return txs
}

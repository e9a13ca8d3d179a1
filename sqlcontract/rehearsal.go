package sqlcontract

import (
	"errors"
	"fmt"
	"math"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Rehearsal runs the transactions of several blocks to see what they would do. It makes no blocks, and nothing of it can be
// stored. One goroutine may use it.
type Rehearsal struct{ s *Session }

// Rehearse begins a rehearsal on the state b.Parent. End or Close the rehearsal.
func (t *Tree) Rehearse(b Block) (*Rehearsal, error) {
	s, err := t.Begin(b)
	if err != nil {
		return nil, err
	}
	s.rehearsed = true
	r := &Rehearsal{s}
	r.Next(b)
	return r, nil
}

// Next makes the following transactions run as part of block b. Rehearsed blocks have no limit on gas or bytes.
func (r *Rehearsal) Next(b Block) {
	r.s.mu.Lock()
	defer r.s.mu.Unlock()
	r.s.block, r.s.done, r.s.libraries = b, nil, libraries{}
	r.s.tally = tally{gas: math.MaxUint64, bytes: math.MaxUint64}
}

// Deploy deploys a contract without a signature. q must have been completed by Engine.Complete for the contract's owner.
func (r *Rehearsal) Deploy(q Request) (Receipt, error) {
	tx, err := (&Verifier{ledger: q.Ledger}).unsigned(q, nil)
	if err != nil {
		return Receipt{}, err
	}
	return r.s.Run(tx)
}

// Run runs a transaction. If it is the patch of a merge by cell, it sets the rows to the values that they got in that merge:
// changes are those of the patch.
func (r *Rehearsal) Run(tx VerifiedTransaction, changes []RowChange) (Receipt, error) {
	if !tx.header.OfMerge() {
		return r.s.Run(tx)
	}
	rows := make([]RowChange, 0, len(changes))
	r.s.mu.Lock()
	for _, c := range WithoutDerived(changes) {
		now, _, err := r.s.get(c.Key)
		if err != nil {
			r.s.mu.Unlock()
			return Receipt{}, err
		}
		if c.Old = now; !SameValue(c.Old, c.New) {
			rows = append(rows, c)
		}
	}
	r.s.mu.Unlock()
	violations, err := r.s.Patch(tx, rows, nil)
	if err == nil && len(violations) > 0 {
		err = fmt.Errorf("the rows of the merge break a rule: %s %s", violations[0].Code, violations[0].Text)
	}
	receipt, _ := r.s.Last()
	return receipt, err
}

// Contract is Tree.Contract for the present state of the rehearsal.
func (r *Rehearsal) Contract(name string) (*Contract, objectstore.Account, int, error) {
	return r.s.Contract(name)
}

// Deployed is Tree.Deployed for the present state of the rehearsal.
func (r *Rehearsal) Deployed(name string, number int) (*Contract, error) {
	return r.s.Deployed(name, number)
}

// End ends the rehearsal and gives the state to which it led.
func (r *Rehearsal) End() (Snapshot, error) {
	r.s.mu.Lock()
	state, err := r.s.next()
	err = errors.Join(err, r.s.compareAll())
	r.s.mu.Unlock()
	if err != nil {
		return Snapshot{}, fmt.Errorf("ending a rehearsal: %w", err)
	}
	return Snapshot{r.s.tree.engine, state}, r.s.Rollback()
}

// Close ends the rehearsal. After End it does nothing.
func (r *Rehearsal) Close() error { return r.s.Rollback() }

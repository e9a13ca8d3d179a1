package repo

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Row changes do not say which rows their transaction has read. So on a branch or in a clone, a transaction that is signed as row changes
// is serializable only among the local ones: a merge or a push cannot tell whether it would still do the same.

// RequireReplay makes Commit fail (AG0445) if the transaction depends on stored rows, and a later merge or push could not check that.
// Call it before the first statement. It has no effect on the main branch of its producer, where the commit is the last check.
func (t *Transaction) RequireReplay() { t.needsReplay = true }

// dependsOnRows reports whether stored rows may decide what a statement writes.
func (s statement) dependsOnRows() bool {
	_, inserts := s.insertedTable()
	return !inserts || s.readsRows()
}

// checkQueriesReplay fails if the transaction needs a replay, and has a query that is not signed.
func (t *Transaction) checkQueriesReplay(r *Repository) error {
	if !t.needsReplay || t.unsigned == "" {
		return nil
	}
	return t.refuseUnlessFinal(r, "cannot repeat its query "+t.unsigned)
}

// checkWritesReplay fails if the transaction needs a replay, and would sign row changes that depend on stored rows.
func (t *Transaction) checkWritesReplay(r *Repository) error {
	if !t.needsReplay {
		return nil
	}
	for _, p := range t.parts {
		isSignedAsRows := p.deploys == nil && !t.signsText(p)
		if !isSignedAsRows || !t.sawRows && !p.dependsOnRows {
			continue
		}
		if p.onceOnly != "" {
			return t.refuseUnlessFinal(r, "cannot repeat its statement "+p.onceOnly)
		}
		return t.refuseUnlessFinal(r, "cannot repeat its statements as one call")
	}
	return nil
}

// refuseUnlessFinal returns the error for a transaction that cannot be replayed, unless it needs no merge and no push to reach main.
func (t *Transaction) refuseUnlessFinal(r *Repository, why string) error {
	isFinal, err := t.isFinalHere(r)
	if err != nil || isFinal {
		return err
	}
	next := fmt.Sprintf("On a branch or in a clone, use one contract, at most %d statements, and only the functions of contracts: "+
		"for example CURRENT_TIMESTAMP, || and sum in place of datetime, printf and avg. "+
		"To sign only the changed rows, without that check, use BeginTx.", maxSteps)
	return fault.New(fault.NotInTransaction, next,
		"nothing was committed, because a merge or a sync must check what this transaction has read, and %s", why)
}

// isFinalHere reports whether the transaction runs on main, and its commit goes to no other replica.
func (t *Transaction) isFinalHere(r *Repository) (bool, error) {
	if t.target.Name != branch.Main {
		return false, nil
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	by := signer{r: r, identity: identity{account: t.who}, record: t.target}
	by.sealer, err = r.producerOf(state, by.record, by.identity)
	if err != nil {
		return false, err
	}
	to, err := by.destination(atOnce)
	return to == toOwnBlock, err
}

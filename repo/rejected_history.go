package repo

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
)

// acceptedHistory says that a directory block rejects nothing in the history of a block. Descendants of that block were made or
// verified under the same directory block.
type acceptedHistory struct{ directory, block objectstore.Hash }

// checkHistory fails if the directory has made a block in the history of head invalid. No other replica would take a block that
// builds on it.
func (r *Repository) checkHistory(state dd.State, rec branch.Record, head objectstore.Hash) error {
	known, _, err := state.Branch(rec.ID)
	if err != nil || known.Protection == nil && !state.AnyRevoked() {
		return err
	}
	if checked, ok := opaque.MemoOf(&r.accepted).Get(rec.ID); ok && checked.directory == state.Block().ID {
		descends, err := ledger.OnLine(r.ledger.History(), checked.block, head)
		if err != nil || descends {
			return err
		}
	}

	rejected, err := audit.FirstRejected(r.ledger, state, rec, head)
	if err != nil {
		return err
	}
	if rejected != nil {
		return fault.New(fault.Of(rejected.Cause).ID, audit.RepairAdvice(r.ledger, known, head, rejected.Cause),
			"branch %s takes no more blocks, because the directory rejects its block #%d %s: %w",
			rec.Name, rejected.Block.Number, rejected.Block.ID.Short(), rejected.Cause)
	}
	opaque.MemoOf(&r.accepted).Put(rec.ID, acceptedHistory{state.Block().ID, head})
	return nil
}

// checkProducedHistories is checkHistory for the registered branches whose blocks one of the accounts makes.
func (r *Repository) checkProducedHistories(accounts []objectstore.Account) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	registered, err := state.Branches()
	if err != nil {
		return err
	}

	for _, known := range registered {
		if !known.MadeBy(accounts...) {
			continue
		}
		head, err := branch.Head(r.ledger.Store(), known.ID)
		if err != nil {
			return err
		}
		if head.IsZero() { // the branch is not in this replica
			continue
		}
		if err := r.checkHistory(state, branch.Record{ID: known.ID, Name: branch.Name(known.Name)}, head); err != nil {
			return err
		}
	}
	return nil
}

package incoming

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The originals of a revert are the transactions that it undoes. They need not be among the steps, because an earlier merge may have decided
// about them, or a cherry-pick may name the revert alone. This file finds them by what the revert's signer has recorded.

// IsCall tells whether a step calls a hand-written action.
func (step *Step) IsCall() bool {
	h := step.Header
	return step.Class == Action && h.Kind == sqlcontract.KindCall && !h.HasRowChanges() && !sqlcontract.IsSystem(h.Contract)
}

// DeclaresUndo tells whether a step says that it is a revert or a restore.
func (step *Step) DeclaresUndo() bool { return step.Header.IsRevert() || step.Claims.Undoes() }

// Originals returns the transactions that a revert names, or the calls whose rows a restore resets. areAll tells that it undoes nothing else.
func (w *Work) Originals(revert *Step) (originals []*Step, areAll bool, err error) {
	if !revert.Claims.Restores.IsZero() {
		originals, err = w.restoredCalls(revert)
		return originals, false, err
	}
	named := revert.Header.TakenBack()
	if len(named) == 0 {
		named = revert.Claims.Reverts
	}
	if len(named) > 1 { // the first id is that of a block
		named = named[1:]
	}

	for _, id := range named {
		original, err := w.stepAt(id, revert.Block)
		if unlessUnavailable(err) != nil {
			return nil, false, err
		}
		if original != nil {
			originals = append(originals, original)
		}
	}
	return originals, len(named) > 0 && len(originals) == len(named), nil
}

// stepAt returns the step of a transaction, or a stored step if it is only in effect at a block. Otherwise the result is nil.
func (w *Work) stepAt(id, head objectstore.Hash) (*Step, error) {
	if step := w.Steps[id]; step != nil {
		return step, nil
	}
	ran, position, err := w.past.ExecutionAt(id, head)
	if err != nil || ran.IsZero() {
		return nil, err
	}
	block, err := w.past.History.Read(ran)
	if err != nil {
		return nil, err
	}
	entry, err := w.entryAt(block, position)
	if err != nil {
		return nil, err
	}
	h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
	if err != nil {
		return nil, err
	}
	return w.StoredStep(facts.Location{Block: ran, Position: position}, id, h), nil
}

// restoredCalls returns the calls after the restored block that share a row with a restore. It returns none if that history is unavailable.
func (w *Work) restoredCalls(restore *Step) ([]*Step, error) {
	kind, _, err := w.past.Store.Get(restore.Claims.Restores)
	if err != nil || kind != objectstore.KindBlock {
		return nil, unlessUnavailable(err)
	}
	entries, err := history.NewEntries(w.past.History, restore.Block, restore.Claims.Restores)
	if err != nil {
		return nil, unlessUnavailable(err)
	}

	var calls []*Step
	for _, entry := range entries {
		id := entry.Transaction.ID()
		if id == restore.ID {
			break
		}
		step := w.Steps[id]
		if step == nil {
			h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
			if err != nil {
				return nil, err
			}
			step = w.StoredStep(facts.Location{Block: entry.Block, Position: entry.Position}, id, h)
		}
		calls = append(calls, step)
	}
	calls = slices.DeleteFunc(calls, func(step *Step) bool { return !step.IsCall() })
	calls, err = w.sharingRows(calls, []*Step{restore})
	return calls, unlessUnavailable(err)
}

// unlessUnavailable drops the error of history that this replica lacks.
func unlessUnavailable(err error) error {
	if history.IsUnavailable(err) {
		return nil
	}
	return err
}

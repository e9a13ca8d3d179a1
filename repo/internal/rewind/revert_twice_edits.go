package rewind

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Row changes that revert a sum name what they revert, as a patch does (sqlcontract.Header.Undoes). The index of reverts has only patches,
// and released programs rely on that. So a revert of sums reads the later blocks to find such row changes.

// An undoingEdit is a transaction with row changes that revert a sum.
type undoingEdit struct {
	id, block objectstore.Hash
	undoes    map[objectstore.Hash]bool
}

// checkNotUndone is CheckNotReverted for the reverts that were signed as row changes.
func (on Target) checkNotUndone(named objectstore.Hash, of Range, p *Plan) error {
	hasWriters := func(t *table) bool { return t.setsSums() && len(t.contract.Writers) > 0 }
	if !slices.ContainsFunc(p.tables, hasWriters) {
		return nil
	}
	past := on.Ledger.PastOf(on.Head.ID)
	edits, err := on.undoingEditsAfter(past, of.Since.ID)
	if err != nil {
		return err
	}
	if edits, err = inForce(past, edits); err != nil {
		return err
	}

	reverted := slicesx.Set(p.TakesBack)
	for _, e := range edits {
		overlaps := slices.ContainsFunc(p.TakesBack, func(id objectstore.Hash) bool { return e.undoes[id] })
		if overlaps && !reverted[e.id] {
			return alreadyRevertedError(named, e.id, e.block)
		}
	}
	return nil
}

// undoingEditsAfter returns the undoing edits that have taken effect on the branch after a block, the oldest first.
func (on Target) undoingEditsAfter(past *merge.Past, since objectstore.Hash) (edits []undoingEdit, err error) {
	blocks, err := on.Ledger.History().Only(on.Head.ID, since)
	if err != nil {
		return nil, err
	}
	for _, id := range blocks {
		b, err := on.Ledger.History().Read(id)
		if err != nil {
			return nil, err
		}
		bodies, receipts, err := on.Ledger.Bodies(b)
		if err != nil {
			return nil, err
		}

		for i, t := range bodies {
			undoes := t.Header.Undoes()
			if undoes == nil || receipts[i].Status != sqlcontract.StatusOK {
				continue
			}
			ranIn, _, err := past.Execution(t.Id)
			if err != nil {
				return nil, err
			}
			if ranIn == id {
				edits = append(edits, undoingEdit{id: t.Id, block: id, undoes: slicesx.Set(undoes)})
			}
		}
	}
	return edits, nil
}

// inForce returns those of the edits that were not reverted themselves, by a patch or by a later edit. It begins with the newest.
func inForce(past *merge.Past, edits []undoingEdit) (holding []undoingEdit, err error) {
	for _, e := range slices.Backward(edits) {
		patch, err := past.AlreadyReverted([]objectstore.Hash{e.id})
		if err != nil {
			return nil, err
		}
		isUndone := slices.ContainsFunc(holding, func(later undoingEdit) bool { return later.undoes[e.id] })
		if patch.IsZero() && !isUndone {
			holding = append(holding, e)
		}
	}
	return holding, nil
}

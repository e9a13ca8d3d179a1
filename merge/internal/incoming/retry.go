package incoming

import (
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A cherry-pick can run a transaction that its branch has excluded before, but a merge block cannot: it skips every transaction on which
// the target has a verdict. If the retry has to pass through a merge, the plan adopts it, so that it arrives with another id.

// IsRetry tells whether a transaction with a status on the target is such a retry.
func (w *Work) IsRetry(s *sqlcontract.Session, pick model.Pick, status sqlcontract.Status) (bool, error) {
	if status != sqlcontract.StatusExcluded || !s.MergesSchemas() || w.terms.FirstRelease || pick.Transaction.Header().OfMerge() {
		return false, nil
	}
	if w.terms.Source.IsZero() {
		return w.terms.IsBeside, nil
	}

	hasSeen, err := w.hasSeenExclusion(pick)
	if err != nil || !hasSeen {
		return false, err
	}
	repeats, err := w.past.HasChangeOf(pick)
	return !repeats, err
}

// hasSeenExclusion tells whether a block of the target has excluded a transaction, and the source has run it after that block.
func (w *Work) hasSeenExclusion(pick model.Pick) (bool, error) {
	call, err := w.past.Call(pick.Transaction.ID())
	if err != nil {
		return false, err
	}
	for block, e := range call.Places {
		if e.Status != sqlcontract.StatusExcluded {
			continue
		}
		isOnTarget, err := w.past.History.IsAncestor(block, w.past.Target)
		if err != nil {
			return false, history.Lacking(err)
		}
		isSeen, err := w.past.History.IsAncestor(block, pick.Block)
		if err != nil {
			return false, history.Lacking(err)
		}
		if isOnTarget && isSeen {
			return true, nil
		}
	}
	return false, nil
}

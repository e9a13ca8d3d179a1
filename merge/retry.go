package merge

import (
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A cherry-pick can run a transaction that its branch has excluded before, but a merge block cannot: it skips every transaction on which
// the target has a verdict. If the retry has to pass through a merge, the plan adopts it, so that it arrives with another id.

// isRetry tells whether a transaction with a status on the target is such a retry.
func (j *judge) isRetry(s *sqlcontract.Session, pick Pick, status sqlcontract.Status) (bool, error) {
	if status != sqlcontract.StatusExcluded || !s.MergesSchemas() || j.terms.FirstRelease || pick.Transaction.Header().OfMerge() {
		return false, nil
	}
	if j.terms.Source.IsZero() {
		return j.terms.IsBeside, nil
	}

	hasSeen, err := j.hasSeenExclusion(pick)
	if err != nil || !hasSeen {
		return false, err
	}
	repeats, err := j.hasChangeOf(pick)
	return !repeats, err
}

// hasSeenExclusion tells whether a block of the target has excluded a transaction, and the source has run it after that block.
func (j *judge) hasSeenExclusion(pick Pick) (bool, error) {
	call, err := j.call(pick.Transaction.ID())
	if err != nil {
		return false, err
	}
	for block, e := range call.places {
		if e.status != sqlcontract.StatusExcluded {
			continue
		}
		isOnTarget, err := j.History.IsAncestor(block, j.Target)
		if err != nil {
			return false, lacking(err)
		}
		isSeen, err := j.History.IsAncestor(block, pick.Block)
		if err != nil {
			return false, lacking(err)
		}
		if isOnTarget && isSeen {
			return true, nil
		}
	}
	return false, nil
}

// observeStatus notes whether a transaction of the source is a retry. The planner may be nil.
func (p *Planner) observeStatus(s *sqlcontract.Session, pick Pick, status sqlcontract.Status) error {
	if p == nil || p.hasRetry {
		return nil
	}
	var err error
	p.hasRetry, err = p.judge.isRetry(s, pick, status)
	return err
}

package repo

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A waiting edit names the earlier transactions that it needs, see merge.Guard.Prepare. This file has the producer's side, which holds however
// long the edit has travelled since its plan. For the sender's side, see push_needs.go.

// checkNeeds refuses a transaction unless all that it needs has succeeded, in this block or before.
func (d *draft) checkNeeds(t sqlcontract.VerifiedTransaction) error {
	if d.ignoresNeeds || d.r.allowChanged {
		return nil
	}
	needs, err := t.Header().Needs()
	if err != nil {
		return ruleError{err}
	}

	for _, need := range needs {
		id, status, _, err := d.Session().Seen(need)
		if err != nil {
			return err
		}
		switch status {
		case sqlcontract.StatusOK:
		case 0:
			return ruleError{needWaitsError(t.ID(), "an earlier change that has not run")}
		default:
			return ruleError{strandedError(t.ID(), waiting.FailedChange(id))}
		}
	}
	return nil
}

// lacksNeeded reports whether an edit was refused because a change that it needs has not taken effect.
func lacksNeeded(err error) bool { return fault.Is(err, fault.NeededChangeMissing) }

// needWaitsError is the error of an edit that needs a change which may still take effect.
func needWaitsError(edit objectstore.Hash, need string) error {
	return fault.New(fault.NeededChangeMissing, "It stays in its clone. Finish or drop that change, and run: aergo push. To give this edit up: aergo request drop "+edit.Short(),
		"the edit depends on %s", need)
}

// strandedError is the error of an edit that needs a change which will never take effect.
func strandedError(edit objectstore.Hash, need string) error {
	return fault.New(fault.NeededChangeMissing, "It stays in its clone. If it is still right on the present rows: aergo request redo "+edit.Short()+". To give it up: aergo request drop "+edit.Short(),
		"the edit depends on %s", need)
}

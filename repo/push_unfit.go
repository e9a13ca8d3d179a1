package repo

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A plan judges only the commits that run on their base. This file finds one that runs neither there nor on the head, and so would wait
// for ever. It has the old and the new values of its rows, so its cells can still be set.

// findUnfitCommit returns such a step among the work on the head, or nil. It looks only at the first commit of each plain database, because
// a later one is planned when those before it have arrived.
func (r *Repository) findUnfitCommit(rec branch.Record, work draftedWork, verdicts []ledger.Verdict) (*stuckCommit, error) {
	bases, err := waiting.BasesOf(r.ledger, work.steps, rec.ID, work.onto)
	if err != nil {
		return nil, err
	}
	hasVerdict := map[objectstore.Hash]bool{}
	for _, v := range verdicts {
		hasVerdict[v.Transaction] = true
	}

	isMet := map[string]bool{} // by contract
	for i, step := range work.steps {
		h, err := sqlcontract.DecodeHeader(step.Transactions[0].Data)
		if err != nil {
			return nil, err
		}
		isFirst := !isMet[h.Contract]
		isMet[h.Contract] = true
		isUnplanned := bases[i] != work.onto && !hasVerdict[step.ID]
		if !isFirst || !isUnplanned || !h.HasRowChanges() || len(step.Transactions) > 1 {
			continue
		}

		stuck, err := r.checkFits(rec, work.onto, step)
		if err != nil {
			return nil, err
		}
		if stuck != nil {
			stuck.position = i
			return stuck, nil
		}
	}
	return nil, nil
}

// checkFits returns a step of one transaction as stuck if it is a commit that finds other rows on the head.
func (r *Repository) checkFits(rec branch.Record, head objectstore.Hash, step request.Step) (*stuckCommit, error) {
	t, err := r.ledger.Verifier().Verify(step.Transactions[0])
	if err != nil {
		return nil, err
	}
	isPlain, err := waiting.IsPlainAt(r.ledger, head, t.Header().Contract)
	if err != nil || !isPlain {
		return nil, err
	}
	findsOtherRows, err := r.findsOtherRows(rec, head, t)
	if err != nil || !findsOtherRows {
		return nil, err
	}

	stuck := &stuckCommit{Step: step, kind: merge.Overwritten, reason: "was made on other rows than " + string(rec.Name) + " has, as while a conflict hides an earlier write"}
	stuck.refitted, err = waiting.RefitRows(r.ledger, head, t)
	if errors.Is(err, waiting.ErrNoRefit) {
		stuck.kind, err = merge.Omitted, nil
	}
	return stuck, err
}

// findsOtherRows tells whether row changes fail on a block because its rows are not their old ones.
func (r *Repository) findsOtherRows(rec branch.Record, block objectstore.Hash, t sqlcontract.VerifiedTransaction) (bool, error) {
	d, err := r.beginTrial(rec, block)
	if err != nil {
		return false, err
	}
	defer d.Abort()
	d.ignoresNeeds = true

	receipt, err := d.runSigned(t)
	if err != nil && !isNotAdmitted(err) {
		return false, err
	}
	return fault.Is(err, fault.SerializationFailure) || receipt.Code == fault.SerializationFailure, nil
}

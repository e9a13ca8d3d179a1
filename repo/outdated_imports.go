package repo

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The call of an import sets whole rows. If a fetch brings other cells of these rows while it waits, the present hides them. Another import
// would copy the hidden cells' old values, and count as made on the new head, so no plan would find the loss. This file finds such outdated
// imports, and merges them before their push.

// CheckWaitingImports fails with AG0750 if an import waits here whose rows others have changed since it was made. [Repository.Present] does
// not show the right rows then. An empty branch means the current one, and an empty contract means all. Only a view of Ahead can fail so.
func (r *Repository) CheckWaitingImports(ctx context.Context, name, contract string) error {
	r = r.live()
	if err := r.admit(ctx); err != nil {
		return err
	}
	if !r.includePending {
		return nil
	}
	work, err := r.waitingWork([]string{name})
	if err != nil || len(work) == 0 {
		return err
	}

	outdated, err := r.findOutdatedImport(ctx, work[0], contract)
	if fault.Is(err, branch.ShallowCode) { // without the rows, this replica shows no waiting work
		return nil
	}
	if err != nil || outdated == "" {
		return err
	}
	return fault.New(fault.MeaningChanged, "Merge it first: aergo push, or without a server aergo request -o FILE. Then export the rows again.",
		"an import into %s waits in this clone, and others have changed its rows since, so the clone does not show them merged", outdated)
}

// MergeWaitingImports restates the waiting work of a key on a branch as a push would, so that [Repository.CheckWaitingImports] passes.
// It changes nothing if the work needs no restating, or if its author has to decide something.
func (r *Repository) MergeWaitingImports(ctx context.Context, key crypto.Signer, name string) (isMerged bool, err error) {
	r = r.live()
	if err := r.admitWrite(ctx, &name); err != nil {
		return false, err
	}
	release, err := r.outbox.takeTurn(ctx)
	if err != nil {
		return false, err
	}
	defer release()

	by, err := r.signer(key, name)
	if err != nil {
		return false, err
	}
	_, hasOpenConflicts, err := r.openPush(by)
	if err != nil || hasOpenConflicts {
		return false, err
	}
	plan, err := r.planWork(ctx, by, startMerge(MergeOptions{DryRun: true}))
	if err != nil || plan.Err != nil || !plan.restates {
		return false, err
	}

	plan, err = r.prepareWork(ctx, by)
	return err == nil && plan.Err == nil, err
}

// findOutdatedImport returns the contract of the first waiting import that does not fit the head any more, or "".
func (r *Repository) findOutdatedImport(ctx context.Context, work branchWork, contract string) (string, error) {
	isSuspect, err := r.importsOnOlderHeads(work, contract)
	if err != nil || len(isSuspect) == 0 {
		return "", err
	}
	d, err := r.beginTrial(work.record, work.Head)
	if err != nil {
		return "", err
	}
	defer d.Abort()
	d.ignoresNeeds, d.findsOutdated = true, true

	for _, step := range work.Steps {
		verified, invalid := r.ledger.Verifier().VerifyAll(step.Transactions)
		for i, t := range verified {
			if err := ctx.Err(); err != nil {
				return "", err
			}
			if invalid[i] != nil { // the producer refuses it
				continue
			}
			isOutdated, err := d.runsOutdated(t)
			if err != nil {
				return "", err
			}
			if isOutdated && isSuspect[t.ID()] {
				return t.Header().Contract, nil
			}
		}
	}
	return "", nil
}

// runsOutdated runs a waiting transaction in a trial, and reports whether it finds other rows than those for which it was made.
func (d *draft) runsOutdated(t sqlcontract.VerifiedTransaction) (bool, error) {
	before := len(d.Guard().Stopped)
	receipt, err := d.runSigned(t)
	if isNotAdmitted(err) {
		return slices.ContainsFunc(d.Guard().Stopped[before:], func(stop merge.Stop) bool { return stop.Overwrites }), nil
	}
	if err != nil {
		return false, err
	}
	return t.Header().HasRowChanges() && receipt.Status != sqlcontract.StatusOK, nil
}

// importsOnOlderHeads returns the ids of the calls of imports that no server has, and that were made before the head. The row changes
// that an earlier plan has put in their place count as such calls.
func (r *Repository) importsOnOlderHeads(work branchWork, contract string) (map[objectstore.Hash]bool, error) {
	judged, err := waiting.JudgedWorkOf(r.ledger, work.record.ID)
	if err != nil {
		return nil, err
	}
	isPlanned := slicesx.Set(judged.Planned)
	earlierHeads, err := waiting.EarlierHeadsOfWork(r.ledger, work.record.ID, work.Head)
	if err != nil {
		return nil, err
	}

	found := map[objectstore.Hash]bool{}
	for _, step := range work.Steps {
		calls, err := importCallsOf(step, contract, isPlanned[step.ID])
		if err != nil {
			return nil, err
		}
		if len(calls) == 0 {
			continue
		}
		isOnlyHere, err := r.isOnlyHere(work.record.ID, step.ID)
		if err != nil {
			return nil, err
		}
		base := judged.Head
		if !isPlanned[step.ID] {
			if base, err = waiting.RecordedBase(r.ledger, step, work.Head, earlierHeads); err != nil {
				return nil, err
			}
		}
		if !isOnlyHere || base == work.Head {
			continue
		}
		for _, id := range calls {
			found[id] = true
		}
	}
	return found, nil
}

// importCallsOf returns the ids of a step's calls of imports into a contract, or into any if that is empty.
func importCallsOf(step request.Step, contract string, withRowChanges bool) (ids []objectstore.Hash, err error) {
	for _, t := range step.Transactions {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return nil, err
		}
		setsRows := merge.MayBeImport(h) || withRowChanges && h.HasRowChanges()
		if setsRows && (contract == "" || h.Contract == contract) {
			ids = append(ids, t.ID())
		}
	}
	return ids, nil
}

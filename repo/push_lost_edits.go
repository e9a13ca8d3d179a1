package repo

import (
	"cmp"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The transactions of dropped blocks are sent again as they were signed, so no plan restates them. A push still must not let them
// overwrite or reach what the branch has got in their place.

// withoutOverwriting takes such transactions out of a push, stores them as refused, and returns the answers to them.
func (r *Repository) withoutOverwriting(ctx context.Context, ready []request.Status) (rest []request.Status, refused []Answer, err error) {
	dangers := map[string]map[objectstore.Hash]string{} // by branch
	for _, st := range ready {
		if _, isKnown := dangers[st.Branch]; !isKnown && st.Request.HasTransactions() {
			dangers[st.Branch], err = r.dangersOfLostWork(ctx, st.Branch)
			if err != nil && !fault.Is(err, branch.ShallowCode) { // a replica without the rows cannot plan any push
				return nil, nil, err
			}
		}
		danger := dangers[st.Branch][st.ID]
		if danger == "" {
			rest = append(rest, st)
			continue
		}

		why := fault.New(fault.MeaningChanged, "Check the rows, and make the change again if it is still needed. Then: aergo request drop "+st.ID.Short(),
			"%s has lost this change, and %s", st.Branch, danger)
		a, err := r.keepAsRefused(st, why)
		if err != nil {
			return nil, nil, err
		}
		refused = append(refused, a)
	}
	return rest, refused, nil
}

// dangersOfLostWork says why lost transactions of a branch must not be sent again, by their ids.
func (r *Repository) dangersOfLostWork(ctx context.Context, name string) (map[objectstore.Hash]string, error) {
	rec, err := r.ledger.Record(name)
	if err != nil {
		return nil, err
	}
	work, err := lostWork(r.ledger, rec)
	if err != nil || len(work.steps) == 0 || work.base == work.onto {
		return nil, err
	}
	isMisdirected, err := r.misdirectedSteps(ctx, rec, work)
	if err != nil {
		return nil, err
	}
	overwrites, err := r.overwritingLostEdits(ctx, rec, work)
	if err != nil {
		return nil, err
	}

	dangers := map[objectstore.Hash]string{}
	for _, step := range work.steps {
		for _, id := range slicesx.Map(step.Transactions, sqlcontract.Transaction.ID) {
			if isMisdirected[step.ID] {
				dangers[id] = "a row that it needs, whose insertion cannot run again"
			} else if overwrites[id] && waiting.IsEditStep(step) {
				dangers[id] = "has newer values that it may overwrite"
			}
		}
	}
	return dangers, nil
}

// overwritingLostEdits returns the lost transactions that would have another effect now, if any value would be overwritten.
func (r *Repository) overwritingLostEdits(ctx context.Context, rec branch.Record, work draftedWork) (map[objectstore.Hash]bool, error) {
	if !slices.ContainsFunc(work.steps, waiting.IsEditStep) {
		return nil, nil
	}
	replaying := r.AllowChanged()
	res, _, err := replaying.planDraftedWork(ctx, r.provisionalSigner(rec), work, startMerge(MergeOptions{}))
	if err != nil || len(res.Overwritten) == 0 {
		return nil, err
	}
	isDifferent := map[objectstore.Hash]bool{}
	for _, v := range res.Verdicts {
		isDifferent[v.Transaction] = v.Included && v.Different
	}
	return isDifferent, nil
}

// lostWork returns the waiting transactions of the blocks that a branch has dropped last, in the order of these blocks.
func lostWork(l *ledger.Ledger, rec branch.Record) (work draftedWork, err error) {
	dropped, err := marks.DroppedHeadOf(l.Store(), rec.ID)
	if err != nil || dropped.Head.IsZero() {
		return work, err
	}
	history := l.History()
	if isStored, err := history.Whole(dropped.Head); err != nil || !isStored { // garbage collection may have removed it
		return work, err
	}
	if work.onto, err = branch.Head(l.Store(), rec.ID); err != nil {
		return work, err
	}
	if work.base, err = history.Fork(dropped.Head, work.onto); err != nil {
		return work, err
	}
	lost, err := merge.Candidates(history, dropped.Head, work.onto)
	if err != nil {
		return work, err
	}

	places := map[objectstore.Hash]int{}
	for i, c := range lost {
		places[c.Transaction.ID()] = i + 1
	}
	waiting, err := request.WaitingSteps(l, rec.ID)
	if err != nil {
		return work, err
	}
	work.steps = slices.DeleteFunc(waiting, func(s request.Step) bool { return places[s.ID] == 0 })
	slices.SortFunc(work.steps, func(a, b request.Step) int { return cmp.Compare(places[a.ID], places[b.ID]) })
	return work, nil
}

// restoreLostOrder puts the lost transactions among some requests into the order of their blocks. Requests are sorted by their times, but
// an edit that has waited in a clone may have been restated for a newer migration.
func restoreLostOrder(l *ledger.Ledger, ready []request.Status) error {
	isSorted := map[string]bool{} // by branch
	for _, st := range ready {
		if isSorted[st.Branch] || !st.Request.HasTransactions() {
			continue
		}
		isSorted[st.Branch] = true
		rec, err := l.Record(st.Branch)
		if fault.Is(err, fault.NoSuchBranch) {
			continue
		}
		if err != nil {
			return err
		}
		work, err := lostWork(l, rec)
		if err != nil && !fault.Is(err, branch.ShallowCode) {
			return err
		}
		waiting.SortLike(work.steps, ready)
	}
	return nil
}

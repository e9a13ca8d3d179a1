package ledger

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TakenBack lists the calls of target that a merge by cell of source would undo. Such a call is in effect on target and in the
// merge bases, but a merge or rebase on the source's line excluded it. In each verdict, From is the block where the call ran on target,
// and the reason comes from the exclusion. at has the target's contracts.
func (r *Ledger) TakenBack(at contracts, source, target objectstore.Hash) (list []Verdict, err error) {
	if err := r.CheckUnrestricted("inspect a merge"); err != nil {
		return nil, err
	}
	excluded, err := r.excluded(source, target, map[objectstore.Hash]bool{})
	if err != nil || len(excluded) == 0 {
		return nil, err
	}
	bases, err := r.history.MergeBases(source, target)
	if err != nil {
		return nil, err
	}
	counts := func(tx objectstore.Hash, heads ...objectstore.Hash) (bool, error) {
		for _, head := range heads {
			if ok, err := r.PastOf(head).Counts(tx); !ok || err != nil {
				return false, err
			}
		}
		return true, nil
	}
	done := map[objectstore.Hash]bool{}
	for _, x := range excluded {
		if done[x.Transaction] {
			continue
		}
		done[x.Transaction] = true
		if here, err := counts(x.Transaction, append(bases, target)...); err != nil {
			return nil, err
		} else if !here {
			continue
		}
		if there, err := counts(x.Transaction, source); err != nil {
			return nil, err
		} else if there {
			continue
		}
		f, err := r.FindOn(target, x.Transaction, sqlcontract.StatusOK)
		if err != nil {
			return nil, err
		}
		if h := f.Header; h.OfMerge() || h.Kind != sqlcontract.KindPatch && (h.Kind == sqlcontract.KindDeploy || sqlcontract.IsSystem(h.Contract)) {
			continue // a merge by cell replays deploys and roles, and the calls of a merge are checked one by one
		}
		why, ok, err := r.Judged(x.Transaction, source)
		if err != nil {
			return nil, err
		}
		isRestated, err := r.PastOf(source).HasRestated(x.Transaction)
		if err != nil {
			return nil, err
		}
		isCancelled, err := r.PastOf(source).HasCancelled(x.Transaction, f.Header)
		if err != nil {
			return nil, err
		}
		if isRestated || isCancelled { // the source has its change, or has never had the mistake that it reverts
			continue
		}
		if !ok || why.Status == sqlcontract.StatusOK { // it was excluded on a line that the source has merged
			why = sqlcontract.Receipt{Status: sqlcontract.StatusExcluded, Code: fmt.Sprintf("AG%04d", x.Reason)}
		}
		list = append(list, Verdict{CallSummary: Summary(at, f.Body, why), From: f.Block.ID})
	}
	return list, nil
}

// excluded returns the excluding verdicts of all merges, picks and rebases on the line of head since that line forked from the line of target. It adds
// the exclusions of each merge's source, because a merge neither brings these calls nor has a verdict about them.
func (r *Ledger) excluded(head, target objectstore.Hash, done map[objectstore.Hash]bool) (list []branch.Verdict, err error) {
	fork, err := r.history.Fork(head, target)
	if err != nil {
		return nil, err
	}
	for b, err := range r.history.Walk(true, head) {
		if err != nil {
			return nil, err
		}
		if done[b.ID] {
			break
		}
		if on, err := r.history.OnLine(b.ID, fork); on || err != nil {
			return list, err
		}
		if done[b.ID] = true; b.MergeRecord.IsZero() {
			continue
		}
		record, err := branch.ReadMergeRecord(r.db, b.MergeRecord)
		if err != nil {
			return nil, err
		}
		for _, v := range record.Verdicts {
			if v.Code == branch.Excluded {
				list = append(list, v)
			}
		}
		if len(b.Parents) < 2 {
			continue
		}
		if whole, err := r.history.Whole(b.Parents[1]); err != nil {
			return nil, err
		} else if !whole && record.Kind != branch.Consistent {
			continue
		}
		more, err := r.excluded(b.Parents[1], target, done)
		if err != nil {
			return nil, err
		}
		list = append(list, more...)
	}
	return list, nil
}

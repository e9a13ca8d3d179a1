package repo

import (
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
)

// A merge request counts as merged once its target has its source, and a verdict is final. So no merge may close a request while it leaves
// out all of its work, unless a person has chosen that.

// bringsNothing tells whether a replay leaves out edits, and brings no work. For the call of an action, an exclusion is the right result.
func (m MergeResult) bringsNothing() bool {
	arrives := func(v ledger.Verdict) bool {
		changesRows := v.Included && !v.NoEffect && (v.Changed > 0 || v.Restated)
		return changesRows || v.IsNeedless || v.DeletesTwice
	}
	isWholeReplay := m.Kind == branch.Automatic.String() && m.Part.IsZero() && len(m.Conflicts) == 0
	leavesOut := len(m.Verdicts) > 0 && m.Losses > 0
	return isWholeReplay && leavesOut && !slices.ContainsFunc(m.Verdicts, arrives)
}

// checkBringsWork fails if a merge would close a merge request without any of its work.
func (r *Repository) checkBringsWork(res MergeResult, into branch.Name, o runningMerge) error {
	isChosen := r.allowChanged || len(o.resolved.units)+len(o.resolved.cells) > 0
	if !o.closesRequest || isChosen || !res.bringsNothing() {
		return nil
	}

	first := res.Verdicts[0]
	why := "it changes no row there"
	if !first.Included {
		why = fmt.Sprintf("%s [%s]", first.Reason, first.Code)
	}
	next := fmt.Sprintf("Its author can run aergo rebase %s --careful on their branch, correct the work, and push it.\n"+
		"To close the request without its work: aergo request reject %s", into, fault.RequestNumber)
	if !o.Careful {
		next = "To adapt the edits, or to decide about each of them: aergo request merge " + fault.RequestNumber + " --careful\n" + next
	}
	return fault.New(fault.CallsExcluded, next,
		"the merge request stays open, because none of its changes would arrive on %s. The first is %s: %s", into, first.Text, why)
}

// checkAsksForWork is checkBringsWork for a preview whose producer will not make that check: validators do not read merge requests, and a side
// branch hides what was left out. Any other producer decides itself, because it may demand a careful merge, which can bring the work.
func (r *Repository) checkAsksForWork(ctx context.Context, res MergeResult, into branch.Record, o runningMerge) error {
	if !res.bringsNothing() {
		return nil
	}
	validators, err := validatorset.Producers(r.ledger, into.ID)
	if err != nil {
		return err
	}
	if len(validators) == 0 && !res.restates {
		return nil
	}

	o.closesRequest, err = r.closesRequest(ctx, res.Source, into)
	if err != nil {
		return err
	}
	return r.checkBringsWork(res, into.Name, o)
}

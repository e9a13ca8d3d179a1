package cli

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// confirmPush asks on a terminal before a push overwrites or omits edits.
func (a *app) confirmPush(plan repo.PlannedWork) error {
	if !a.asksAboutLosses() {
		return nil
	}
	return a.confirmLosses(plan.MergeResult, plan.Branch, "aergo push --dry-run --json")
}

// sayPlans prints what the waiting work overwrites, and its conflicts. It returns the reasons why work stays here.
func (a *app) sayPlans(plans []repo.PlannedWork, dry bool) error {
	var held []error
	for _, p := range plans {
		if held = append(held, p.Err); p.Err != nil {
			a.merges().ConflictLines(p.Conflicts)
			a.merges().SidesOfPush(p.Conflicts)
			continue
		}
		if slices.ContainsFunc(p.Verdicts, func(v ledger.Verdict) bool { return v.Restated }) {
			a.Say("  %s has changed since you made your edits. They are merged with its rows.", human.Clean(p.Branch))
		}
		for _, table := range p.NewRowids {
			a.Say("  It has used the same numbers in %s, so your new rows get other numbers.", human.Clean(table))
		}

		does := "This push overwrites"
		if dry {
			does = "This push would overwrite"
		}
		if err := a.merges().Overwritten(p.MergeResult, does, p.Branch, "aergo push --dry-run --json"); err != nil {
			return err
		}
		a.sayLossesOfPush(p.MergeResult, dry)
	}
	return errors.Join(held...)
}

// sayLossesOfPush names the edits that are sent with another effect. Only those that stay here can still be pushed carefully.
func (a *app) sayLossesOfPush(plan repo.MergeResult, dry bool) {
	if plan.Losses > 0 {
		differing := plan
		differing.Verdicts = slices.DeleteFunc(slices.Clone(plan.Verdicts), func(v ledger.Verdict) bool { return !v.Different && !v.NoEffect })
		a.merges().ShortVerdicts(differing)
	}
	a.merges().Losses(plan, !dry && plan.Excluded == 0)
}

// sayWhatWaits ends the resolution of a push's conflicts. The choices may have given up all waiting changes of the branch.
func (a *app) sayWhatWaits(r *repo.Repository, branch string) error {
	record, err := r.Ledger().Record(branch)
	if err != nil {
		return err
	}
	waiting, err := r.OwnWork(record.ID)
	if err != nil {
		return err
	}

	if len(waiting.Steps) == 0 {
		a.Done("All conflicts are resolved. Your changes are given up, so nothing is left to push.")
		return nil
	}
	a.Done("All conflicts are resolved. The changes that you have kept wait in this replica.")
	a.nextPush()
	return nil
}

// withoutJustStranded removes the requests whose answers say already that they need a review, or a change which has not taken effect.
func withoutJustStranded(kept []request.Status, answers []repo.Answer) []request.Status {
	isAnswered := map[objectstore.Hash]bool{}
	for _, a := range answers {
		isAnswered[a.Summary.Transaction] = fault.Is(a.Err, fault.NeededChangeMissing) || fault.Is(a.Err, fault.ReviewRequired)
	}
	return slices.DeleteFunc(kept, func(st request.Status) bool { return isAnswered[st.ID] })
}

// planRecords returns the records of the plans that have something to say.
func (a *app) planRecords(plans []repo.PlannedWork) (records []jsonview.PushedWork, err error) {
	for _, p := range plans {
		if p.Losses+len(p.Overwritten)+len(p.Conflicts) == 0 {
			continue
		}
		record := jsonview.PushedWork{Branch: p.Branch, Merge: jsonview.MergeOf(p.MergeResult)}
		if record.Merge.Overwritten, err = a.merges().OverwrittenRecords(p.MergeResult); err != nil {
			return nil, err
		}
		records = append(records, record)
	}
	return records, nil
}

package sending

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// SayPlans prints what the waiting work overwrites, and its conflicts. It returns the reasons why work stays here.
func SayPlans(a *command.Context, plans []repo.PlannedWork, dry bool) error {
	if err := printPlans(a, plans, dry); err != nil {
		return err
	}
	var held []error
	for _, p := range plans {
		held = append(held, p.Err)
	}
	return errors.Join(held...)
}

// printPlans is SayPlans for a caller that reports those reasons itself. It fails if the overwritten values cannot be read.
func printPlans(a *command.Context, plans []repo.PlannedWork, dry bool) error {
	for _, p := range plans {
		if p.Err != nil {
			a.Merges().ConflictLines(p.Conflicts)
			a.Merges().SidesOfPush(p.Conflicts)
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
		if err := a.Merges().Overwritten(p.MergeResult, does, p.Branch, "aergo push --dry-run --json"); err != nil {
			return err
		}
	}
	return nil
}

// SayWhatWaits ends the resolution of a push's conflicts. The choices may have given up all waiting changes of the branch.
func SayWhatWaits(a *command.Context, r *repo.Repository, branch string) error {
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
	NextPush(a)
	return nil
}

// WithoutJustStranded removes the requests whose answers say already that they need a review, or a change which has not taken effect.
func WithoutJustStranded(kept []request.Status, answers []repo.Answer) []request.Status {
	isAnswered := map[objectstore.Hash]bool{}
	for _, a := range answers {
		isAnswered[a.Summary.Transaction] = fault.Is(a.Err, fault.NeededChangeMissing) || fault.Is(a.Err, fault.ReviewRequired)
	}
	return slices.DeleteFunc(kept, func(st request.Status) bool { return isAnswered[st.ID] })
}

// PlanRecords returns the records of the plans that have something to say.
func PlanRecords(a *command.Context, plans []repo.PlannedWork) (records []jsonview.PushedWork, err error) {
	for _, p := range plans {
		if len(p.Overwritten)+len(p.Conflicts) == 0 {
			continue
		}
		record := jsonview.PushedWork{Branch: p.Branch, Merge: jsonview.MergeOf(p.MergeResult)}
		if record.Merge.Overwritten, err = a.Merges().OverwrittenRecords(p.MergeResult); err != nil {
			return nil, err
		}
		records = append(records, record)
	}
	return records, nil
}

// BranchesToPlan is client.BranchesToPlan for the user, if their changes wait for another producer.
func BranchesToPlan(a *command.Context, r *repo.Repository) ([]string, error) {
	if !a.Queues() {
		return nil, nil
	}
	return client.BranchesToPlan(r.Ledger(), a.Account())
}

package sending

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// CarefulSetting is true unless the user wants their commands to answer each conflict as aergo resolve --theirs does. The merge itself is
// the same: it stops, and the command then makes the choices.
const CarefulSetting = "merge.careful"

// AnswerConflicts takes the result and the error of a merge, a rebase or a cherry-pick into a branch. If that has opened conflicts and
// CarefulSetting is false, it resolves them, and returns the completed merge. Otherwise it returns what it was given.
func AnswerConflicts(a *command.Context, r *repo.Repository, into string, m repo.MergeResult, stop error) (repo.MergeResult, error) {
	isOpen := len(m.Conflicts) > 0 && (stop == nil || fault.Is(stop, fault.ReplayDiffers))
	if !isOpen {
		return m, stop
	}
	return answer(a.Ctx, a, r, into, m, stop)
}

// PushOptions returns the options with which the command plans waiting work. They follow CarefulSetting.
func PushOptions(a *command.Context) repo.PushOptions {
	resolve := func(ctx context.Context, plan repo.PlannedWork) error {
		_, err := answer(ctx, a, a.Repo, plan.Branch, plan.MergeResult, plan.Err)
		return err
	}
	return repo.PushOptions{Resolve: resolve}
}

// answer is AnswerConflicts for a merge that is known to be open.
func answer(ctx context.Context, a *command.Context, r *repo.Repository, into string, m repo.MergeResult, stop error) (repo.MergeResult, error) {
	takesSource, err := r.TakesSource()
	if err != nil {
		return m, err
	}
	if !takesSource || a.Flags.Bool("careful") {
		return m, stop
	}
	key, err := a.Key()
	if err != nil {
		return m, err
	}

	// A choice can uncover further conflicts.
	for len(m.Conflicts) > 0 {
		answered := slicesx.Map(m.Conflicts, mergeview.Path)
		next, err := r.Settle(ctx, key, into, request.Choice{Take: merge.Theirs})
		if err != nil {
			return m, err
		}
		if slices.Equal(slicesx.Map(next.Conflicts, mergeview.Path), answered) {
			return next, fault.New(fault.ReplayDiffers, "To see the rows and the ways out: aergo conflicts",
				"the merge waits, because the source's side is no answer to %s", human.Plural(len(next.Conflicts), "conflict"))
		}

		a.Merges().Between(m).ConflictLines(m.Conflicts)
		a.Say("The side theirs was taken, because %s is false.", CarefulSetting)
		m = next
	}
	return m, nil
}

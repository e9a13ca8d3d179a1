package vcs

import (
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/repo"
)

// planExport gives the user's waiting imports and commits the plan of a push before they leave in a file. Their producer refuses them if
// others have changed their rows, and only their author can merge them.
func planExport(a *command.Context, r *repo.Repository) error {
	branches, err := sending.BranchesToPlan(a, r)
	if err != nil || len(branches) == 0 {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}

	for _, name := range branches {
		plan, err := r.PrepareWork(a.Ctx, key, name, sending.PushOptions(a))
		if err != nil {
			return err
		}
		if err := sending.SayPlans(a, []repo.PlannedWork{plan}, false); err != nil {
			return err
		}
	}
	return nil
}

package cli

import (
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/repo"
)

// planExport gives the user's waiting imports and commits the plan of a push before they leave in a file. Their producer refuses them if
// others have changed their rows, and only their author can merge them.
func (a *app) planExport(r *repo.Repository) error {
	branches, err := a.branchesToPlan(r)
	if err != nil || len(branches) == 0 {
		return err
	}
	key, err := a.key()
	if err != nil {
		return err
	}

	for _, name := range branches {
		plan, err := r.PrepareWork(a.ctx, key, name, repo.PushOptions{Confirm: a.confirmPush, Interactive: a.asksAboutLosses()})
		if err != nil {
			return err
		}
		if err := a.sayPlans([]repo.PlannedWork{plan}, false); err != nil {
			return err
		}
	}
	return nil
}

// branchesToPlan is client.BranchesToPlan for the user, if their changes wait for another producer.
func (a *app) branchesToPlan(r *repo.Repository) ([]string, error) {
	if !a.queues() {
		return nil, nil
	}
	return client.BranchesToPlan(r.Ledger(), a.account())
}

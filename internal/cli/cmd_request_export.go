package cli

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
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

// branchesToPlan returns the branches for which the user has waiting changes that set whole rows.
func (a *app) branchesToPlan(r *repo.Repository) (branches []string, err error) {
	if !a.queues() {
		return nil, nil
	}
	kept, err := request.Kept(r.Ledger())
	if err != nil {
		return nil, err
	}

	for _, st := range kept {
		isOwnWork := st.Ready && st.Request.HasTransactions() && a.signsFor(st.Account)
		if !isOwnWork || slices.Contains(branches, st.Branch) {
			continue
		}
		for _, t := range st.Request.Transactions() {
			h, err := sqlcontract.DecodeHeader(t.Data)
			if err != nil {
				return nil, err
			}
			if merge.MayBeImport(h) || h.HasRowChanges() {
				branches = append(branches, st.Branch)
				break
			}
		}
	}
	return branches, nil
}
